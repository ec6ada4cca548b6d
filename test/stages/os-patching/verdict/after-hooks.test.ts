/** A guest whose "before" hook stops its application, and whose "after" hook starts it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, NightlySite } from '../../../engine/records/nightly-site.ts';

const config = `guests.patch: { erp: { snapshot: true, checks: ['http://:80/'] } }
hooks: { erp: { for: guests, before: /usr/local/sbin/stop, after: /usr/local/sbin/start } }`;

interface Night {
  readonly update?: string;
  /** The unit that fails with the new version. */
  readonly breaks?: string;
  readonly hookStartsNothing?: true;
  readonly nextDay?: (site: NightlySite) => Promise<void>;
}

async function patch({ update = 'erp', breaks, hookStartsNothing, nextDay }: Night) {
  const spec = { services: ['nginx.service', 'db.service'], pending: [{ name: update, from: '1', to: '2' }] };
  const site = await NightlySite.create({ 110: buildContainer('erp', spec) }, `${config}\nkeep_snapshot_days: 0`);
  const { world } = site.program;
  world.node('pve1').files.set('/usr/local/sbin/stop', '#!/bin/sh');
  world.node('pve1').files.set('/usr/local/sbin/start', `#!/bin/sh\nexit ${hookStartsNothing ? 1 : 0}`);
  const guest = world.guest(110);
  const getVersion = () => guest.inside?.apt.installed.get(update);
  const setUnit = (unit: string, isStarted: boolean): void => {
    const others = guest.inside?.services.filter((name) => name !== unit) ?? [];
    const fails = isStarted && unit === breaks && getVersion() === '2';
    site.setUnits(110, isStarted && !fails ? [...others, unit] : others, fails ? [unit] : []);
  };
  const calls: string[] = [];
  world.log.listen(({ event }) => {
    if (event.type === 'package.changed') setUnit('db.service', true);
    if (event.type !== 'hook.started') return;
    const outcome = event.environment['PROXROLL_OUTCOME'];
    calls.push(outcome ?? 'before');
    setUnit('nginx.service', outcome !== undefined && !hookStartsNothing);
  });
  await site.passNights();
  assert.doesNotMatch(site.program.log, /already failing/);
  await nextDay?.(site);
  return { version: getVersion(), calls, runs: guest.inside?.services.includes('nginx.service'), snapshots: guest.snapshots.length };
}

for (const update of ['erp', 'libc6'])
  test(`runs each hook once around a sound update of ${update}`, async () => {
    assert.deepEqual(await patch({ update }), { version: '2', calls: ['before', 'success'], runs: true, snapshots: 0 });
  });

// After a rollback on ZFS, the snapshot stays with the save.
test('rolls back an application that fails when its hook starts it', async () => {
  const calls = ['before', 'success', 'before', 'failed'];
  assert.deepEqual(await patch({ breaks: 'nginx.service' }), { version: '1', calls, runs: true, snapshots: 1 });
});

test('does not put a guest into service that has failed the first pass', async () => {
  assert.deepEqual(await patch({ breaks: 'db.service' }), { version: '1', calls: ['before', 'failed'], runs: true, snapshots: 1 });
});

test('keeps the update and the snapshot if the hook itself fails', async () => {
  const { version, snapshots } = await patch({ hookStartsNothing: true });
  assert.deepEqual([version, snapshots], ['2', 1]);
});

test('verifies what the hook has stopped after a rollback that a person asks for', async () => {
  const nextDay = async ({ program }: NightlySite): Promise<void> => {
    program.log = '';
    program.startedByTimer = false;
    await program.calls(['rollback', '110', '--yes']);
    await program.ends();
    assert.match(program.log, /may not work as it did before: service nginx.service is not running/);
  };
  assert.equal((await patch({ hookStartsNothing: true, nextDay })).version, '1');
});
