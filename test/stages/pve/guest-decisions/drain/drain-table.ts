/** Builds the rows of the tables for a drain of pve1, and summarises decisions as short lines. VMIDs from 200 are containers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestStatusOnNode } from '../../../../../src/clients/proxmox/guests/qm-pct.ts';
import type { ClusterTask } from '../../../../../src/clients/proxmox/tasks.ts';
import type { ClusterState, HaNodeFacts, HaServiceFacts } from '../../../../../src/model/cluster/cluster-state.ts';
import type { NodeFacts } from '../../../../../src/model/cluster/node.ts';
import { getHaServiceId, type GuestFacts, type GuestIdentity, type GuestStatus } from '../../../../../src/model/guests/guest.ts';
import type { Plan } from '../../../../../src/model/plan/plan.ts';
import type { DrainStep, Step } from '../../../../../src/model/plan/step.ts';
import { knownValue, valueOrDefault } from '../../../../../src/model/query-result.ts';
import type { GuestOperation, RunEvent, RunEventPayload, StepCrashRecoveryData } from '../../../../../src/model/run/event.ts';
import { PauseError } from '../../../../../src/model/run/pause.ts';
import type { TemporaryGuestChange } from '../../../../../src/model/run/temporary-change.ts';
import { gib } from '../../../../../src/model/text/format.ts';
import type { GuestAction, GuestDecision, RoundOutcome } from '../../../../../src/stages/pve/guest-decisions/actions.ts';
import { decideGuestActions } from '../../../../../src/stages/pve/guest-decisions/decide.ts';
import type { FailedAttempt, GuestAttempts, Situation } from '../../../../../src/stages/pve/guest-decisions/situation.ts';
import { clusterState, guest, ha, node, service, volume } from '../../../../builders/cluster.ts';
import { buildSituation, minuteMs, wallNowMs, type PastEvent, type SituationInput } from '../situations.ts';

export const drainStep = { id: 'pve/pve1/drain', machine: 'pve1', kind: 'drain' } as DrainStep;
export const stopped = { status: knownValue({ kind: 'stopped' } as const) };
export const underHa = { ha: { requested: 'started', crmState: 'started' } };
export const earlierPause = new PauseError('drain.deadline', { headline: 'too slow', evidence: 'earlier', advice: 'hurry' });

function identify(vmid: number): GuestIdentity {
  return vmid < 200 ? { vmid, kind: 'qemu', title: `vm ${vmid}` } : { vmid, kind: 'lxc', title: `ct ${vmid}` };
}

type GuestOverrides = Parameters<typeof guest>[1];

export function on(nodeName: string, vmid: number, overrides: GuestOverrides = {}): GuestFacts {
  return guest(vmid, { node: nodeName, kind: identify(vmid).kind, ...overrides });
}

export function sized(sizeGib: number): Pick<GuestFacts, 'memoryBytes'> {
  return { memoryBytes: knownValue(sizeGib * gib) };
}

export function withLocalDisks(...sizesGib: readonly number[]): GuestOverrides {
  return {
    configFacts: { volumes: sizesGib.map((size, i) => volume(`scsi${i}`, i === 0 ? 'local-lvm' : 'local', { bytes: size * gib })) },
  };
}

/** A guest with this name serves the storage that `onNas` puts a guest's disk on. */
export const nas = { name: 'nas' };
export const onNas = { configFacts: { volumes: [volume('scsi0', 'share')] } };

/** A node that can give about 6.4 GiB less than `availableGib` to guests, because of the reserve. */
export function withMemory(name: string, availableGib: number): NodeFacts {
  return node(name, { facts: { memory: knownValue({ totalBytes: 64 * gib, availableBytes: availableGib * gib }) } });
}

export function onRelease8(name: string): NodeFacts {
  return node(name, { facts: { pveVersion: knownValue('8.4.1'), codename: knownValue('bookworm') } });
}

export function withOlderQemu(name: string): NodeFacts {
  return node(name, { facts: { versions: knownValue({ 'pve-manager': '9.0.3', 'pve-qemu-kvm': '9.2.0-1' }) } });
}

