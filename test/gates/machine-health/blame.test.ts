/** What counts as evidence against an update, from a machine's answers to the verdict. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { parseInterfaceAddress, serializeInterfaceAddress } from '../../../src/model/health/interface-address.ts';
import { interfaceAddressesQuery } from '../../../src/clients/linux/os-facts.ts';
import {
  deservesWholeDeadline,
  getWorkloadHistory,
  isOnlyCleanStop,
  toWorkloadLoss,
  weighLoss,
  type Loss,
} from '../../../src/gates/machine-health/blame.ts';
import type { JudgedWorkload } from '../../../src/gates/machine-health/services-and-containers.ts';
import type { Workload } from '../../../src/model/health/workload.ts';
import { compareHealth, type HealthComparison } from '../../../src/stages/os-patching/health/compare-health.ts';
import { observeBaseline, observeMachine } from '../../../src/stages/os-patching/health/observe-machine.ts';
import { addUdpBaseline, observeUdpPorts } from '../../../src/stages/os-patching/health/udp-ports.ts';
import { advanceVerdict, type HealthVerdict } from '../../../src/stages/os-patching/verdict/verdict.ts';
import type { HostShell } from '../../../src/clients/core/command.ts';
import { buildWorkload } from '../../builders/workloads.ts';
import { parsed } from '../../clients/command-results.ts';
import { createAnsweringHost } from '../../support/answering-host.ts';
import { assertProperty } from '../../support/property.ts';

/** A machine with one service, which owns all sockets. It is 20:00 on 31 December. */
const usual = {
  name: 'app',
  state: 'active running',
  started: '01 10:00',
  attempted: '01 10:00',
  restarts: 0,
  boot: 7,
  tcp: ['0.0.0.0:80'],
  udp: [] as string[],
  owner: 'users:(("app",pid=7,fd=6))',
  addresses: ['eth0 192.0.2.5'],
  answers: [] as string[],
};
type Machine = Partial<typeof usual>;

function formatAddress(text: string): string {
  const [link, address = '', ...flags] = text.split(' ');
  return `2: ${link}    inet${address.includes(':') ? '6' : ''} ${address}/24 scope global ${flags.join(' ')} \\       valid_lft forever`;
}

function connect(machine: Machine): HostShell {
  const { name, state, started, attempted, restarts, boot, tcp, udp, owner, addresses } = { ...usual, ...machine };
  const unit = `Id=${name}.service LoadState=loaded WantedBy=multi-user.target NRestarts=${restarts} ActiveState=${state.replace(' ', ' SubState=')}`;
  return createAnsweringHost('app', {
    boot_id: `0a1b2c3d-4e5f-6071-8293-a4b5c6d7e8f9\n1 (systemd) S${` ${boot}`.repeat(20)}\n`,
    'self/mounts': '/dev/sda1 / ext4 rw 0 0\n',
    'systemctl show': `${unit.replaceAll(' ', '\n')}\nExecMainStartTimestamp=Thu 2026-12-${started}:00 UTC\nConditionTimestamp=Thu 2026-12-${attempted}:00 UTC`,
    'list-units': '',
    'date +%s': '1798747200\n',
    'ps -e': `7 1 0::/system.slice/${name}.service\n8 7 0::/system.slice/${name}.service`,
    'ss -H -l -t': tcp.map((place) => `LISTEN 0 128 ${place} *:* ${owner}\n`).join(''),
    'ss -H -l -u': udp.map((place) => `UNCONN 0 0 ${place} *:* ${owner}\n`).join(''),
    'ip -o': ['1: lo    inet 127.0.0.1/8 scope host lo', ...addresses.map(formatAddress)].join('\n'),
  });
}

async function compare(before: Machine, change: Machine): Promise<HealthComparison> {
  const baseline = { ...(await addUdpBaseline(connect(before), await observeBaseline(connect(before)))), answers: before.answers ?? [] };
  const now = { ...usual, ...before, ...change };
  const { lists, workloads } = await observeMachine(connect(now), baseline);
  return compareHealth(baseline, {
    workloads,
    lists: { ...lists, ...(await observeUdpPorts(connect(now), baseline)), answers: now.answers },
  });
}

