import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startOrResumeRun } from '../../../src/engine/start-and-resume/start-or-resume.ts';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { sendControlRequest } from '../../../src/engine/requests/control-requests.ts';
import type { RunTrigger } from '../../../src/gates/admission/admission.ts';
import { EngineHarness } from '../harness.ts';

/** Prepares a new run on an empty state folder. */
async function prepareRun(trigger: RunTrigger) {
  const harness = await EngineHarness.create({ config: { upgrade: 'none', reboot: 'always' } });
  const store = new SimDisk(harness.clock).open();
  const runtime = { ...harness.runtime, ports: { ...harness.runtime.ports, store } };
  const options = { only: ['pve2'], trigger, stop: new AbortController().signal, onEvent: () => undefined, onFindings: () => undefined };
  const countReboots = () => harness.world.log.commands.filter(({ action }) => action === 'reboot').length;
  return { harness, store, countReboots, start: async () => (await harness.drive(startOrResumeRun(runtime, options))).kind };
}

for (const kind of ['timer', 'operator'] as const)
  test(`a run that the ${kind} starts ignores a request that an earlier run left behind`, async () => {
    const { harness, store, start, countReboots } = await prepareRun({ kind });
    await harness.drive(sendControlRequest(store, 'cancel'));
    assert.deepEqual([await start(), countReboots()], ['finished', 1]);
  });

for (const [request, outcome] of [
  ['stop', 'abandoned'],
  ['pause', 'paused'],
] as const)
  test(`a request to ${request} during the first checks is not lost`, async () => {
    const { harness, store, start, countReboots } = await prepareRun({ kind: 'operator' });
    harness.after(100, () => sendControlRequest(store, request));
    assert.deepEqual([await start(), countReboots()], [outcome, 0]);
  });

for (const earlier of ['stop', 'cancel', 'pause'] as const)
  test(`a cancellation in the first moment of a start is not lost behind an earlier run's request to ${earlier}`, async () => {
    const { harness, store, start, countReboots } = await prepareRun({ kind: 'timer' });
    await harness.drive(sendControlRequest(store, earlier));
    harness.after(1, () => sendControlRequest(store, 'stop'));
    assert.deepEqual([await start(), countReboots()], ['wait-cancelled', 0]);
  });
