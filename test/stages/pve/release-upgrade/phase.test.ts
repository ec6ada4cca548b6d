import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import { determineReleasePhase, type ReleasePhase, type ReleasePhaseInput } from '../../../../src/stages/pve/release-upgrade/phase.ts';

const pendingChange = (name: string, from: string, to: string) => ({
  changes: [{ name, from, to, origin: '' }],
  removals: [],
  keptBack: [],
});

const onOldRelease: ReleasePhaseInput = {
  pveVersion: '8.4.14',
  codename: 'bookworm',
  kernel: { running: '6.8.12-15-pve', expected: '6.8.12-15-pve' },
  changedSinceBoot: knownValue([]),
  libcVersion: '2.36-9+deb12u10',
  dpkgAudit: '',
  pending: { changes: [], removals: [], keptBack: [] },
  isDrained: false,
  isAwaitingReboot: false,
  isUpgradeRunning: false,
  areSourcesSwitched: false,
};
const switched = { isDrained: true, areSourcesSwitched: true };
const rebooted = { ...switched, pveVersion: '9.0.10', codename: 'trixie', kernel: { running: '6.14.11-4-pve', expected: '6.14.11-4-pve' } };
const upgraded = { ...rebooted, kernel: { running: '6.8.12-15-pve', expected: '6.14.11-4-pve' }, isAwaitingReboot: true };

const cases: readonly (readonly [title: string, changes: Partial<ReleasePhaseInput>, ReleasePhase])[] = [
  ['an untouched node', {}, 'not-started'],
  ['a node with a broken package of the old release', { dpkgAudit: 'half configured' }, 'not-started'],
  ['a drained node', { isDrained: true }, 'drained'],
  ['a node with new sources', switched, 'sources-switched'],
  ['a node with new sources that still has its guests', { areSourcesSwitched: true }, 'sources-switched'],
  ['a node whose upgrade unit is active', { ...upgraded, isUpgradeRunning: true }, 'upgrading'],
  ['a node on which dpkg was interrupted early', { ...switched, dpkgAudit: 'half configured' }, 'upgrading'],
  [
    'a node in service with new sources and an unrelated broken package',
    { areSourcesSwitched: true, dpkgAudit: 'half configured' },
    'sources-switched',
  ],
  ['a node with new sources and the new C library', { areSourcesSwitched: true, libcVersion: '2.41-12' }, 'upgrading'],
  ['a node on which dpkg was interrupted late', { ...rebooted, dpkgAudit: 'half configured' }, 'upgrading'],
  ['a node with the new Debian only', { codename: 'trixie' }, 'upgrading'],
  ['a node with the new Proxmox VE only', { pveVersion: '9.0.10' }, 'upgrading'],
  ['an upgraded node with packages left', { ...upgraded, pending: pendingChange('vim', '1', '2') }, 'upgrading'],
  ['an upgraded node on which apt fails', { ...upgraded, pending: undefined }, 'upgrading'],
  ['a node that lost power with Debian 12 packages left', { ...rebooted, pending: pendingChange('vim', '1+deb12u1', '2') }, 'upgrading'],
  ['an upgraded node', upgraded, 'upgraded'],
  ['a node that was upgraded without being drained', { ...upgraded, isDrained: false }, 'upgraded'],
  ['an upgraded node whose kernel is pinned', { ...rebooted, changedSinceBoot: knownValue(['libc6']) }, 'upgraded'],
  ['an upgraded node that may not have rebooted', { ...rebooted, changedSinceBoot: unknownValue('no clock') }, 'upgraded'],
  ['a rebooted node', rebooted, 'rebooted'],
  ['a rebooted node with an ordinary update', { ...rebooted, pending: pendingChange('vim', '1', '2') }, 'rebooted'],
  [
    'a node in service on which dpkg was interrupted before the new kernel was installed',
    { ...rebooted, isDrained: false, kernel: onOldRelease.kernel, dpkgAudit: 'half configured' },
    'upgrading',
  ],
  ['an undrained node with an unrelated broken package', { ...rebooted, isDrained: false, dpkgAudit: 'half configured' }, 'done'],
  ['an undrained node that keeps the old kernel', { ...rebooted, isDrained: false, kernel: onOldRelease.kernel }, 'done'],
  ['a node on a later release', { pveVersion: '10.0.1', codename: 'forky' }, 'done'],
  ['an undrained node', { ...rebooted, isDrained: false }, 'done'],
  ['an undrained node with an ordinary reboot due', { ...rebooted, isDrained: false, changedSinceBoot: knownValue(['libc6']) }, 'done'],
];

for (const [title, changes, phase] of cases)
  test(`${title} is in the phase ${phase}`, () => assert.equal(determineReleasePhase({ ...onOldRelease, ...changes }), phase));
