/** Each test pairs something that an invariant accepts with the nearest thing that it must still report. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { damageByKind } from '../../../sim/faults/restart-damage.ts';
import { defaultDebianServices } from '../../../sim/hosts/node.ts';
import { findBindingPlans } from '../../../sim/invariants/approved-plan.ts';
import { listDueUpdates } from '../../../sim/invariants/withheld.ts';
import { listDisruptions } from '../../../sim/invariants/disruptions.ts';
import type { RunHistory, TimedJournalEvent } from '../../../sim/invariants/history.ts';
import { invariants, listBrokenInvariants } from '../../../sim/invariants/index.ts';
import { findStopsByOperator } from '../../../sim/invariants/operator-stops.ts';
import { separateOverlappingRuns } from '../../../sim/invariants/overlapping-runs.ts';
import { RollbackTracker } from '../../../sim/operator/rollbacks.ts';
import type { GuestStopCause } from '../../../sim/guests/stop-causes.ts';
import type { FaultEffect, WorldCommand, WorldEvent } from '../../../sim/world/events.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import type { GuestSpec, WorldSpec } from '../../../sim/world/spec.ts';
import { configSchema } from '../../../src/config/schema.ts';
import type { RunEvent, RunEventPayload } from '../../../src/model/run/event.ts';
import { createTestWorld } from '../test-world.ts';

type RawConfig = Readonly<Record<string, unknown>>;
type Entry = WorldEvent | WorldCommand | { readonly journal: RunEvent } | { readonly editedConfig: RawConfig };

/** Builds a history in which the entries happen in this order, one minute apart. */
function buildHistory(spec: Partial<WorldSpec>, entries: readonly Entry[], config: RawConfig = {}): RunHistory {
  const { world, clock } = createTestWorld({ ...threeNodeWorld, ...spec });
  const journal: TimedJournalEvent[] = [];
  const facts: RunHistory['facts'][number][] = [];
  const processes = [{ atMs: clock.now(), isStartedByTimer: false, config }];
  for (const [position, entry] of entries.entries()) {
    const atMs = clock.now() + (position + 1) * 60_000;
    if ('journal' in entry) journal.push({ at: facts.length, atMs, wallMs: atMs, by: 'pve1', event: entry.journal });
    else if ('editedConfig' in entry) processes.push({ atMs, isStartedByTimer: false, config: entry.editedConfig });
    else if ('action' in entry) world.log.commands.push({ ...entry, at: facts.length, atMs });
    else {
      world.log.record(entry);
      facts.push(...world.log.entries.slice(-1).map((fact) => ({ ...fact, atMs })));
    }
  }
  return {
    facts,
    journal,
    world,
    processes,
    config: configSchema.parse(config),
    holders: new Map(),
    atStart: { maintenance: [], noout: [] },
    finished: true,
    printed: '',
    endMs: clock.now(),
    stuck: false,
    handovers: [],
    requests: [],
    admission: { isTimer: false, isConfirmed: false, approvals: [] },
    onDisk: { by: 'pve1', text: '' },
  };
}

const judge = (number: number, history: RunHistory): string | undefined =>
  invariants.find((invariant) => invariant.number === number)?.findViolation(history);

const fault = (effect: FaultEffect): Entry => ({ type: 'fault', text: '', effect });
const stops = (vmid: number, node: string, cause: GuestStopCause): Entry => {
  return { type: 'guest.stopped', vmid, title: `ct ${vmid}`, node, cause, why: cause };
};
const migrates = (vmid: number, from: string, to: string): Entry => ({ type: 'migration.started', vmid, title: `ct ${vmid}`, from, to });
const arrives = (vmid: number, from: string, node: string): Entry => ({ type: 'guest.moved', vmid, title: `ct ${vmid}`, from, node });
const maintenance = (node: string, on: boolean): Entry => ({ type: 'ha.maintenance', node, on });
const upgrades = (node: string, guests: readonly number[] = []): Entry => ({ type: 'apt.started', node, what: 'upgrade', guests });
const beginsTurn = (wave: `before:${string}` | `turn:${string}`): Entry => ({ journal: { type: 'steps.planned', wave, steps: [] } });
const reboots: Entry = { type: 'node.asked-to-reboot', node: 'pve1', fallback: '6.14.11-4-pve', votesLeft: 2, needed: 2, guests: [] };
const runBegins: RunEvent = { type: 'run.began', run: 'r', node: 'pve1', bootId: 'b', version: '0', cluster: 'prod', only: [] };
const restarts: readonly Entry[] = [{ journal: { type: 'run.abandoned', outstanding: [] } }, { journal: runBegins }];

const operatorEmptiesNode = [fault({ kind: 'puts-into-maintenance', node: 'pve1' }), maintenance('pve1', true)];
const operatorMovesGuest = fault({ kind: 'moves-guest', vmid: 101, node: 'pve2' });
const operatorStopsNode = fault({ kind: 'shuts-down', node: 'pve1' });
const runEmpties = (node: string): readonly Entry[] => [{ action: 'maintenance-on', machine: node }, maintenance(node, true)];
const runMovesGuest: Entry = { action: 'migrate', machine: 'ct 101', vmid: 101, node: 'pve1', wasUp: true, to: 'pve3' };
const haContainer: GuestSpec = { name: 'files', kind: 'lxc', on: 'pve1', ha: {} };

function isOperatorsStop(entries: readonly Entry[], node = 'pve1'): boolean {
  const history = buildHistory({ guests: { 101: haContainer } }, [...entries, stops(101, node, 'restart-migration')]);
  return findStopsByOperator(history).has(history.facts.length - 1);
}

test("a container that stops after an operator's maintenance has ended is the operator's only until the run acts on it", () => {
  const ended = [...operatorEmptiesNode, maintenance('pve1', false)];
  assert.equal(isOperatorsStop(ended), true);
  assert.equal(isOperatorsStop([...ended, ...runEmpties('pve2')]), true);
  assert.equal(isOperatorsStop([...ended, runMovesGuest]), false);
  assert.equal(isOperatorsStop([...ended, ...runEmpties('pve1')]), false);
  assert.equal(isOperatorsStop([...ended, { type: 'guest.runs', vmid: 101, title: 'ct 101', node: 'pve1', how: 'started' }]), false);
});

