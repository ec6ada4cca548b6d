/** Tests the pin of an approval with the real apt, which only simulates, on package lists in a temporary folder. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limitToApprovedVersions } from '../../../src/clients/apt/approved-updates.ts';
import { formatAptPreferences } from '../../../src/clients/apt/pins.ts';
import { pinnedUpgradeSimulationQuery, upgradeSimulationQuery } from '../../../src/clients/apt/simulation.ts';
import { simulateWithPins } from '../../../src/clients/apt/withheld-updates.ts';
import type { HostShell } from '../../../src/clients/core/command.ts';
import { runQuery } from '../../../src/clients/core/query.ts';
import { createApprovalPin, listUpdateCommandPins } from '../../../src/model/packages/approved-versions.ts';
import { getPackageSpec, type WithheldVersion } from '../../../src/model/packages/package-set.ts';
import { skipWithoutApt as skip, withPrivateAptRoot } from './private-root.ts';

interface Repository {
  readonly installed: readonly string[];
  readonly atApproval: readonly string[];
  readonly now: readonly string[];
  readonly rejected?: readonly WithheldVersion[];
  readonly preferences?: string;
}

async function limit({ installed, atApproval, now, rejected = [], preferences = '' }: Repository) {
  const simulate = (shell: HostShell) => runQuery(shell, upgradeSimulationQuery);
  const approved = await withPrivateAptRoot({ installed, offered: atApproval, preferences: '' }, simulate);
  return withPrivateAptRoot({ installed, offered: now, preferences }, async (shell) => {
    const result = await limitToApprovedVersions(shell, await simulateWithPins(shell, await simulate(shell), rejected), approved);
    assert(result.known, JSON.stringify(result));
    const { pins = [], changes, withheld = [] } = result.value;
    const upgrade = await runQuery(shell, pinnedUpgradeSimulationQuery('dist-upgrade', pins));
    assert.deepEqual(upgrade.changes.map(getPackageSpec), changes.map(getPackageSpec), 'the upgrade must install the planned set');
    assert.deepEqual(upgrade.removals, []);
    return { installs: changes.map(getPackageSpec).sort(), left: withheld.map((one) => `${getPackageSpec(one)} ${one.cause}`).sort() };
  });
}

test('apt takes the approved kernel behind a meta package, and nothing that was not pending', { skip }, async () => {
  const atApproval = ['meta 2; Depends: image2', 'image2 1', 'tool 1:2~rc+b1'];
  const now = [...atApproval, 'meta 3; Depends: image3', 'image3 1', 'tool 1:2~rc+b11', 'tzdata 2'];
  assert.deepEqual(await limit({ installed: ['meta 1', 'tool 1', 'tzdata 1'], atApproval, now }), {
    installs: ['image2=1', 'meta=2', 'tool=1:2~rc+b1'],
    left: ['image3=1 not-approved', 'meta=3 not-approved', 'tool=1:2~rc+b11 not-approved', 'tzdata=2 not-approved'],
  });
});

test('what needs or breaks a version that is gone waits too, and nothing is removed', { skip }, async () => {
  const others = ['needs 2; Depends: library (>= 2)', 'breaks 2; Breaks: library (<< 2)', 'other 2'];
  const installed = ['library 1', 'needs 1', 'breaks 1', 'other 1'];
  assert.deepEqual(await limit({ installed, atApproval: ['library 2', ...others], now: ['library 3', ...others] }), {
    installs: ['other=2'],
    left: ['breaks=2 unavailable', 'library=2 unavailable', 'library=3 not-approved', 'needs=2 unavailable'],
  });
});

test("a later rejection and the machine's own pin win over the approval", { skip }, async () => {
  const atApproval = ['bad 2', 'pinned 2', 'other 2'];
  const repository = { installed: ['bad 1', 'pinned 1', 'other 1'], atApproval, now: [...atApproval, 'bad 3'] };
  const rejected = [{ package: 'bad', version: '2', cause: 'rejected', reason: '' }] as const;
  assert.deepEqual(await limit({ ...repository, rejected, preferences: 'Package: pinned\nPin: version 2\nPin-Priority: -1\n' }), {
    installs: ['other=2'],
    left: ['bad=2 rejected', 'bad=3 not-approved', 'pinned=2 unavailable'],
  });
});

test('the pins of an update command hold back unapproved updates, but no new package', { skip }, async () => {
  const pins = listUpdateCommandPins({
    pins: [createApprovalPin([])],
    withheld: [{ name: 'frozen', from: '1', to: '3', origin: '', cause: 'not-approved', reason: '' }],
  });
  const root = { installed: ['frozen 1', 'app 1'], offered: ['frozen 2', 'frozen 3', 'app 2; Depends: new', 'new 1'], preferences: '' };
  const { changes } = await withPrivateAptRoot(root, (shell) => runQuery(shell, pinnedUpgradeSimulationQuery('dist-upgrade', pins)));
  assert.deepEqual(changes.map(getPackageSpec).sort(), ['app=2', 'new=1']);
});

test('an approved name or version cannot write another pin', () => {
  for (const change of [
    { name: 'a\nPin-Priority: 1001', to: '1' },
    { name: 'a', to: '/./' },
  ])
    assert.throws(() => formatAptPreferences([createApprovalPin([{ ...change, origin: '' }])]), /not a valid pin/);
});
