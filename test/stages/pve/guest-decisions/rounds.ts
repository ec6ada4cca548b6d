/** Plays whole rounds of decisions on fixed facts, and summarises their actions as short lines for tables. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applyJournalEntry } from '../../../../src/engine/journal/run-state-reducer.ts';
import type { ClusterState, HaNodeFacts, HaServiceFacts } from '../../../../src/model/cluster/cluster-state.ts';
import { formatGuestTitle, getHaServiceId, mayGuestBeRunning, type GuestFacts } from '../../../../src/model/guests/guest.ts';
import type { Plan } from '../../../../src/model/plan/plan.ts';
import type { MoveGuestsBackStep, Step } from '../../../../src/model/plan/step.ts';
import { knownValue, valueOrDefault } from '../../../../src/model/query-result.ts';
import type { GuestOperation, RunEvent, RunEventPayload } from '../../../../src/model/run/event.ts';
import { PauseError } from '../../../../src/model/run/pause.ts';
import type { TemporaryGuestChange } from '../../../../src/model/run/temporary-change.ts';
import type { GuestAction, GuestDecision, RoundOutcome } from '../../../../src/stages/pve/guest-decisions/actions.ts';
import { decideGuestActions, type GuestGoal } from '../../../../src/stages/pve/guest-decisions/decide.ts';
import type { GuestRef, Observation, Situation } from '../../../../src/stages/pve/guest-decisions/situation.ts';
import { clusterState, guest, ha, node, service, volume } from '../../../builders/cluster.ts';
import { buildSituation, minuteMs, monotonicNowMs, wallNowMs, type PastEvent, type SituationInput } from './situations.ts';

type GuestOverrides = Parameters<typeof guest>[1];
type Task = ReturnType<Observation['tasks']>[number];

export const returnStep: MoveGuestsBackStep = { id: 'pve/pve1/return', kind: 'return', machine: 'pve1', why: 'its guests are away' };
export const revertStep: MoveGuestsBackStep = { ...returnStep, id: 'put-back/pve1/return' };

export const down = { status: knownValue({ kind: 'stopped' } as const) } as const;
export const managed = { ha: { requested: 'started', crmState: 'started' } } as const;
export const haIgnores = { ha: { requested: 'ignored', crmState: 'ignored' } } as const;

/** A time in minutes that is one millisecond short of the given one. */
export const justUnder = (minutes: number): number => minutes - 1 / minuteMs;
export const minutesAgo = (minutes: number): number => Math.round(wallNowMs - minutes * minuteMs);

/** Guests below 200 are VMs, and the others are containers. */
export function on(nodeName: string, vmid = 101, overrides: GuestOverrides = {}): GuestFacts {
  return guest(vmid, { node: nodeName, kind: vmid < 200 ? 'qemu' : 'lxc', ...overrides });
}

/** VM 100 serves the storage `nfs`, which all other guests use. */
export function nas(nodeName: string, overrides: GuestOverrides = {}): GuestFacts {
  return on(nodeName, 100, { name: 'nas', configFacts: { volumes: [volume('scsi0', 'local-lvm')] }, ...overrides });
}

function identify(vmid: number): Pick<GuestFacts, 'vmid' | 'kind'> & { readonly title: string } {
  const facts = vmid === 100 ? nas('pve1') : on('pve1', vmid);
  return { vmid, kind: facts.kind, title: formatGuestTitle(facts) };
}

type ChangeDetails = Partial<Record<'home' | 'to' | 'onBehalfOf' | 'on' | 'requested' | 'rollbackTo', string>> & {
  readonly askedAtMs?: number;
};

/** Unless `details` says otherwise, the guest belongs on pve1, and was moved to pve2. */
export function buildChange(kind: TemporaryGuestChange['kind'], vmid = 101, details: ChangeDetails = {}): TemporaryGuestChange {
  const { kind: guestKind, title } = identify(vmid);
  const common = { vmid, guest: guestKind, title, home: 'pve1' };
  if (kind === 'guest-moved') return { kind, ...common, to: 'pve2', ...details };
  return kind === 'ha-stopped' ? { kind, ...common, requested: 'started', ...details } : { kind, ...common, ...details };
}

export function changed(ago: number, ...change: Parameters<typeof buildChange>): PastEvent {
  return [ago, { type: 'change.made', change: buildChange(...change) }];
}

type OperationEnd = 'under-way' | 'arrived' | Pick<RunEventPayload<'guest.stays'>, 'begun' | 'down' | 'mayStop'>;