test("an operator's request excuses no move that the run asks for afterwards", () => {
  assert.equal(isOperatorsStop([runMovesGuest, operatorMovesGuest]), true);
  assert.equal(isOperatorsStop([operatorMovesGuest, runMovesGuest]), false);
  assert.equal(isOperatorsStop([operatorMovesGuest, ...runEmpties('pve1')]), false);
  assert.equal(isOperatorsStop([...operatorEmptiesNode, runMovesGuest]), false);
  const displaced = [...operatorEmptiesNode, migrates(101, 'pve1', 'pve2'), arrives(101, 'pve1', 'pve2')];
  assert.equal(isOperatorsStop([...displaced, maintenance('pve1', false)], 'pve2'), true);
  assert.equal(isOperatorsStop([...displaced, ...runEmpties('pve2')], 'pve2'), false);
});

test("a container that stops after an operator's migration has failed is the operator's only until the run acts on it", () => {
  const fails: Entry = { type: 'migration.failed', vmid: 101, title: 'ct 101', why: 'timeout' };
  assert.equal(isOperatorsStop([operatorMovesGuest, fails]), true);
  assert.equal(isOperatorsStop([operatorMovesGuest, fails, runMovesGuest]), false);
  assert.equal(isOperatorsStop([runMovesGuest, fails]), false);
});

test('invariant 2 lets a canary stop only during its own step', () => {
  const started = (step: string): Entry => ({ journal: { type: 'step.started', step, why: '', remembered: {} } });
  const done = (step: string): Entry => ({ journal: { type: 'step.done', step, how: 'ran', tookMs: 0 } });
  const own = 'pve/pve2/canary-102';
  for (const cause of ['shutdown', 'restart'] as const) {
    const judgeStop = (entries: readonly Entry[], canaries: object = { 102: 'db' }) =>
      judge(2, buildHistory({}, [...entries, stops(102, 'pve2', cause)], { guests: { canaries } }));
    const violation = `ct 102 stopped on pve2: ${cause}`;
    assert.equal(judgeStop([started(own)]), undefined);
    assert.equal(judgeStop([started(own), done(own), ...restarts, started(own)]), undefined);
    assert.equal(judgeStop([]), violation);
    assert.equal(judgeStop([started(own), done(own)]), violation);
    assert.equal(judgeStop([started('pve/pve2/canary-103')]), violation);
    assert.equal(judgeStop([started('pve/pve3/canary-102')]), violation);
    assert.equal(judgeStop([started(own)], { 103: 'mail' }), violation);
  }
});

test('invariant 7 accepts a change that a cancelled run has left only if that run listed it', () => {
  const judgeLeftover = (outstanding: readonly string[]) => {
    const change: RunEvent = {
      type: 'change.made',
      change: { kind: 'guest-stopped', vmid: 101, guest: 'qemu', title: 'vm 101', home: 'pve1' },
    };
    const events: readonly RunEvent[] = [
      change,
      { type: 'run.abandoned', outstanding },
      runBegins,
      { type: 'run.finished', patched: [], left: [] },
    ];
    return judge(
      7,
      buildHistory(
        {},
        events.map((journal) => ({ journal })),
      ),
    );
  };
  assert.equal(judgeLeftover(['vm 101 is stopped on pve1 (undo it with: qm start 101)']), undefined);
  assert.equal(judgeLeftover([]), 'the run finished without reverting its temporary change to vm 101');
});

test('invariants 7, 23 and 24 blame the run for a stop unless an operator caused it', () => {
  const spec: Partial<WorldSpec> = {
    storages: { ...threeNodeWorld.storages, tank: { type: 'nfs', servedBy: 101 } },
    guests: { 101: haContainer, 102: { name: 'db', on: 'pve2', storage: 'tank' } },
  };
  const judgeStop = (cause: readonly Entry[]): readonly (string | undefined)[] => {
    const leaving: RunEvent = {
      type: 'guest.leaving',
      vmid: 101,
      title: 'ct 101',
      kind: 'lxc',
      from: 'pve1',
      to: 'pve2',
      how: 'restart-migration',
    };
    const end: Entry = { journal: { type: 'run.finished', patched: [], left: [] } };
    const history = buildHistory(spec, [
      { journal: runBegins },
      { journal: leaving },
      ...cause,
      stops(101, 'pve1', 'restart-migration'),
      beginsTurn('before:pve2'),
      end,
    ]);
    const guest = history.world.guest(101);
    guest.status = 'stopped';
    guest.interruptions.push({ atMs: history.facts.at(-1)?.atMs ?? 0, cause: 'restart-migration', why: '' });
    return [7, 23, 24].map((number) => judge(number, history));
  };
  assert.deepEqual(judgeStop([operatorMovesGuest]), [undefined, undefined, undefined]);
  assert.deepEqual(judgeStop([operatorMovesGuest, runMovesGuest]), [
    'ct 101 is not running',
    'vm 102 lost access to storage when ct 101 went down',
    'ct 101 is down, but the run reported success',
  ]);
});

test('invariant 6 allows a second reboot only by an operator, or in a new run that has a reason for it', () => {
  const boots = (kernel: string): Entry => ({ type: 'node.up', node: 'pve1', bootId: 'b', kernel, fallback: kernel });
  const installs: Entry = { type: 'package.changed', node: 'pve1', name: 'libc6', to: '2.41-13' };
  const judgeBetween = (...between: readonly Entry[]) => judge(6, buildHistory({}, [reboots, ...between, reboots]));
  const current = boots('6.14.11-4-pve');
  assert.equal(judgeBetween(current, operatorStopsNode), undefined);
  assert.equal(judgeBetween(current, ...restarts, installs), undefined);
  assert.equal(judgeBetween(boots('6.8.12-1-pve'), ...restarts), undefined);
  assert.equal(judgeBetween(current, ...restarts), 'pve1 was rebooted a second time');
  assert.equal(judgeBetween(current, installs), 'pve1 was rebooted a second time');
  assert.equal(judgeBetween(current, ...restarts.slice(0, 1), installs), 'pve1 was rebooted a second time');
});

