import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  getArgsFromDefaultsFile,
  getFlagFromDefaultsFile,
  setFlagsInDefaultsFile,
} from '../../../src/stages/exporters/clients/defaults-file.ts';
import {
  exporterMetricsQuery,
  exporterPackageQuery,
  exporterServiceQuery,
} from '../../../src/stages/exporters/clients/exporter-service.ts';
import { listeningPortsQuery } from '../../../src/clients/linux/os-facts.ts';
import { fetchPrometheusTargets } from '../../../src/stages/exporters/clients/prometheus.ts';
import { WebServiceError } from '../../../src/clients/core/web-service.ts';
import { parseListenAddress, parseSocketAddress } from '../../../src/model/network/listen-address.ts';
import type { HttpResponse } from '../../../src/ports/http.ts';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import { findExporterPortConflict } from '../../../src/stages/exporters/exporter-state.ts';
import { findPrometheusScrapeProblem } from '../../../src/stages/exporters/scrape-status.ts';
import { toCommandResult, readRecording } from '../../support/recorded.ts';
import { assertUnparsable, parsed } from '../../clients/command-results.ts';

const recorded = (name: string) => toCommandResult(readRecording('appliances', name));
const shipped = recorded('exporter-defaults-node').stdout;
const address = { 'web.listen-address': '192.0.2.5:9100' };

const files: readonly (readonly [what: string, before: string, after: string])[] = [
  ['the file as it is shipped', shipped, shipped.replace('ARGS=""', 'ARGS="--web.listen-address=192.0.2.5:9100"')],
  ['no file', '', 'ARGS="--web.listen-address=192.0.2.5:9100"\n'],
  ['a file without its last line break', '# mine', '# mine\nARGS="--web.listen-address=192.0.2.5:9100"\n'],
  [
    'words of somebody else, in quotes too',
    `ARGS="--a --web.listen-address :9100 --b='x y' --c=\\"z\\""\nOTHER=1\n`,
    `ARGS="--a --web.listen-address=192.0.2.5:9100 --b='x y' --c=\\"z\\""\nOTHER=1\n`,
  ],
  ['two addresses', 'ARGS=--web.listen-address=:1 --x --web.listen-address=:2\n', 'ARGS="--web.listen-address=192.0.2.5:9100 --x"\n'],
  [
    'the wanted address and another one',
    'ARGS="--web.listen-address=192.0.2.5:9100 --web.listen-address=127.0.0.1:9100"\n',
    'ARGS="--web.listen-address=192.0.2.5:9100 --web.listen-address=127.0.0.1:9100"\n',
  ],
  ['several lines', 'ARGS="--a \\\n  --b"\n', 'ARGS="--a   --b --web.listen-address=192.0.2.5:9100"\n'],
  ['an assignment that another one replaces', 'ARGS="--a"\nARGS="--b"\n', 'ARGS="--a"\nARGS="--b --web.listen-address=192.0.2.5:9100"\n'],
  ['one in a comment', '# ARGS="--a"\n', '# ARGS="--a"\nARGS="--web.listen-address=192.0.2.5:9100"\n'],
];
for (const [what, before, after] of files)
  test(`writes an address into ${what} and preserves the rest`, () => {
    assert.equal(setFlagsInDefaultsFile(before, address), after);
    assert.equal(setFlagsInDefaultsFile(after, address), after, 'a second time changes nothing');
  });

