/** Replicates the volumes to a second pool with the commands of pve-storage 9.1, apart from `-U`, which only Proxmox's ZFS has. */
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import type { AttachedPool } from './attached-pool.ts';

/** Takes the new snapshot, the base if there is one, and the volumes. A sync deletes the snapshot of the one before it. */
const syncScript = `new=$1 base=$2; shift 2
for volume; do
  zfs snapshot "tank/$volume@$new"
  zfs send -Rp \${base:+-I "$base"} -- "tank/$volume@$new" | zfs recv -F -x encryption -- "far/$volume"
  case $base in __replicate_*) zfs destroy "tank/$volume@$base"; zfs destroy "far/$volume@$base";; esac
done`;

/** Syncs before `play`, when the guest has stopped for its rollback, and afterwards. */
export async function withReplica(pool: AttachedPool, play: () => Promise<readonly Verdict[]>): Promise<readonly Verdict[]> {
  const { host, setup } = pool.real;
  const volumes = setup.volumes.map(({ name }) => name);
  const getName = (count: number): string => `__replicate_120-0_${count}__`;
  const sync = (count: number, base: string) =>
    ['bash', '-eo', 'pipefail', '-c', syncScript, 'sync', getName(count), base, ...volumes] as const;
  await host.run(['zpool', 'create', '-f', '-o', 'cachefile=none', 'far', '/dev/vdb']);
  await host.run(sync(1, ''));
  const stopListening = pool.world.log.listen(({ event }) => {
    if (event.type !== 'guest.stopped') return;
    stopListening();
    void pool.disturb(() => host.run(sync(2, getName(1))));
  });
  const { intercept } = pool;
  pool.intercept = async (argv, run) => {
    // This is Proxmox VE's check, before which it deletes the replication snapshots that are in the way.
    if (argv.join(' ').includes(' -s creation ')) await host.run(['zfs', 'destroy', `${argv.at(-1) ?? ''}@${getName(2)}`]);
    return intercept(argv, run);
  };
  const verdicts = await play();
  const { exitCode, stderr } = await host.try(sync(3, pool.world.guest(120).rolledBackTo ?? ''));
  await host.run(['sh', '-ec', 'zpool destroy -f far; wipefs -aq /dev/vdb']);
  return [...verdicts, createVerdict('the next sync is incremental, and succeeds', exitCode === 0 ? [] : [stderr])];
}