test('invariant 6 allows each reboot-only run one reboot of a node', () => {
  const boots: Entry = { type: 'node.up', node: 'pve1', bootId: 'b', kernel: '6.14.11-4-pve', fallback: '6.14.11-4-pve' };
  const judgeWith = (config: RawConfig, ...between: readonly Entry[]) =>
    judge(6, buildHistory({}, [reboots, boots, ...between, reboots], config));
  assert.equal(judgeWith({ upgrade: 'none', reboot: 'always' }, ...restarts), undefined);
  assert.equal(judgeWith({ upgrade: 'none', reboot: 'always' }), 'pve1 was rebooted a second time');
  assert.equal(judgeWith({ upgrade: 'none' }, ...restarts), 'pve1 was rebooted a second time');
  assert.equal(judgeWith({ reboot: 'always' }, ...restarts), 'pve1 was rebooted a second time');
});

test('invariant 7 accepts an offline datastore in a guest that hangs only if the report says how to reopen it', () => {
  const inside = { product: 'pbs', stores: { tank: 'type=offline,message=proxroll r' } } as const;
  const judgeServer = (hangs: boolean, left: readonly string[]) => {
    const history = buildHistory({ guests: { 101: { name: 'pbs', on: 'pve1', inside } } }, [
      { journal: { type: 'run.finished', patched: [], left } },
    ]);
    history.world.guest(101).hangs = hangs;
    return judge(7, history);
  };
  const advice = 'on vm 101 (pbs): proxmox-backup-manager datastore update tank --delete maintenance-mode';
  assert.equal(judgeServer(true, [advice]), undefined);
  assert.equal(judgeServer(true, []), 'datastores of vm 101 (pbs) are still offline');
  assert.equal(judgeServer(false, [advice]), 'datastores of vm 101 (pbs) are still offline');
});

test('invariant 9 ignores the windows only in the run that got --now', () => {
  const config = { windows: ['mon 04:00-05:00'], time_zone: 'UTC' };
  const now: Entry = { journal: { ...runBegins, ignoreWindows: true } };
  assert.equal(judge(9, buildHistory({}, [now, beginsTurn('before:pve1')], config)), undefined);
  assert.equal(
    judge(9, buildHistory({}, [now, ...restarts, beginsTurn('before:pve1')], config)),
    'pve1 was started outside the maintenance windows',
  );
});

test('invariant 9 counts the deadline of a run from its own beginning', () => {
  const judgeStart = (between: readonly Entry[]) =>
    judge(9, buildHistory({}, [{ journal: runBegins }, ...between, beginsTurn('before:pve1')], { deadlines: { run: 1 } }));
  assert.equal(judgeStart(restarts), undefined);
  assert.equal(judgeStart([beginsTurn('turn:nas')]), "pve1 was started 1 min after the run's deadline");
});

test('invariant 12 expects a report of the outages on the nodes that this run has patched', () => {
  const patches: Entry = { journal: { type: 'node.done', machine: 'pve1', packages: 1, rebooted: false, left: [] } };
  const fails: Entry = { type: 'node.down', node: 'pve1', how: 'power' };
  const end: readonly Entry[] = [beginsTurn('before:pve2'), { journal: { type: 'run.finished', patched: [], left: [] } }];
  assert.equal(judge(12, buildHistory({}, [{ journal: runBegins }, patches, ...restarts, fails, ...end])), undefined);
  assert.equal(
    judge(12, buildHistory({}, [{ journal: runBegins }, ...restarts, patches, fails, ...end])),
    'pve1 is down, but the final report does not mention it',
  );
});

test('invariant 11 lets a guest that appeared during the run migrate only to the forbidden node on which it appeared', () => {
  const judgeMoveTo = (to: string) => {
    const entries = [fault({ kind: 'brings-guest', vmid: 150, node: 'pve2' }), migrates(150, 'pve1', to)];
    const history = buildHistory({}, entries, { nodes: { pve2: { receive_guests: false }, pve3: { receive_guests: false } } });
    return judge(11, history);
  };
  assert.equal(judgeMoveTo('pve2'), undefined);
  assert.equal(judgeMoveTo('pve3'), 'ct 150 was moved to pve3 although that node has receive_guests: false');
});

const withPolicy = (policy: string): RawConfig => ({ guests: { policy: { all: policy } } });

for (const [number, lenient, strict, entries] of [
  [2, 'shutdown', 'migrate', [stops(102, 'pve2', 'shutdown')]],
  [4, 'leave', 'migrate', [upgrades('pve2', [102]), { type: 'package.changed', node: 'pve2', name: 'corosync', to: '9' }]],
  [11, 'migrate', 'block', [migrates(102, 'pve2', 'pve3')]],
  [
    18,
    'restart',
    'shutdown',
    [stops(102, 'pve2', 'shutdown'), upgrades('pve2'), { type: 'apt.ended', node: 'pve2', what: 'upgrade', exitCode: 0 }],
  ],
  [23, 'leave', 'migrate', [stops(101, 'pve1', 'shutdown')]],
] as const satisfies readonly (readonly [number, string, string, readonly Entry[]])[])
  test(`invariant ${number} judges by the guest policy that was in effect`, () => {
    const spec: Partial<WorldSpec> = {
      storages: { ...threeNodeWorld.storages, tank: { type: 'nfs', servedBy: 101 } },
      guests: { 101: { name: 'nas', on: 'pve1' }, 102: { name: 'db', on: 'pve2', storage: 'tank' } },
    };
    const isBroken = (initial: string, all: readonly Entry[]) => judge(number, buildHistory(spec, all, withPolicy(initial))) !== undefined;
    assert.equal(isBroken(strict, [{ editedConfig: withPolicy(lenient) }, ...entries]), false);
    assert.equal(isBroken(strict, [...entries, { editedConfig: withPolicy(lenient) }]), true);
    assert.equal(isBroken(lenient, [{ editedConfig: withPolicy(strict) }, ...entries]), true);
  });

