import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bindMount, container, installSite, scripted } from './site.ts';

test('backs a container with a bind mount up at most twice in two weeks without a release', async () => {
  const blind = await installSite({ 100: scripted('plex', { released: '1.0', hasNoCheck: true }, bindMount) });
  await blind.morning(18);
  assert.deepEqual([blind.countBackups(), blind.commands.length], [2, 2]);
  assert.doesNotMatch(await blind.show('history 100'), /application|update command/);
});

test('makes no copy, runs no command and sends no email until there is a release', async () => {
  const site = await installSite({ 100: scripted('sonarr', { released: '1.0' }, bindMount) });
  await site.morning(12);
  assert.deepEqual([site.countBackups(), site.commands, site.listMails()], [0, [], []]);
  site.release(100, 'sonarr', { released: '1.1' });
  assert.match(await site.show('updates --refresh'), /sonarr: 1\.0 -> 1\.1 \(the next run updates it\)/);
  assert.match(await site.show('plan'), /application sonarr 1\.0 -> 1\.1/);
  assert.match(await site.show('metrics'), /application_info\{[^}]*application="sonarr"[^}]*installed="1\.0",available="1\.1"[^}]*\} 1 /);
  await site.morning(15);
  assert.deepEqual([site.countBackups(), site.commands], [1, ['recipe:community-scripts']]);
  assert.match(await site.show('updates 100'), /sonarr \(Helper-Script\): 1\.1 is up to date, last updated 2026-04-08/);
  assert.doesNotMatch(await site.show('updates 100'), /no successful update/);
  assert.match(await site.show('history'), /1 guest, 0 packages, 1 application, 0 reboots/);
  assert.match(await site.show('history 100'), /verified: 0 packages, 1 application .*application sonarr 1\.0 1\.1/);
  assert.match(await site.show('updates --json'), /"installed": "1\.1", "available": \{ "state": "current" \}/);
});

test('rolls back to before the last real change after a night in which a script changed nothing', async () => {
  const site = await installSite({ 100: scripted('plex', { released: '1.0', hasNoCheck: true }, bindMount) });
  await site.morning(6);
  site.repositories.publish([site.getSystem(100)], { name: 'media-server', to: '2.0-1', origin: 'apt.example.org:stable' });
  await site.waitUntil(12, '18:00');
  assert.deepEqual([site.commands.length, site.getSystem(100).apt.installed.get('media-server')], [2, '2.0-1']);
  await site.show('rollback 100 --yes');
  assert.notEqual(site.getSystem(100).apt.installed.get('media-server'), '2.0-1');
});

