import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listPlannedPackageChanges, type PackageChangeWithChangelog } from '../../../src/model/plan/package-changes.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import { ShellError } from '../../../src/ports/shell.ts';
import { fetchPlanChangelogs } from '../../../src/engine/cves/plan-changelogs.ts';
import { getLocalShell } from '../../../src/engine/context/run-context.ts';
import { packageSet } from '../../builders/cluster.ts';
import { answer, changelogAnswer, createScriptedMachine } from './scripted-machine.ts';
import { EngineHarness } from '../harness.ts';

const track = (node: string, ...names: readonly string[]) =>
  ({ node, steps: [], set: packageSet(...names), rebootReasons: [], drained: false, guests: [] }) as const;
const plan = (...nodePlans: Plan['nodePlans']): Plan => ({ takenAtMs: 0, nodePlans, skippedMachines: [] });
const clock = (stepMs: number) => {
  let now = 0;
  return { now: () => now, elapsed: () => (now += stepMs), sleep: () => Promise.resolve() };
};

test('lists a package once, with all nodes that get it', () => {
  const changes = listPlannedPackageChanges(plan(track('pve2', 'bash', 'libc6'), track('pve1', 'libc6')));
  assert.deepEqual(
    changes.map(({ name, nodes }) => [name, nodes]),
    [
      ['bash', ['pve2']],
      ['libc6', ['pve2', 'pve1']],
    ],
  );
});

test('reports why a changelog is unavailable, and still returns the others', async () => {
  const { hostShell } = createScriptedMachine('pve1', (request) => {
    if (request.endsWith('bash')) throw new ShellError('no-answer', 'pve1', ['apt-get'], 'took longer than 20 s');
    if (request.endsWith('dbus'))
      return answer(1, '', 'E: Failed to fetch https://x.example/c  Changelog unavailable for dbus=1 (Could not resolve x.example)\n');
    return changelogAnswer('fixed');
  });
  const found = await fetchPlanChangelogs(hostShell, plan(track('pve1', 'bash', 'dbus', 'libc6')), clock(0));
  assert.deepEqual(
    found.map(({ name, changelog }) => [name, changelog.known ? changelog.value.slice(0, 12) : changelog.why.replace(/^.*took/, 'took')]),
    [
      ['bash', 'took longer than 20 s (while running `apt-get`)'],
      ['dbus', 'Could not resolve x.example'],
      ['libc6', 'source (9:9)'],
    ],
  );
});

test('fetches no more changelogs after the timeout', async () => {
  const { hostShell, requests } = createScriptedMachine('pve1', () => changelogAnswer('fixed'));
  const found = await fetchPlanChangelogs(hostShell, plan(track('pve1', 'a', 'b', 'c', 'd', 'e', 'f')), clock(25_000));
  assert.equal(requests.length, 2);
  assert.equal(found.length, 6);
  assert.match(found.map(({ changelog }) => (changelog.known ? '' : changelog.why)).join(), /timed out/);
});

test('never passes package names from a guest to apt on the local node', async () => {
  const { hostShell, requests } = createScriptedMachine('pve1', () => changelogAnswer('fixed'));
  const guest = { stage: 'guests', machine: 'web', steps: [], plannedWork: [], set: packageSet('dbus', 'nginx') };
  const found = await fetchPlanChangelogs(hostShell, { ...plan(track('pve1', 'dbus')), machines: [guest] }, clock(0));
  assert.deepEqual(
    found.map(({ name, nodes, changelog }) => [name, nodes, changelog.known]),
    [
      ['dbus', ['pve1', 'web'], true],
      ['nginx', ['web'], false],
    ],
  );
  assert.deepEqual(requests, ['archive dbus']);
});

test('starts no download once a minute has passed', async () => {
  const { hostShell, requests } = createScriptedMachine('pve1', () => changelogAnswer('fixed'));
  await fetchPlanChangelogs(hostShell, plan(track('pve1', 'a', 'b')), clock(30_000));
  assert.deepEqual(requests, ['archive a']);
});

const guestPlan = { stage: 'guests', machine: 'web', steps: [], plannedWork: [], set: packageSet('nginx') };
const listReasons = (found: readonly PackageChangeWithChangelog[]) => found.map(({ changelog }) => (changelog.known ? '' : changelog.why));

test('runs no command if only guests get packages', async () => {
  const harness = await EngineHarness.create();
  const found = await harness.drive(
    fetchPlanChangelogs(getLocalShell(harness.context), { ...plan(), machines: [guestPlan] }, harness.clock),
  );
  assert.deepEqual([listReasons(found), harness.commands], [['changelogs are fetched only for packages on nodes'], []]);
});

test('gives the reason for the packages of nodes if the package lists cannot be read', async () => {
  const harness = await EngineHarness.create();
  harness.faults.arm({ command: 'dpkg-query', does: { kind: 'exits', exitCode: 2, stdout: '', stderr: 'the database is damaged' } });
  const both = { ...plan(track('pve1', 'dbus')), machines: [guestPlan] };
  const [onNode, inGuest] = listReasons(await harness.drive(fetchPlanChangelogs(getLocalShell(harness.context), both, harness.clock)));
  assert.match(onNode ?? '', /the database is damaged/);
  assert.equal(inGuest, 'changelogs are fetched only for packages on nodes');
});
