/**
 * A simulated server on the morning after an update. `notes` keeps its snapshot, `wiki` was saved and rolled back, the rollback of `shop`
 * is paused, and `photos` holds its security fix back. `node --import tsx test/builders/rollback-service.ts` prints its state folder, which
 * `test/released/` records per release.
 */
import { pathToFileURL } from 'node:url';
import type { GuestSpec } from '../../sim/world/spec.ts';
import { sendControlRequest } from '../../src/engine/requests/control-requests.ts';
import { buildContainer, NightlySite, securityFix } from '../engine/records/nightly-site.ts';
import { readStateFolder } from './paused-service.ts';

function buildGuest(name: string, held: readonly string[] = []): GuestSpec {
  return buildContainer(name, { pending: [securityFix], held }, { storage: 'thin' });
}

export async function createSiteWithPausedRollback(): Promise<NightlySite> {
  const site = await NightlySite.create(
    { 110: buildGuest('notes'), 111: buildGuest('wiki'), 112: buildGuest('shop'), 113: buildGuest('photos', [securityFix.name]) },
    'guests.patch: { all: { snapshot: true } }\nkeep_snapshot_days: 3',
    undefined,
    [],
    { storages: { thin: { type: 'lvmthin', content: 'images,rootdir' } } },
  );
  const { program } = site;
  // A snapshot is named after its run, so fixed times and IDs keep the simulated snapshots equal to those that a release has recorded.
  program.world.random.hex = (bytes) => 'a0'.repeat(bytes);
  const callAt = async (hour: number, command: string): Promise<void> => {
    await program.clock.pass(Date.UTC(2026, 2, 2, hour) - program.clock.now());
    await program.calls(command.split(' '));
    await program.ends();
  };
  await callAt(1, 'updates --refresh');
  await site.passNights();
  await callAt(6, 'rollback wiki --yes');
  await callAt(7, 'updates --refresh');
  program.onRunEvent = ({ type }) => {
    if (type === 'plan.made') void sendControlRequest(program.disk.open(), 'pause');
  };
  await callAt(8, 'rollback shop --yes');
  program.onRunEvent = () => undefined;
  return site;
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  process.stdout.write(`${JSON.stringify(readStateFolder((await createSiteWithPausedRollback()).program), null, 1)}\n`);