export const inMaintenance = { state: 'maintenance', lrmMode: 'maintenance', maintenanceRequested: true } as const;

export function haWith(
  services: readonly HaServiceFacts[],
  nodes: Readonly<Record<string, Partial<HaNodeFacts>>> = {},
): ClusterState['ha'] {
  return knownValue(ha(services, { pve1: inMaintenance, pve2: {}, pve3: {}, ...nodes }));
}

const endings = {
  failed: {},
  'timed-out': { mayStop: true },
  'never-ran': { begun: false },
  'left-down': { down: true },
} as const;

/** @param words - The operation, the VMID, the source and the target, such as `halt 101 pve1` or `live-migration 101 pve1 pve2`. */
export function operation(
  words: string,
  end: 'under-way' | 'arrived' | keyof typeof endings = 'under-way',
  minutesAgo = 5,
  details: Partial<RunEventPayload<'guest.leaving'>> = {},
): readonly PastEvent[] {
  const [how, id, from = '', to = from] = words.split(' ');
  const { vmid, kind, title } = identify(Number(id));
  const start: PastEvent = [minutesAgo, { type: 'guest.leaving', vmid, kind, title, how: how as GuestOperation, from, to, ...details }];
  if (end === 'under-way') return [start];
  if (end === 'arrived') return [start, [minutesAgo, { type: 'guest.arrived', vmid, title, on: to, tookMs: 1 }]];
  return [start, [minutesAgo, { type: 'guest.stays', vmid, title, on: from, detail: end, ...endings[end] }]];
}

export function change(kind: TemporaryGuestChange['kind'], vmid: number, home: string, details: object = {}): readonly PastEvent[] {
  const { kind: guestKind, title } = identify(vmid);
  return [[100, { type: 'change.made', change: { kind, vmid, guest: guestKind, title, home, ...details } as TemporaryGuestChange }]];
}

export function maintenanceOf(name: string): readonly PastEvent[] {
  return [[100, { type: 'change.made', change: { kind: 'ha-maintenance', node: name } }]];
}

export function pausedAt(minutesAgo: number): readonly PastEvent[] {
  return [[minutesAgo, { type: 'run.paused', code: 'asked', headline: '', evidence: '', advice: '' }]];
}

export function stepPlanned(kind: 'drain' | 'maintenance-on'): readonly PastEvent[] {
  return [[200, { type: 'steps.planned', wave: 'turn:pve1', steps: [{ id: `pve/pve1/${kind}`, machine: 'pve1', kind } as Step] }]];
}

export function stepStarted(
  kind: 'drain' | 'maintenance-on',
  minutesAgo: number,
  remembered: StepCrashRecoveryData = {},
): readonly PastEvent[] {
  return [...stepPlanned(kind), [minutesAgo, { type: 'step.started', step: `pve/pve1/${kind}`, why: '', remembered }]];
}

/** @param moves - The VMID, source and target of each move of the drain, such as `101 pve1 pve2`. */
export function planned(
  moves: readonly string[],
  guests: readonly { vmid: number; method?: string }[] = [],
  name = 'pve1',
): readonly PastEvent[] {
  const out = moves.map((words) => words.split(' ')).map(([vmid, from, to]) => ({ vmid: Number(vmid), from, to }));
  const nodePlans = [
    { node: 'pve9', out: [], guests: [] },
    { node: name, out, guests },
  ];
  return [[300, { type: 'plan.made', plan: { nodePlans } as unknown as Plan }]];
}

/** @param failures - The operation, the target and the reason, such as `halt pve1 timeout`. */
export function failed(...failures: readonly string[]): Partial<GuestAttempts> {
  const parts = failures.map((words) => words.split(' '));
  return { failures: parts.map(([how, to = '', why = '']) => ({ how: how as FailedAttempt['how'], to, why })) };
}