export const failed = {};
export const timedOut = { mayStop: true } as const;
export const neverRan = { begun: false } as const;
export const leftDown = { down: true } as const;

/** @param route - One node, or a source and a target, as in `pve1>pve2`. */
export function operated(ago: number, how: GuestOperation, route: string, end: OperationEnd = 'arrived', vmid = 101): readonly PastEvent[] {
  const [from = '', to = from] = route.split('>');
  const { kind, title } = identify(vmid);
  const leaving: PastEvent = [ago, { type: 'guest.leaving', vmid, kind, title, from, to, how }];
  if (end === 'under-way') return [leaving];
  if (end === 'arrived') return [leaving, [ago, { type: 'guest.arrived', vmid, title, on: to, tookMs: 0 }]];
  return [leaving, [ago, { type: 'guest.stays', vmid, title, on: from, detail: 'it failed', ...end }]];
}

/** The journal of a guest that was migrated from pve1 to pve2 an hour ago. */
export function movedAway(vmid = 101, details: ChangeDetails = {}): readonly PastEvent[] {
  const route = `${details.home ?? 'pve1'}>${details.to ?? 'pve2'}`;
  return [
    changed(60, 'guest-moved', vmid, details),
    ...operated(60, vmid < 200 ? 'live-migration' : 'restart-migration', route, 'arrived', vmid),
  ];
}

/** The journal of a guest that was shut down an hour ago. */
export function shutDown(vmid = 101, details: ChangeDetails = {}): readonly PastEvent[] {
  return [changed(60, 'guest-stopped', vmid, details), ...operated(60, 'shutdown', details.home ?? 'pve1', 'arrived', vmid)];
}

export function stepPlanned(ago: number, step: Step): PastEvent {
  return [ago, { type: 'steps.planned', wave: `turn:${step.machine}`, steps: [step] }];
}

export function stepStarted(ago: number, step: Step, remembered: RunEventPayload<'step.started'>['remembered'] = {}): readonly PastEvent[] {
  return [stepPlanned(ago, step), [ago, { type: 'step.started', step: step.id, why: step.why, remembered }]];
}

/** The journal of an HA maintenance of pve1, which began while these services ran there. */
export function maintenanceBegan(...services: readonly string[]): readonly PastEvent[] {
  return stepStarted(90, { id: 'pve/pve1/maintenance-on', kind: 'maintenance-on', machine: 'pve1', why: 'it reboots' }, { services });
}

/** A plan with only the fields that a return reads. */
export function planned(...nodes: readonly string[]): PastEvent {
  const nodePlans = nodes.map((name) => ({ node: name, guests: [], out: [] }));
  return [100, { type: 'plan.made', plan: { nodePlans } as unknown as Plan }];
}

export function task(type: string, ago: number, vmid = 101, outcome = 'OK'): Task {
  const startedAtS = minutesAgo(ago) / 1000;
  return { upid: `UPID:${type}`, node: 'pve2', type, id: String(vmid), user: 'root@pam', startedAtS, running: false, outcome };
}

export function pause(headline = 'an earlier problem'): PauseError {
  return new PauseError('guest.lost', { headline, evidence: 'evidence', advice: 'advice' });
}

/** pve1 runs release 8, and the other nodes run release 9. */
export const olderHome = [
  node('pve1', { facts: { pveVersion: knownValue('8.4.1'), codename: knownValue('bookworm') } }),
  node('pve2'),
  node('pve3'),
];

export function offline(name: string): ClusterState['nodes'] {
  return ['pve1', 'pve2', 'pve3'].map((other) => node(other, { online: other !== name }));
}

export interface World extends Omit<SituationInput, 'cluster'> {
  readonly guests?: readonly GuestFacts[];
  readonly cluster?: Partial<ClusterState>;
  /** HA is in use if this is set, or if a guest is under HA. */
  readonly haNodes?: Readonly<Record<string, Partial<HaNodeFacts>>>;
  /** Overrides the facts of all HA services. */
  readonly service?: Partial<HaServiceFacts>;
  /** What the guests' nodes report, if the cluster-wide status is out of date. */
  readonly really?: 'running' | 'stopped';
  /** The uptime of all running guests. The default is ten days. */
  readonly uptimeS?: number;
  readonly tasks?: readonly Task[];
  readonly step?: MoveGuestsBackStep;
}

