import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getStepHandler } from '../../../src/engine/waiting/step-timeouts-and-attempts.ts';
import { getStepDisruption, isDisruptiveStep, isGatedStep } from '../../../src/model/plan/step-disruption.ts';
import type { Step } from '../../../src/model/plan/step.ts';
import { patchRunStages } from '../../../src/stages/index.ts';

const createStep = (kind: string, more: object = {}) => ({ id: kind, kind, machine: 'nas', why: '', ...more }) as Step;
const inStage = (...names: readonly string[]) => names.map((name) => `machines:${name}`);

const harmlessNodeKinds = ['refresh', 'fetch', 'balancer-off', 'balancer-on', 'clean-up', 'reject', 'pin-kernel', 'unpin-kernel'];
const restoringNodeKinds = ['guard-off', 'rejoin', 'keep-kernel', 'protect-off', 'start-osds', 'autostart-on', 'return'];
for (const [kinds, disruption, treatment] of [
  [[...harmlessNodeKinds, ...restoringNodeKinds], {}, 'harmless'],
  [['maintenance-on'], { machine: 'affected', guests: 'ha-leaving' }, 'gated'],
  [['drain'], { machine: 'affected', guests: 'evacuated' }, 'disruptive'],
  [['upgrade'], { machine: 'affected' }, 'disruptive'],
  [['protect', 'try-kernel', 'stop-guests', 'guard-on'], { machine: 'affected', guests: 'all' }, 'disruptive'],
  [['reboot', 'manual'], { machine: 'down', guests: 'all' }, 'gated'],
  [['maintenance-off'], { guests: 'ha-returning' }, 'gated'],
  [['canary'], { guests: 'canary' }, 'gated'],
  [['restart-ceph'], { machine: 'daemons' }, 'gated'],
  [inStage('refresh', 'dnf-refresh', 'apk-refresh', 'start', 'open', 'start-guests', 'prove', 'drop-snapshot'), {}, 'harmless'],
  [inStage('quiet'), { machine: 'affected', guests: 'dependants' }, 'disruptive'],
  [inStage('shut-guests'), { machine: 'down', guests: 'dependants' }, 'gated'],
  [inStage('restart', 'shut-down', 'save-state', 'roll-back'), { machine: 'down' }, 'gated'],
  [inStage('close', 'upgrade', 'dnf-upgrade', 'apk-upgrade', 'update-app'), { machine: 'affected', interruptsClients: true }, 'gated'],
  [['guests:upgrade', 'guests:update-app'], { machine: 'affected', interruptsClients: true }, 'gated'],
  [inStage('look', 'precheck', 'free-space', 'vzdump', 'snapshot', 'settings', 'clean-up'), { machine: 'affected' }, 'disruptive'],
  [inStage('agent', 'agent-device', 'ha-off', 'ha-on'), { machine: 'affected' }, 'disruptive'],
  [inStage('prelook', 'drop-backup'), {}, 'harmless'],
  [['unifi:backup', 'unifi:calm', 'unifi:upgrade'], { machine: 'affected' }, 'disruptive'],
  [['certificates:issue', 'certificates:deploy', 'certificates:back', 'certificates:tidy'], {}, 'harmless'],
  [['exporters:install', 'exporters:scrape', 'exporters:put-back', 'exporters:switch-off'], {}, 'harmless'],
  [['guests:fetch', 'machines:added-by-a-later-release'], { machine: 'affected' }, 'disruptive'],
] as const)
  test(`treats as ${treatment}: ${kinds.join(', ')}`, () => {
    for (const step of kinds.map((kind) => createStep(kind)))
      assert.deepEqual(
        [getStepDisruption(step), isDisruptiveStep(step), isGatedStep(step)],
        [disruption, treatment !== 'harmless', treatment === 'gated'],
        step.kind,
      );
  });

test('treats the steps for certificates and exporters as harmless', () => {
  assert.deepEqual(getStepDisruption(createStep('certificates:deploy', { certificate: 'web' })), {});
  assert.deepEqual(getStepDisruption(createStep('exporters:install', { exporter: { kind: 'node' } })), {});
});

test('treats a name that is disruptive elsewhere as harmless for a certificate or an exporter', () => {
  assert.deepEqual(getStepDisruption(createStep('certificates:added-by-a-later-release', { certificate: 'web' })), {});
  assert.deepEqual(getStepDisruption(createStep('exporters:settings', { exporter: { kind: 'node' } })), {});
});

test('a backup interrupts the clients of a guest only if it freezes the guest for a copy', () =>
  assert.deepEqual(
    ['moment', 'copy'].map((freeze) => getStepDisruption(createStep('guests:vzdump', { backup: { freeze } }))),
    [{ machine: 'affected' }, { machine: 'affected', interruptsClients: true }],
  ));

test('every gated step of every stage reports what depends on its machine', () => {
  const { nodes, later } = patchRunStages;
  const kinds = [...Object.keys(nodes.steps), ...later.flatMap(({ name, steps }) => Object.keys(steps).map((step) => `${name}:${step}`))];
  const gated = kinds.map((kind) => createStep(kind)).filter((step) => isGatedStep(step));
  const reporting = gated.filter((step) => getStepHandler(step, patchRunStages).handler.dependencies !== undefined);
  assert.deepEqual(reporting, gated);
  assert.deepEqual(gated.map(({ kind }) => kind).sort(), [
    'canary',
    'guests:apk-upgrade',
    'guests:dnf-upgrade',
    'guests:restart',
    'guests:roll-back',
    'guests:save-state',
    'guests:shut-down',
    'guests:update-app',
    'guests:upgrade',
    'machines:apk-upgrade',
    'machines:close',
    'machines:dnf-upgrade',
    'machines:restart',
    'machines:roll-back',
    'machines:save-state',
    'machines:shut-down',
    'machines:shut-guests',
    'machines:update-app',
    'machines:upgrade',
    'maintenance-off',
    'maintenance-on',
    'manual',
    'reboot',
    'restart-ceph',
    'unifi:restart',
  ]);
});