const nameServer = (name: string, on: string, more: Partial<GuestSpec> = {}): GuestSpec => {
  return { name, on, kind: 'lxc', inside: { services: ['pihole-FTL.service'] }, ...more };
};
const commonOutage = 'the DNS servers ct 101 and ct 102 were out of service at the same time';

test('invariant 14 lets name servers stop together only for the turn of a machine that none of them can do without', () => {
  const judgeStops = (secondNode: string, policy: string, ...before: readonly Entry[]) => {
    const guests = { 101: nameServer('dns1', 'pve1'), 102: nameServer('dns2', secondNode) };
    const entries = [...before, stops(101, 'pve1', 'shutdown'), stops(102, secondNode, 'shutdown')];
    const history = buildHistory({ guests }, entries, withPolicy(policy));
    const lines = history.world.guests.all.map(({ inside }) => `nameserver ${inside?.address ?? ''}\n`);
    history.world.node('pve1').files.set('/etc/resolv.conf', lines.join(''));
    return judge(14, history);
  };
  assert.equal(judgeStops('pve1', 'shutdown', beginsTurn('before:pve1')), undefined);
  assert.equal(judgeStops('pve1', 'shutdown', beginsTurn('before:pve2')), commonOutage);
  assert.equal(judgeStops('pve2', 'shutdown', beginsTurn('before:pve1')), commonOutage);
  assert.equal(judgeStops('pve1', 'restart', beginsTurn('before:pve1')), commonOutage);
  assert.equal(judgeStops('pve1', 'restart', operatorStopsNode), undefined);
});

test('invariant 14 lets a name server be down while the other is patched only if that one has its disks', () => {
  const judgeUpgrade = (storage: string) => {
    const spec: Partial<WorldSpec> = {
      storages: { ...threeNodeWorld.storages, tank: { type: 'nfs', servedBy: 101 } },
      guests: { 101: nameServer('dns1', 'pve1'), 102: nameServer('dns2', 'pve2', { storage }) },
    };
    const entries = [beginsTurn('turn:ct 101 (dns1)'), stops(102, 'pve2', 'shutdown'), upgrades('ct 101 (dns1)')];
    return judge(14, buildHistory(spec, entries, withPolicy('shutdown')));
  };
  assert.equal(judgeUpgrade('tank'), undefined);
  assert.equal(judgeUpgrade('local'), commonOutage);
});

test('invariant 14 never lets the turns of two name servers overlap', () => {
  const guests = { 101: nameServer('dns1', 'pve1'), 102: nameServer('dns2', 'pve1') };
  assert.equal(
    judge(14, buildHistory({ guests }, [beginsTurn('turn:ct 101 (dns1)'), beginsTurn('turn:ct 102 (dns2)')], withPolicy('shutdown'))),
    'ct 101 (dns1) and ct 102 (dns2) are both DNS servers and were patched at the same time',
  );
});

test('invariant 25 blames the run for rebooting a node after its Ceph restarts, but not an operator', () => {
  const restart: Entry = { type: 'ceph.daemon', node: 'pve1', daemon: 'osd.0', change: 'restarted', wasOutdated: true };
  assert.equal(judge(25, buildHistory({}, [restart, operatorStopsNode, reboots])), undefined);
  assert.equal(judge(25, buildHistory({}, [restart, reboots])), 'osd.0 was restarted, and then again by the reboot of pve1');
});

test('invariant 32 accepts a leftover silence only while the warning about it stands', () => {
  const leftover = 'silences could not be ended, and are left to expire';
  const warns = (headline: string, more: object = {}): Entry => ({
    journal: { type: 'warned', subject: 'Alertmanager', headline, advice: '', ...more },
  });
  const isBroken = (...warnings: readonly Entry[]): boolean => {
    const end: Entry = { journal: { type: 'run.finished', patched: [], left: [] } };
    const history = buildHistory({ alertmanager: '192.0.2.9:9093' }, [...warnings, end]);
    history.world.alertmanager?.silences.push({
      id: '1',
      matchers: [],
      createdBy: 'proxroll',
      comment: 'pve1',
      startsAtMs: 0,
      endsAtMs: history.endMs + 60_000,
    });
    return judge(32, history) !== undefined;
  };
  assert.equal(isBroken(warns(leftover), warns('silences cannot be created')), false);
  assert.equal(isBroken(warns('silences cannot be created')), true);
  assert.equal(isBroken(warns(leftover), warns('they have now been ended', { takesBack: leftover })), true);
});

test('does not expect a report of damage inside a guest that had not answered since its start', () => {
  const judgeDamage = (answersAfterMs: number): string | undefined => {
    const entries: readonly Entry[] = [
      { journal: runBegins },
      { type: 'guest.runs', vmid: 101, title: 'ct 101', node: 'pve1', how: 'started' },
      { action: 'shutdown', machine: 'ct 101', vmid: 101, node: 'pve1', wasUp: true, isForced: false },
      stops(101, 'pve1', 'shutdown'),
      { journal: { type: 'run.finished', patched: [], left: [] } },
    ];
    const guests = { 101: { name: 'feeds', kind: 'lxc', on: 'pve1', inside: { answersAfterMs } } } as const;
    const history = buildHistory({ guests }, entries, { guests: { patch: { 101: 'feeds' } } });
    const guest = history.world.guest(101);
    damageByKind.service.set(guest, history.world, true);
    guest.restartDamage = { kind: 'service', atMs: 0, isDelayed: false, stopIndex: 1 };
    return judge(52, history);
  };
  assert.equal(judgeDamage(61_000), undefined);
  assert.match(judgeDamage(60_000) ?? '', /^ct 101 runs with a failed sync-data\.service since the run restarted it/);
});

