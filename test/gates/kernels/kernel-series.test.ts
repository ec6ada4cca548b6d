import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decideKernelSeries, findNewKernelSeries, listSeriesPins } from '../../../src/gates/kernels/kernel-series.ts';
import type { KernelWaitPolicy } from '../../../src/model/kernels/kernel-waits.ts';
import type { PackageChange } from '../../../src/model/packages/package-set.ts';

const dayMs = 86_400_000;
const change = (name: string, to = '2.1.0'): PackageChange => ({ name, to, origin: 'Proxmox:stable' });
const image = (release: string) => change(`proxmox-kernel-${release}-pve-signed`, release);
const defaultKernel = change('proxmox-default-kernel');
const series = { from: '6.14', to: '7.0' };

for (const [title, changes, installed, expected] of [
  ['the default package brings a later series', [defaultKernel, image('7.0.14-30')], ['6.14.11-4-pve'], series],
  ['the old series is updated too', [image('6.14.11-5'), image('7.0.14-30'), defaultKernel], ['6.8.12-9-pve', '6.14.11-4-pve'], series],
  ['series are compared as numbers', [defaultKernel, image('6.14.8-1')], ['6.8.12-9-pve'], { from: '6.8', to: '6.14' }],
  ['a Debian kernel is ignored', [defaultKernel, image('7.0.14-30')], ['7.1.2-amd64', '6.14.11-4-pve'], series],
  ['the default package keeps its series', [defaultKernel, image('6.14.11-5')], ['6.14.11-4-pve'], undefined],
  ['the default package comes without a kernel', [defaultKernel], ['6.14.11-4-pve'], undefined],
  ['the default package is not updated', [image('7.0.14-30')], ['6.14.11-4-pve'], undefined],
  ['an administrator has installed the series', [defaultKernel, image('7.0.14-30')], ['6.14.11-4-pve', '7.0.2-1-pve'], undefined],
  ['an administrator has installed a later series', [defaultKernel, image('7.0.14-30')], ['7.3.1-1-pve'], undefined],
  ['no Proxmox kernel is installed', [defaultKernel, image('7.0.14-30')], [], undefined],
] as const)
  test(`finding a new series: ${title}`, () =>
    assert.deepEqual(findNewKernelSeries([...changes, change('proxmox-kernel-6.14'), change('proxmox-kernel-7.0')], installed), expected));

test('a kernel that comes without the package of its series is no change of the default series', () =>
  assert.equal(findNewKernelSeries([defaultKernel, image('7.0.14-30')], ['6.14.11-4-pve']), undefined));

const timer: KernelWaitPolicy = { waitsForSeries: true };

for (const [title, ageDays, waitDays, policy, decision, remainingDays] of [
  ['the timer waits', 0, 60, timer, 'wait', 60],
  ['the timer waits to the end', 59.99, 60, timer, 'wait', 1],
  ['the timer takes it afterwards', 60, 60, timer, 'take', 0],
  ['the rest is never negative', 90, 60, timer, 'take', 0],
  ['0 days switch the wait off', 0, 0, timer, 'take', 0],
  ['an operator takes it at once', 0, 60, {}, 'take', 60],
  ['a notice looks ahead to the start', 59.5, 60, { ...timer, aheadMs: dayMs }, 'take', 0],
  ['a plan that takes it binds the timer', 0, 60, { ...timer, decided: { series: { '7.0': 'take' } } }, 'take', 60],
  ['a plan that waits binds an operator', 90, 60, { decided: { series: { '7.0': 'wait' } } }, 'wait', 0],
  ['a plan decides nothing about another series', 0, 60, { ...timer, decided: { series: { '6.17': 'take' } } }, 'wait', 60],
  ['a plan without a series decides nothing', 0, 60, { ...timer, decided: {} }, 'wait', 60],
] as const)
  test(`deciding on a new series: ${title}`, () =>
    assert.deepEqual(decideKernelSeries(series, ageDays * dayMs, waitDays, policy), { ...series, decision, remainingDays }));

test('waiting withholds the new series and both default packages, and nothing else', () => {
  const changes = [defaultKernel, change('proxmox-default-headers'), image('6.14.11-5'), image('7.0.14-30'), change('libc6')];
  const why = { cause: 'kernel-series', reason: 'the timer stays on kernel series 6.14' };
  assert.deepEqual(listSeriesPins({ ...series, remainingDays: 1, decision: 'wait' }, changes), [
    { package: 'proxmox-kernel-7.0', version: '*', ...why },
    { package: 'proxmox-default-kernel', version: '2.1.0', ...why },
    { package: 'proxmox-default-headers', version: '2.1.0', ...why },
  ]);
  assert.deepEqual(listSeriesPins({ ...series, remainingDays: 1, decision: 'take' }, changes), []);
  assert.deepEqual(listSeriesPins(undefined, changes), []);
});