/** Polls once a minute. `later` replaces the change after five minutes. */
async function judge(before: Machine, change: Machine, later = change): Promise<string> {
  const [first, second] = [await compare(before, change), await compare(before, later)];
  let verdict: HealthVerdict | undefined;
  for (let minute = 0; minute < 30; minute++) {
    const poll = { atMs: minute * 60_000, comparison: minute < 5 ? first : second, startup: { isBooting: false, jobs: [] } };
    verdict = advanceVerdict(verdict, poll, 1_200_000);
    if (verdict.result === 'healthy') return 'healthy';
    if (verdict.result === 'broken' || verdict.result === 'doubtful') return `${verdict.result} after ${minute} min`;
  }
  return 'no verdict';
}

const restarted = { started: '31 19:59', restarts: 0 };
const booted = { ...restarted, boot: 8 };
const stopped = { state: 'inactive dead', tcp: [], udp: [], answers: [] };
const failed = { ...stopped, state: 'failed failed' };
const dropped = { ...stopped, state: 'activating auto-restart' };
const checked = { answers: ['http://:80/'] };
const at = (...addresses: string[]): Machine => ({ addresses });
const also = (...addresses: string[]): Machine => at('eth0 192.0.2.5', ...addresses);
const tcp = (...sockets: string[]): Machine => ({ ...restarted, tcp: sockets });
const wireGuard = { name: 'wg-quick@wg0', state: 'active exited', tcp: [], udp: ['*:51820'] };

