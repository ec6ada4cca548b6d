/** The mount table of a simulated host. A guest has a share from its fstab only if the server answered when the guest started. */
import type { SimCluster } from '../../cluster/cluster.ts';
import { listShares } from '../../hosts/mounts.ts';
import type { SimNode } from '../../hosts/node.ts';

export function formatMountTable(node: SimNode, world: SimCluster): string {
  const shares = listShares(node, world.spec).filter(({ server, state }) => {
    const guest = world.guests.all.find(({ inside }) => inside === node);
    return guest !== undefined && state === 'mounted' && wasServing(server, guest.startedAtMs, world);
  });
  const lines = shares.map(({ source, target, type }) => `${source} ${target} ${type} rw,relatime 0 0\n`);
  return `/dev/sda1 / ext4 rw,relatime 0 0\nproc /proc proc rw 0 0\n${lines.join('')}`;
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