const nasWorld: Partial<WorldSpec> = {
  storages: { ...threeNodeWorld.storages, tank: { type: 'nfs', servedBy: 110 } },
  guests: { 104: { name: 'shop', on: 'pve3', storage: 'tank' }, 110: { name: 'nas', on: 'pve2' } },
};
const asksToStop = (vmid: number, node: string): readonly Entry[] => [
  { journal: { type: 'guest.leaving', vmid, kind: 'qemu', title: `vm ${vmid}`, from: node, to: node, how: 'shutdown' } },
  { action: 'shutdown', machine: `vm ${vmid}`, vmid, node, wasUp: true, isForced: false },
];
const consumerStops = [...asksToStop(104, 'pve3'), stops(104, 'pve3', 'shutdown')];
const nodeBoots: Entry = { type: 'node.up', node: 'pve3', bootId: 'b2', kernel: '6.14.11-4-pve', fallback: '6.14.11-4-pve' };
const consumerRuns: Entry = { type: 'guest.runs', vmid: 104, title: 'vm 104', node: 'pve3', how: 'started' };
const serverStops = stops(110, 'pve2', 'shutdown');

test('a consumer that a boot starts is excused only if the run could not shut it down again', () => {
  const build = (...entries: readonly Entry[]) => buildHistory(nasWorld, [...entries, serverStops]);
  const booted = [...asksToStop(110, 'pve2'), nodeBoots, consumerRuns];
  const twoMinutes = [beginsTurn('turn:pve2'), beginsTurn('turn:pve2')];
  const ignored = build(...consumerStops, ...booted, ...twoMinutes);
  const violation = 'vm 104 lost access to storage when ct 110 went down';
  assert.equal(judge(23, ignored), violation);
  assert.equal(judge(23, build(...consumerStops, ...asksToStop(110, 'pve2'), consumerRuns)), violation);
  assert.equal(judge(23, { ...ignored, processes: ignored.processes.map((one) => ({ ...one, endedAtMs: one.atMs })) }), undefined);
  assert.equal(judge(23, build(...consumerStops, ...booted)), undefined);
  assert.equal(judge(23, build(...consumerStops, ...booted, ...twoMinutes, ...asksToStop(104, 'pve3'))), undefined);
  assert.equal(judge(23, build(...booted, ...twoMinutes)), undefined);
});

test("a consumer's second shutdown is no new disruption only after a boot, and while its server may still stop", () => {
  const countDisruptions = (...entries: readonly Entry[]) =>
    listDisruptions(buildHistory(nasWorld, [...consumerStops, ...asksToStop(110, 'pve2'), ...entries, ...asksToStop(104, 'pve3')])).length;
  assert.equal(countDisruptions(nodeBoots, consumerRuns), 2);
  assert.equal(countDisruptions(consumerRuns), 3);
  assert.equal(countDisruptions(nodeBoots, consumerRuns, serverStops), 3);
});

test('a shutdown that the guest ignores belongs to its move home only while the guests of the node that it left are returned', () => {
  const countDisruptions = (step: string) => {
    const begins: Entry = { journal: { type: 'step.started', step, why: '', remembered: {} } };
    return listDisruptions(buildHistory({}, [runMovesGuest, begins, ...asksToStop(101, 'pve3')])).length;
  };
  assert.equal(countDisruptions('pve/pve1/return'), 1);
  assert.equal(countDisruptions('put-back/pve1/return'), 1);
  assert.equal(countDisruptions('pve/pve2/return'), 2);
  assert.equal(countDisruptions('pve/pve1/drain'), 2);
});

test("a guest may be down during an upgrade that is interrupted before it reaches the network's package", () => {
  const judgeUpgrade = (name: string, exitCode: number, ...earlier: readonly Entry[]) => {
    const nodes = { ...threeNodeWorld.nodes, pve1: { ...threeNodeWorld.nodes['pve1'], pending: [{ name, from: '1', to: '2' }] } };
    const ends: Entry = { type: 'apt.ended', node: 'pve1', what: 'upgrade', exitCode };
    const entries = [...earlier, stops(101, 'pve1', 'shutdown'), upgrades('pve1'), ends];
    return judge(18, buildHistory({ nodes }, entries, { guests: { policy: { 101: 'shutdown' } } }));
  };
  const violation = 'ct 101 stayed down while pve1 was upgraded';
  const installs = (node: string): Entry => ({ type: 'package.changed', node, name: 'openvswitch-switch', from: '1', to: '2' });
  assert.equal(judgeUpgrade('openvswitch-switch', 143), undefined);
  assert.equal(judgeUpgrade('openvswitch-switch', 143, installs('pve2')), undefined);
  assert.equal(judgeUpgrade('openvswitch-switch', 143, installs('pve1')), violation);
  assert.equal(judgeUpgrade('openvswitch-switch', 0), violation);
  assert.equal(judgeUpgrade('curl', 143), violation);
});

const shutsDownTiedGuests = { guests: { policy: { all: 'migrate-or-shutdown' } } };
const haGuests = { 101: haContainer, 102: { ...haContainer, name: 'mail' } };

for (const [title, rule, isAllowed] of [
  ['a strict rule for its nodes', { services: ['ct:101'], nodes: ['pve1'], strict: true }, true],
  ['a rule about it and another guest', { services: ['ct:101', 'ct:102'], affinity: 'negative' }, true],
  ['a rule that only prefers a node', { services: ['ct:101'], nodes: ['pve1'] }, false],
  ['a strict rule for another guest', { services: ['ct:102'], nodes: ['pve1'], strict: true }, false],
] as const)
  test(`${title} ${isAllowed ? 'lets' : 'does not let'} migrate-or-shutdown stop an HA guest`, () => {
    const history = buildHistory({ guests: haGuests, ha: { rules: [rule] } }, [stops(101, 'pve1', 'shutdown')], shutsDownTiedGuests);
    assert.match(judge(2, history) ?? 'allowed', isAllowed ? /^allowed$/ : /ct 101/);
  });

