import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  forgetKernelWaysBack,
  listDamagedGuestPins,
  listDamagedVmids,
  listKernelWaysBack,
  markGuestsLeftDamaged,
} from '../../../src/gates/kernels/damaged-guests.ts';
import type { CanaryFailure } from '../../../src/model/kernels/canary-record.ts';
import type { KernelRecord, UpdateTrials } from '../../../src/model/kernels/update-trials.ts';
import type { PackageChange } from '../../../src/model/packages/package-set.ts';
import { knownValue } from '../../../src/model/query-result.ts';

const [old, suspect] = ['6.14.11-4-pve', '6.14.11-5-pve'];
const baseline = { kernel: old } as NonNullable<KernelRecord['baseline']>;

function failKernel(vmid: number, more: Partial<KernelRecord> = {}): KernelRecord {
  const failure = { cause: 'unhealthy', detail: 'it is down', guests: [{ vmid, kind: 'qemu' }] } as const;
  return { node: 'pve1', run: 'a', kernel: suspect, stage: 'verified', bootId: 'b', companions: [], baseline, failure, ...more };
}

function failPackage(vmid: number, more: Partial<CanaryFailure> = {}): CanaryFailure {
  const suspects = [{ name: 'pve-qemu-kvm', version: '2' }];
  return {
    node: 'pve1',
    returnedInRun: 'a',
    vmid,
    kind: 'qemu',
    package: 'pve-qemu-kvm',
    version: '2',
    failure: 'it hangs',
    suspects,
    ...more,
  };
}

const mark = (trials: Partial<UpdateTrials>): UpdateTrials => markGuestsLeftDamaged({ kernels: [], canaries: [], ...trials }, 'pve1', 'a');
const toFacts = (trials: UpdateTrials) => ({ updateTrials: knownValue(trials) });

test('marks only the guests that have failed on that node in that run', () => {
  const kernels = [
    failKernel(1),
    failKernel(2, { node: 'pve2' }),
    failKernel(3, { run: 'b' }),
    failKernel(4, { failure: undefined }),
    failKernel(5, { failure: { cause: 'errors', detail: '' } }),
  ];
  const canaries = [failPackage(6), failPackage(7, { node: 'pve2' }), failPackage(8, { returnedInRun: 'b' })];
  assert.deepEqual(listDamagedVmids(toFacts(mark({ kernels, canaries }))), [1, 6]);
});

test("keeps a node's last good kernel until the problem has ended", () => {
  const trials = mark({ kernels: [failKernel(1), failKernel(2, { run: 'b' }), failKernel(3, { failure: undefined })] });
  const listAfter = (hasEnded: boolean, node = 'pve1') => listKernelWaysBack(node, toFacts(forgetKernelWaysBack(trials, () => hasEnded)));
  assert.deepEqual(listAfter(false), [{ suspect, workedOn: old }]);
  assert.deepEqual([listAfter(true), listAfter(false, 'pve2')], [[], []]);
});

function listPins(trials: UpdateTrials, offered: Readonly<Record<string, string>>, installed = [old]): readonly string[] {
  const changes = Object.entries(offered).map(([name, to]): PackageChange => ({ name, to, origin: 'Proxmox' }));
  return listDamagedGuestPins({ changes, removals: [], keptBack: [] }, installed, toFacts(trials)).map(
    (pin) => `${pin.package}=${pin.version}: ${pin.cause}, ${pin.reason}`,
  );
}

test('withholds a suspect kernel only from a node that lacks it, and only once its run has left the damage', () => {
  const kernels = [failKernel(1), failKernel(2, { failure: undefined }), failKernel(3, { failure: { cause: 'errors', detail: '' } })];
  const offered = { [`proxmox-kernel-${suspect}-signed`]: '6.14.11-5' };
  assert.deepEqual(listPins(mark({ kernels }), offered), ['proxmox-kernel-6.14=6.14.11-5: damaged-guest, it is down']);
  assert.deepEqual(listPins(mark({ kernels }), offered, [old, suspect]), []);
  assert.deepEqual(listPins(mark({ kernels }), {}), []);
  assert.deepEqual(listPins({ kernels, canaries: [] }, offered), []);
});

test('withholds a whole new series until it has a later kernel', () => {
  const trials = mark({ kernels: [failKernel(1, { kernel: '7.0.2-1-pve' })] });
  const offer = (version: string) => ({
    'proxmox-default-kernel': '2.1',
    'proxmox-kernel-7.0': version,
    [`proxmox-kernel-${version}-pve-signed`]: version,
  });
  assert.deepEqual(listPins(trials, offer('7.0.2-1')), [
    'proxmox-kernel-7.0=*: damaged-guest, it is down',
    'proxmox-default-kernel=2.1: damaged-guest, it is down',
  ]);
  assert.deepEqual(listPins(trials, offer('7.0.2-2')), ['proxmox-kernel-7.0=7.0.2-1: damaged-guest, it is down']);
});

test('withholds a suspect package, but not a later version', () => {
  const canaries = [failPackage(1)];
  assert.deepEqual(listPins(mark({ canaries }), { 'pve-qemu-kvm': '2' }), ['pve-qemu-kvm=2: damaged-guest, it hangs']);
  assert.deepEqual(listPins(mark({ canaries }), { 'pve-qemu-kvm': '3' }), []);
  assert.deepEqual(listPins({ kernels: [], canaries }, { 'pve-qemu-kvm': '2' }), []);
});
