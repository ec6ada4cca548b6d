/** The first week, and the how-tos that change a server's settings. */
import assert from 'node:assert/strict';
import { buildServer, container, finishWithoutAlarm, getGuest, getSystem, isServiceRunning, lastDay } from './sites.ts';
import { listKernels, listPending, listSubjects, listUpgrades, newKernel, oldKernel, pending, setUp } from './sites.ts';
import type { Story } from './story.ts';
import { firstDay } from './owner.ts';

const site = buildServer();
const allPending = ['libssl3t64', 'tzdata'];

export const everydayStories: readonly Story[] = [
  {
    page: 'guide.md',
    title: 'the guests are patched on Tuesday and the server on Sunday, and later nights are silent',
    site,
    async play(owner) {
      await owner.follow(1, { answers: ['y', 'y', 'n', ''] });
      await owner.follow(2);
      await owner.waitUntil(5, '08:00');
      for (const number of [3, 4]) await owner.follow(number);
      assert.deepEqual([listPending(owner), listKernels(owner), listSubjects(owner).length], [{}, [oldKernel], 1]);
      owner.repositories.publishSecurityFix('libexpat1', [getSystem(owner, 'pihole')]);
      await owner.waitUntil(9);
      assert.deepEqual([listUpgrades(owner, 'pihole'), listSubjects(owner).length], [['Tue Mar 31 03', 'Wed Apr 01 03'], 2]);
      owner.readMail(5);
      await finishWithoutAlarm(owner);
      assert.deepEqual([listUpgrades(owner, 'pve1'), listKernels(owner)], [['Sun Apr 05 04'], [newKernel]]);
    },
  },
  {
    page: 'how-to/use-the-web-ui.md',
    title: 'the web UI stays on while the timer patches',
    site,
    async play(owner) {
      await setUp(owner);
      await owner.follow(1);
      await finishWithoutAlarm(owner);
      assert.equal(JSON.parse(await owner.type('proxroll web --json')).on, true);
    },
  },
  {
    page: 'how-to/change-the-times.md',
    title: 'the runs move',
    site,
    async play(owner) {
      await setUp(owner);
      for (const number of [1, 2]) await owner.follow(number);
      await finishWithoutAlarm(owner);
      assert.deepEqual([listUpgrades(owner, 'pihole'), listUpgrades(owner, 'pve1')], [['Tue Mar 31 05'], ['Sat Apr 04 06']]);
    },
  },
  {
    page: 'how-to/skip-a-run.md',
    title: 'one Sunday is skipped, and the nights go on',
    site,
    async play(owner) {
      await setUp(owner);
      await owner.follow(1);
      await finishWithoutAlarm(owner);
      assert.deepEqual([listUpgrades(owner, 'pihole'), listUpgrades(owner, 'pve1')], [['Tue Mar 31 03'], ['Sun Apr 12 04']]);
    },
  },
  {
    page: 'how-to/skip-a-run.md',
    title: 'a guest waits for a week',
    site,
    async play(owner) {
      await setUp(owner);
      await owner.follow(2);
      await finishWithoutAlarm(owner);
      assert.deepEqual([listUpgrades(owner, 'pihole'), listUpgrades(owner, 'vaultwarden')], [['Tue Mar 31 03'], ['Tue Apr 07 03']]);
    },
  },
  {
    page: 'how-to/skip-a-run.md',
    title: 'nothing is patched during a holiday',
    site,
    async play(owner) {
      await setUp(owner);
      await owner.follow(3);
      await owner.waitUntil(8);
      owner.repositories.publishSecurityFix('libexpat1', [getSystem(owner, 'pihole')]);
      await finishWithoutAlarm(owner);
      assert.deepEqual(
        [listUpgrades(owner, 'pihole'), listUpgrades(owner, 'pve1')],
        [['Tue Mar 31 03', 'Sat Apr 11 03'], ['Sun Apr 12 04']],
      );
    },
  },
  {
    page: 'how-to/add-a-guest.md',
    title: 'a new VM is patched behind a snapshot',
    site,
    async play(owner) {
      await setUp(owner);
      await owner.waitUntil(6);
      owner.world.addGuest(120, container('crm', {}, { kind: 'qemu', config: { agent: '1' } }));
      await owner.waitUntil(6, '12:05');
      await owner.follow(1, { answers: ['', 'y', '', '', ''] });
      await owner.follow(2);
      await finishWithoutAlarm(owner);
      assert.deepEqual([listUpgrades(owner, 'crm'), getGuest(owner, 'crm').snapshotTakenAtMs.size], [['Thu Apr 02 03'], 1]);
    },
  },
  {
    page: 'how-to/add-a-guest.md',
    title: 'another machine is patched on Sunday',
    site: { ...site, machines: { '192.0.2.6': { pending } } },
    async play(owner) {
      await setUp(owner);
      await owner.follow(3);
      await finishWithoutAlarm(owner);
      assert.deepEqual(listUpgrades(owner, '192.0.2.6'), ['Sun Apr 05 04']);
    },
  },
  {
    page: 'how-to/add-a-guest.md',
    title: 'a guest that the backup job excludes is backed up once its storage is named',
    site: { ...site, backupJobs: (site.backupJobs ?? []).map((job) => ({ ...job, exclude: [103] })) },
    async play(owner) {
      await setUp(owner);
      assert.doesNotMatch(await owner.type('proxroll plan jellyfin'), /backup to usb-backup first/);
      await owner.follow(4);
      assert.match(await owner.type('proxroll plan jellyfin'), /backup to usb-backup first/);
      await finishWithoutAlarm(owner);
      assert.deepEqual(listPending(owner), {});
      assert.match(await owner.type('proxroll changes'), /usb-backup:backup\/vzdump-lxc-103-/);
    },
  },
  {
    page: 'how-to/leave-a-guest-out.md',
    title: 'a guest and a tag are left out without reminders',
    site: { ...site, guests: { ...site.guests, 106: container('legacy', {}, { tags: ['frozen'] }) } },
    async play(owner) {
      await setUp(owner);
      for (const number of [1, 2, 3]) await owner.follow(number);
      await finishWithoutAlarm(owner);
      assert.deepEqual(listPending(owner), { jellyfin: allPending, legacy: allPending });
    },
  },
  {
    page: 'how-to/leave-a-guest-out.md',
    title: 'a guest that is only checked is reported monthly, and patched when it is named',
    site,
    async play(owner) {
      await setUp(owner);
      await owner.follow(4);
      await owner.waitUntil(firstDay + 36);
      assert.deepEqual(listPending(owner), { apps: allPending });
      assert.deepEqual(
        owner.messages.flatMap(({ message }) => (message.severity === 'info' ? [] : message.outcome)),
        ['apps lacks security fixes', 'apps still lacks security fixes'],
      );
      assert.match(await owner.type('proxroll updates apps'), /only checked/);
      await owner.type('proxroll status');
      await owner.type('proxroll run type:ct --yes --now');
      assert.deepEqual(listPending(owner), { apps: allPending });
      await owner.type('proxroll run apps --yes --now');
      assert.deepEqual(listPending(owner), {});
    },
  },
  {
    page: 'how-to/keep-a-package.md',
    title: 'one package stays until its rejection is lifted',
    site: buildServer({ apps: { pending: [...pending, { name: 'docker-ce', from: '5:28.5.2-1', to: '5:29.0.0-1' }] } }),
    async play(owner) {
      await setUp(owner);
      await owner.follow(1);
      await owner.waitUntil(lastDay - 1);
      assert.deepEqual(listPending(owner), { apps: ['docker-ce'] });
      await owner.follow(2);
      await finishWithoutAlarm(owner);
      assert.deepEqual(listPending(owner), {});
    },
  },
  {
    page: 'how-to/keep-a-package.md',
    title: 'a bad version is left out, and the next one is installed',
    site,
    async play(owner) {
      await setUp(owner);
      await owner.follow(3);
      await owner.waitUntil(11);
      assert.deepEqual(Object.values(listPending(owner)).flat(), Array(5).fill('libssl3t64'));
      owner.repositories.publish(owner.repositories.listSystems(), { name: 'libssl3t64', to: '3.5.4-1~deb13u2' });
      await owner.waitUntil(lastDay);
      assert.deepEqual(listPending(owner), {});
    },
  },
  {
    page: 'how-to/control-restarts.md',
    title: 'a guest and the server are patched, and restart when the owner says',
    site,
    async play(owner) {
      await setUp(owner);
      for (const number of [1, 2]) await owner.follow(number);
      await owner.waitUntil(lastDay);
      const guest = getGuest(owner, 'vaultwarden');
      assert.deepEqual([listPending(owner), guest.interruptions, listKernels(owner)], [{}, [], [oldKernel]]);
      assert.match(await owner.type('proxroll updates'), /vaultwarden\) +restart needed/);
      for (const verb of ['shutdown', 'start']) await owner.runOnNode('pve1', ['pct', verb, '102']);
      await owner.waitUntil(lastDay + 1);
      assert.match(await owner.type('proxroll updates'), /vaultwarden\) +up to date/);
      await owner.follow(3);
      await owner.waitUntil(lastDay + 1, '14:00');
      assert.deepEqual(listKernels(owner), [newKernel]);
    },
  },
  {
    page: 'how-to/control-restarts.md',
    title: 'a guest keeps running while its server is patched',
    site: buildServer({ pihole: { pending: [] } }),
    async play(owner) {
      await setUp(owner);
      for (const number of [2, 4]) await owner.follow(number);
      await owner.waitUntil(lastDay);
      assert.deepEqual([getGuest(owner, 'pihole').interruptions, listUpgrades(owner, 'pve1')], [[], ['Sun Apr 05 04']]);
    },
  },
  {
    page: 'how-to/update-applications.md',
    title: 'applications that cannot say are tried weekly, and the check is made',
    site: buildServer({ apps: { services: ['docker.service', 'nginx.service'] } }),
    async play(owner) {
      await setUp(owner);
      for (const number of [1, 2, 3]) await owner.follow(number);
      await finishWithoutAlarm(owner);
      const commands = owner.world.log.entries.flatMap(({ event }) => (event.type === 'update-command' ? event.command : []));
      assert.ok(owner.program.http.sent.filter(({ request }) => request.url.startsWith('http://10.98.')).length >= 4);
      const recipes = ['recipe:pihole', 'recipe:community-scripts', 'recipe:docker-compose --only immich /opt/immich'];
      for (const command of [...recipes, '/usr/local/sbin/update-vaultwarden'])
        assert.ok([2, 3].includes(commands.filter((one) => one === command).length), command);
    },
  },
  {
    page: 'how-to/get-messages.md',
    title: 'the phone hears of trouble, and the mailbox of everything',
    site: buildServer({ vaultwarden: { failing: ['tzdata'] } }),
    async play(owner) {
      await setUp(owner);
      for (const number of [1, 2]) await owner.follow(number);
      owner.messages.length = 0;
      await owner.waitUntil(lastDay);
      const listKinds = (name: string): ReadonlySet<string> =>
        new Set(owner.messages.flatMap(({ receiver, message }) => (receiver === name ? message.kind : [])));
      assert.deepEqual([listKinds('phone').has('planned'), listKinds('office').has('planned')], [false, true]);
      assert.match(owner.program.http.sent.map(({ request }) => request.body).join(), /vaultwarden was rolled back/);
      assert.ok(isServiceRunning(owner, 'vaultwarden'));
    },
  },
];
