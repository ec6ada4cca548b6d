/** Simulates `timeout -s KILL SECONDS stat -f -c %T PATH`, which hangs on a share whose server does not answer. */
import { findRoute } from '../../cluster/routes.ts';
import { listShares } from '../../hosts/mounts.ts';
import type { SimProcess } from '../../hosts/process.ts';

/** A guest exports its shares this long after it has started. */
const exportDelayMs = 20_000;

export async function simulateShareProbe(process: SimProcess): Promise<number> {
  const { argv, node, world } = process;
  const share = listShares(node, world.spec).find(({ target, state }) => target === argv.at(-1) && state !== 'unmounted');
  if (share !== undefined && !isServerAnswering(process, share.server)) {
    await process.wait(Number(argv[3]) * 1000);
    return 137;
  }
  process.out(share === undefined ? 'ext2/ext3' : share.type === 'cifs' ? 'smb2' : 'nfs');
  return 0;
}

function isServerAnswering({ world, node }: SimProcess, server: string): boolean {
  const router = findRoute(world, node.name, server)?.through;
  if (router !== undefined && !world.storages.isUp(router)) return false;
  const guest = world.guests.all.find(({ addresses }) => addresses.includes(server));
  if (guest !== undefined) return guest.up && (guest.interruptions.length === 0 || world.timers.now() - guest.changedAtMs >= exportDelayMs);
  return (world.machines.at(server) ?? world.nodes.find(({ address }) => address === server))?.alive ?? true;
}
