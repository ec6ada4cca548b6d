import assert from 'node:assert/strict';
import { test } from 'node:test';
import { serializeWorkload } from '../../../../src/model/health/workload.ts';
import { listPublishedServers, listServersToAsk } from '../../../../src/stages/os-patching/health/known-servers.ts';
import * as fc from 'fast-check';
import { publishedPortsQuery } from '../../../../src/stages/os-patching/clients/published-ports.ts';
import { parsed } from '../../../clients/command-results.ts';
import { assertProperty } from '../../../support/property.ts';

function listQuestions(program: string, ports: readonly string[], name = 'app.service', services = [name]): string {
  return listServersToAsk({
    ports,
    programs: ports.map(() => program),
    addresses: ['192.0.2.5', '2001:db8::5', '172.17.0.1'],
    services,
    workloads: [serializeWorkload({ kind: 'service', name, startMode: 'boot', state: 'running', restarts: 0, ports })],
  })
    .map(({ protocol, host, port }) => `${protocol} ${host} ${port}`)
    .join();
}

for (const [program, sockets, expected, service] of [
  ['nginx', '0.0.0.0:80 [::]:80 *:443', 'http 192.0.2.5 80,https 192.0.2.5 443'],
  ['nginx', '[::]:7000', 'http 2001:db8::5 7000'],
  ['named', '127.0.0.1:53 172.17.0.1:53 192.0.2.5%eth0:53 192.0.2.5:953', 'dns 192.0.2.5 53'],
  ['pihole-FTL', '*:53 *:80 *:4711', 'dns 192.0.2.5 53,http 192.0.2.5 80'],
  ['java', '[::ffff:192.0.2.5]:8080 *:8009', 'http 192.0.2.5 8080', 'tomcat10.service'],
  ['master', '*:25 *:465', 'mail 192.0.2.5 25', 'postfix@-.service'],
  ['transmission-da', '*:9091 *:12345', 'http 192.0.2.5 9091'],
  ['nginx', '127.0.0.1:80 [fe80::1]%eth0:80 192.0.2.99:80', ''],
  ['nginx', '*:22 *:515 *:3306 *:9100', ''],
  ['haproxy', '*:13306', ''],
  ...['java', 'master', 'p910nd', 'mariadbd', 'sshd', 'systemd', 'docker-proxy', ''].map((name) => [name, '*:25 *:53 *:80', ''] as const),
] as const)
  test(`asks ${program || 'an unnamed program'} on ${sockets}: ${expected || 'nothing'}`, () =>
    assert.equal(listQuestions(program, sockets.split(' '), service), expected));

test('asks no server that was started by hand', () => assert.equal(listQuestions('nginx', ['*:80'], 'app.service', []), ''));

test('asks at most eight ports', () => {
  const sockets = Array.from({ length: 100 }, (_, index) => `*:${7000 + index}`);
  assert.equal(listQuestions('nginx', sockets).split(',').length, 8);
});

test("asks Docker's published ports according to the port inside the container", () => {
  const printed =
    '0.0.0.0:8001-8002->80-81/tcp, [::]:8001-8002->80-81/tcp, 443/tcp\n0.0.0.0:8080->3306/tcp, 0.0.0.0:80->80/udp\n0.0.0.0:53->53/tcp';
  const published = listPublishedServers(parsed(publishedPortsQuery, printed));
  const ports = ['*:53', '*:80', '*:443', '*:8001', '*:8002', '*:8080'];
  const servers = listServersToAsk({ ports, programs: ports.map(() => 'docker-proxy'), addresses: ['192.0.2.5'], published });
  assert.deepEqual(
    servers.map(({ protocol, port }) => `${protocol} ${port}`),
    ['dns 53', 'http 8001', 'http 8002'],
  );
});

test('reads any single published port', () =>
  assertProperty(
    fc.property(fc.ipV4(), fc.nat(65_535), fc.nat(65_535), (address, port, containerPort) =>
      assert.deepEqual(parsed(publishedPortsQuery, `${address}:${port}->${containerPort}/tcp\n`), [{ port, containerPort }]),
    ),
  ));
