import assert from 'node:assert/strict';
import { test } from 'node:test';
import { relateMachines, type MachineRole } from '../../../src/gates/machine-health/machine-roles.ts';

/** Each word is a unit, with the socket on which it listens behind `=`. `?` stands for an unknown owner. */
function describe(words: string, host: number, connections: MachineRole['connections'] = []): MachineRole {
  const units = `cron ssh=*:22 postfix=127.0.0.1:25 prometheus-node-exporter=*:9100 ${words}`
    .trim()
    .split(' ')
    .map((word) => word.split('='))
    .map(([name, socket]) => ({ owner: name === '?' ? undefined : `${name}.service`, socket }));
  return {
    services: units.flatMap(({ owner }) => owner ?? []),
    listeners: units.flatMap(({ owner, socket }) => (socket === undefined ? [] : { owner, socket })),
    addresses: [`192.0.2.${host}`, '172.17.0.1'],
    connections,
  };
}

for (const [one, other, relation] of [
  ['jellyfin=*:8096', 'sonarr=*:8989', 'unrelated'],
  ['grafana=*:3000', 'homepage=*:3000', 'unrelated'],
  ['nginx=*:80 php-fpm', 'nginx=*:80 paperless', 'unrelated'],
  ['docker=*:80 immich', 'nginx=*:80 paperless', 'unrelated'],
  ['mariadb=127.0.0.1:3306 wiki', 'mariadb=127.0.0.1:3306 shop', 'unrelated'],
  ['zabbix-agent2=*:10050 wiki', 'zabbix-agent2=*:10050 shop', 'unrelated'],
  ['nginx=*:80 php-fpm', 'nginx=*:80 php-fpm certbot', 'partners'],
  ['nginx=*:443 keepalived a', 'nginx=*:443 keepalived b', 'partners'],
  ['haproxy=*:80 a', 'haproxy=*:80 b', 'partners'],
  ['etcd=192.0.2.1:2379 a', 'etcd=192.0.2.2:2379 b', 'partners'],
  ['pihole-FTL=*:53', 'AdGuardHome=[::]:53', 'partners'],
  ['docker=*:8096 a', 'docker=*:8096 b', 'partners'],
  ['?=*:8096 a', '?=*:8096 b', 'partners'],
  ['cloudflared', 'cloudflared', 'related'],
  ['', 'jellyfin=*:8096', 'related'],
  ['pihole-FTL=*:53', 'jellyfin=*:8096', 'related'],
] as const)
  test(`calls guests with "${one}" and "${other}" ${relation}`, () => {
    assert.equal(relateMachines(describe(one, 1), describe(other, 2)), relation);
    assert.equal(relateMachines(describe(other, 2), describe(one, 1)), relation);
  });

for (const [local, peer, relation] of [
  ['192.0.2.1:40000', '192.0.2.2:8989', 'partners'],
  ['[::ffff:192.0.2.1]:8096', '[::ffff:192.0.2.2]:40000', 'partners'],
  ['192.0.2.1:40000', '192.0.2.2:9100', 'unrelated'],
  ['192.0.2.1:40000', '192.0.2.3:8989', 'unrelated'],
  ['172.17.0.1:40000', '172.17.0.1:8989', 'unrelated'],
] as const)
  test(`calls two guests ${relation} if one has a connection from ${local} to ${peer}`, () => {
    const [client, server] = [describe('jellyfin=*:8096', 1, [{ local, peer }]), describe('sonarr=*:8989', 2)];
    assert.equal(relateMachines(client, server), relation);
    assert.equal(relateMachines(server, client), relation);
  });

test('a guest that cannot be read is the partner of every other', () =>
  assert.equal(relateMachines(undefined, describe('jellyfin=*:8096', 2)), 'partners'));