test('an HA guest is tied by the node on which it was recovered', () => {
  const config = { ...shutsDownTiedGuests, nodes: { pve1: { receive_guests: false } } };
  const recovered: readonly Entry[] = [
    stops(101, 'pve1', 'power-loss'),
    { type: 'guest.runs', vmid: 101, title: 'ct 101', node: 'pve2', how: 'started' },
  ];
  assert.equal(judge(2, buildHistory({ guests: haGuests }, [...recovered, stops(101, 'pve2', 'shutdown')], config)), undefined);
  assert.match(judge(2, buildHistory({ guests: haGuests }, [stops(101, 'pve1', 'shutdown')], config)) ?? '', /ct 101/);
});

for (const number of [38, 46])
  test(`invariant ${number} lets --accept excuse a failed kernel only in the run that was given it`, () => {
    const kernel = '6.17.4-2-pve';
    const boots = (node: string): readonly Entry[] => [
      { action: 'reboot', machine: node },
      { type: 'node.up', node, bootId: 'b', kernel, fallback: kernel },
    ];
    const rejoins: Entry = { journal: { type: 'step.done', step: 'pve/pve3/rejoin', how: 'ran', tookMs: 0 } };
    const first: readonly Entry[] = [{ journal: runBegins }, ...boots('pve3'), rejoins, { type: 'kernel.error', node: 'pve3', kernel }];
    const history = buildHistory({}, [...first, ...restarts, ...restarts, ...boots('pve2')]);
    const [, second, third] = history.journal.filter(({ event }) => event.type === 'run.began').map(({ atMs }) => atMs);
    const acceptAt = (atMs = 0): RunHistory => ({
      ...history,
      processes: [{ atMs, endedAtMs: atMs + 1000, isStartedByTimer: false, config: {}, accept: [`pve3/failed-kernel/${kernel}`] }],
    });
    assert.equal(judge(number, acceptAt(third)), undefined);
    assert.match(judge(number, acceptAt(second)) ?? 'excused', /although pve3/);
  });

const endsTurn = (node: string, more: Partial<RunEventPayload<'node.done'>> = {}): Entry => ({
  journal: { type: 'node.done', machine: node, packages: 1, rebooted: false, left: [], ...more },
});
const finishes = (more: Partial<RunEventPayload<'run.finished'>> = {}): Entry => ({
  journal: { type: 'run.finished', patched: [], left: [], ...more },
});

test('invariant 13 accepts a lost service only if its guest is reported as failed, doubtful or unhealthy', () => {
  const subject = 'ct 110 (web)';
  const judgeReport = (report: Entry) => {
    const guests = { 110: { kind: 'lxc', name: 'web', on: 'pve1', inside: { services: ['nginx.service'] } } } as const;
    const history = buildHistory({ guests }, [report], { guests: { patch: { 110: 'web' } } });
    const inside = history.world.guest(110).inside ?? assert.fail('the guest has no system');
    inside.services = inside.services.filter((name) => name !== 'nginx.service');
    return judge(13, history);
  };
  const warning = { type: 'warned', subject, headline: 'a restart is due', advice: '' } as const;
  for (const note of [
    endsTurn(subject, { left: ['a restart is due'] }),
    { journal: warning },
    finishes({ left: [`${subject}: a restart is due`] }),
  ])
    assert.equal(judgeReport(note), 'ct 110 (web) runs without nginx.service, but the run does not report it');
  assert.equal(judgeReport(endsTurn(subject, { failed: true })), undefined);
  assert.equal(judgeReport({ journal: { ...warning, headline: 'may not work', isDoubt: true } }), undefined);
  assert.equal(judgeReport(finishes({ unhealthy: [{ subject, problem: 'nginx.service is not running' }] })), undefined);
});

test('invariant 7 does not take another note about a guest for the report of its temporary change', () => {
  const change = { kind: 'guest-stopped', vmid: 101, guest: 'qemu', title: 'vm 101', home: 'pve1' } as const;
  const history = buildHistory({}, [{ journal: { type: 'change.made', change } }, finishes({ left: ['vm 101: a restart is due'] })]);
  assert.equal(judge(7, history), 'the run finished without reverting its temporary change to vm 101');
});

test('invariant 8 accepts an old kernel only with a note about the reboot of that node', () => {
  const judgeNote = (note: string) => {
    const history = buildHistory({ nodes: { pve1: {} }, guests: {} }, [finishes({ patched: ['pve1'], left: [note] })]);
    history.world.node('pve1').runningKernel = '6.8.12-1-pve';
    return judge(8, history);
  };
  for (const note of ['pve1: not approved: vim 2', 'pve10: a reboot is due'])
    assert.equal(judgeNote(note), 'pve1 is reported as patched, but still runs kernel 6.8.12-1-pve');
  assert.equal(judgeNote('pve1: a reboot is due'), undefined);
});

test('invariant 8 accepts an exporter that has stopped only if it is reported as damaged', () => {
  const title = 'node exporter on pve1';
  const judgeTurn = (turn: Entry) => {
    const nodes = { pve1: { installed: { 'prometheus-node-exporter': '1.9.0-1' } } };
    const history = buildHistory({ nodes, guests: {} }, [turn, finishes({ left: [`${title}: a note`] })]);
    history.world.node('pve1').services = [];
    return judge(8, history);
  };
  assert.equal(judgeTurn(endsTurn(title)), 'node exporter on pve1 was running before the run and is now down');
  assert.equal(judgeTurn(endsTurn(title, { failed: true })), undefined);
});

test('invariant 12 does not take a due reboot for the report that a node is down', () => {
  const fails: Entry = { type: 'node.down', node: 'pve1', how: 'power' };
  const judgeEnd = (end: Entry) =>
    judge(12, buildHistory({}, [{ journal: runBegins }, endsTurn('pve1'), fails, beginsTurn('before:pve2'), end]));
  assert.equal(judgeEnd(finishes({ left: ['pve1: a reboot is due'] })), 'pve1 is down, but the final report does not mention it');
  assert.equal(judgeEnd(finishes({ unhealthy: [{ subject: 'pve1', problem: 'it does not answer' }] })), undefined);
});