/** A task without an outcome is still running. */
export function task(type: string, vmid: number, outcome?: string, minutesAgo = 1): ClusterTask {
  const facts = { upid: `UPID:${outcome}`, node: 'pve1', type, id: String(vmid), user: 'root@pam' };
  const startedAtS = (wallNowMs - minutesAgo * minuteMs) / 1000;
  return outcome === undefined ? { ...facts, startedAtS, running: true } : { ...facts, startedAtS, running: false, outcome };
}

export function reports(kind: 'running' | 'stopped' | 'paused' | GuestStatus, lock?: string): () => GuestStatusOnNode {
  return () => ({ kind: 'here', status: typeof kind === 'string' ? { kind } : kind, ...(lock === undefined ? {} : { lock }) });
}

export function neverAsked(): never {
  assert.fail('the decision asked for a fact that it does not need');
}

export interface Given extends Omit<SituationInput, 'journal' | 'cluster'> {
  readonly journal?: readonly (readonly PastEvent[])[];
  readonly guests?: readonly GuestFacts[];
  /** These replace the healthy nodes of the same name. */
  readonly nodes?: readonly NodeFacts[];
  readonly cluster?: Partial<ClusterState>;
  readonly policies?: Readonly<Record<number, string>>;
  readonly step?: DrainStep;
}

/** Unless a row says otherwise, nodes confirm the listed status, HA manages the guests that have an HA state, and nothing objects. */
export function buildDrainSituation(given: Given): Situation {
  const { guests = [], journal = [], policies = {} } = given;
  const nodes = ['pve1', 'pve2', 'pve3'].map((name) => given.nodes?.find((other) => other.name === name) ?? node(name));
  const services = guests.flatMap((one) =>
    one.ha === undefined ? [] : [service(getHaServiceId(one), one.node, { state: one.ha.crmState, requested: one.ha.requested })],
  );
  const base = clusterState({ nodes, guests, ha: services.length === 0 ? undefined : haWith(services) });
  return buildSituation({
    decided: ['stall'],
    ...given,
    journal: journal.flat(),
    cluster: { ...base, storageServers: { share: 'nas' }, ...given.cluster },
    config: { guests: { policy: policies }, ...(given.config as object) },
    facts: {
      status: ({ vmid }) =>
        reports(valueOrDefault((guests.find((one) => one.vmid === vmid) ?? neverAsked()).status, { kind: 'running' }))(),
      gate: () => ({ kind: 'proceed' }),
      maintenanceGate: () => undefined,
      migrationBlockers: () => ({}),
      autostart: () => undefined,
      ...given.facts,
    },
  });
}

function formatFields(fields: object): string {
  const format = (value: unknown): string =>
    typeof value === 'string' ? value : (JSON.stringify(value) ?? 'undefined').replaceAll('"', '');
  return Object.entries(fields)
    .map(([key, value]) => ` ${key}=${format(value)}`)
    .join('');
}

function summariseError(error: Error): string {
  if (!(error instanceof PauseError)) return `${error.name}: ${error.message}`;
  return `${error.code}: ${error.reason.headline} | ${error.reason.evidence} | ${error.reason.advice}`;
}

function summariseEvent(event: RunEvent): string {
  if (event.type === 'warned') return `warn ${event.subject}: ${event.headline} | ${event.advice}`;
  if (event.type === 'change.reverted') return `close ${event.change.kind}: ${event.detail}`;
  if (event.type === 'change.made' && 'vmid' in event.change) {
    const { kind, title, vmid: _vmid, guest: _guest, ...rest } = event.change;
    return `record ${kind} ${title}${formatFields(rest)}`;
  }
  const { type, title: _title, ...rest } = event as RunEvent & { title?: string };
  return `${type}${formatFields(rest)}`;
}

