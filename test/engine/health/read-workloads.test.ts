import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runQueries } from '../../../src/clients/core/query.ts';
import { readWorkloads, workloadQueries } from '../../../src/engine/health/read-workloads.ts';
import type { WorkloadId, WorkloadReading } from '../../../src/model/health/workload.ts';
import { unknownValue } from '../../../src/model/query-result.ts';
import { createAnsweringHost, type Answers } from '../../support/answering-host.ts';

function unit(id: string, fields = ''): string {
  return `Id=${id} LoadState=loaded ActiveState=active SubState=running WantedBy=default.target UnitFileState=enabled ${fields}`
    .trim()
    .replaceAll(' ', '\n');
}

function container(name: string, status = 'running', startedAt = '19:00'): string {
  return `/${name} 0 ${status} "2026-12-31T${startedAt}:00Z" always x {}\n`;
}

const stopped = 'ActiveState=inactive SubState=dead';
const listUnits = (...units: readonly string[]): Answers => ({ ' *.service *.target': units.join('\n\n') });
const expectServices = (...names: readonly string[]): readonly WorkloadId[] => names.map((name) => ({ kind: 'service', name }));

/** It is 20:00 on the machine. */
async function read(answers: Answers, expected?: readonly WorkloadId[]): Promise<WorkloadReading> {
  const defaults = Object.entries({ ...listUnits(unit('web.service')), 'list-units': '', 'date +%s': '1798747200\n' });
  const host = createAnsweringHost('shop', { ...answers, ...Object.fromEntries(defaults.filter(([part]) => !(part in answers))) });
  return readWorkloads(host, await runQueries(host, workloadQueries), expected);
}

async function list(
  kind: keyof WorkloadReading,
  answers: Answers,
  expected?: readonly WorkloadId[],
): Promise<readonly string[] | 'unknown'> {
  const result = (await read(answers, expected))[kind];
  return result.known ? result.value.map(({ name, state, startMode }) => `${name}: ${state}, ${startMode}`) : 'unknown';
}

test('looks up only the expected units that are no longer listed', async () => {
  const expected = [
    { kind: 'container', name: 'app' } as const,
    ...expectServices('web.service', 'w0 under supervisord', 'sync.service of user 1000', 'db.service'),
  ];
  const answers = { ...listUnits(unit('web.service'), unit('basic.target')), 'Timestamp db.service': unit('db.service', stopped) };
  assert.deepEqual(await list('service', answers, expected), ['db.service: stopped, boot', 'web.service: running, boot']);
  assert.equal(await list('service', {}, expected), 'unknown');
});

test("reads the services of a baseline's users, and at first those of 16 lingering users", async () => {
  const manager = (uid: number, fields = ''): string => unit(`user@${uid}.service`, `WantedBy= UnitFileState=static ${fields}`);
  const count = async (units: readonly string[], more: Answers, expected?: readonly WorkloadId[]): Promise<number | 'unknown'> => {
    const found = await list('service', { '--user show': unit('sync.service'), ...listUnits(...units), ...more }, expected);
    return found === 'unknown' ? found : found.filter((line) => line.endsWith('running, boot')).length;
  };
  const lingers = { loginctl: 'Linger=yes\n' };
  const expected = expectServices('sync.service of user 1000');
  assert.equal(await count([manager(1000), manager(1001)], {}, expected), 2);
  assert.equal(await count([manager(1000, stopped)], lingers, expected), 0);
  assert.equal(await count([manager(1000)], { loginctl: 1 }), 0);
  assert.equal(await count([unit('app-user@1000.service'), unit('user@1001.service.service')], lingers), 2);
  assert.equal(await count([manager(1000)], { ...lingers, '--user show': 127 }), 1);
  assert.equal(await count([manager(1000)], { ...lingers, '--user show': 1 }), 'unknown');
  assert.equal(
    await count(
      Array.from({ length: 17 }, (_, uid) => manager(uid)),
      lingers,
    ),
    32,
  );
});

const openrc = { 'systemctl show': 127, 'openrc/started': 'net\nweb\n', runlevels: 'web\ndb\n', 'rc-status': 1 };

test("reads OpenRC's services, but only if the machine is known to have no systemd", async () => {
  assert.deepEqual(await list('service', openrc), ['net: running, on-demand', 'web: running, boot', 'db: stopped, boot']);
  assert.equal(await list('service', { ...openrc, 'openrc/started': 1 }), 'unknown');
  assert.equal(await list('service', { ...openrc, 'is-system-running': 1 }), 'unknown');
});

test('tells a service that OpenRC has given up from a stopped one', async () => {
  assert.deepEqual(await list('service', { ...openrc, 'openrc/failed': 'db\nweb\n' }), [
    'net: running, on-demand',
    'web: running, boot',
    'db: failed, boot',
  ]);
  assert.equal(await list('service', { ...openrc, 'openrc/failed': 1 }), 'unknown');
});