test('keeps the other arguments of any defaults file and reads the new flag back', () => {
  const chance = new SeededRandom(9_100).stream('args');
  const letters = ['a', '=', ' ', '"', "'", '\\', '$', '`', '\n', '#', 'é', '--x', '--log.level=warn', ';'];
  for (let round = 0; round < 4_000; round++) {
    const some = Array.from({ length: chance.int(12) }, () => chance.pick(letters)).join('');
    const before = chance.pick([`ARGS=${some}\n`, `ARGS="${some}"\n`, `A=1\nARGS='${some}'\nB=2\n`, `${some.replace(/["'\\=]/g, '')}\n`]);
    const after = setFlagsInDefaultsFile(before, address);
    const hint = JSON.stringify({ before, after });
    // An unclosed quote swallows the new flag.
    const isOpen =
      getArgsFromDefaultsFile(before)
        .replace(/\\[^]|"(?:\\[^]|[^"\\])*"|'(?:\\[^]|[^'\\])*'/g, '')
        .match(/["'\\]/) !== null;
    if (isOpen) continue;
    assert.equal(getFlagFromDefaultsFile(after, 'web.listen-address'), '192.0.2.5:9100', hint);
    assert.equal(setFlagsInDefaultsFile(after, address), after, hint);
    assert.ok(getArgsFromDefaultsFile(after).startsWith(getArgsFromDefaultsFile(before).trimEnd()), hint);
  }
});

test('names the program that uses the port, but never the exporter itself', () => {
  const on = (name: string) => ({
    listeners: listeningPortsQuery.parse({ ...recorded(name), stdout: sockets(recorded(name).stdout) }, 'exp1'),
  });
  const wanted = (listen: string) => ({ kind: 'node', flags: { 'web.listen-address': listen } }) as const;
  assert.equal(findExporterPortConflict(wanted('127.0.0.1:9100'), on('exporter-port-taken')), 'prometheus-blac on 127.0.0.1:9100');
  // Another address of the same machine is free.
  assert.equal(findExporterPortConflict(wanted('192.0.2.5:9100'), on('exporter-port-taken')), undefined);
  assert.equal(findExporterPortConflict({ kind: 'node', flags: {} }, on('exporter-port-taken')), 'prometheus-blac on 127.0.0.1:9100');
  assert.equal(findExporterPortConflict({ kind: 'node', flags: {} }, on('exporter-ports')), undefined);
  assert.equal(findExporterPortConflict(wanted('192.0.2.5:9116'), on('exporter-ports')), 'prometheus-snmp on *:9116');
});

function sockets(text: string): string {
  return text
    .split('\n')
    .filter((line) => line.startsWith('LISTEN'))
    .join('\n');
}

test('does not count a removed package with leftover configuration as installed', () => {
  const query = exporterPackageQuery('node');
  assert.deepEqual(parsed(query, 'ii \tprometheus-node-exporter\t1.9.0-1+b4\n'), { status: 'whole', version: '1.9.0-1+b4' });
  assert.equal(parsed(query, 'rc \tprometheus-node-exporter\t1.9.0-1+b4\n').status, 'absent');
  assert.equal(parsed(query, 'iU \tprometheus-node-exporter\t1.9.0-1+b10\n').status, 'half');
  assert.equal(
    parsed(query, '', { exitCode: 1, stderr: 'dpkg-query: no packages found matching prometheus-node-exporter\n' }).status,
    'absent',
  );
  assertUnparsable(() => parsed(query, 'what\n'), { command: query.command.argv.join(' '), field: /package/ });
});

test('does not count a crash-looping service as running', () => {
  const state = (active: string) =>
    parsed(exporterServiceQuery('node'), `MainPID=0\nLoadState=loaded\nActiveState=${active}\nSubState=x\nUnitFileState=enabled\n`).status;
  assert.deepEqual(['active', 'activating', 'failed', 'inactive'].map(state), ['running', 'trying', 'failed', 'down']);
});

test('does not mistake another exporter on the port for this one', () => {
  const query = exporterMetricsQuery('node', '127.0.0.1', 9100);
  const build = (name: string) => `HTTP/1.0 200 OK\r\n${name}_exporter_build_info{branch="debian/sid"} 1\n`;
  assert.deepEqual(parsed(query, build('node')), { status: 200, isExpectedExporter: true });
  assert.deepEqual(parsed(query, build('blackbox')), { status: 200, isExpectedExporter: false });
  assert.deepEqual(parsed(query, '', { exitCode: 7, stderr: 'Connection refused' }), { status: 0, isExpectedExporter: false });
});

const asked = (answer: Partial<HttpResponse>) =>
  fetchPrometheusTargets(
    { server: 'http://192.0.2.9:9090/' },
    { send: () => Promise.resolve({ status: 200, headers: {}, body: '', ...answer }) },
  );

test('reads the targets of a real Prometheus and their health', async () => {
  const targets = await asked({ body: recorded('prometheus-targets').stdout });
  assert.deepEqual(targets.map(({ address, port, health }) => `${address} ${port} ${health === 'up' ? 'up' : 'not up'}`).sort(), [
    '127.0.0.1 9100 up',
    '::1 9198 not up',
    'localhost 9199 not up',
  ]);
  const reached = { kind: 'node', name: 'vm', addresses: ['127.0.0.1', '192.0.2.5'], isOnPrometheusHost: true } as const;
  assert.equal(findPrometheusScrapeProblem({ ...reached, port: 9100 }, targets), undefined);
  assert.match(
    String(findPrometheusScrapeProblem({ ...reached, port: 9101 }, targets)?.remedy ?? ''),
    /scrape_configs.*targets: \['127\.0\.0\.1:9101'\]/,
  );
  // For Prometheus, localhost is a different machine.
  assert.match(
    findPrometheusScrapeProblem({ ...reached, port: 9100, isOnPrometheusHost: false }, targets)?.why ?? '',
    /has no scrape target/,
  );
});

test('never treats an invalid response as an empty target list', async () => {
  const chance = new SeededRandom(9_090).stream('targets');
  const whole = recorded('prometheus-targets').stdout.trim();
  for (let round = 0; round < 300; round++)
    await assert.rejects(asked({ body: whole.slice(0, chance.int(whole.length)) }), WebServiceError);
  for (const status of [401, 404, 503]) await assert.rejects(asked({ status, body: '<html>' }), WebServiceError);
});

test('parses an address or a network with its port, and nothing else', () => {
  assert.deepEqual(parseListenAddress('192.0.2.0/24:9200'), { at: '192.0.2.0/24', port: 9200 });
  assert.deepEqual(parseListenAddress('2001:DB8:0::5'), { at: '2001:db8::5' });
  assert.deepEqual(parseListenAddress('[2001:db8::/64]:9100'), { at: '2001:db8::/64', port: 9100 });
  for (const odd of ['nas', '192.0.2.5:0', '192.0.2.5:40000', '192.0.2.0/33', '', ':9100'])
    assert.equal(parseListenAddress(odd), undefined, odd);
  assert.deepEqual(['*:9100', '[::]:9100', ':9100'].map(parseSocketAddress), Array(3).fill({ address: '', port: 9100 }));
});