function summariseAction(action: GuestAction): string {
  switch (action.kind) {
    case 'start-operation':
      return `${action.how} ${action.guest.vmid} ${action.guest.node}>${action.to}`;
    case 'admit-guests':
      return action.kind;
    case 'begin-disruption':
      return `${action.kind} ${action.guest.vmid}`;
    case 'cancel-operation':
      return `cancel ${action.move.vmid}: ${action.why}`;
    case 'save-log':
      return `save log: ${action.log}`;
    case 'journal':
      return summariseEvent(action.event);
    case 'mark-decided':
      return `once ${action.key}`;
    case 'remember-guest': {
      const { failures, ...rest } = action.update;
      const list = failures === undefined ? '' : ` failures=[${failures.map(({ how, to, why }) => `${how} ${to} ${why}`).join(', ')}]`;
      return `remember ${action.vmid}${list}${formatFields(rest)}`;
    }
    case 'remember': {
      const { pause, finished } = action.update;
      if (finished?.result.kind === 'arrived') return `finished: arrived on ${finished.result.on}`;
      if (finished !== undefined) {
        const { kind, refusal, begun, stoppedOn = 'nowhere', why } = finished.result;
        return `finished: ${kind}, ${refusal}, begun ${begun}, stopped ${stoppedOn}: ${why}`;
      }
      return pause === undefined ? `remember${formatFields(action.update)}` : `pause ${summariseError(pause)}`;
    }
    default: {
      const { kind, ...rest } = action;
      return `${kind}${formatFields(rest)}`;
    }
  }
}

function summariseOutcome(outcome: RoundOutcome): readonly string[] {
  if (outcome.kind === 'error') return [`throw ${summariseError(outcome.error)}`];
  if (outcome.kind === 'reached') return [`reached${formatFields(outcome.result)}`];
  if (outcome.kind !== 'waiting') return [outcome.kind];
  const { waitingFor, progress, queue } = outcome;
  const vmids = (guests: readonly GuestFacts[] = []): readonly number[] => guests.map(({ vmid }) => vmid);
  const fields = queue && { guests: vmids(queue.guests), idle: queue.hasIdleGuests, slot: queue.hasFreeSlot, next: vmids(queue.upcoming) };
  return [`wait: ${waitingFor}`, `poll${formatFields({ progress, ...fields })}`];
}

/** An expected line that ends with `...` only has to match the beginning. The `poll` line of a wait is only compared if it is expected. */
export type Row = readonly [title: string, given: Given, ...expected: readonly string[]];

export function testDecisions(
  rows: readonly Row[],
  decide = (situation: Situation, step: DrainStep): GuestDecision | undefined => decideGuestActions({ goal: 'off-node', step }, situation),
): void {
  for (const [title, given, ...expected] of rows)
    test(title, () => {
      const { actions = [], outcome } = decide(buildDrainSituation(given), given.step ?? drainStep) ?? {};
      const lines = [...actions.map(summariseAction), ...(outcome === undefined ? [] : summariseOutcome(outcome))]
        .filter((line) => !line.startsWith('poll') || expected.some((other) => other.startsWith('poll')))
        .map((line, i) => (expected[i]?.endsWith('...') === true && line.startsWith(expected[i].slice(0, -3)) ? expected[i] : line));
      assert.deepEqual(lines, expected);
    });
}

/** The lines with which every departure that passes the disruption gate begins. */
export function passesGate(vmid: number): readonly string[] {
  return [`once departure:${vmid}`, `remember ${vmid} blockingWork=undefined`];
}

/** The lines of a guest that has found a target, before anything is journaled. */
export function findsTarget(vmid: number): readonly string[] {
  return [...passesGate(vmid), `remember ${vmid} blockedSinceMs=undefined`];
}

/** The lines of a VM that leaves pve1. */
export function migrates(vmid: number, to: string): readonly string[] {
  return [...findsTarget(vmid), `record guest-moved vm ${vmid} home=pve1 to=${to}`, `live-migration ${vmid} pve1>${to}`];
}

export function shutsDown(vmid: number): readonly string[] {
  return [...passesGate(vmid), `record guest-stopped vm ${vmid} home=pve1`, `shutdown ${vmid} pve1>pve1`];
}

/** Operations that were polled in this round and are still running. */
export function polled(...vmids: readonly number[]): Pick<Given, 'decided'> {
  return { decided: ['stall', ...vmids.map((vmid) => `operation:${vmid}`)] };
}