function buildCluster({ guests = [], cluster, haNodes, service: overrides }: World): ClusterState {
  const services = guests.flatMap((one) =>
    one.ha === undefined ? [] : [service(getHaServiceId(one), one.node, { requested: one.ha.requested, ...overrides })],
  );
  const haFacts = knownValue(ha(services, { pve1: {}, pve2: {}, pve3: {}, ...haNodes }));
  const state = clusterState({ guests, nodes: cluster?.nodes, ha: haNodes === undefined && services.length === 0 ? undefined : haFacts });
  return { ...state, storageServers: { nfs: 'nas.example.org' }, ...cluster };
}

/** Builds a situation whose facts agree with the listed guests. Operations are still working, and nothing objects to a new one. */
export function situate(world: World): Situation {
  const cluster = buildCluster(world);
  const guests = valueOrDefault(cluster.guests, []);
  const isRunning = ({ vmid }: Pick<GuestRef, 'vmid'>): boolean =>
    world.really === undefined ? guests.some((one) => one.vmid === vmid && mayGuestBeRunning(one)) : world.really === 'running';
  const facts: Partial<Observation> = {
    status: (ref) => ({ kind: 'here', status: { kind: isRunning(ref) ? 'running' : 'stopped' } }),
    uptimeS: (ref) => (isRunning(ref) ? (world.uptimeS ?? 864_000) : undefined),
    runningContainers: () => guests.filter(isRunning).map(({ vmid }) => vmid),
    tasks: () => world.tasks ?? [],
    boot: () => ({ uptimeS: 864_000, isRecent: false, startsGuests: false, pveGuestsState: 'active' }),
    operation: () => ({ job: { kind: 'working' }, watchedMs: 0, targetOfflineMs: 0 }),
    job: () => ({ kind: 'absent' }),
    isHeldInMaintenance: () => false,
    isHaResource: () => true,
    worsenedNode: () => undefined,
    gate: () => ({ kind: 'proceed' }),
    ...world.facts,
  };
  return buildSituation({ ...world, cluster, facts });
}

function applyAction(situation: Situation, action: GuestAction): Situation {
  const { run, memory, decided } = situation;
  const record = (event: RunEvent): Situation => ({ ...situation, run: applyJournalEntry(run, { v: 1, seq: 0, at: wallNowMs, event }) });
  switch (action.kind) {
    case 'journal':
      return record(action.event);
    case 'start-operation':
      return record({ type: 'guest.leaving', ...identify(action.guest.vmid), from: action.guest.node, to: action.to, how: action.how });
    case 'remember':
      return { ...situation, memory: { ...memory, ...action.update } };
    case 'remember-guest': {
      const attempts = { failures: [], retryAtMs: 0, ...memory.guests.get(action.vmid), ...action.update };
      return { ...situation, memory: { ...memory, guests: new Map(memory.guests).set(action.vmid, attempts) } };
    }
    case 'mark-decided':
      return { ...situation, decided: new Set([...decided, action.key]) };
    default:
      return situation;
  }
}

/** Decides until there is an outcome, and fails if the decisions go in circles. */
export function playRound(goal: GuestGoal, situation: Situation, decisionsLeft = 30): Required<GuestDecision> {
  assert.ok(decisionsLeft > 0, 'the round does not come to an end');
  const { actions, outcome } = decideGuestActions(goal, situation);
  if (outcome !== undefined) return { actions, outcome };
  const rest = playRound(goal, actions.reduce(applyAction, situation), decisionsLeft - 1);
  return { actions: [...actions, ...rest.actions], outcome: rest.outcome };
}

export function playReturn(world: World): Required<GuestDecision> {
  return playRound({ goal: 'home', step: world.step ?? returnStep }, situate(world));
}

function formatFields(fields: object): string {
  return Object.entries(fields)
    .map(([key, value]) => ` ${key}=${formatField(key, value)}`)
    .join('');
}

/** Times are relative to now. */
function formatField(key: string, value: unknown): string {
  if (typeof value === 'number' && /(At|[sS]ince)Ms$/.test(key)) {
    const minutes = (value - (key === 'askedAtMs' ? wallNowMs : monotonicNowMs)) / minuteMs;
    return minutes === 0 ? 'now' : `${minutes > 0 ? '+' : ''}${minutes}min`;
  }
  if (Array.isArray(value)) return `[${value.map((item: object) => Object.values(item).join(' ')).join(', ')}]`;
  return typeof value === 'object' && value !== null ? `(${formatFields(value).trim()})` : String(value);
}

