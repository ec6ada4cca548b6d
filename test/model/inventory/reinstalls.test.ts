import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Reinstalls } from '../../../src/model/inventory/inventory.ts';
import { followReinstalls, isLastingSeries } from '../../../src/model/inventory/reinstalls.ts';

const fixHistory = { sinceMs: 0, open: [], used: [{ name: 'curl', version: '2', firstSeenAtMs: 0, inUseAtMs: 1 }] };

/** Each digit is the version that a nightly run finds. Marks the nights after which the machine counts as exposed. */
function follow(versions: string): string {
  let reinstalls: Reinstalls | undefined;
  return versions.replaceAll(/\d/g, (from: string, night: number) => {
    const beganAtMs = (night + 1) * 86_400_000;
    reinstalls = followReinstalls(
      { fixHistory, ...(reinstalls && { reinstalls }) },
      { beganAtMs, changes: [{ name: 'curl', from }] },
      beganAtMs,
    );
    return reinstalls !== undefined && isLastingSeries(reinstalls) ? 'x' : '-';
  });
}

test('a fix that is removed every day counts from the fourth night, until it has stayed', () =>
  assert.equal(follow('11112222'), '---xxx--'));

test('occasional restores do not count', () => assert.equal(follow('11222122'), '--------'));
