/** The reference's examples for a guest's settings and for Alertmanager. */
import assert from 'node:assert/strict';
import { minuteMs } from '../../year/local-time.ts';
import { buildCluster, buildServer, container, finishWithoutAlarm, getGuest, getSystem, isServiceRunning, lastDay } from './sites.ts';
import { listPending, listUpgrades, setUp } from './sites.ts';
import type { Story } from './story.ts';

const server = buildServer();
const homeAssistant = container(
  'homeassistant',
  { system: 'haos', services: ['home-assistant.service'], pending: [] },
  { kind: 'qemu', config: { agent: '1' } },
);

export const referenceStories: readonly Story[] = [
  {
    page: 'guest-updates.md',
    title: 'one guest gets only security fixes, and is asked on its port',
    site: buildServer({ vaultwarden: { services: ['web-application.service'] } }),
    async play(owner) {
      await setUp(owner);
      await owner.follow(1);
      await finishWithoutAlarm(owner);
      assert.deepEqual([listPending(owner), listUpgrades(owner, 'vaultwarden')], [{ vaultwarden: ['tzdata'] }, ['Tue Mar 31 03']]);
      assert.deepEqual([getGuest(owner, 'vaultwarden').wasQueried, getGuest(owner, 'jellyfin').wasQueried], [true, false]);
    },
  },
  {
    page: 'guest-updates.md',
    title: 'Home Assistant OS is updated in every run, and rolled back after a bad update',
    site: { ...server, guests: { ...server.guests, 106: homeAssistant } },
    async play(owner) {
      await setUp(owner);
      await owner.follow(2);
      await owner.waitUntil(lastDay - 1);
      getSystem(owner, 'homeassistant').updateCommand = { breaks: ['home-assistant.service'] };
      await owner.waitUntil(lastDay);
      const events = owner.world.log.entries.map(({ event }) => event);
      const commands = events.flatMap((event) => (event.type === 'update-command' ? event.command : []));
      // There are 14 nights and two Sundays.
      assert.deepEqual(commands, Array(16).fill('recipe:home-assistant-os'));
      assert.deepEqual(
        events.flatMap((event) => (event.type === 'guest.went-back' ? event.vmid : [])),
        [106],
      );
      assert.ok(getGuest(owner, 'homeassistant').wasQueried && isServiceRunning(owner, 'homeassistant', 'home-assistant.service'));
    },
  },
  {
    page: 'configuration.md',
    title: 'each machine is silenced while it is disrupted',
    site: { ...buildCluster(), alertmanager: 'alerts.example' },
    async play(owner) {
      await setUp(owner);
      await owner.follow(1);
      await finishWithoutAlarm(owner);
      const { silences, activeSilences, longestLeaseMs } = owner.world.alertmanager ?? assert.fail();
      const matchers = silences.flatMap((silence) => silence.matchers.filter(({ isEqual }) => isEqual));
      const isSilenced = (label: string, text: string): boolean =>
        matchers.some(({ name, value }) => name === label && new RegExp(`^(?:${value})$`).test(text));
      const silencedLabels = {
        instance: ['pve1', 'pve2.home.arpa:9100', '10.99.0.13:9100', 'wiki:9100'],
        id: ['qemu/101', 'qemu/102', 'qemu/103'],
        alertname: ['CephOSDDown', 'CephMonDown'],
      };
      const otherLabels = { instance: ['pve10:9100', 'nas'], id: ['qemu/1010', 'node/pve1'], alertname: ['CephHealthError'] };
      for (const [label, texts] of Object.entries(silencedLabels)) for (const text of texts) assert.ok(isSilenced(label, text), text);
      for (const [label, texts] of Object.entries(otherLabels)) for (const text of texts) assert.ok(!isSilenced(label, text), text);
      const ceph = silences.filter((silence) => silence.matchers[0]?.name === 'alertname');
      assert.deepEqual([...new Set(ceph.map(({ comment }) => /pve\d|erp|wiki|staging/.exec(comment)?.[0]))].sort(), [
        'pve1',
        'pve2',
        'pve3',
      ]);
      const events = owner.world.log.entries.map(({ event }) => event);
      const fired = events.flatMap((event) => (event.type === 'alert' && event.isFiring ? event.instance : []));
      assert.deepEqual(fired.sort(), ['pve1:9100', 'pve2:9100', 'pve3:9100']);
      assert.deepEqual(
        events.filter(({ type }) => type === 'alert.notified'),
        [],
      );
      // Each silence was ended long before its ten minutes, and the longest was made for the reboot of proxroll's node.
      assert.deepEqual([activeSilences, silences.filter(({ startsAtMs, endsAtMs }) => endsAtMs - startsAtMs > 5 * minuteMs)], [[], []]);
      assert.equal(Math.round(longestLeaseMs / minuteMs), 32);
    },
  },
];
