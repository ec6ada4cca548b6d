import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { runPreflightChecks } from '../../../src/stages/pve/preflight-checks/preflight.ts';
import { serializeSeedAsScenario } from '../../seed-generators/runs.ts';
import { planSimulatedCluster } from '../../../sim/rehearsal/compare-plans.ts';
import { runRehearsal, prepareScenarioRehearsal, prepareClusterRehearsal } from '../../../sim/rehearsal/rehearse.ts';
import { fiveNodeWorld, threeNodeWorld, presetWorlds } from '../../../sim/world/presets.ts';
import { GiB, type WorldSpec } from '../../../sim/world/spec.ts';
import { config } from '../../builders/cluster.ts';
import { withPlainText } from '../../support/plain-text.ts';

const noFault = { version: 'x', fail: [], everySingleFault: false, save: true };
const fiveKeys = { guests: { policy: { '111': 'shutdown' } }, limits: { moves_at_once: 3 } };

/** This is a Saturday, because a real cluster is not discovered at the simulator's default start time. */
const seenAtMs = Date.UTC(2026, 10, 21, 13, 20);

async function prepareCopy(world: WorldSpec, keys: unknown = {}, seed = 0) {
  const policy = config(keys);
  return prepareClusterRehearsal(await planSimulatedCluster({ world, ownNode: 'pve1', startMs: seenAtMs }, policy), policy, seed);
}

test('reports the remaining votes and memory when a node reboots', async () => {
  const { rehearsed } = await runRehearsal(await prepareCopy(threeNodeWorld), noFault);
  assert.equal(rehearsed.end.kind, 'finished');
  assert.deepEqual(
    rehearsed.margins.map(({ node, votes, memory }) => [node, votes, memory?.node, Math.round((memory?.freeBytes ?? 0) / 1024 ** 3)]),
    [
      // Each node has 64 GiB and uses 2 GiB itself. The rest is reduced by the guests on the fullest node.
      ['pve3', { left: 2, needed: 2 }, 'pve2', 46],
      ['pve2', { left: 2, needed: 2 }, 'pve3', 42],
      ['pve1', { left: 2, needed: 2 }, 'pve2', 46],
    ],
  );
  assert.equal(rehearsed.acts.filter((act) => act.margin !== undefined).length, 3);
});

test('moves the used memory of a guest with it, rather than its configured memory', async () => {
  const gib = { memoryBytes: 28 * GiB, takesBytes: 10 * GiB };
  const guests = { 101: { on: 'pve1', ...gib }, 102: { on: 'pve2', ...gib }, 103: { on: 'pve3', ...gib } };
  const { rehearsed } = await runRehearsal(await prepareCopy({ ...threeNodeWorld, guests }, { return_guests: false }), noFault);
  assert.deepEqual(
    rehearsed.margins.map(({ node, memory }) => [node, memory?.node, Math.round((memory?.freeBytes ?? 0) / GiB)]),
    // Each time, one 64 GiB node holds two guests and uses 2 GiB itself.
    [
      ['pve2', 'pve1', 42],
      ['pve3', 'pve1', 42],
      ['pve1', 'pve2', 42],
    ],
  );
});

test('blocks the rehearsal with the findings that block the real cluster', async () => {
  const { rehearsed, singleFaults } = await runRehearsal(await prepareCopy(presetWorlds['two-nodes'] ?? { nodes: {} }), {
    ...noFault,
    everySingleFault: true,
  });
  assert.ok(rehearsed.end.kind === 'blocked' && rehearsed.end.findings.some((finding) => finding.check === 'quorum'));
  assert.equal(singleFaults, undefined);
});

test('injects and logs a requested fault, and ends as the equivalent scenario does', async () => {
  const { rehearsed } = await runRehearsal(await prepareCopy(threeNodeWorld), { ...noFault, fail: ['pve2 never-returns'] });
  assert.ok(rehearsed.end.kind === 'paused' && rehearsed.end.code === 'reboot.deadline' && rehearsed.end.step === 'pve/pve2/reboot');
  assert.ok(rehearsed.acts.some((act) => act.subject === '!' && act.text === 'pve2 will not return'));
  assert.deepEqual([rehearsed.broken, rehearsed.notInjected], [[], []]);
});