function summariseEvent(event: RunEvent): string {
  if (event.type === 'warned') return `warn ${event.subject}: ${event.headline} | ${event.advice}`;
  assert.ok((event.type === 'change.made' || event.type === 'change.reverted') && 'vmid' in event.change);
  const { kind, vmid, guest: guestKind, title, ...details } = event.change;
  assert.deepEqual({ vmid, kind: guestKind, title }, identify(vmid));
  if (event.type === 'change.made') return `record ${kind} ${vmid}${formatFields(details)}`;
  const { type: _type, change: _change, detail, ...rest } = event;
  return `close ${vmid}${detail === undefined ? '' : `: ${detail}`}${formatFields(rest)}`;
}

export function summariseActions(actions: readonly GuestAction[]): readonly string[] {
  return actions.flatMap((action) => {
    switch (action.kind) {
      case 'mark-decided':
        return [];
      case 'journal':
        return summariseEvent(action.event);
      case 'start-operation':
        return `${action.how} ${action.guest.vmid} ${[...new Set([action.guest.node, action.to])].join('>')}`;
      case 'start-job':
        return `${action.command} ${action.guest.vmid} as ${action.unit}`;
      case 'remove-job':
        return `remove ${action.result} ${action.unit} on ${action.node}`;
      case 'request-ha-move':
        return `ask HA to move ${action.guest.vmid} to ${action.to}`;
      case 'request-ha-state':
        return `ask HA to set ${action.guest.vmid} ${action.state}`;
      case 'prefetch-drain':
        return `prefetch ${action.node}`;
      case 'remember':
        return action.update.pause === undefined ? `remember${formatFields(action.update)}` : `request pause ${action.update.pause.code}`;
      case 'remember-guest': {
        const { outcome, ...rest } = action.update;
        if (outcome === undefined) return `remember ${action.vmid}${formatFields(rest)}`;
        return outcome.kind === 'skipped'
          ? `skip ${action.vmid}: ${outcome.why}${outcome.advice === undefined ? '' : ` | ${outcome.advice}`}`
          : `${outcome.kind} ${action.vmid}`;
      }
      default:
        return action.kind;
    }
  });
}

function summariseOutcome(outcome: RoundOutcome): string {
  switch (outcome.kind) {
    case 'reached':
      assert.equal(outcome.result.yes, true);
      return outcome.result.detail === undefined ? 'reached' : `reached: ${outcome.result.detail}`;
    case 'waiting':
    case 'request-again': {
      const delay = 'afterMs' in outcome ? ` after ${outcome.afterMs} ms` : '';
      return `${outcome.kind}${delay}${outcome.isUndisturbed ? ', undisturbed' : ''}: ${outcome.waitingFor}`;
    }
    case 'job-failed':
      return `${outcome.kind}: ${outcome.command} of ${outcome.guest.vmid}: ${outcome.job.cause}`;
    case 'error':
      assert.ok(outcome.error instanceof PauseError);
      return `pause: ${outcome.error.reason.headline}`;
    default:
      return outcome.kind;
  }
}

export function summarise({ actions, outcome }: Required<GuestDecision>): readonly string[] {
  return [...summariseActions(actions), summariseOutcome(outcome)];
}

export type Row<Input = World> = readonly [title: string, input: Input, ...expected: readonly string[]];

export function testRows<Input>(rows: readonly Row<Input>[], decide: (input: Input) => readonly string[]): void {
  for (const [title, input, ...expected] of rows) test(title, () => assert.deepEqual(decide(input), expected));
}

/** Each row lists the actions of one round with the goal `home`, and then its outcome. */
export function testReturns(rows: readonly Row[]): void {
  testRows(rows, (world) => summarise(playReturn(world)));
}

export function notBack(...vmids: readonly number[]): string {
  return `waiting: not back yet: ${vmids.map((vmid) => identify(vmid).title).join(', ')}`;
}

export function moveHome(vmid = 101, route = 'pve2>pve1', how: GuestOperation = 'live-migration'): readonly string[] {
  return [`remember ${vmid} blockedSinceMs=undefined`, `${how} ${vmid} ${route}`];
}

export function askHaToMove(vmid = 101): readonly string[] {
  return [`remember ${vmid} failures=[ha-request pve1 the HA manager did not move it] retryAtMs=+1min`, `ask HA to move ${vmid} to pve1`];
}

/** A time on the monotonic clock. */
export function since(minutes: number): number {
  return Math.round(monotonicNowMs - minutes * minuteMs);
}