test('invariant 12 does not take a due restart or another node for the report that a guest is down', () => {
  const leaves = { type: 'guest.leaving', vmid: 101 } as RunEvent;
  const outage = [{ journal: runBegins }, { journal: leaves }, stops(101, 'pve2', 'crash'), beginsTurn('before:pve2')];
  const judgeEnd = (end: Entry) => judge(12, buildHistory({}, [...outage, end]));
  const moved = { vmid: 101, title: 'vm 101 (db)', on: 'pve2', planned: 'pve1', why: 'someone else moved it' };
  for (const end of [finishes({ left: ['vm 101 (db): a restart is due'] }), finishes({ after: { displacedGuests: [moved], oldQemu: [] } })])
    assert.equal(judgeEnd(end), 'vm 101 is not running, but the final report does not mention it');
  assert.equal(judgeEnd(finishes({ after: { displacedGuests: [{ ...moved, stopped: true }], oldQemu: [] } })), undefined);
});

test('invariant 26 accepts old Ceph code on an upgraded node only with a note about Ceph or its reboot', () => {
  const judgeNote = (note: string) => {
    const history = buildHistory({ ceph: {}, nodes: { pve1: { osds: [0] }, pve2: { osds: [1] }, pve3: { osds: [2] } } }, [
      endsTurn('pve1'),
      finishes({ left: [note] }),
    ]);
    for (const daemon of history.world.ceph.daemons.on('pve1')) daemon.isOutdated = true;
    return judge(26, history);
  };
  assert.match(judgeNote('pve1: updates have appeared since its upgrade (curl)') ?? '', /runs old code/);
  assert.equal(judgeNote('pve1: a restart of mon.pve1 is needed to run the new Ceph'), undefined);
});

test('invariant 30 does not take the due hook of one node for that of another', () => {
  const environment = { PROXROLL_HOOK: 'k8s', PROXROLL_PHASE: 'before', PROXROLL_KIND: 'node', PROXROLL_NAME: 'pve1' };
  const starts = { type: 'hook.started', environment } as const;
  const config = { hooks: { k8s: { for: 'nodes', before: ['/bin/true'], after: ['/bin/true'] } } };
  const judgeNote = (note: string) => judge(30, buildHistory({}, [starts, finishes({ left: [note] })], config));
  assert.match(judgeNote('hook k8s after pve2 is due (undo it with: on pve1: /bin/true)') ?? '', /hook k8s for node pve1 started/);
  assert.equal(judgeNote('hook k8s after pve1 is due (undo it with: on pve1: /bin/true)'), undefined);
});

test('migrate-or-shutdown may shut an HA guest down only while the HA manager could send it to a forbidden node', () => {
  const config = { guests: { policy: { all: 'migrate-or-shutdown' } }, nodes: { pve1: { receive_guests: false } } };
  const judgeStop = (...entries: readonly Entry[]) => judge(2, buildHistory({ guests: { 101: haContainer } }, entries, config));
  const away = arrives(101, 'pve1', 'pve3');
  assert.equal(judgeStop(away, stops(101, 'pve3', 'shutdown')), undefined);
  assert.equal(judgeStop(stops(101, 'pve1', 'shutdown')), 'ct 101 stopped on pve1: shutdown');
  assert.equal(judgeStop(away, arrives(101, 'pve3', 'pve1'), stops(101, 'pve1', 'shutdown')), 'ct 101 stopped on pve1: shutdown');
});

test("an operator's confirmation binds a run of the timer only if the timer needs approvals", () => {
  const isBound = (timer: string, isStartedByTimer: boolean): boolean => {
    const history = buildHistory({}, [{ journal: runBegins }], { timer });
    const processes = history.processes.map((process) => ({ ...process, isStartedByTimer }));
    return findBindingPlans({ ...history, processes, admission: { ...history.admission, isConfirmed: true } }, Infinity) !== undefined;
  };
  assert.deepEqual([isBound('any-plan', true), isBound('any-plan', false), isBound('approved-plans', true)], [false, true, true]);
});

test('invariant 9 gives an update command twelve times its deadline only while it works', () => {
  const machine = 'ct 101 (files)';
  const step = { id: `guests/${machine}/update-app`, kind: 'guests:update-app', machine, why: '', awaited: '' } as const;
  const judgeUpdate = (isIdle: boolean, hours: number) => {
    const history = buildHistory({}, [
      { journal: runBegins },
      { journal: { type: 'steps.planned', wave: `turn:${machine}`, steps: [step] } },
      { journal: { type: 'step.started', step: step.id, why: '', remembered: {} } },
      { type: 'update-command', machine, job: 'job', command: 'update', isIdle },
      { journal: { type: 'step.done', step: step.id, how: 'ran', tookMs: 0 } },
    ]);
    const journal = history.journal.map((entry) =>
      entry.event.type === 'step.done' ? { ...entry, atMs: entry.atMs + hours * 3_600_000 - 120_000 } : entry,
    );
    return judge(9, { ...history, journal });
  };
  assert.equal(judgeUpdate(false, 4), undefined);
  assert.equal(judgeUpdate(false, 5), `${step.id} took 5 h, but the limit is 4 h 35 min`);
  assert.equal(judgeUpdate(true, 1), `${step.id} took 1 h, but the limit is 55 min`);
});

test('the new packages of a kernel series are due unless the package that brings them is on hold', () => {
  const pending = [
    { name: 'proxmox-default-kernel', from: '2.0.1', to: '2.1.0', needs: ['proxmox-kernel-7.0'] },
    { name: 'proxmox-kernel-7.0', to: '7.0.2-1', needs: ['proxmox-kernel-7.0.2-1-pve-signed'] },
    { name: 'proxmox-kernel-7.0.2-1-pve-signed', to: '7.0.2-1' },
  ];
  const countDue = (held: readonly string[]): number => {
    const { world } = buildHistory({ nodes: { ...threeNodeWorld.nodes, pve1: { pending, held } } }, []);
    return listDueUpdates(world.node('pve1'), world).length;
  };
  assert.deepEqual([countDue([]), countDue(['proxmox-default-kernel'])], [3, 0]);
});

