/** Rolls back a guest whose client writes to SQLite all the time, and retrieves the discarded rows with the commands that proxroll prints. */
import { SimulatedProgram } from '../../../test/cli/simulated-program.ts';
import type { Verdict } from '../../verification/verdict.ts';
import type { VmHost } from '../../vm/host.ts';
import { AttachedPool } from './attached-pool.ts';
import { withRealPool, type RealPool } from './real-pool.ts';
import type { TrialResult } from './run-trial.ts';
import type { PoolSetup } from './setup.ts';
import { SqliteGuest } from './sqlite-guest.ts';
import { buildWorldSpec } from './world.ts';

export interface SavedWritesTrial {
  readonly type: PoolSetup['type'];
  /** True if the update passes, and a person asks for the rollback a day later. */
  readonly isRequested: boolean;
}

export const savedWritesTrials: Readonly<Record<string, SavedWritesTrial>> = {
  'thin-sqlite-automatic': { type: 'lvmthin', isRequested: false },
  'thin-sqlite-next-day': { type: 'lvmthin', isRequested: true },
  'zfs-sqlite-automatic': { type: 'zfspool', isRequested: false },
  'zfs-sqlite-next-day': { type: 'zfspool', isRequested: true },
};

const config = `limits: { pool_free_mib: 256 }
guests.patch: { type:ct: { snapshot: if-possible, backup: usb } }
keep_snapshot_days: 3
`;

export function runSavedWritesTrial(host: VmHost, { type, isRequested }: SavedWritesTrial): Promise<TrialResult> {
  const volumes = [{ name: type === 'lvmthin' ? 'vm-120-disk-0' : 'subvol-120-disk-0', sizeMib: 64, dataMib: 0 }];
  return withRealPool(host, { type, sizeMib: 2000, volumes }, async (real) => {
    const guest = new SqliteGuest(real);
    await guest.create();
    const program = await createProgram(real, isRequested);
    const detach = attachGuest(guest, new AttachedPool(program.world, real, false));
    try {
      await program.runs(['run', '--service', '120']);
      if (isRequested) {
        await program.clock.pass(24 * 3_600_000);
        await guest.waitForWrites();
        const { out, err } = await program.calls(['rollback', '120', '--yes']);
        await program.ends();
        program.log += `${out}${err}`;
      }
      const log = program.log.split('\n');
      return { verdicts: await judgeRetrieval(guest, host, log), log };
    } finally {
      detach();
      await guest.stop();
    }
  });
}

async function createProgram(real: RealPool, isSound: boolean): Promise<SimulatedProgram> {
  const pending = [{ name: 'nginx', from: '1.26.3-3', to: '1.26.3-4' }];
  const inside = { services: ['nginx.service'], pending, failing: isSound ? [] : ['nginx'] };
  const spec = buildWorldSpec(real.setup, await real.readUsage(), { 120: { name: 'shop', backup: 'none', inside } });
  const storages = { ...spec.storages, usb: { type: 'dir', content: 'backup' } } as const;
  return SimulatedProgram.make({ world: { ...spec, storages }, ownNode: 'pve1', config });
}

/** Returns the function that detaches the guest and its pool. */
function attachGuest(guest: SqliteGuest, pool: AttachedPool): () => void {
  const { world } = pool;
  world.log.listen(({ event }) => {
    // The last rows arrive right before the stop, so a copy from any earlier moment lacks them.
    if (event.type === 'guest.stopped') void pool.disturb(() => guest.waitForWrites().then(() => guest.stop()));
    if (event.type === 'guest.runs') void pool.disturb(() => guest.start());
    if (event.type === 'backup.started') void pool.disturb(() => guest.beginBackup());
    const backup = event.type === 'backup.ended' ? world.backups.all.at(-1) : undefined;
    if (backup !== undefined) void pool.disturb(() => guest.finishBackup(world.backups.getVolid(backup)));
  });
  return () => pool.detach();
}

const command = String.raw`(?:lvcreate|lvremove|mount|umount|findmnt|pct) [^;\n]+`;
const commands = `(${command}(?:; ${command})*)`;
const advicePattern = new RegExp(`to read its files in (\\S+), run on pve1: ${commands}[^]*?when you have what you need[^:]*: ${commands}`);

async function judgeRetrieval(guest: SqliteGuest, host: VmHost, log: string[]): Promise<readonly Verdict[]> {
  const [, folder, retrieval = '', cleanUp = ''] = advicePattern.exec(log.join('\n').replaceAll('NEW_VMID', '900')) ?? [];
  if (folder === undefined) return [{ obligation: 'the run prints how to read the saved files', held: false, seen: 'it does not' }];
  log.push(`$ ${retrieval}`, `$ ${cleanUp}`);
  await host.run(['sh', '-ec', retrieval]);
  const saved = await guest.listRows(folder.endsWith('/rootfs') ? folder : `${folder}/rootfs`);
  await host.run(['sh', '-ec', cleanUp]);
  // These fail if the commands have harmed the running guest.
  await guest.waitForWrites();
  const acknowledged = await guest.listAcknowledgedRows();
  const present = await guest.listRows(guest.root);
  const discarded = acknowledged.filter((row) => !present.includes(row));
  const lost = discarded.filter((row) => !saved.includes(row));
  log.push(`${acknowledged.length} rows were acknowledged, ${discarded.length} discarded, and ${lost.length} lost`);
  return [
    { obligation: 'the rollback discards acknowledged rows', held: discarded.length > 0, seen: 'the guest has them all' },
    { obligation: 'the printed commands retrieve each of them', held: lost.length === 0, seen: `rows ${lost.join(', ')} are lost` },
  ];
}
