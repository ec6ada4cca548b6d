import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PauseError } from '../../src/model/run/pause.ts';
import { withReplacedStepHandlers } from '../planted-bugs/bug-runner.ts';
import { readSite, type SiteName } from '../sites/sites.ts';
import { generateRandomCluster } from './clusters.ts';
import type { LastingFaultName } from './lasting-faults.ts';
import { checkPauseAdviceWorks, followAdviceAfterFault } from './pause-advice-works.ts';

/** The pause code shows that the fault has had its effect. */
const cases: readonly (readonly [SiteName, LastingFaultName, string])[] = [
  ['two-nodes', 'guest ignores shutdown', 'drain.deadline'],
  ['two-nodes', 'guest is locked during the drain', 'drain.deadline'],
  ['two-nodes', 'all HA services are in error after the drain', 'maintenance.deadline'],
  ['two-nodes', 'package is held', 'upgrade.incomplete'],
  ['two-nodes', 'upgrade is interrupted after a rejection', 'upgrade.incomplete'],
  ['two-nodes', 'postinst fails', 'upgrade.failed'],
  ['two-nodes', 'hook fails', 'hook.failed'],
  ['single-node', 'dpkg is half configured', 'check.blocked'],
  ['home-cluster', 'service fails after the reboot', 'rejoin.deadline'],
  ['office', 'HA maintenance is ended by hand', 'check.blocked'],
];

for (const [site, fault, code] of cases)
  test(`the first advice ends the pause on ${site}: ${fault}`, async () => {
    const { pauseCodes, violations } = await followAdviceAfterFault(readSite(site), fault, 1);
    assert.deepEqual(violations, []);
    assert.deepEqual(pauseCodes, [code]);
  });

test('the advice of pauses works in a random world', async () =>
  assert.deepEqual(await checkPauseAdviceWorks(generateRandomCluster(4), 4), []));

for (const [seed, fault, situation] of [
  [26, 'guest fails to start', 'a canary does not start after the reboot'],
  [27, 'service fails after the reboot', 'a canary must move to a node with an older QEMU'],
  [43, 'repository is broken', 'a repository cannot be reached'],
  [47, 'node boots its old kernel', 'a trial boot ends on the old kernel'],
  [49, 'guest is locked during the drain', 'a guest is locked, and the quorum is lost later'],
  [93, 'storage server or router is stopped', 'a storage server stops during the reboot'],
] as const)
  test(`the first advice ends the pause if ${situation}`, async () => {
    const { pauseCodes, violations } = await followAdviceAfterFault(generateRandomCluster(seed), fault, seed);
    assert.deepEqual(violations, []);
    assert.notDeepEqual(pauseCodes, []);
  });

test('reports planted advice that installs a rejected version', async () => {
  const reason = { headline: 'planted', evidence: 'nothing', advice: 'on pve4: apt-get dist-upgrade' };
  const { violations } = await withReplacedStepHandlers(
    (real) => ({ upgrade: { ...real.upgrade, run: () => Promise.reject(new PauseError('upgrade.incomplete', reason)) } }),
    () => followAdviceAfterFault(generateRandomCluster(97), 'upgrade is interrupted after a rejection', 97),
  );
  assert.match(violations.join('\n'), /^pve4 has got the rejected version 8\.4\.14 of pve-manager$/m);
});

for (const [advice, violation] of [
  ['on pve2: systemctl status pveproxy', /^the advice does not help: /],
  ['on pve2: pveproxy-doctor --all', /^the advice cannot be followed: /],
] as const)
  test(`reports the planted advice "${advice}"`, async () => {
    const { violations } = await withReplacedStepHandlers(
      (real) => ({ rejoin: { ...real.rejoin, onTimeout: (step, evidence) => real.rejoin.onTimeout(step, evidence, advice) } }),
      () => followAdviceAfterFault(readSite('two-nodes'), 'service fails after the reboot', 1),
    );
    assert.match(violations.join('\n'), violation);
  });
