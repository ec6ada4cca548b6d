import assert from 'node:assert/strict';
import { test } from 'node:test';
import { advanceCveFixes, getCveFixState, listPendingCveFixes, type CodeInUseFacts } from '../../../src/model/cves/fix-state.ts';
import type { CveFix, CveFixState } from '../../../src/model/inventory/inventory.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';

const unknown = unknownValue('no answer');

function fix(names: readonly string[], more: Partial<CveFix> = {}): CveFix {
  const binaries = names.map((name) => ({ name, version: more.version ?? '2' }));
  return { package: 'source', version: '2', cves: ['CVE-2026-1000'], state: 'pending', sinceMs: 1, binaries, ...more };
}

function facts(versions: Readonly<Record<string, string>>, more: Partial<CodeInUseFacts> = {}): CodeInUseFacts {
  return {
    installed: new Map(Object.entries(versions).map(([name, version]) => [name, { version, sourceVersion: version }])),
    runningKernel: knownValue('6.1.0-1-amd64'),
    changedSinceBoot: knownValue(Object.keys(versions)),
    outdatedInMemory: knownValue([]),
    ...more,
  };
}

const library = fix(['libssl3', 'openssl']);
const fixed = { libssl3: '2', openssl: '2' };
const inMemory = { outdatedInMemory: knownValue(['libssl3']) };
const booted = { changedSinceBoot: knownValue([]) };
const [oldImage, newImage] = ['linux-image-6.1.0-1-amd64', 'linux-image-6.1.0-2-amd64'];
const kernel = fix([newImage], { isKernel: true });
const kernels = { [oldImage]: '1', [newImage]: '2' };
const onNewKernel = { ...booted, runningKernel: knownValue('6.1.0-2-amd64') };

const states: readonly (readonly [string, CveFix, CodeInUseFacts, CveFixState | undefined])[] = [
  ['one package is still old', library, facts({ libssl3: '1', openssl: '2' }), 'pending'],
  ['a process has the old library in memory', library, facts(fixed, inMemory), 'installed'],
  ['no process has the old library in memory', library, facts(fixed), 'running'],
  ['the memory maps are unreadable', library, facts(fixed, { outdatedInMemory: unknown }), 'installed'],
  [
    'nothing is known about the boot or memory',
    library,
    facts(fixed, { changedSinceBoot: unknown, outdatedInMemory: unknown }),
    'installed',
  ],
  ['the machine has booted since', library, facts(fixed, { ...booted, outdatedInMemory: unknown }), 'running'],
  ['a later update waits for a restart', { ...library, state: 'running' }, facts({ libssl3: '3' }, inMemory), 'running'],
  ['the machine was rolled back', { ...library, state: 'running' }, facts({ libssl3: '1' }), 'pending'],
  ['its packages were removed', library, facts({ bash: '1' }), undefined],
  ...['intel-microcode', 'pve-firmware', 'zfs-initramfs'].map(
    (name) => [`${name} was upgraded since the boot`, fix([name]), facts({ [name]: '2' }), 'installed'] as const,
  ),
  ['the old kernel still runs', kernel, facts(kernels), 'installed'],
  ['the machine booted the old kernel again', { ...kernel, state: 'running' }, facts(kernels, booted), 'installed'],
  ['the new kernel runs', kernel, facts(kernels, onNewKernel), 'running'],
  ['a newer kernel runs and the fixed one is gone', kernel, facts({ [oldImage]: '3' }, booted), 'running'],
  ['the running kernel was replaced in place', fix([oldImage], { isKernel: true }), facts({ [oldImage]: '2' }), 'installed'],
  ['the running kernel is unknown', kernel, facts(kernels, { ...booted, runningKernel: unknown }), 'installed'],
  ['the boot time is unknown', kernel, facts(kernels, { ...onNewKernel, changedSinceBoot: unknown }), 'installed'],
];
for (const [when, given, observed, expected] of states)
  test(`a fix is ${expected ?? 'forgotten'} when ${when}`, () => assert.equal(getCveFixState(given, observed), expected));

test('makes a fix only of an update that is known to name CVEs', () => {
  const update = { source: 'linux', version: '2', isKernel: true, packages: [{ name: 'image:i386', to: '1:2' }] } as const;
  assert.deepEqual(
    listPendingCveFixes(
      [unknown, knownValue([]), knownValue(['CVE-2026-1000'])].map((cves) => ({ ...update, cves })),
      5,
    ),
    [
      {
        package: 'linux',
        version: '2',
        cves: ['CVE-2026-1000'],
        state: 'pending',
        sinceMs: 5,
        binaries: [{ name: 'image', version: '1:2' }],
        isKernel: true,
      },
    ],
  );
});

function advance(
  previous: CveFix,
  observed: CodeInUseFacts | undefined,
  offered: readonly CveFix[] = [],
  pending: readonly string[] = [],
  nowMs = 9,
) {
  return advanceCveFixes([previous], { offered, pendingPackages: new Set(pending), facts: observed, nowMs }).map(
    ({ package: name, version, state, sinceMs }) => `${name} ${version} ${state} since ${sinceMs}`,
  );
}

const old = facts({ libssl3: '1' });
const newer = fix(['libssl3'], { version: '3', sinceMs: 9 });

test('keeps the time at which a pending fix was first seen', () =>
  assert.deepEqual(advance(library, old, [{ ...library, sinceMs: 9 }], ['libssl3']), ['source 2 pending since 1']));

test('replaces a pending fix with a newer version of the same source', () =>
  assert.deepEqual(advance(library, old, [newer], ['libssl3']), ['source 3 pending since 1']));

test('keeps a pending fix if the changelog of the newer version is unreadable', () =>
  assert.deepEqual(advance(library, old, [{ ...newer, package: 'other' }], ['libssl3']), [
    'other 3 pending since 9',
    'source 2 pending since 1',
  ]));

test('drops a pending fix that is no longer offered', () => assert.deepEqual(advance(library, old), []));

test('keeps an installed fix next to a newer pending one', () =>
  assert.deepEqual(advance({ ...library, state: 'installed' }, facts(fixed, inMemory), [newer], ['libssl3']), [
    'source 3 pending since 9',
    'source 2 installed since 1',
  ]));

test('records when a fix changes its state', () =>
  assert.deepEqual(advance(library, facts(fixed, inMemory)), ['source 2 installed since 9']));

test('changes nothing without facts', () => assert.deepEqual(advance(library, undefined), ['source 2 pending since 1']));

test('forgets a running fix after 90 days, but never one that waits for a restart', () => {
  assert.deepEqual(advance({ ...library, state: 'running' }, facts(fixed), [], [], 7_776_000_001), ['source 2 running since 1']);
  assert.deepEqual(advance({ ...library, state: 'running' }, facts(fixed), [], [], 7_776_000_002), []);
  assert.deepEqual(advance({ ...library, state: 'installed' }, facts(fixed, inMemory), [], [], 7_776_000_002), [
    'source 2 installed since 1',
  ]);
});
