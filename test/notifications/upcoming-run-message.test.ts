import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configSchema } from '../../src/config/schema.ts';
import type { Finding } from '../../src/model/run/finding.ts';
import { isSilentNotification, formatPlainTextBody } from '../../src/model/notifications/message.ts';
import type { GuestEvacuation, Plan } from '../../src/model/plan/plan.ts';
import { receiverAcceptsMessage } from '../../src/model/notifications/receiver.ts';
import { buildUpcomingRunNotification } from '../../src/notifications/upcoming-run-message.ts';
import { beganAtMs, plan, toRunState, step, track, untilFinished } from '../report/run-fixtures.ts';
import type { MachineStepName } from '../../src/model/plan/machine-steps.ts';

const guests: readonly GuestEvacuation[] = [
  { vmid: 101, title: 'vm 101 (db)', method: 'live-migration' },
  { vmid: 108, title: 'vm 108 (license)', method: 'shutdown' },
  { vmid: 200, title: 'ct 200 (web)', method: 'restart-migration', restarts: true },
];
const disrupts = [
  { vmid: 108, title: 'vm 108 (license)', effect: 'stop' },
  { vmid: 200, title: 'ct 200 (web)', effect: 'restart' },
] as const;
const steps = (['drain', 'upgrade', 'stop-guests', 'reboot', 'rejoin', 'return'] as const).map((kind) => step('pve2', kind));
const ofAGuest = (word: MachineStepName) => ({
  ...{ id: `guests/ct 200 (web)/${word}`, kind: `guests:${word}` as const, machine: 'ct 200 (web)', why: '', awaited: '' },
  guest: { kind: 'lxc', vmid: 200 } as const,
});
const coming: Plan = {
  ...plan,
  nodePlans: [track('pve2', { guests, steps, disrupts })],
  machines: [{ stage: 'guests', machine: 'ct 200 (web)', plannedWork: ['3 packages'], steps: [ofAGuest('upgrade'), ofAGuest('restart')] }],
  skippedMachines: [{ subject: 'pve3', why: 'held by /etc/proxroll/hold' }],
};
const message = (earlier: readonly ReturnType<typeof toRunState>[], findings: readonly Finding[] = []) =>
  buildUpcomingRunNotification({ cluster: 'homelab', host: 'pve1' }, 0, { startsMs: beganAtMs, plan: coming, findings, earlier });
const reported = (earlier: readonly ReturnType<typeof toRunState>[]) => formatPlainTextBody(message(earlier));

test('names each interrupted guest once, with its downtime if it was ever measured', () => {
  assert.match(reported([]), /^guests down: vm 108 \(license\) for several minutes; ct 200 \(web\) briefly$/m);
  assert.match(reported([toRunState(untilFinished)]), /^guests down: vm 108 \(license\) for about \d+ min; ct 200 \(web\) briefly$/m);
});

test('names a canary that is restarted although it migrates live', () => {
  const nodePlans = [track('pve2', { guests, steps, disrupts: [{ vmid: 101, title: 'vm 101 (db)', effect: 'restart' }] })];
  const upcoming = { startsMs: beganAtMs, plan: { ...plan, nodePlans }, findings: [], earlier: [] };
  const text = formatPlainTextBody(buildUpcomingRunNotification({ cluster: 'homelab', host: 'pve1' }, 0, upcoming));
  assert.match(text, /^guests down: vm 101 \(db\) briefly$/m);
});

test('leads with an obstacle and its reason, once for each machine', () => {
  const limit = {
    check: 'skipped-work',
    severity: 'warning',
    subject: 'pve3',
    headline: 'its disk is full',
    evidence: '',
    advice: 'free some space',
  } as const;
  const listLeads = (findings: readonly Finding[]) =>
    message([], findings)
      .plain?.slice(0, 2)
      .map(({ headline, details = [] }) => [headline.replace(/ on \w+ \d\d:\d\d/, ''), ...details]);
  const rest = ['The rest of the run goes ahead, on 1 node and 1 guest'];
  assert.deepEqual(listLeads([]), [['pve3 cannot be patched', 'Held by /etc/proxroll/hold.'], rest]);
  assert.deepEqual(listLeads([limit]), [
    ['pve3 cannot be patched', 'Its disk is full.', 'The run checks that again when it starts.'],
    rest,
  ]);
});

test('lists machines in order and names the excluded ones', () => {
  assert.match(reported([]), /^machines: pve2, ct 200 \(web\); not planned: pve3$/m);
});

test('by default notifies root once, even with blockers, and sends no urgent alert', () => {
  const receivers = Object.values(configSchema.parse({}).receivers);
  const blocker = { check: 'quorum', severity: 'blocker', subject: 'cluster', headline: 'no quorum', evidence: '', advice: 'x' } as const;
  for (const one of [message([]), message([], [blocker])]) {
    assert.equal(receivers.filter((receiver) => receiverAcceptsMessage(receiver, one)).length, 1);
    assert.equal(isSilentNotification(one), true);
  }
});

function listHeadlines(upcoming: Plan): readonly string[] {
  const run = { startsMs: beganAtMs, plan: upcoming, findings: [], earlier: [] };
  return (buildUpcomingRunNotification({ cluster: 'homelab', host: 'pve1' }, 0, run).plain ?? []).map(({ headline }) => headline);
}

test('says that a machine is part of the run only if no other line names it', () => {
  const listMembers = (upcoming: Plan): readonly string[] => listHeadlines(upcoming).filter((line) => line.includes('part of this run'));
  assert.deepEqual(listMembers(coming), []);
  const nodePlans = [...coming.nodePlans, track('pve1', { steps: [step('pve1', 'upgrade')], rebootReasons: [] })];
  assert.deepEqual(listMembers({ ...coming, nodePlans }), ['pve1 is also part of this run']);
});

test('does not claim that the run waits for a backup job that may be over by then', () => {
  const backupJobs = [{ id: 'nightly', schedule: '21:00', nextRunAtMs: 0, vmids: [200] }];
  assert.deepEqual(
    listHeadlines({ ...coming, backupJobs }).filter((line) => line.includes('backup job')),
    ['Your backup job "21:00" goes first if it is running or due'],
  );
});
