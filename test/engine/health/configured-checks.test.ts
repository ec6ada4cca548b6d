import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listAllConfiguredChecks, replaceEditedChecks } from '../../../src/engine/health/configured-checks.ts';
import type { MachineBaseline } from '../../../src/model/health/health.ts';
import { EngineHarness } from '../harness.ts';

/** The names of the checks `http://:80/health?key=old`, and `?key=a` and `?key=b` at the same address. */
const [oldKey, keyA, keyB] = ['15477e27', '27228a44', '3bb6b495'].map((hash) => `http://:80/health?… sha256:${hash}`) as [
  string,
  string,
  string,
];
const config = {
  guests: { patch: { 101: 'web', 102: { name: 'db', checks: ['http://:80/health?key=a', 'tcp://:5432'] }, 103: { name: 'mail' } } },
  machines: { nas: { kind: 'linux', host: '192.0.2.50', checks: ['http://:80/health?key=b'] } },
};
const db = { title: 'vm 102 (db)', guest: { vmid: 102, kind: 'qemu' } } as const;

test('lists the checks of all guests and machines by their public names', async () => {
  const { context } = await EngineHarness.create({ config });
  assert.deepEqual(
    listAllConfiguredChecks(context).map(({ name }) => name),
    [keyA, 'tcp://:5432', keyB],
  );
});

const baselines: readonly [title: string, baseline: MachineBaseline, probes: readonly string[]][] = [
  ['keeps a probe that has no query', { ...db, probes: ['guest-agent', 'tcp://:22'] }, ['guest-agent', 'tcp://:22']],
  ['keeps a check that any entry still has', { ...db, probes: [keyB] }, [keyB]],
  ["replaces an edited check with the guest's check of the same address, once", { ...db, probes: [oldKey, keyA] }, [keyA]],
  ["uses the guest's own check", { ...db, probes: [oldKey] }, [keyA]],
  ["replaces an edited check with the machine's own", { title: 'nas', probes: [oldKey] }, [keyB]],
  ['drops an edited check of a guest that is gone', { title: 'vm 130', guest: { vmid: 130, kind: 'qemu' }, probes: [oldKey] }, []],
];
for (const [title, baseline, probes] of baselines)
  test(title, async () => {
    const { context } = await EngineHarness.create({ config });
    assert.deepEqual(replaceEditedChecks(baseline, context), { ...baseline, probes });
  });