const rows: readonly (readonly [title: string, expected: string, before: Machine, change: Machine, later?: Machine])[] = [
  ['a failed service', 'broken after 1 min', {}, failed],
  ['a stop for a backup', 'healthy', checked, stopped, restarted],
  ['a stop for a backup after a boot', 'healthy', {}, { ...booted, ...stopped }, booted],
  ['a name server that somebody has stopped', 'doubtful after 20 min', { udp: ['*:53'], answers: ['DNS'] }, stopped],
  ['a restarted service that stays down', 'broken after 20 min', {}, { ...restarted, ...stopped }],
  ['a restart that a condition of the unit refuses', 'broken after 20 min', {}, { attempted: '31 19:59', ...stopped }],
  ['a tunnel that drops once more', 'healthy', { restarts: 6 }, dropped, { restarts: 7 }],
  ['a tunnel that goes on dropping', 'doubtful after 3 min', { restarts: 6 }, { ...dropped, started: '31 19:59', restarts: 9 }],
  ['the failure of a unit that has flapped today', 'doubtful after 3 min', { restarts: 2, started: '31 15:00' }, { ...booted, ...failed }],
  ['a failure at a restart, weeks after some retries', 'broken after 1 min', { restarts: 6 }, { ...restarted, ...failed }],
  ['a slow migration', 'healthy', checked, { ...tcp(), answers: [] }, restarted],
  ['a failing check', 'broken after 3 min', checked, { answers: [] }],
  ['a port that stays closed after a restart', 'broken after 20 min', {}, tcp()],
  ['a port that closes without a restart', 'doubtful after 20 min', {}, { tcp: [] }],
  ['a replaced port', 'doubtful after 3 min', { tcp: ['*:18234'] }, tcp('*:24101')],
  ['a random port beside the main one', 'healthy', { tcp: ['*:9091', '*:18234'] }, tcp('*:9091', '*:54101')],
  ['a lost port beside a random one', 'broken after 20 min', { tcp: ['*:8080', '*:40001'] }, tcp('*:40002')],
  ['the end of an FTP transfer', 'healthy', { name: 'vsftpd', owner: 'users:(("vsftpd",pid=8,fd=6))' }, tcp()],
  ['a port that is left on link-local', 'broken after 20 min', { tcp: ['192.0.2.5:53'] }, tcp('[fe80::1]%eth0:53')],
  ["a port that is left on Docker's bridge", 'broken after 20 min', also('docker0 172.17.0.1'), tcp('172.17.0.1:80')],
  ['a port that is left on a bridge without its address', 'broken after 20 min', {}, tcp('172.17.0.1:80')],
  [
    "a port on the LAN and on Docker's bridge that loses the first",
    'broken after 20 min',
    { ...also('docker0 172.17.0.1'), tcp: ['192.0.2.5:80', '172.17.0.1:80'] },
    tcp('172.17.0.1:80'),
  ],
  ['a port that is left on IPv6', 'broken after 20 min', {}, tcp('[::]:80')],
  ['a port on the wrong network', 'broken after 20 min', { ...also('eth1 10.0.0.5'), tcp: ['192.0.2.5:53'] }, tcp('10.0.0.5:53')],
  ['a dead WireGuard', 'broken after 20 min', wireGuard, { ...booted, udp: [] }],
  ["the kernel's dead WireGuard", 'doubtful after 3 min', { ...wireGuard, owner: '', udp: ['*:47111'] }, { ...booted, udp: [] }],
  ["a WireGuard client's new port", 'healthy', { ...wireGuard, owner: '', udp: ['*:47111'] }, { udp: ['*:39000'] }],
  ["a game's lost UDP port", 'doubtful after 3 min', { udp: ['*:27015', '*:40001'] }, { udp: ['*:40002'] }],
  ['random UDP ports', 'healthy', { udp: ['*:731', '*:40001'] }, { udp: ['*:802', '*:40002'] }],
  ["the end of a resolver's queries", 'healthy', { udp: ['*:53', '*:12345', '*:40001'] }, { udp: ['*:53'] }],
  ['a lost address', 'broken after 3 min', {}, { ...at(), tcp: [] }],
  ['a lost second interface', 'broken after 3 min', also('eth1 10.0.0.5'), also()],
  ['a lease that is not renewed', 'broken after 3 min', at('eth0 192.0.2.5 dynamic'), at('eth0 169.254.3.4', 'eth0 fd00::1 dynamic')],
  [
    'a new lease',
    'healthy',
    { ...at('eth0 192.0.2.5 dynamic'), tcp: ['192.0.2.5:80'] },
    { ...at('ens18 192.0.2.6 dynamic'), ...tcp('192.0.2.6:80') },
  ],
  ['a lease in place of a static address', 'doubtful after 3 min', {}, at('eth0 192.0.2.6 dynamic')],
  ['an expired temporary address', 'healthy', also('eth0 fd00::1 dynamic', 'eth0 fd00::2 temporary dynamic'), also('eth0 fd00::1 dynamic')],
  ['the loss of advertised IPv6', 'doubtful after 3 min', also('eth0 fd00::1 dynamic'), also()],
  ["the end of Docker's bridges", 'healthy', also('docker0 172.17.0.1', 'br-0123456789ab 172.18.0.1'), also()],
  ["a tunnel's lost address", 'doubtful after 3 min', also('tun0 10.8.0.2'), also()],
  ['a lost additional address', 'doubtful after 3 min', also('eth0 192.0.2.9'), also()],
  ['an address that has failed over', 'healthy', { ...also('eth0 192.0.2.9'), name: 'keepalived' }, also()],
];
for (const [title, expected, ...machine] of rows)
  test(`calls ${title} ${expected}`, async () => assert.equal(await judge(...machine), expected));

test('names the service of a closed port, so that its log is saved', async () => {
  assert.equal((await compare({}, tcp())).closedPorts[0]?.service, 'app.service');
});

test("does not warn of a login's port", async () => {
  assert.deepEqual((await compare({ owner: 'users:(("sshd",pid=99,fd=6))' }, tcp())).notAutostarted, []);
});

test('notices the loss of all addresses with a baseline of 0.8.0', async () => {
  const judgeOld = async (now: Machine) => compareHealth({ addresses: ['192.0.2.4'] }, await observeMachine(connect(now), {})).regressions;
  assert.deepEqual([await judgeOld({}), await judgeOld(at())], [[], ['it no longer has an address']]);
});

test('reads and stores any address', () =>
  assertProperty(
    fc.property(fc.oneof(fc.ipV4(), fc.ipV6()), fc.boolean(), (address, isDynamic) => {
      const stored = parsed(interfaceAddressesQuery, formatAddress(`eth0 ${address} ${isDynamic ? 'dynamic' : ''}`)).map(
        serializeInterfaceAddress,
      );
      assert.deepEqual(stored.map(parseInterfaceAddress), [{ link: 'eth0', address, isDynamic }]);
    }),
  ));

