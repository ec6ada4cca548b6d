import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listGpuLibraryPins } from '../../../src/gates/boot-safety/gpu-libraries.ts';
import { assessRestartRisks, isRollbackLockedOut, type RestartRiskInput } from '../../../src/gates/boot-safety/restart-risks.ts';
import type { ZfsPoolFacts } from '../../../src/model/cluster/node.ts';
import { findLibrarySuccessor } from '../../../src/model/packages/library-renames.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import type { RestartRiskFacts } from '../../../src/model/restart-facts/restart-risks.ts';
import { guest, storage, volume } from '../../builders/cluster.ts';
import { withPlainText } from '../../support/plain-text.ts';

const settings = [undefined, 'manual', 'automatic'] as const;
const unread = unknownValue('timeout');
const luks: RestartRiskFacts = { unlockedItems: knownValue([{ kind: 'luks', name: 'data' }]) };
const store: RestartRiskFacts = { unlockedItems: knownValue([{ kind: 'secret-store', name: 'vault' }]) };
const buildArray = (work: string): RestartRiskFacts => ({ mdArrays: knownValue([{ name: 'md0', isComplete: true, work }]) });

const cases: readonly (readonly [title: string, facts: RestartRiskFacts, ...severities: string[]])[] = [
  ['a LUKS volume', luks, 'blocker', 'warning', ''],
  ['unreadable keys', { unlockedDatasets: unread }, 'unknown', '', ''],
  ['unreadable pools', { zfs: unread }, 'unknown', 'unknown', 'unknown'],
  ['unreadable arrays', { mdArrays: unread }, 'unknown', 'unknown', 'unknown'],
  ['a reshape', buildArray('reshape (1%)'), 'blocker', 'blocker', 'blocker'],
  ['the monthly check of an array', buildArray('check (1%)'), '', '', ''],
];
for (const [title, facts, ...severities] of cases)
  test(`judges ${title} under each setting of unlock`, () => {
    const answers = settings.map((value) =>
      assessRestartRisks({ machine: 'nas', role: 'machine', facts, pendingPackages: [], unlock: { value, consent: '' } }),
    );
    assert.deepEqual(
      answers.map((risks) => risks.map(({ severity }) => severity).join()),
      severities,
    );
  });

test('an automatic rollback needs the consent too, and a disk that unlocks itself', () => {
  assert.deepEqual(
    settings.map((value) => isRollbackLockedOut(luks, value)),
    [true, true, false],
  );
  assert.deepEqual(
    settings.map((value) => isRollbackLockedOut(store, value)),
    [true, false, false],
  );
});

test('a locked disk rules out an automatic rollback even beside a secret store', () =>
  assert.equal(isRollbackLockedOut({ ...store, unlockedDatasets: knownValue([{ kind: 'zfs', name: 'tank' }]) }, 'manual'), true));

const consent = 'machines.nas.unlock: manual';
const aboutNas = { check: 'restart-risk', subject: 'nas' };

function assess(facts: RestartRiskFacts, more: Partial<RestartRiskInput> = {}) {
  return assessRestartRisks({
    machine: 'nas',
    role: 'machine',
    facts,
    pendingPackages: [],
    unlock: { value: undefined, consent },
    ...more,
  });
}

function buildPool(name: string, condition: ZfsPoolFacts['condition']): ZfsPoolFacts {
  return { name, state: 'ONLINE', condition, status: '', action: '', evidence: '12% done', faults: [] };
}

test('a restart waits for a resilver, and for no other state of a pool', () => {
  const pools = [buildPool('rpool', 'repaired'), buildPool('tank', 'healing')];
  assert.deepEqual(withPlainText(assess({ zfs: knownValue({ kind: 'unhealthy', text: '', pools }) })), [
    {
      ...aboutNas,
      severity: 'blocker',
      headline: 'pool tank of nas is being resilvered',
      evidence: '12% done',
      advice: 'wait for the resilver to finish; on nas: zpool status tank',
      passes: true,
    },
  ]);
  assert.deepEqual(assess({ zfs: knownValue({ kind: 'healthy' }) }), []);
});

test('a restart waits for the rebuild of an array', () =>
  assert.deepEqual(withPlainText(assess(buildArray('recovery (1%)'))), [
    {
      ...aboutNas,
      severity: 'blocker',
      headline: 'array md0 on nas is being rebuilt',
      evidence: 'recovery (1%)',
      advice: 'wait for the rebuild to finish; on nas: cat /proc/mdstat',
      passes: true,
    },
  ]));

test('names each fact that cannot be read, even beside one that can', () =>
  assert.deepEqual(
    assess({ zfs: unread, mdArrays: unread, unlockedDatasets: knownValue([]), unlockedItems: unread }).map(({ headline }) => headline),
    [
      'cannot determine whether a ZFS pool of nas is being resilvered',
      'cannot determine whether a RAID array of nas is being rebuilt',
      'cannot determine whether nas must be unlocked after a restart',
    ],
  ));

