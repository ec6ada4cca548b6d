/** Tests who uses up an approval, and which edits of a hook it does not cover. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { readExposureVerdicts } from '../../../src/engine/inventory/exposure-file.ts';
import { installUnattended } from '../../engine/schedules/unattended-site.ts';
import { approvePlan, runTimer } from './program.ts';

const world = `
nodes:
  pve1: { files: { /bin/leave: '#!/bin/sh', /bin/join: '#!/bin/sh' } }
  pve2: { new-kernel: 6.17.4-2-pve }
  pve3: { new-kernel: 6.17.4-2-pve }
guests: { 110: { kind: lxc, name: shop, on: pve1, inside: { pending: [{ name: nano, from: '1', to: '2' }] } } }`;

for (const [scope, isKept] of [
  [['--stage', 'guests'], true],
  [['--node', 'pve2'], true],
  [[], false],
] as const)
  test(`a confirmed run of ${scope.join(' ') || 'the approved plan'} ${isKept ? 'keeps' : 'uses up'} the approval`, async () => {
    const program = await approvePlan(world, 'guests.patch: { 110: shop }');
    const { exit, err } = await program.calls(['run', ...scope], { prompt: () => Promise.resolve('y') });
    await program.ends();
    assert.equal(exit, Exit.ok, err);
    assert.equal(
      [...program.disk.files.keys()].some((path) => path.startsWith('approv')),
      isKept,
    );
    assert.equal(await runTimer(program), Exit.ok, program.log);
  });

for (const [old, edited, reason] of [
  ['before: /bin/leave, ', '', /hook lb: no longer has its "before" command/],
  ['for: nodes', 'for: nodes, only: [pve3]', /hook lb: no longer runs for pve2/],
] as const)
  test(`the timer refuses: ${reason.source}`, async () => {
    const hooks = 'hooks: { lb: { for: nodes, before: /bin/leave, after: /bin/join } }';
    const program = await approvePlan(world, hooks);
    program.config = `timer: approved-plans\n${hooks.replace(old, edited)}`;
    assert.equal(await runTimer(program), Exit.blocked);
    assert.match(program.log, reason);
  });

test('status shows the approval and the last run of the only schedule', async () => {
  const program = await approvePlan(world, 'time_zone: UTC\nschedule: mon 04:00');
  const readStatus = async () => (await program.calls(['status', '--verbose'])).out.replaceAll(/\s+/g, ' ');
  program.nextStartMs = Date.parse('2026-03-02T04:00Z');
  assert.match(await readStatus(), /Schedule default \(mon 04:00\) .*last run: none yet approval: plan [0-9a-f]{12}/);
  await program.clock.pass(program.nextStartMs - program.clock.now());
  await runTimer(program);
  program.nextStartMs = Date.parse('2026-03-04T02:00Z');
  assert.match(await readStatus(), /Schedule default \(as set in proxroll.timer\) .*finished approval: none yet/);
});

test('an approval that a person has used up excuses no fix at the next start', async () => {
  const schedule = 'schedules: { monthly: { schedule: [first sunday 04:00] } }';
  const settings = 'timer: approved-plans\nguests.patch: { 110: { name: wiki, upgrade: none } }';
  const { program, repositories, publishFix, until, type } = await installUnattended({}, settings, schedule);
  // Approvals are remembered only while some machine lacks a fix.
  publishFix();
  await until(12);
  await type('approve --yes --schedule monthly');
  await until(13);
  await type('run --yes --schedule monthly --now');
  await until(15);
  repositories.publishSecurityFix('libssl3t64');
  // Day 38 is the next monthly night, for which nobody approves a plan.
  await until(42);
  const verdicts = await program.clock.drive(readExposureVerdicts(program.disk.open()));
  assert.deepEqual(
    verdicts.flatMap(({ machine, level }) => (level === 'overdue' ? machine : [])),
    ['pve1', 'pve2', 'pve3'],
  );
});