const saved: readonly (readonly [what: string, world: WorldSpec, keys: unknown, fail: readonly string[], seed: number])[] = [
  ['a run that finishes', fiveNodeWorld, fiveKeys, [], 0],
  ['a run that pauses', threeNodeWorld, {}, ['pve2 never-returns'], 0],
  ['two faults and another course of events', threeNodeWorld, {}, ['pve3 returns-after 10m', 'guest 102 refuses-migration'], 7],
  ['a run that is blocked', presetWorlds['two-nodes'] ?? { nodes: {} }, {}, [], 0],
  // With seed 0, the guests stop between the broadcasts of the original and of the replay, which starts at a different second.
  ['a node alone', presetWorlds['lone-node'] ?? { nodes: {} }, { guests: { policy: { all: 'shutdown' } } }, [], 1],
  ['the node that carries the run and stays off', threeNodeWorld, {}, ['pve1 never-returns'], 0],
];
for (const [what, world, keys, fail, seed] of saved)
  test(`a saved rehearsal replays to the same outcome: ${what}`, async () => {
    const first = await runRehearsal(await prepareCopy(world, keys, seed), { ...noFault, fail });
    const again = await runRehearsal(await prepareScenarioRehearsal(first.scenarioText ?? '', 'saved.yaml', undefined), noFault);
    assert.deepEqual(again.problems, []);
    assert.equal(again.rehearsed.end.kind, first.rehearsed.end.kind);
    if (first.rehearsed.end.kind !== 'blocked')
      assert.deepEqual(
        again.rehearsed.acts.filter((act) => !act.text.startsWith('run ')).map(({ atMs, text }) => [atMs, text]),
        first.rehearsed.acts.filter((act) => !act.text.startsWith('run ')).map(({ atMs, text }) => [atMs, text]),
      );
  });

test('rehearses a run outside its maintenance windows as if in the next window', async () => {
  const setup = await prepareCopy(threeNodeWorld, { windows: ['sun 04:00-08:00'], time_zone: 'UTC' });
  const { rehearsed, beginsAtMs } = await runRehearsal(setup, noFault);
  assert.deepEqual([rehearsed.end.kind, rehearsed.turns.length], ['finished', 3]);
  assert.equal(beginsAtMs, Date.UTC(2026, 10, 22, 4));
});

test('saves a rehearsal ended by a maintenance window with the outcome of its replay, which has no windows', async () => {
  const setup = await prepareCopy(threeNodeWorld, { windows: ['sun 04:00-04:20'], time_zone: 'UTC' });
  const { rehearsed, scenarioText = '' } = await runRehearsal(setup, noFault);
  assert.ok(rehearsed.end.kind === 'paused' && rehearsed.end.code === 'window.closed');
  assert.deepEqual((await runRehearsal(await prepareScenarioRehearsal(scenarioText, 'saved.yaml', undefined), noFault)).problems, []);
});

test('saves a blocked rehearsal with the outcome of its replay, which lacks the blocker', async () => {
  const policy = config({ windows: ['sun 04:00-08:00'], time_zone: 'UTC' });
  const { cluster, plan, record } = await planSimulatedCluster({ world: threeNodeWorld, ownNode: 'pve1', startMs: seenAtMs }, policy);
  const backup = { upid: 'UPID:pve2', node: 'pve2', type: 'vzdump', id: '102', user: 'root@pam', startedAtS: seenAtMs / 1000 - 60 };
  const busy = { ...cluster, tasks: { known: true, value: [backup] } } as const;
  const setup = await prepareClusterRehearsal(
    { cluster: busy, findings: runPreflightChecks(busy, policy, { when: 'start' }), plan, record },
    policy,
    0,
  );
  const { rehearsed, scenarioText = '' } = await runRehearsal(setup, noFault);
  assert.equal(rehearsed.end.kind, 'blocked');
  const again = await runRehearsal(await prepareScenarioRehearsal(scenarioText, 'saved.yaml', undefined), noFault);
  assert.deepEqual([again.rehearsed.end.kind, again.problems], ['finished', []]);
});

