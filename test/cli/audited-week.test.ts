import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, securityFix } from '../engine/records/nightly-site.ts';
import { toInstantMs } from '../year/local-time.ts';
import { Repositories } from '../year/repositories.ts';
import { SimSystemd } from '../year/systemd.ts';
import { SimulatedProgram } from './simulated-program.ts';

test('the weekly result sums up the nights, and the report has the days that a fix has waited', async () => {
  const mails: string[] = [];
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: {} }, guests: { 110: buildContainer('wiki', { pending: [securityFix] }, { storage: 'shared' }) } },
    ownNode: 'pve1',
    config: `time_zone: UTC
guests: { patch: all, policy: { all: shutdown } }
schedules:
  nightly: { schedule: daily 03:00, stages: guests }
  weekly: { schedule: sun 05:00 }
`,
    mail: {
      send: (letter) => Promise.resolve(void mails.push(JSON.stringify(letter).replaceAll('\\n', ' '))),
      probe: () => Promise.resolve(),
    },
  });
  // Day 0 is Thursday, 2026-03-26.
  await program.clock.pass(toInstantMs(0, '04:00') - program.clock.now());
  await program.calls(['updates', '--refresh']);
  new Repositories(program.world).publishKernel();
  await program.calls(['updates', '--refresh']);
  new SimSystemd(program).enableTimers();
  await program.clock.pass(toInstantMs(3, '08:00') - program.clock.now());

  const { out } = await program.calls(['history', '--since', '2026-03-01']);
  assert.match(out, /^pve1 +2 +1 +3 days +0$/m);
  assert.match(out, /libexpat1 2\.7\.1-2\+deb13u1 +2026-03-26 +2026-03-27 +≥ 1 day/);
  const summaries = mails.filter((mail) => mail.includes('In the last 7 days'));
  assert.equal(summaries.length, 1);
  assert.match(summaries[0] ?? '', /3 other runs installed 1 update \(1 security\) on 1 machine\./);
});
