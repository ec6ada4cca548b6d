/** The mount table of a simulated host. A guest has a share from its fstab only if the server answered when the guest started, or at a later `mount`. */
import type { SimCluster } from '../../cluster/cluster.ts';
import { listShares } from '../../hosts/mounts.ts';
import type { SimProcess } from '../../hosts/process.ts';
import type { SimNode } from '../../hosts/node.ts';

export function formatMountTable(node: SimNode, world: SimCluster): string {
  const shares = listShares(node, world.spec).filter(({ server, state, target }) => {
    const guest = world.guests.all.find(({ inside }) => inside === node);
    return (
      guest !== undefined &&
      state === 'mounted' &&
      wasServing(server, Math.max(guest.startedAtMs, node.mountedAtMs.get(target) ?? -Infinity), world)
    );
  });
  const lines = shares.map(
    ({ source, target, type, isReadOnly }) => `${source} ${target} ${type} ${isReadOnly === true ? 'ro' : 'rw'},relatime 0 0\n`,
  );
  return `/dev/sda1 / ext4 rw,relatime 0 0\nproc /proc proc rw 0 0\n${lines.join('')}`;
}

/** Simulates `mount PATH` for a share. The exit codes are those of `man mount`. */
export function simulateMount(process: SimProcess): number {
  const { node, world, argv } = process;
  const share = listShares(node, world.spec).find(({ target }) => target === argv[1]);
  if (share === undefined) return process.fail(1, `mount: ${argv[1] ?? ''}: can't find in /etc/fstab.`);
  if (!wasServing(share.server, world.timers.now(), world)) return process.fail(32, `mount: ${share.target}: Connection refused.`);
  node.mountedAtMs.set(share.target, world.timers.now());
  return 0;
}

function wasServing(address: string, atMs: number, { guests, log }: SimCluster): boolean {
  const server = guests.all.find(({ addresses }) => addresses.includes(address));
  if (server === undefined) return true;
  const last = log.entries
    .filter((fact) => fact.atMs <= atMs)
    .filter(
      ({ event }) =>
        (event.type === 'guest.stopped' || (event.type === 'guest.runs' && event.how === 'started')) && event.vmid === server.vmid,
    )
    .at(-1);
  return last === undefined || (last.event.type === 'guest.runs' && atMs - last.atMs >= (server.spec.inside?.answersAfterMs ?? 0));
}
