/** The reference's examples for UniFi devices, certificates and exporters. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import type { SimNode } from '../../../sim/hosts/node.ts';
import { findExporterSocket } from '../../../sim/services/exporters.ts';
import { simulatedProxyManagerAccount } from '../../../sim/services/proxy-manager.ts';
import { simulatedUnifiKey } from '../../../sim/services/unifi-controller.ts';
import { dayMs } from '../../year/local-time.ts';
import { buildCluster, buildServer, container, finishWithoutAlarm, getSystem, lastDay, newKernel, pending, setUp } from './sites.ts';
import type { Story } from './story.ts';

const [server, cluster] = [buildServer(), buildCluster()];
const [gateway, core] = ['74:ac:b9:00:00:01', '74:ac:b9:00:00:02'];
const proxyNames = ['npm.home.arpa', '*.home.arpa'];
const leftMs = 60 * dayMs;

/** Returns the day on which the certificate that a server shows was issued, and its names. */
function describeCertificate({ tls }: SimNode, name: string): string {
  const { validFrom, subjectAltName } = new X509Certificate(tls?.getServedCertificate(name) ?? assert.fail(`${name} has no certificate`));
  return `${new Date(validFrom).toISOString().slice(0, 10)} ${subjectAltName}`;
}

export const extraStories: readonly Story[] = [
  {
    page: 'extras.md',
    title: 'the listed devices get their firmware, the access point before the switch',
    site: {
      ...server,
      controllers: {
        '192.0.2.1': {
          devices: {
            [gateway]: { type: 'udm', name: 'gateway', model: 'UDMPRO', version: '4.3.9.20000' },
            [core]: { type: 'usw', name: 'core', model: 'US16P150', uplink: gateway, newer: '7.2.123.16565' },
            '74:ac:b9:00:00:10': {
              type: 'uap',
              name: 'attic',
              model: 'U7PG2',
              uplink: core,
              version: '6.6.77.15402',
              newer: '6.7.31.15618',
            },
            '74:ac:b9:00:00:11': {
              type: 'uap',
              name: 'garden',
              model: 'U7PG2',
              uplink: core,
              version: '6.6.77.15402',
              newer: '6.7.31.15618',
            },
          },
          cables: { pve1: [core] },
        },
      },
    },
    async play(owner) {
      owner.secrets.set('/etc/proxroll/secrets/unifi', simulatedUnifiKey);
      await setUp(owner);
      await owner.follow(1);
      assert.match(await owner.type('proxroll devices'), /^ {6}'74:ac:b9:00:00:11': "garden"$/m);
      await finishWithoutAlarm(owner);
      const { devices } = owner.world.controllers[0] ?? assert.fail();
      assert.deepEqual(Object.fromEntries(devices.map(({ name, starts }) => [name, starts.slice(1).map(({ version }) => version)])), {
        gateway: [],
        core: ['7.2.123.16565'],
        attic: ['6.7.31.15618'],
        garden: [],
      });
      const orders = owner.program.http.sent.flatMap(({ request }) => /"cmd":"(backup|upgrade)"/.exec(request.body ?? '')?.[1] ?? []);
      assert.deepEqual(orders, ['backup', 'upgrade', 'backup', 'upgrade']);
      const restarts = owner.world.log.entries.flatMap(({ event }) =>
        event.type === 'machine' ? `${event.machine} ${event.up ? 'up' : 'down'}` : [],
      );
      assert.deepEqual(restarts, ['attic down', 'attic up', 'core down', 'core up']);
    },
  },
  {
    page: 'extras.md',
    title: 'each certificate is renewed once, and again on request',
    site: {
      ...server,
      nodes: {
        pve1: {
          newKernel,
          pending,
          tls: { certificate: '/etc/ssl/pve.crt', key: '/etc/ssl/private/pve.key', names: ['pve1.home.arpa'], leftMs },
        },
      },
      guests: {
        110: container('intranet', {
          services: ['nginx.service'],
          tls: { certificate: '/etc/nginx/web.crt', key: '/etc/nginx/web.key', names: ['intranet.home.arpa'], leftMs },
        }),
        112: container('npm', {
          services: ['docker.service'],
          manager: {
            certificates: { home: { names: proxyNames, leftMs } },
            hosts: { 'npm.home.arpa': 'home', 'photos.home.arpa': 'home' },
          },
        }),
        113: container('ca', { authority: {} }),
      },
    },
    async play(owner) {
      owner.secrets.set('/etc/proxroll/secrets/npm', simulatedProxyManagerAccount.password);
      await setUp(owner);
      for (const number of [2, 3, 4]) await owner.follow(number);
      const assertIssuedOn = (date: string): void =>
        assert.deepEqual(
          [
            describeCertificate(getSystem(owner, 'intranet'), 'intranet.home.arpa'),
            describeCertificate(getSystem(owner, 'npm'), 'photos.home.arpa'),
            describeCertificate(owner.world.node('pve1'), 'pve1.home.arpa'),
          ],
          [`${date} DNS:intranet.home.arpa`, `${date} DNS:npm.home.arpa, DNS:*.home.arpa`, `${date} DNS:pve1.home.arpa`],
        );
      await finishWithoutAlarm(owner);
      // The first Sunday has renewed them, and the second has left them alone.
      assertIssuedOn('2026-04-05');
      await owner.type('proxroll run --stage certificates --renew');
      await owner.waitUntil(lastDay, '13:00');
      assertIssuedOn('2026-04-13');
    },
  },
  {
    page: 'extras.md',
    title: 'two nodes get an exporter that listens in one network, and the owner hears of the one that is not scraped',
    site: {
      ...cluster,
      nodes: Object.fromEntries([1, 2, 3].map((n) => [`pve${n}`, { newKernel, pending, address: `192.0.2.1${n}` }])),
      prometheus: { at: '192.0.2.9:9090', targets: ['192.0.2.11:9100'] },
    },
    async play(owner) {
      await setUp(owner);
      await owner.follow(5);
      await owner.waitUntil(lastDay);
      const sockets = owner.world.nodes.map((node) => findExporterSocket(node, 'node'));
      assert.deepEqual(
        sockets.map((socket) => socket && `${socket.address}:${socket.port}`),
        ['192.0.2.11:9100', '192.0.2.12:9100', undefined],
      );
      assert.deepEqual(
        owner.mails.flatMap(({ text }) => text.match(/\{ job_name: .* \}/g) ?? []),
        ["{ job_name: node, static_configs: [{ targets: ['192.0.2.12:9100'] }] }"],
      );
    },
  },
];