test('saves only the settings that differ from the defaults', async () => {
  const keys = { ssh_user: 'patcher', windows: ['sat 12:00-18:00'], time_zone: 'UTC', ...fiveKeys };
  const { scenarioText = '' } = await runRehearsal(await prepareCopy(fiveNodeWorld, keys), noFault);
  assert.match(scenarioText, /^config:\n {2}guests:\n {4}policy:\n {6}"111": shutdown\n {2}limits:\n {4}moves_at_once: 3\n/m);
  assert.match(scenarioText, /^# The maintenance windows are omitted/m);
  assert.doesNotMatch(scenarioText, /patcher/);
});

test('reports a replay that does not end as the file expects', async () => {
  const { scenarioText = '' } = await runRehearsal(await prepareCopy(threeNodeWorld), noFault);
  const { problems } = await runRehearsal(
    await prepareScenarioRehearsal(scenarioText.replace('run: finished', 'run: paused'), 'saved.yaml', undefined),
    noFault,
  );
  assert.deepEqual(problems, ['run: the outcome is finished, expected paused']);
});

test('replays a saved seed with an operator who stops the guest named in a pause', async () => {
  const { rehearsed, problems } = await runRehearsal(
    await prepareScenarioRehearsal(serializeSeedAsScenario(52), 'seed-52.yaml', undefined),
    noFault,
  );
  assert.deepEqual([rehearsed.end.kind, problems], ['finished', []]);
});

test('rehearses an approved scenario with its approval', async () => {
  const file = new URL('../../scenarios/plan-that-was-approved-and-another-cluster/scenario.yaml', import.meta.url);
  const { rehearsed, problems } = await runRehearsal(
    await prepareScenarioRehearsal(readFileSync(file, 'utf8'), 'a.yaml', undefined),
    noFault,
  );
  assert.deepEqual([rehearsed.end.kind === 'paused' && rehearsed.end.code, problems], ['plan.moved', []]);
});

test('replays a scenario that takes two weeks to its end', async () => {
  const text = 'intent: Both runs must finish\nworld: three-nodes\ndue: [pve2]\nweeks: 2\nexpect: { run: finished }\n';
  const { rehearsed, problems } = await runRehearsal(await prepareScenarioRehearsal(text, 'a.yaml', undefined), noFault);
  assert.deepEqual([rehearsed.end.kind, problems, rehearsed.broken], ['nothing-to-do', [], []]);
  assert.ok(rehearsed.tookMs > 7 * 86_400_000);
});

/** This rehearsal runs once and is shared by the tests below. */
const rehearseThreeNodesFailing = () =>
  prepareCopy(threeNodeWorld).then(async (setup) => ({
    stand: setup,
    report: await runRehearsal(setup, { ...noFault, everySingleFault: true }),
  }));
let threeNodesFailing: ReturnType<typeof rehearseThreeNodesFailing> | undefined;
/** The rehearsals start on first use, because they would otherwise run during the tests of other files. */
const getThreeNodesFailing = () => (threeNodesFailing ??= rehearseThreeNodesFailing());

test('every single fault lets the run pause, continue or stop with its node, and breaks no invariant', async () => {
  const { singleFaults } = (await getThreeNodesFailing()).report;
  const outcomes = singleFaults?.outcomes ?? [];
  assert.ok(outcomes.length > 70, `${outcomes.length} outcomes`);
  assert.deepEqual(
    outcomes.flatMap(({ words, broken }) => broken.map((text) => `${words}: ${text}`)),
    [],
  );
  assert.deepEqual(
    outcomes.filter(({ end }) => ['stuck', 'blocked', 'nothing-to-do'].includes(end.kind)).map(({ words }) => words),
    [],
  );
  const codes = new Set(outcomes.flatMap(({ end }) => (end.kind === 'paused' ? [end.code] : [])));
  for (const code of [
    'host.silent',
    'fetch.failed',
    'drain.refused',
    'upgrade.failed',
    'reboot.deadline',
    'reboot.old-kernel',
    'rejoin.deadline',
  ] as const)
    assert.ok(codes.has(code), code);
});

test('a fault in the single-fault table ends as it does in a full rehearsal', async () => {
  const {
    stand: setup,
    report: { singleFaults },
  } = await getThreeNodesFailing();
  for (const words of [
    'pve2 down at upgrade',
    'pve2 boots-old-kernel',
    'guest 101 refuses-migration',
    'pve1 returns-after 40m',
    'apt failing-postinst on pve3',
  ]) {
    const small = singleFaults?.outcomes.find((outcome) => outcome.words === words)?.end;
    const { end: whole } = (await runRehearsal(setup, { ...noFault, fail: [words] })).rehearsed;
    assert.deepEqual([small?.kind, small?.kind === 'paused' && small.code], [whole.kind, whole.kind === 'paused' && whole.code], words);
  }
});

test('lists the same guests as a full rehearsal when any node loses power', async () => {
  const {
    stand: setup,
    report: { singleFaults },
  } = await getThreeNodesFailing();
  const cases: readonly (readonly [words: string, stop: readonly string[]])[] = [
    ['pve2 down at refresh', ['vm 102']],
    ['pve2 down at upgrade', []],
    ['pve2 down at pve3/reboot', ['vm 102']],
    // This includes the guest that has just moved there from pve2.
    ['pve3 down at pve2/reboot', ['vm 102', 'vm 103']],
    ['pve1 down at pve2/reboot', ['vm 101']],
  ];
  for (const [words, stop] of cases) {
    assert.deepEqual(singleFaults?.outcomes.find((outcome) => outcome.words === words)?.guestsDown, stop, words);
    assert.deepEqual((await runRehearsal(setup, { ...noFault, fail: [words] })).rehearsed.guestsDown, stop, words);
  }
});

test('gives the same advice as a full rehearsal when apt stays locked', async () => {
  const {
    stand: setup,
    report: { singleFaults },
  } = await getThreeNodesFailing();
  for (const words of ['apt locked on pve2 at fetch', 'apt locked on pve2 at upgrade']) {
    const small = singleFaults?.outcomes.find((outcome) => outcome.words === words)?.end;
    const { end: whole } = (await runRehearsal(setup, { ...noFault, fail: [words] })).rehearsed;
    assert.ok(small?.kind === 'paused' && whole.kind === 'paused', words);
    assert.equal(withPlainText(small.advice), withPlainText(whole.advice));
  }
});

test('samples similar nodes and guests in a large cluster, and says so', async () => {
  const guests = Object.fromEntries(
    Array.from({ length: 15 }, (_, at) => [100 + at, { on: `pve${1 + (at % 5)}`, ...(at % 3 === 0 ? { kind: 'lxc' as const } : {}) }]),
  );
  const nodes = Object.fromEntries(['pve1', 'pve2', 'pve3', 'pve4', 'pve5'].map((name) => [name, { ...threeNodeWorld.nodes['pve1'] }]));
  const { singleFaults } = await runRehearsal(await prepareCopy({ name: 'big', nodes, guests }), { ...noFault, everySingleFault: true });
  assert.deepEqual([...new Set(singleFaults?.outcomes.map(({ node }) => node))].length, 2);
  assert.match(
    singleFaults?.sampled.join('\n') ?? '',
    /^pve\d also represents the nodes with the same steps: pve\d, pve\d, pve\d\none guest represents all similar guests: /,
  );
});

test('plans the same exporters in the copy as in the real cluster', async () => {
  const installed = { 'prometheus-node-exporter': '1.9.0-1+b4' };
  const guests = { 110: { kind: 'lxc', name: 'web', on: 'pve1', inside: {} } } as const;
  const machines = { '192.0.2.5': { name: 'nas' }, '192.0.2.6': { name: 'media', installed } };
  const setup = await prepareCopy(
    { ...threeNodeWorld, guests, machines },
    {
      guests: { patch: { 110: 'web' } },
      machines: { nas: { kind: 'linux', host: '192.0.2.5' }, media: { kind: 'linux', host: '192.0.2.6' } },
      exporters: { node: { on: ['nas', 'media', 110, 'pve2', 'nobody'], listen: '192.0.2.0/24' } },
    },
  );
  const exporters = (plan: typeof setup.plan): readonly string[] =>
    (plan.machines ?? []).map(({ machine }) => machine).filter((node) => node.includes('exporter'));
  assert.deepEqual(exporters(setup.real?.plan ?? setup.plan), ['node exporter on nas', 'node exporter on media']);
  // The copy cannot reproduce listen addresses, so only the planned exporters are compared.
  assert.deepEqual(exporters(setup.plan), ['node exporter on nas', 'node exporter on media']);
  const { rehearsed } = await runRehearsal(setup, noFault);
  assert.equal(rehearsed.end.kind, 'finished');
  assert.deepEqual(rehearsed.broken, []);
});

test('patches the planned guests in the copy, but not unreachable ones', async () => {
  const pending = [{ name: 'nginx', from: '1.26.3-3', to: '1.26.3-3+deb13u1' }];
  const guests = {
    110: { on: 'pve1', kind: 'lxc', name: 'web', inside: { pending, rebootRequired: ['libc6'] } },
    111: { on: 'pve2', name: 'closed', inside: { pending } },
  } as const;
  const setup = await prepareCopy({ ...threeNodeWorld, guests }, { guests: { patch: { 110: 'web', 111: 'closed' } } });
  const { rehearsed } = await runRehearsal(setup, noFault);
  const lines = rehearsed.acts.map(({ text }) => text);
  assert.ok(lines.some((text) => /^ct 110 \(web\): done, 1 package, restart/.test(text)));
  assert.ok(!lines.some((text) => /^vm 111 \(closed\): done/.test(text)));
});

test('patches machines outside the cluster in the copy', async () => {
  const pending = [{ name: 'samba', from: '4.22.6-1', to: '4.22.11-1' }];
  const machines = {
    '192.0.2.5': { name: 'nas', product: 'omv', services: ['smbd.service'], pending },
    '192.0.2.6': { name: 'dark', off: true },
  } as const;
  const named = { machines: { nas: { kind: 'omv', host: '192.0.2.5' }, dark: { kind: 'linux', host: '192.0.2.6' } } };
  const { rehearsed, scenarioText = '' } = await runRehearsal(await prepareCopy({ ...threeNodeWorld, machines }, named), noFault);
  const lines = rehearsed.acts.map(({ text }) => text);
  assert.ok(
    lines.some((text) => /^nas: done, 1 package/.test(text)),
    lines.join('\n'),
  );
  assert.ok(!lines.some((text) => /^dark: done/.test(text)));
  assert.match(scenarioText, /\n {2}192\.0\.2\.5:\n {4}name: nas\n/);
});

test('copies a backup server that is shut down for its node, even if it has no turn itself', async () => {
  const guests = {
    110: { on: 'pve2', name: 'pbs', config: { agent: '1' }, inside: { product: 'pbs', pending: [], stores: { tank: '' } } },
  } as const;
  const named = {
    guests: { policy: { '110': 'shutdown' } },
    machines: { backup: { kind: 'pbs', vmid: 110, name: 'pbs' } },
    upgrade: 'none',
    reboot: 'always',
  };
  const setup = await prepareCopy({ ...threeNodeWorld, guests }, named);
  assert.deepEqual(
    setup.missing.filter((text) => /backup server/.test(text)),
    [],
  );
  assert.equal((await runRehearsal(setup, noFault)).rehearsed.end.kind, 'finished');
});

test('updates UniFi devices in the copy, except skipped ones', async () => {
  const [gateway, core, attic] = ['74:ac:b9:00:00:01', '74:ac:b9:00:00:02', '74:ac:b9:00:00:03'];
  const cables = { pve1: [core], pve2: [core], pve3: [core] };
  const newer = '7.2.120.16300';
  const devices = {
    [gateway]: { type: 'udm' },
    [core]: { type: 'usw', uplink: gateway, newer },
    [attic]: { type: 'uap', uplink: core, newer },
  } as const;
  const controllers = { '192.0.2.1': { devices, cables } };
  const network = { kind: 'unifi', host: '192.0.2.1', key: { env: 'K' }, action: 'both' };
  const named = { machines: { network: { ...network, devices: { [gateway]: 'gateway', [core]: 'core', [attic]: 'attic' } } } };
  const { rehearsed } = await runRehearsal(await prepareCopy({ ...threeNodeWorld, controllers }, named), noFault);
  const lines = rehearsed.acts.map(({ text }) => text);
  assert.deepEqual(
    ['gateway', 'core', 'attic'].filter((name) => lines.some((text) => text.startsWith(`${name}: done`))),
    ['gateway', 'attic'],
  );
});

test('renews certificates in the copy, except skipped ones', async () => {
  const inside = (shows: object) => ({ on: 'pve1', kind: 'lxc' as const, inside: shows });
  const manager = { certificates: { home: { names: ['*.home.arpa'], leftMs: 86_400_000 } }, hosts: { 'a.home.arpa': 'home' } };
  const tls = { certificate: '/etc/web.crt', key: '/etc/web.key', names: ['web.home.arpa'], leftMs: 86_400_000 };
  const guests = { 201: inside({ authority: {} }), 202: inside({ manager }), 203: inside({ tls }) };
  const login = { user: 'proxroll@home.arpa', password: { env: 'NPM' } };
  const files = (on: number) => ({ on, certificate: tls.certificate, key: tls.key, reload: ['systemctl', 'reload', 'nginx'] });
  const certificates = {
    proxy: { names: ['*.home.arpa'], ca: 201, npm: { vmid: 202, login } },
    web: { names: ['web.home.arpa'], ca: 201, files: files(203) },
    gone: { names: ['gone.home.arpa'], ca: 201, files: files(999) },
  };
  const { rehearsed } = await runRehearsal(await prepareCopy({ ...threeNodeWorld, guests }, { certificates }), noFault);
  const done = rehearsed.acts.flatMap(({ text }) => /^certificate (\w+): done/.exec(text)?.[1] ?? []);
  assert.deepEqual(done, ['proxy', 'web']);
});
