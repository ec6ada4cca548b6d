/** The owner of a single server installs a newer kernel while a run waits for its window to reboot. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applyPackageInstall, refreshPackageLists } from '../../sim/packages/apt.ts';
import { withHomeSite } from '../notifications/home-site.ts';

test('the run reboots into that kernel and starts the guests', () =>
  withHomeSite({}, async ({ world, repositories, passDays, type }) => {
    const node = world.node('pve1');
    repositories.publishKernel();
    node.apt.failing.add('proxmox-kernel-6.14');
    await passDays(6);
    node.apt.failing.clear();
    node.apt.repair();
    assert.match((await type('proxroll resume')).output, /\[window\.closed\]/);

    repositories.publishKernel();
    repositories.offerTo(node);
    refreshPackageLists(node.apt);
    for (const pending of node.apt.upgradable) applyPackageInstall(world, node, pending);
    await type('proxroll resume --now');
    await passDays(0.1);
    const { exit, output } = await type('proxroll status');
    assert.deepEqual([exit, node.runningKernel, world.guest(100).up], [0, '6.14.11-102-pve', true], output);
  }));