const datasetAndStore: RestartRiskFacts = {
  unlockedDatasets: knownValue([{ kind: 'zfs', name: 'tank' }]),
  unlockedItems: knownValue([{ kind: 'secret-store', name: 'openbao' }]),
};
for (const [role, facts, evidence] of [
  ['machine', luks, 'the LUKS volume data needs its passphrase'],
  ['node', store, 'Vault comes back sealed'],
  [
    'node',
    datasetAndStore,
    'the encrypted ZFS dataset tank needs its passphrase and OpenBao comes back sealed; guests stored there cannot start until then',
  ],
] as const)
  test(`warns of a ${role} that is unlocked by hand: ${evidence}`, () =>
    assert.deepEqual(assess(facts, { role, unlock: { value: 'manual', consent } }), [
      {
        ...aboutNas,
        severity: 'warning',
        headline: 'somebody must unlock nas after a restart',
        evidence,
        advice: 'unlock it as soon as it has restarted',
        needsUnlock: true,
      },
    ]));

test('suggests the line that allows the restart of a locked machine', () => {
  const how = 'allow such restarts, with automatic instead of manual if it unlocks itself';
  assert.deepEqual(assess(luks)[0]?.fixes, [{ how, lines: [consent] }]);
  assert.deepEqual(assess(luks, { unlock: { value: undefined, consent, replacesEntry: true } })[0]?.fixes, [
    { how: `${how}: change its entry to ${consent}` },
  ]);
});

const vm = guest(101, { configFacts: { volumes: [volume('scsi0', 'gone'), volume('ide2', 'isos', { use: 'iso' })] } });

test("a restart waits for an ISO image whose storage is offline on the guest's node", () => {
  const storages = [storage('pve1', 'local'), storage('pve1', 'isos', { available: false }), storage('pve2', 'isos')];
  assert.deepEqual(withPlainText(assess({}, { guest: vm, storages })), [
    {
      ...aboutNas,
      severity: 'blocker',
      headline: 'nas would not start again without its ISO image',
      evidence: 'the image in ide2 is on storage isos, which is not available on pve1',
      advice: 'bring the storage back, or eject the image; on pve1: qm set 101 --ide2 none,media=cdrom',
    },
  ]);
});

test('an ISO image is no risk if its storage is available, or if the node reports no storage', () => {
  assert.deepEqual(assess({}, { guest: vm, storages: [storage('pve1', 'isos')] }), []);
  assert.deepEqual(assess({}, { guest: vm }), []);
});

const dkms = knownValue({
  builds: [{ name: 'r8125', version: '9.0', kernel: 'old', installed: true }],
  modules: [],
  loaded: ['r8125'],
  headers: [],
});

function buildKernel(next: string, installed: readonly string[]): RestartRiskFacts {
  return { dkms, kernel: knownValue({ running: 'old', expected: next, pinned: false, installed }) };
}

test("a machine's missing driver gets the commands of its distribution, and neither a pin nor a key to accept", () =>
  assert.deepEqual(withPlainText(assess(buildKernel('5.14.0-570.el9.x86_64', ['old', '5.14.0-570.el9.x86_64']))), [
    {
      ...aboutNas,
      severity: 'blocker',
      headline: 'nas would boot kernel 5.14.0-570.el9.x86_64 without the DKMS module r8125',
      evidence: 'r8125 is in use, and dkms status does not list it as installed for that kernel',
      advice:
        'on nas: dnf install kernel-devel-5.14.0-570.el9.x86_64 && dkms install --force r8125/9.0 -k 5.14.0-570.el9.x86_64 && ' +
        'dracut --force --kver 5.14.0-570.el9.x86_64; or, if the module is not needed: dkms remove r8125/9.0 --all',
    },
  ]));

test("a driver that a machine's pending kernel would lack blocks its restart, and an unknown flavour has no meta package", () => {
  const [risk] = assess(buildKernel('6.8.0-60-generic-64k', ['old']));
  assert.deepEqual(
    [risk?.severity, String(risk?.advice)],
    ['blocker', 'on nas: apt install linux-headers-6.8.0-60-generic-64k; or, if the module is not needed: dkms remove r8125/9.0 --all'],
  );
});

test('a machine without a kernel of its own lacks no driver', () => assert.deepEqual(assess({ dkms }), []));

test('an NVIDIA library waits unless its node has the same driver, or none', () => {
  const changes = [{ name: 'libnvidia-compute-550:i386', to: '550.163.01-0ubuntu2', origin: '' }];
  const drivers = [knownValue('550.163.01'), knownValue('550.144.03'), knownValue(undefined), unread];
  assert.deepEqual(
    drivers.map((loaded) => listGpuLibraryPins(changes, loaded).length),
    [0, 1, 0, 1],
  );
});

test("another branch of NVIDIA's driver is no renamed library", () => {
  assert.equal(findLibrarySuccessor('libnvidia-compute-550', { changes: [{ name: 'libnvidia-compute-580' }], removals: [] }), undefined);
});
