import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bindMount, container, installSite, scripted } from './site.ts';

const minuteMs = 60_000;
const missingDownload = { exitCode: 75, stops: ['sonarr.service'], prints: ['summary:', 'The release has no matching file'] };
const failingBuild = { exitCode: 1, stops: ['sonarr.service'], prints: ['summary:', 'npm install has failed'] };

test('rolls back at once after a script has stopped its service and failed, and waits for the next version', async () => {
  const site = await installSite({ 100: scripted('sonarr', { released: '1.1', update: missingDownload }) });
  await site.waitUntil(5, '03:10');
  assert.ok(site.runs(100, 'sonarr.service'));
  await site.morning(18);
  assert.deepEqual([site.commands.length, await site.listProblems()], [1, ['failure']]);
  assert.match(
    site.listMails().join('\n'),
    /sonarr was rolled back and works .*The update of sonarr failed \(The release has no matching file\).*proxroll run 100/,
  );
  assert.match(await site.show('updates 100'), /update failed: The release has no matching file; it waits for a newer version/);
  site.release(100, 'sonarr', { released: '1.2' });
  await site.morning(19);
  assert.deepEqual([site.getVersion(100, 'sonarr'), await site.listProblems()], ['1.2', []]);
});

test('starts the service again if the rollback is left to the owner and nothing was changed', async () => {
  const site = await installSite({ 100: scripted('sonarr', { released: '1.1', hasNoCheck: true, update: missingDownload }, bindMount) });
  await site.morning(5);
  assert.ok(site.runs(100, 'sonarr.service'));
  await site.morning(18);
  assert.deepEqual([site.commands.length, await site.listProblems()], [1, ['failure']]);
  site.release(100, 'sonarr', {});
  await site.show('run 100 --yes');
  assert.deepEqual([site.getVersion(100, 'sonarr'), await site.listProblems()], ['1.1', []]);
});

test('starts nothing after a failed build, and does not call it solved once the owner has started the service', async () => {
  const site = await installSite({ 100: scripted('sonarr', { released: '1.1', update: failingBuild }, bindMount) });
  await site.morning(5);
  assert.equal(site.runs(100, 'sonarr.service'), false);
  assert.match(site.listMails().find((mail) => mail.includes('npm install')) ?? '', /^sonarr is down .*was not started again/);
  const system = site.getSystem(100);
  system.services = [...system.services, 'sonarr.service'];
  site.repositories.publishSecurityFix('libssl3t64', [system]);
  await site.morning(14);
  assert.deepEqual([site.commands.length, system.apt.pending, await site.listProblems()], [1, [], ['failure']]);
  system.files.set('/root/.sonarr', '1.1');
  await site.morning(16);
  assert.deepEqual(await site.listProblems(), []);
});

test("does not repeat the owner's own command after it has taken a service down", async () => {
  const guest = container('zabbix', { services: ['sonarr.service'], updateCommand: failingBuild }, bindMount);
  const site = await installSite({ 100: guest }, { update: '/root/update' });
  await site.morning(5);
  site.getSystem(100).services = [...site.getSystem(100).services, 'sonarr.service'];
  await site.morning(14);
  assert.deepEqual([site.commands.length, site.runs(100, 'sonarr.service')], [1, true]);
});

test("keeps a command's failure open while it only says that nothing was changed", async () => {
  const site = await installSite({ 100: container('notes', { updateCommand: { exitCode: 1 } }) }, { update: '/root/update' });
  await site.morning(5);
  site.getSystem(100).updateCommand = { unchanged: true };
  await site.morning(7);
  assert.deepEqual([site.commands.length, await site.listProblems()], [2, ['failure']]);
});

test("ends a command's failure that has changed nothing with its next success", async () => {
  const guest = container('notes', { updateCommand: { exitCode: 1, unchanged: true } });
  const site = await installSite({ 100: guest }, { update: '/root/update' });
  await site.morning(5);
  assert.deepEqual(await site.listProblems(), ['failure']);
  site.getSystem(100).updateCommand = { unchanged: true };
  await site.morning(6);
  assert.deepEqual(await site.listProblems(), []);
});