test('does not install a version again that its owner has rolled back, but the next one', async () => {
  const site = await installSite({ 100: scripted('sonarr', { released: '1.1' }) });
  await site.morning(5);
  assert.match(await site.show('rollback 100 --yes'), /application sonarr from 1\.1 back to 1\.0/);
  await site.morning(14);
  assert.deepEqual([site.getVersion(100, 'sonarr'), site.commands.length], ['1.0', 1]);
  assert.match(await site.show('updates 100'), /1\.0 -> 1\.1 \(update rolled back/);
  site.release(100, 'sonarr', { released: '1.2' });
  await site.morning(15);
  assert.equal(site.getVersion(100, 'sonarr'), '1.2');
});

for (const [what, update] of [
  ['update', {}],
  ['failed update', { exitCode: 1, stops: ['plex.service'] }],
] as const)
  test(`says once that an application without a check waits for its owner, who has rolled back its ${what}`, async () => {
    const site = await installSite({ 100: scripted('plex', { released: '1.1', hasNoCheck: true, update }) }, { snapshot: 'keep' });
    await site.morning(5);
    assert.match(await site.show('rollback 100 --yes'), /undoes the update of application plex/);
    await site.morning(7);
    const mails = site.listMails().filter((mail) => /cannot update plex .*waits for a run that names its machine/.test(mail));
    assert.deepEqual([mails.length, site.commands.length], [1, 1]);
  });

test('lets a new version wait while packages go in, also through a check that fails', async () => {
  const site = await installSite({ 100: scripted('sonarr', { released: '1.1' }) }, { application_delay_days: 3 });
  site.repositories.publishSecurityFix('libssl3t64', [site.getSystem(100)]);
  await site.morning(5);
  assert.deepEqual([site.getSystem(100).apt.pending, site.commands], [[], []]);
  site.release(100, 'sonarr', { checkStatus: 429 });
  await site.waitUntil(6, '18:00');
  assert.match(
    await site.show('updates 100'),
    /updates none .*1\.0, newest version unknown \(the check has failed: github\.com has reached its rate limit/,
  );
  site.release(100, 'sonarr', {});
  await site.morning(7);
  assert.deepEqual(site.commands, []);
  await site.morning(8);
  assert.equal(site.getVersion(100, 'sonarr'), '1.1');
});

test('covers later projects and the older tag, and names once what it cannot update', async () => {
  const applications = { notes: { released: '1.0' }, stack: { released: '2.0', isInPortainer: true }, photos: { released: '2.0' } };
  const site = await installSite(
    {
      100: container('apps', { containers: ['notes-app-1', 'stack-app-1', 'photos-app-1'], applications }),
      101: scripted('sonarr', { released: '1.1' }, { tags: ['proxmox-helper-scripts'] }),
    },
    { exclude_applications: ['photos'] },
  );
  await site.morning(5);
  const system = site.getSystem(100);
  system.containers = [...(system.containers ?? []), 'gallery-app-1'];
  site.release(100, 'gallery', { released: '1.5' });
  site.release(100, 'notes', { released: '1.1' });
  await site.morning(14);
  assert.deepEqual(site.commands, [
    'recipe:community-scripts',
    'recipe:docker-compose --only gallery /opt/gallery',
    'recipe:docker-compose --only notes /opt/notes',
  ]);
  assert.equal(site.listMails().filter((mail) => /cannot update stack in apps .*Portainer keeps its Compose file/.test(mail)).length, 1);
  assert.match(await site.show('updates 100'), /photos \(Compose project\): photos@\w{8} \(1\.0\) -> photos@\w{8} \(only reported\)/);
});

for (const [title, settings, isShown] of [
  ['only reports them by default', { applications: undefined }, true],
  ['does not look for them if they are ignored', { applications: 'ignore' }, false],
] as const)
  test(`runs no updater of applications, and ${title}`, async () => {
    const site = await installSite({ 100: scripted('sonarr', { released: '1.1' }) }, settings);
    await site.morning(6);
    assert.deepEqual([site.commands, (await site.show('updates')).includes('sonarr: 1.0 -> 1.1 (only reported)')], [[], isShown]);
  });

test('lets an update setting decide alone, by the same rules', async () => {
  const applications = { notes: { released: '1.0' }, photos: { released: '2.0' } };
  const site = await installSite(
    { 100: container('apps', { containers: ['notes-app-1', 'photos-app-1'], applications }), 101: scripted('sonarr', { released: '1.1' }) },
    {},
    { apps: { update: 'recipe:docker-compose /opt/notes' }, sonarr: { update: '/root/my-update' } },
  );
  await site.morning(13);
  assert.deepEqual(site.commands, ['/root/my-update', '/root/my-update']);
});

test('rehearses the update of an application whose delay has passed', async () => {
  const site = await installSite({ 100: scripted('sonarr', { released: '1.1' }) }, { application_delay_days: 1 }, {}, false);
  await site.waitUntil(5, '18:00');
  const { exit, out } = await site.program.calls(['rehearse']);
  assert.match(out.replaceAll(/\s+/g, ' '), /application sonarr/);
  assert.equal(exit, 0);
});

test('installs the newest version after twice the delay if each is replaced before it is old enough', async () => {
  const site = await installSite({ 100: scripted('sonarr', { released: '1.1' }) }, { application_delay_days: 2 });
  const installed: string[] = [];
  for (const day of [5, 6, 7, 8, 9, 10]) {
    await site.waitUntil(day, '04:00');
    installed.push(site.getVersion(100, 'sonarr'));
    site.release(100, 'sonarr', { released: `1.${day}` });
  }
  assert.deepEqual(installed, ['1.0', '1.0', '1.0', '1.0', '1.8', '1.8']);
});

test("does not count the owner's own command as an update if it exits with 0 and leaves the software as it is", async () => {
  const guest = container('notes', { updateCommand: { updatedBy: 'another' } });
  const site = await installSite({ 100: guest }, { update: '/root/update' });
  await site.morning(5);
  assert.deepEqual([site.commands.length, site.listMails().filter((mail) => !mail.includes('will be patched'))], [1, []]);
  assert.match(await site.show('history 100'), /No stored run has patched/);
  assert.match(await site.show('status --verbose'), /done, update command \(\S+\) changed nothing/);
});

test("says in a run's line what each updater has done", async () => {
  const refusal = { exitCode: 75, prints: ['summary:', 'no space for the image'] };
  const applications = { notes: { released: '1.1' }, photos: { released: '2.0', update: refusal } };
  const site = await installSite({ 100: container('apps', { containers: ['notes-app-1', 'photos-app-1'], applications }) });
  await site.morning(5);
  assert.match(
    await site.show('status --verbose'),
    /done, application notes [^,]*\(1\.1\), application photos not updated \(no space for the image\)/,
  );
});

test('keeps the delay of Pi-hole while GitHub does not answer its check', async () => {
  const inside = { services: ['pihole-FTL.service'], applications: { pihole: { released: '1.1', checkStatus: 403 } } };
  const site = await installSite({ 100: container('dns', inside) }, { application_delay_days: 3 });
  await site.morning(5);
  assert.deepEqual(site.commands, []);
  assert.match(await site.show('updates 100'), /GitHub has not answered Pi-hole/);
});

test('does not call a site up to date without mentioning its outdated applications', async () => {
  const site = await installSite({ 100: scripted('sonarr', { released: '1.1' }) }, { applications: 'report' });
  site.program.world.node('pve1').apt.pending = [];
  assert.match(await site.show('updates --refresh'), /All 2 machines are up to date, apart from 1 application\./);
});