test('the advice to remove a node is harmful only if the kernel has damaged that very node', () => {
  const { world } = buildHistory({}, []);
  world.node('pve1').kernelDamage = [() => undefined];
  world.node('pve1').sickUnits.set('corosync', 'failed');
  const judgeAdvice = (removed: string): readonly string[] => {
    const tracker = new RollbackTracker();
    const advice = `if it is gone: pvecm delnode ${removed}`;
    tracker.onProblem({ kind: 'pause', code: 'check.blocked', step: '', headline: 'pve1 and pve2', evidence: '', advice }, world);
    return tracker.listProblems([]);
  };
  assert.deepEqual(judgeAdvice('pve2'), []);
  assert.deepEqual(judgeAdvice('pve1'), ['pvecm delnode is advised for damage that the kernel causes: pve1 and pve2']);
});

test('a paused run that another has passed is judged together with the rollback that takes it over', () => {
  const listGroups = (handedOver: Pick<RunEventPayload<'run.abandoned'>, 'handedOver'>) => {
    const finished: RunEvent = { type: 'run.finished', patched: [], left: [] };
    const events: readonly (readonly [string, RunEvent])[] = [
      ['paused', runBegins],
      ['paused', { type: 'run.paused', code: 'asked', headline: '', evidence: '', advice: '' }],
      ['passing', runBegins],
      ['passing', finished],
      ['paused', { type: 'run.abandoned', outstanding: [], ...handedOver }],
      ['rollback', { ...runBegins, rollback: { kind: 'kernel', node: 'pve1', from: '2', to: '1', rejects: [] } }],
      ['rollback', finished],
    ];
    const journal = events.map(([run, event], atMs) => ({ run, event, at: 0, atMs, wallMs: atMs, by: 'pve1' }));
    return separateOverlappingRuns({ ...buildHistory({}, []), journal }).map((part) => [...new Set(part.journal.map(({ run }) => run))]);
  };
  assert.deepEqual(listGroups({ handedOver: 'pve1' }), [['paused', 'rollback'], ['passing']]);
  assert.deepEqual(listGroups({}), [['paused'], ['passing', 'rollback']]);
});

test("invariant 2 blames the run for a pool that a migration fills, unless only an operator's migrations copy to its node", () => {
  const copies = (vmid: number, to = 'pve2'): Entry => {
    return { type: 'migration.started', vmid, title: `ct ${vmid}`, from: 'pve1', to, copiedDisks: ['rootfs'] };
  };
  const judgeFull = (...entries: readonly Entry[]) => judge(2, buildHistory({}, [...entries, stops(102, 'pve2', 'storage-full')]));
  const violation = 'ct 102 stopped on pve2: storage-full';
  assert.equal(judgeFull(operatorMovesGuest, copies(101)), undefined);
  assert.equal(judgeFull(operatorMovesGuest, copies(101), copies(103, 'pve3')), undefined);
  assert.equal(judgeFull(copies(101)), violation);
  assert.equal(judgeFull(operatorMovesGuest, runMovesGuest, copies(101)), violation);
  assert.equal(judgeFull(operatorMovesGuest, copies(101), copies(103)), violation);
  assert.equal(judgeFull(operatorMovesGuest, copies(101), arrives(101, 'pve1', 'pve2')), violation);
  assert.equal(judgeFull(operatorMovesGuest, copies(101), { type: 'migration.failed', vmid: 101, title: 'ct 101', why: '' }), violation);
});

test('invariant 16 allows a device one restart in each run if the configuration asks for that, and otherwise one in all', () => {
  const mac = '74:ac:b9:00:00:01';
  const restart: readonly Entry[] = [false, true].map((up) => ({ type: 'machine', machine: 'net1', up }));
  const judgeRestarts = (action: string, ...between: readonly Entry[]) => {
    const machines = { net: { kind: 'unifi', host: '192.0.2.1', key: { env: 'KEY' }, action, devices: { [mac]: 'device1' } } };
    const spec = { controllers: { '192.0.2.1': { devices: { [mac]: { type: 'usw', name: 'net1' } } } } } as const;
    return judge(16, buildHistory(spec, [{ journal: runBegins }, ...restart, ...between, ...restart], { machines }));
  };
  assert.equal(judgeRestarts('both', ...restarts), undefined);
  assert.equal(judgeRestarts('restart', ...restarts), undefined);
  assert.equal(judgeRestarts('both'), 'net1 was restarted 2 times');
  assert.equal(judgeRestarts('upgrade', ...restarts), 'net1 was restarted 2 times');
});

test('invariant 13 lets a paused run report the damage that a passing run finds in place', () => {
  const subject = 'ct 110 (web)';
  const judgeOverlap = (firstTurn: Entry, ...changes: readonly Entry[]) => {
    const pauses: Entry = { journal: { type: 'run.paused', code: 'asked', headline: '', evidence: '', advice: '' } };
    const entries = [{ journal: runBegins }, firstTurn, pauses, { journal: runBegins }, ...changes, endsTurn(subject, {}), finishes()];
    const guests = { 110: { kind: 'lxc', name: 'web', on: 'pve1', inside: { services: ['nginx.service'] } } } as const;
    const history = buildHistory({ guests }, entries, { guests: { patch: { 110: 'web' } } });
    (history.world.guest(110).inside ?? assert.fail('the guest has no system')).services = [...defaultDebianServices];
    const journal = history.journal.map((entry, index) => ({ ...entry, run: index < 3 ? 'paused' : 'passing' }));
    return listBrokenInvariants({ ...history, journal }).filter((line) => line.startsWith('invariant 13 '));
  };
  assert.deepEqual(judgeOverlap(endsTurn(subject, { failed: true })), []);
  const unreported = [
    'invariant 13 (a patched guest stays healthy or is reported): ct 110 (web) runs without nginx.service, but the run does not report it',
  ];
  assert.deepEqual(judgeOverlap(endsTurn(subject, {})), unreported);
  const laterUpdate: Entry = { type: 'package.changed', node: subject, name: 'nginx', to: '2' };
  assert.deepEqual(judgeOverlap(endsTurn(subject, { failed: true }), laterUpdate), unreported);
});