test('holds only the project that has broken its guest, and installs the packages of that night again', async () => {
  const crashing = { exitCode: 1, breaks: ['photos-app-1'], prints: ['container photos-app-1 keeps restarting'] };
  const applications = { notes: { released: '1.1' }, photos: { released: '2.0', update: crashing }, wiki: { released: '1.1' } };
  const site = await installSite({ 100: container('apps', { containers: ['notes-app-1', 'photos-app-1', 'wiki-app-1'], applications }) });
  site.repositories.publishSecurityFix('libssl3t64', [site.getSystem(100)]);
  await site.morning(7);
  const versions = ['notes', 'photos', 'wiki'].map((name) => site.getVersion(100, name));
  assert.deepEqual([versions, site.getSystem(100).apt.pending, await site.listProblems()], [['1.1', '1.0', '1.1'], [], ['failure']]);
});

test('lets a build run for 25 minutes, and stops a command that has been idle for 20', async () => {
  const site = await installSite({
    100: scripted('immich', { released: '1.1', update: { forMs: 25 * minuteMs } }, bindMount),
    101: scripted('wiki', { released: '1.1', update: { forMs: 25 * minuteMs, isIdle: true } }),
  });
  await site.morning(5);
  assert.deepEqual([site.getVersion(100, 'immich'), site.getVersion(101, 'wiki')], ['1.1', '1.0']);
});

test('tells a lasting refusal once, and still reports a new cause on that guest', async () => {
  const refusal = { exitCode: 75, prints: ['line 231', 'summary:', 'Adguard Home can only be updated via the user interface.'] };
  const site = await installSite({ 100: scripted('adguard', { update: refusal }) });
  const system = site.getSystem(100);
  site.repositories.publishSecurityFix('libssl3t64', [system]);
  await site.waitUntil(5, '23:00');
  assert.deepEqual([system.apt.pending, site.listMails().filter((mail) => /not patched|cannot update/.test(mail))], [[], []]);
  await site.morning(25);
  const [mail = '', ...others] = site.listMails().filter((text) => /not patched|cannot update|user interface/.test(text));
  assert.match(mail, /cannot update adguard .*adguard: Adguard Home can only be updated via the user interface\./);
  assert.deepEqual([others, await site.listProblems()], [[], []]);
  assert.match(await site.show('updates 100'), /its updater refuses: Adguard Home can only/);
  assert.equal((await site.type('status')).exit, 0);
  const known = site.listMails().length;
  system.apt.failing.add('libssl3t64');
  site.repositories.publishSecurityFix('libssl3t64', [system]);
  await site.morning(26);
  assert.match(site.listMails()[known] ?? '', /adguard/);
});

test('keeps a version that has broken one Pi-hole from the other', async () => {
  const update = { breaks: ['pihole-FTL.service'] };
  const inside = { services: ['pihole-FTL.service'], applications: { pihole: { released: '1.1', update } } };
  const site = await installSite(
    { 100: container('dns1', inside), 101: container('dns2', inside) },
    {},
    { dns2: { application_delay_days: 1 } },
  );
  await site.morning(8);
  assert.deepEqual(site.commands, ['recipe:pihole']);
});

test('patches the other guests after the applications of the first two have failed', async () => {
  const failing = (name: string) => scripted(name, { released: '1.1', update: { ...missingDownload, stops: [`${name}.service`] } });
  const site = await installSite({ 100: failing('sonarr'), 101: failing('radarr'), 102: scripted('wiki', { released: '1.1' }) });
  await site.morning(5);
  assert.deepEqual([site.getVersion(102, 'wiki'), await site.listProblems()], ['1.1', ['failure', 'failure']]);
});

test("does not repeat the owner's own command after it has left a container crashing", async () => {
  const guest = container('apps', { containers: ['shop'], updateCommand: { exitCode: 1, breaks: ['shop'] } }, bindMount);
  const site = await installSite({ 100: guest }, { update: '/root/update' });
  await site.morning(5);
  Object.assign(site.getSystem(100), { containers: ['shop'], crashingContainers: [] });
  await site.morning(13);
  assert.deepEqual([site.commands.length, (await site.listProblems()).includes('failure')], [1, true]);
});

test("keeps the owner's own command out after a rollback until the owner lifts that, and installs the packages", async () => {
  const guest = container('notes', { services: ['notes.service'], updateCommand: { breaks: ['notes.service'] } });
  const site = await installSite({ 100: guest }, { update: '/root/update' });
  const system = site.getSystem(100);
  site.repositories.publish([system], { name: 'media-server', to: '2.0-1', origin: 'apt.example.org:stable' });
  await site.morning(13);
  assert.deepEqual([site.commands.length, system.apt.pending, await site.listProblems()], [1, [], ['failure']]);
  system.updateCommand = {};
  await site.show('reject --lift --machine 100');
  await site.morning(14);
  assert.deepEqual([site.commands.length, await site.listProblems()], [2, []]);
});
