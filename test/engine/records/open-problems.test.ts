import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, NightlySite, securityFix } from './nightly-site.ts';
import { aptFaults } from '../../../sim/faults/apt.ts';
import type { FaultContext } from '../../../sim/faults/fault.ts';
import { SimulatedProgram } from '../../cli/simulated-program.ts';

function createSite(): Promise<NightlySite> {
  const media = buildContainer('media', { pending: [securityFix] }, { config: { mp0: '/srv/films,mp=/films' } });
  return NightlySite.create({ 110: media }, 'keep_runs: 1\nguests.patch: { type:ct: { snapshot: if-possible, backup: usb } }');
}

async function breakMedia(): Promise<NightlySite> {
  const site = await createSite();
  site.breakAtNextUpgrade(110);
  await site.passNights();
  return site;
}

async function readExitAfterRefresh({ program }: NightlySite): Promise<number> {
  await program.clock.pass(3_600_000);
  await program.calls(['updates', '--refresh']);
  return (await program.calls(['status'])).exit;
}

test('status and the metrics show damage with its age and remedy until a refresh sees the repair', async () => {
  const site = await breakMedia();
  const { program } = site;
  await site.passNights(3);
  const { exit, out } = await program.calls(['status', '--verbose']);
  assert.equal(exit, 6);
  assert.match(
    out.replaceAll(/\s+/g, ' '),
    /ct 110 \(media\): needs repair, since 2026-03-02 03:\d\d \(3 days\).*media.service is not running.*proxroll rollback 110 --snapshot usb:/,
  );
  assert.match((await program.calls(['status', '--json'])).out, /"kind": "damage"/);
  assert.match(
    program.metricsTexts.at(-1)?.text ?? '',
    /^proxroll_problem_since_timestamp_seconds\{.*machine="ct 110 \(media\)".*\} 177242\d{4}/m,
  );
  site.repair(110);
  assert.equal(await readExitAfterRefresh(site), 0);
  assert.doesNotMatch(program.metricsTexts.at(-1)?.text ?? '', /^proxroll_problem_since|^proxroll_machine_failed.* 1$/m);
});

test('damage outlasts a reset of the failed unit and a stop of the guest, and ends when the service is disabled', async () => {
  const site = await breakMedia();
  const guest = site.program.world.guest(110);
  site.setUnits(110, []);
  assert.equal(await readExitAfterRefresh(site), 6);
  Object.assign(guest.inside ?? {}, { services: ['cron.service'], enabledServices: ['cron.service'] });
  guest.status = 'stopped';
  assert.equal(await readExitAfterRefresh(site), 6);
  guest.status = 'running';
  assert.equal(await readExitAfterRefresh(site), 0);
});

test('a service that the update itself has removed is damage', async () => {
  const site = await createSite();
  const { world } = site.program;
  world.log.listen(({ event }) => {
    if (event.type === 'package.changed')
      Object.assign(world.guest(110).inside ?? {}, { services: ['cron.service'], enabledServices: ['cron.service'] });
  });
  await site.passNights(2);
  assert.equal(await readExitAfterRefresh(site), 6);
  world.guests.delete(world.guest(110));
  assert.equal(await readExitAfterRefresh(site), 0);
});

test('status exits with 6 after a failed node upgrade is cancelled, until a run has patched the node', async () => {
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: { pending: [securityFix] } } },
    ownNode: 'pve1',
    config: 'receivers: {}\n',
  });
  const context = { world: program.world } as FaultContext;
  aptFaults.failingPostinst('pve1', 'libexpat1').inject(context);
  assert.equal(await program.runs(), 4);
  await program.calls(['cancel']);
  await program.calls(['updates', '--refresh']);
  const { exit, out } = await program.calls(['status', '--verbose']);
  assert.equal(exit, 6);
  assert.match(out, /pve1: needs repair[^]*not fully installed[^]*dpkg --audit/);
  aptFaults.mended('pve1').inject(context);
  await program.runs();
  assert.doesNotMatch((await program.calls(['status', '--verbose'])).out, /Open problem/);
});

test('a machine is unknown if both its record and the journal of its last update are damaged', async () => {
  const site = await breakMedia();
  await site.passNights();
  const { files } = site.program.disk;
  const [path = '', text = ''] = [...files].find(([name]) => name.endsWith('journal.jsonl')) ?? [];
  files.set(path, text.replace('"wave":"turn:', '\0'));
  files.set('inventory/machines.json', '{');
  assert.equal(await readExitAfterRefresh(site), 6);
  assert.match((await site.program.calls(['status', '--verbose'])).out, /its state is unknown/);
});
