import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinVersions } from '../../src/model/applications/composite-version.ts';
import { decideApplication } from '../../src/model/applications/decide-application.ts';

test('gives a project with many images another version if its last image changes', () => {
  const images = Array.from({ length: 20 }, (_, index) => `service-${index}:latest@0123abcd`);
  const [before, after] = ['zebra@11111111', 'zebra@22222222'].map((last) => joinVersions([...images, last]) ?? '');
  assert.notEqual(before, after);
  assert.ok((after?.length ?? Infinity) <= 200);
});

for (const [target, isDue] of [
  ['app@22222222', false],
  ['app@22222222, postgres:17@44444444', false],
  ['app@33333333, postgres:17@44444444', true],
] as const)
  test(`${isDue ? 'tries' : 'does not try'} ${target} after app@22222222 has crashed`, () => {
    const identity = { kind: 'compose', name: 'photos' } as const;
    const setback = { kind: 'failed', reason: '', attempts: 1, isHeld: true } as const;
    const decision = decideApplication({
      application: { ...identity, isManaged: true, available: { state: 'outdated', version: target, firstSeenAtMs: 0 } },
      target,
      record: { ...identity, lastAttempt: { atMs: 0, target: 'app@22222222' }, setback },
      otherMachines: [],
      delayDays: 0,
      occasion: 'scheduled',
      nowMs: 30 * 86_400_000,
    });
    assert.equal(decision.isDue, isDue);
  });
