/** Holds, dismissals with an end, and obstacles that several schedules meet, over weeks with the real timers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { container, withHomeSite } from './home-site.ts';

const listSubjects = (warnings: readonly { readonly mail: string }[]): readonly string[] =>
  warnings.map(({ mail }) => mail.split('\n')[0] ?? '');

test('a hold quietens the reminders of an appliance whose repositories are archived', () => {
  const release = 'PRETTY_NAME="Debian GNU/Linux 10 (buster)"\nVERSION_ID="10"\nVERSION_CODENAME=buster\nID=debian\n';
  return withHomeSite({ world: { guests: { 100: container('appliance', { files: { '/etc/os-release': release } }) } } }, async (site) => {
    for (const { uri } of site.guest.repositories) site.guest.apt.brokenRepositories.set(uri, '404  Not Found');
    await site.passDays(2);
    assert.equal((await site.type('proxroll hold appliance --until 2030-01-01')).exit, 0);
    assert.deepEqual(await site.passDays(15), []);
  });
});

test('a node that the schedules leave to its owner is recalled monthly', () =>
  withHomeSite({ edit: (config) => config.replace(/^ *weekly:.*\n/m, '') }, async (site) => {
    site.repositories.publishSecurityFix('libssl3t64', site.world.nodes);
    assert.deepEqual(listSubjects(await site.passDays(36)), ['pve1 lacks security fixes']);
    assert.deepEqual(listSubjects(await site.passDays(3)), ['pve1 still lacks security fixes']);
  }));

test('an obstacle of one node warns once a week', () =>
  withHomeSite({ world: { nodes: { pve1: {}, pve2: {}, pve3: {} } } }, async ({ world, repositories, passDays }) => {
    const uri = 'https://enterprise.proxmox.com/debian/pve/';
    const node = world.node('pve3');
    const index = node.repositories.findIndex(({ component }) => component.startsWith('pve'));
    node.repositories[index] = { uri, suite: 'trixie', component: 'pve-enterprise' };
    node.apt.brokenRepositories.set(uri, '401  Unauthorized');
    repositories.publishSecurityFix('sudo', world.nodes);
    await passDays(8);
    repositories.publishSecurityFix('libexpat1', world.nodes);
    assert.match(listSubjects(await passDays(7)).join('\n'), /^pve3 [^\n]*\(reminder after \d+ days\)$/);
  }));

test('an overdue fix is silent only while a person has dismissed it', () =>
  withHomeSite({}, async ({ program, guest, repositories, watch, passDays, type }) => {
    repositories.publishSecurityFix('libssl3t64', [guest]);
    for (const { uri } of guest.repositories) guest.apt.brokenRepositories.set(uri, '404  Not Found');
    await passDays(6);
    assert.equal((await type('proxroll dismiss wiki --until 12d')).exit, 0);
    assert.deepEqual(await passDays(11.5), []);
    assert.match(listSubjects(await passDays(2)).join('\n'), /^wiki /);
    assert.deepEqual(watch.listViolations(), []);

    // Without the command, the same silence breaks the rule.
    program.onTold = () => undefined;
    await passDays(9);
    assert.match(watch.listViolations().join(), /no warning has named it/);
  }));

test('a second held package is news on the day after the first was dismissed', () =>
  withHomeSite({}, async ({ guest, repositories, passDays, type }) => {
    guest.apt.held.push('sudo', 'libssl3t64');
    repositories.publishSecurityFix('sudo', [guest]);
    assert.deepEqual(listSubjects(await passDays(1)), ['wiki lacks security fixes']);
    assert.equal((await type('proxroll dismiss wiki')).exit, 0);
    repositories.publishSecurityFix('libssl3t64', [guest]);
    assert.deepEqual(listSubjects(await passDays(2)), ['wiki lacks security fixes']);
  }));