test('asks only a running supervisord for its programs', async () => {
  const programs = {
    'supervisorctl status': 'w0 FATAL\nw1 STOPPED\n',
    'supervisorctl avail': 'w0 in use auto 9:9\nw1 in use manual 9:9\n',
  };
  const listPrograms = async (more: Answers) =>
    [await list('service', { ...programs, ...more })].flat().filter((line) => line.includes('under'));
  assert.deepEqual(await listPrograms({ ...openrc, 'openrc/started': 'supervisord\n', runlevels: 'supervisord\n' }), [
    'w0 under supervisord: failed, boot',
    'w1 under supervisord: stopped, manual',
  ]);
  assert.deepEqual(
    await listPrograms(listUnits(unit('supervisor.service', stopped), unit('hassio-supervisor.service'), unit('supervisor-ui.service'))),
    [],
  );
  for (const failing of ['date +%s', 'supervisorctl status'])
    assert.deepEqual(await listPrograms({ ...listUnits(unit('supervisor.service')), [failing]: 1 }), []);
});

test('a container is no older than its machine, and has no age without a clock', async () => {
  const readAgeMs = async (more: Answers): Promise<unknown> => {
    const reading = await read({ 'docker ps': 'app\n', 'docker inspect': container('app'), ...more });
    return reading.container.known && reading.container.value[0]?.ageMs;
  };
  assert.deepEqual(
    [await readAgeMs({}), await readAgeMs({ uptime: '60.0 1.0\n' }), await readAgeMs({ 'date +%s': 1 })],
    [3_600_000, 60_000, undefined],
  );
});

test('an engine that does not answer matters only if it is in use, or a container is missing', async () => {
  const refuses = { 'docker ps': 1 };
  const app = [{ kind: 'container', name: 'app' }] as const;
  assert.deepEqual(
    await list('container', {
      ...refuses,
      ...listUnits(unit('docker.service', stopped), unit('prune-docker.service'), unit('docker-prune.service')),
    }),
    [],
  );
  assert.equal(await list('container', { ...refuses, ...openrc, 'openrc/started': 'docker\n' }), 'unknown');
  assert.equal(await list('container', refuses, app), 'unknown');
  assert.deepEqual(await list('container', { ...refuses, 'podman ps': 'app\n', 'podman inspect': container('app') }, app), [
    'app: running, on-demand',
  ]);
  assert.deepEqual(await list('container', { 'docker ps': '', 'docker inspect': 1 }), []);
  assert.deepEqual(await list('container', { 'docker ps': '', 'docker inspect': container('app', 'exited') }, app), ['app: stopped, boot']);
});

test('the containers are unknown if an engine hangs, even if no service shows that it is in use', async () => {
  const host = createAnsweringHost('shop', { ...listUnits(unit('web.service')), 'list-units': '' });
  const first = { ...(await runQueries(host, workloadQueries)), docker: unknownValue('docker ps timed out') };
  assert.deepEqual((await readWorkloads(host, first)).container, { known: false, why: 'docker ps timed out' });
});

test("Podman's containers start at boot with podman-restart.service", async () => {
  const podman = { 'podman ps': 'app\n', 'podman inspect': container('app'), ...listUnits(unit('podman-restart.service')) };
  assert.deepEqual(await list('container', podman), ['app: running, boot']);
});

test("the youngest of a Swarm service's tasks stands for it", async () => {
  const started = Object.entries({
    'web.4.58oyjutl1ljis0a3n2psimmfd': '19:05',
    'web.1.2onlllux6w6haprqyjpzyx2fz': '19:59',
    'web.2.38oyjutl1ljis0a3n2psimmfd': '19:00',
    app: '19:30',
    zoo: '19:40',
    'web.3.48oyjutl1ljis0a3n2psimmfd': '19:10',
  });
  const reading = await read({
    'docker ps': started.map(([name]) => name).join('\n'),
    'docker inspect': started.map(([name, time]) => container(name, 'running', time)).join(''),
    'docker info': '3',
  });
  assert.deepEqual(
    reading.container.known && reading.container.value.map(({ name, ageMs, startMode, trigger }) => [name, ageMs, startMode, trigger]),
    [
      ['app', 1_800_000, 'boot', undefined],
      ['web', 60_000, 'on-demand', 'swarm'],
      ['zoo', 1_200_000, 'boot', undefined],
    ],
  );
});

test('asks for the size of the Swarm only if there is a task', async () => {
  const host = createAnsweringHost('shop', { 'docker ps': 'app\n', 'docker inspect': container('app') });
  const sent: string[] = [];
  const runAll: typeof host.shell.runAll = (target, commands) => {
    sent.push(...commands.flatMap(({ argv }) => (argv[0] === 'docker' ? argv.slice(1, 2) : [])));
    return host.shell.runAll(target, commands);
  };
  await readWorkloads({ ...host, shell: { ...host.shell, runAll } }, await runQueries(host, workloadQueries));
  assert.deepEqual(sent, ['inspect']);
});