const history = { wasSteady: true, wasRestarted: true };
const absence: Loss = { kind: 'absence', history };
const failure: Loss = { kind: 'failure', history };

/** `now` holds what has changed since the baseline, and is missing if the workload is gone. */
function buildJudged(before: Partial<Workload>, now?: Partial<Workload>): JudgedWorkload {
  const subject = buildWorkload(before);
  return { before: subject, now: now && { ...subject, ...now }, subject, finding: undefined };
}

test('blames the update for a lost mount only after a restart, and never for an unexplained loss', () => {
  const losses: readonly Loss[] = [{ kind: 'mount', wasRestarted: true }, { kind: 'mount', wasRestarted: false }, { kind: 'unexplained' }];
  assert.deepEqual(losses.map(weighLoss), ['broken', 'doubtful', 'doubtful']);
});

test('does not wait for what is absent once a failure is proven', () =>
  assert.deepEqual([[absence], [absence, failure]].map(deservesWholeDeadline), [true, false]));

const [gone, ended, crashed] = [buildJudged({}), buildJudged({}, { state: 'stopped' }), buildJudged({}, { state: 'failed' })];
for (const [what, losses, down, expected] of [
  ['workloads that are stopped or gone', [absence], [gone, ended], true],
  ['a stopped workload beside a doubtful loss', [absence, { kind: 'unexplained' }], [ended], true],
  ['a stopped workload beside a failing check', [absence, { kind: 'check' }], [ended], false],
  ['a stopped workload beside a failed one', [absence], [ended, crashed], false],
  ['a closed port alone', [absence], [], false],
] as const)
  test(`${expected ? 'sees' : 'does not see'} a clean stop in ${what}`, () => assert.equal(isOnlyCleanStop(losses, down), expected));

test('takes a workload for absent while it is gone, stopped or still starting', () => {
  const all = [gone, ended, buildJudged({}, { state: 'starting' }), crashed];
  assert.deepEqual(
    all.map((judged) => toWorkloadLoss(judged, history).kind),
    ['absence', 'absence', 'absence', 'failure'],
  );
});

test('a service that was inactive at the baseline is steady, and all its crashes count', () => {
  const now = buildWorkload({ state: 'restarting', restarts: 3 });
  const judged = { now, subject: now, finding: undefined };
  assert.deepEqual(toWorkloadLoss(judged, getWorkloadHistory(judged, [], false)), {
    kind: 'failure',
    history: { wasSteady: true, wasRestarted: false },
  });
});

for (const [restarts, ageMs, wasSteady] of [
  [1, 60_000, true],
  [2, 60_000, false],
  [2, 86_400_000, true],
  [5, 86_400_000, false],
] as const)
  test(`a workload with ${restarts} restarts, the last ${ageMs} ms ago, was ${wasSteady ? 'steady' : 'flapping'}`, () =>
    assert.deepEqual(getWorkloadHistory(buildJudged({ restarts, ageMs }), [], false), { wasSteady, wasRestarted: false }));

test('a later start without a lower count of restarts is not taken for an explicit one', () =>
  assert.equal(getWorkloadHistory(buildJudged({ restarts: 1 }, { startedAtMs: 2 }), [], false).wasRestarted, false));

for (const [kind, name, manager, wasRestarted] of [
  ['container', 'wiki', 'docker.service', true],
  ['container', 'wiki', 'prune-docker.service', false],
  ['container', 'wiki', 'supervisor.service', false],
  ['service', 'worker under supervisord', 'supervisor.service', true],
  ['service', 'worker under supervisord', 'hassio-supervisor.service', false],
  ['service', 'worker under supervisord', 'docker.service', false],
  ['service', 'wiki.service', 'supervisor.service', false],
] as const)
  test(`a restart of ${manager} ${wasRestarted ? 'restarts' : 'does not restart'} the ${kind} ${name}`, () => {
    const all = [buildJudged({ name: manager }, { startedAtMs: 2 })];
    assert.equal(getWorkloadHistory(buildJudged({ kind, name }), all, false).wasRestarted, wasRestarted);
  });
