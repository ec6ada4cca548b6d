/** Decides when guests that fail to return show that their node is broken. They are the first load on its new software. */
import { listMovesOfGuest, type RunState } from '../../../../engine/journal/run-state.ts';
import { didCommandFailBeforeTouchingGuest } from '../../../../clients/proxmox/guests/qm-pct.ts';
import type { ClusterTask } from '../../../../clients/proxmox/tasks.ts';
import { getNodeOrThrow } from '../../../../model/cluster/cluster-state.ts';
import {
  formatGuestTitle,
  getHaServiceId,
  mayGuestBeRunning,
  type GuestFacts,
  type GuestIdentity,
} from '../../../../model/guests/guest.ts';
import { buildNodeStepId, type MoveGuestsBackStep } from '../../../../model/plan/step.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import { listAcceptedIds } from '../../../../model/run/acceptance.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { isAtOrAfter } from '../../../../model/time/age.ts';
import { getHaServicesBeforeMaintenance } from '../../discovery/guests/ha-moves.ts';
import { findFailedHaServices, listHaServices } from '../../discovery/guests/ha-settled.ts';
import { findGuestChange } from '../guest-state.ts';
import { hasOwnHaMaintenance } from '../drain/ha-evacuation.ts';
import { listFailedTasks, listGuestsAbandonedByHa } from '../ha-failures.ts';
import { formatLogHint, getAttempts, type Situation } from '../situation.ts';
import { listUnavailableSharedStorages } from '../start-order.ts';
import { getPurpose } from '../../../../model/run/run-spec.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

/** A guest that is not back on its node, because it failed to start there or to migrate there. */
export interface ReturnFailure extends GuestIdentity {
  readonly operation: 'start' | 'migration';
  readonly by: 'ours' | 'ha';
  readonly why: string;
}

/** One guest may have a problem of its own, but a second one points to the node. */
const failuresOfBrokenNode = 2;

/** A missing ISO image or disk concerns only one guest (`activate_volume` in PVE::Storage::Plugin). */
const missingVolumePattern = /volume '[^']+' does not exist/;

/** Returns whether the output of a failed start or migration leaves the target node as a possible cause. A lock or a lost quorum does not. */
export function mayTargetHaveCaused(output: string): boolean {
  return !didCommandFailBeforeTouchingGuest(output) && !missingVolumePattern.test(output);
}

/** Lists the failures that keep further running guests off the node. The list is empty unless there are enough of them. */
export function listBlockingFailures(node: string, situation: Situation): readonly ReturnFailure[] {
  if (isFailedReturnAccepted(node, situation.run)) return [];
  // The HA manager's failures cost a query, which is only made if they could matter.
  if (listOwnFailures(node, situation).length + listHaGuestsLeftAway(node, situation).length < failuresOfBrokenNode) return [];
  const failures = listFailures(node, situation);
  return failures.length < failuresOfBrokenNode ? [] : failures;
}

/** Returns whether something happened before the administrator resumed a failed return in order to try it again. */
export function isBeforeRetryOfReturn(journalTimeMs: number, node: string, { run, timeline }: Situation): boolean {
  const { returnRetriedAtMs } = run;
  return returnRetriedAtMs !== undefined && !isFailedReturnAccepted(node, run) && !isAtOrAfter(timeline, journalTimeMs, returnRetriedAtMs);
}

function getAcceptanceIdOfReturn(node: string): string {
  return `${node}/return`;
}

function isFailedReturnAccepted(node: string, run: RunState): boolean {
  return listAcceptedIds(run).includes(getAcceptanceIdOfReturn(node));
}

function listFailures(node: string, situation: Situation): readonly ReturnFailure[] {
  const own = listOwnFailures(node, situation);
  const others = listHaGuestsLeftAway(node, situation).filter((guest) => !own.some(({ vmid }) => vmid === guest.vmid));
  return [...own, ...others.flatMap((guest) => findHaFailure(guest, node, situation) ?? [])];
}

/** These come from the journal, so that they also hold back a cancellation and a process that resumes after a crash. */
function listOwnFailures(node: string, situation: Situation): readonly ReturnFailure[] {
  const { run } = situation;
  return run.temporaryChanges.flatMap((change): readonly ReturnFailure[] => {
    if (!('vmid' in change) || change.home !== node) return [];
    const last = listMovesOfGuest(run, change.vmid)
      .filter(({ to, targetError }) => to === node && targetError !== undefined)
      .at(-1);
    if (last?.targetError === undefined || isBeforeRetryOfReturn(last.startedAtMs, node, situation)) return [];
    const { vmid, kind, title, how, targetError } = last;
    return [{ vmid, kind, title, operation: how === 'start' ? 'start' : 'migration', by: 'ours', why: targetError }];
  });
}

/** Besides those that the maintenance moved away, these are guests that the run had shut down, and that HA has started on another node. */
function listHaServicesDueBack(node: string, run: RunState): ReadonlySet<string> {
  const moved = run.temporaryChanges.flatMap((change) =>
    change.kind === 'ha-moved' && change.home === node ? getHaServiceId({ kind: change.guest, vmid: change.vmid }) : [],
  );
  return new Set([...getHaServicesBeforeMaintenance(node, run), ...moved]);
}

/** Lists the HA guests of the node that run elsewhere although the HA manager's own attempt to bring them back is over, or never comes. */
function listHaGuestsLeftAway(node: string, { run, observed }: Situation): readonly GuestFacts[] {
  const before = listHaServicesDueBack(node, run);
  if (before.size === 0 || hasOwnHaMaintenance(node, run)) return [];
  const { guests, cluster } = observed.cluster();
  const started = listHaServices(cluster).filter(({ sid, requested }) => before.has(sid) && requested === 'started');
  const services = new Map(started.map((service) => [service.sid, service]));
  return guests.filter((guest) => {
    const service = services.get(getHaServiceId(guest));
    if (service === undefined || guest.node === node) return false;
    return findGuestChange(run, guest.vmid)?.kind === 'ha-moved' || (service.target === undefined && service.maintenanceNode !== node);
  });
}

/** Only the cluster's task list shows why the HA manager has not brought a guest back. A migration's task runs on its source node. */
export function findHaFailure(guest: GuestFacts, node: string, situation: Situation): ReturnFailure | undefined {
  const isStart = ({ type }: ClusterTask): boolean => type === 'qmstart' || type === 'vzstart';
  const task = listFailedReturnTasks(guest, node, situation, ['qmstart', 'vzstart', 'qmigrate', 'vzmigrate'])
    .filter((one) => isStart(one) === (one.node === node) && mayTargetHaveCaused(one.outcome ?? ''))
    .at(-1);
  if (task === undefined) return undefined;
  const { why } = situation.observed.taskFailure(task.upid, task);
  const identity = { vmid: guest.vmid, kind: guest.kind, title: formatGuestTitle(guest) };
  return mayTargetHaveCaused(why) ? { ...identity, operation: isStart(task) ? 'start' : 'migration', by: 'ha', why } : undefined;
}

/** Lists the guest's failed tasks since the node left HA maintenance, or since the administrator asked to try its return again. */
export function listFailedReturnTasks(
  guest: GuestFacts,
  node: string,
  situation: Situation,
  types?: readonly string[],
): readonly ClusterTask[] {
  const ending = buildNodeStepId(node, 'maintenance-off');
  // If the turn was given up or cancelled, a revert step has ended the maintenance.
  const since = (situation.run.steps.get(ending)?.status ?? 'waiting') === 'waiting' ? `put-back/${node}/maintenance-off` : ending;
  return listFailedTasks(guest, since, situation, types).filter(
    ({ startedAtS }) => !isBeforeRetryOfReturn(startedAtS * 1000, node, situation),
  );
}

/** The HA manager gives up on a guest that neither starts on its patched node nor can leave it, for example because it has got a uid there. */
export function findHaStartFailureOnPatchedNode({ id, machine: node }: MoveGuestsBackStep, situation: Situation): PauseError | undefined {
  if (id !== buildNodeStepId(node, 'return')) return undefined;
  const { guests, cluster } = situation.observed.cluster();
  const abandoned = findFailedHaServices(cluster);
  const failures = listGuestsAbandonedByHa({ guests, cluster })
    .flatMap((guest) => (guest.node === node ? (findHaFailure(guest, node, situation) ?? []) : []))
    .filter(({ operation }) => operation === 'start');
  if (abandoned === undefined || failures.length === 0) return undefined;
  const [is, it] = failures.length === 1 ? ['is', 'it'] : ['are', 'them'];
  return new PauseError('guest.lost', {
    headline: `${formatTitles(failures)} ${is} not running, and the HA manager has stopped trying to start ${it} on ${node}`,
    evidence: [...failures.map(({ title, why }) => `${title}: ${why}`), abandoned.evidence].join('; '),
    advice: abandoned.advice,
    failedGuests: failures.map(({ vmid }) => vmid),
  });
}

export function describeBlockingFailures(node: string, failures: readonly ReturnFailure[]): string {
  return `${formatTitles(failures)} failed to return to ${node}, so no further guest is sent there`;
}

/**
 * Returns the pause at the end of a node's own return, if its guests cast doubt on the node. Two failures do, unless a pause would protect nothing. A single
 * one does if another node would get the same packages, and the guest did not start or no other guest shows that the node works.
 */
export function findReturnFailure(step: MoveGuestsBackStep, situation: Situation): PauseError | undefined {
  const { id, machine: node } = step;
  if (id !== buildNodeStepId(node, 'return') || isFailedReturnAccepted(node, situation.run)) return undefined;
  const isHaInvolved = listHaServicesDueBack(node, situation.run).size > 0;
  if (!isHaInvolved && listOwnFailures(node, situation).length === 0) return undefined;
  const failures = listFailures(node, situation);
  const [first] = failures;
  if (first === undefined) return undefined;
  const nextNode = describeNextNode(step, situation);
  if (nextNode === undefined && areOnlyStartsLeft(node, failures, situation.run)) return undefined;
  if (failures.length >= failuresOfBrokenNode) return createPause(node, failures, nextNode, situation);
  // The checks before the next node report a node that has gone down.
  if (nextNode === undefined || !getNodeOrThrow(situation.observed.cluster().cluster, node).online) return undefined;
  // `findStartFailureOnPatchedNode` reports a single start of the run's own, because that guest may be down.
  const isSuspicious = first.operation === 'start' ? first.by === 'ha' : !runsAnyGuest(node, situation);
  return isSuspicious ? createPause(node, failures, nextNode, situation) : undefined;
}

/** A guest that fails to start on its own node is reported when the run ends. A guest on another node needs the pause to return. */
function areOnlyStartsLeft(node: string, failures: readonly ReturnFailure[], { temporaryChanges }: RunState): boolean {
  const isAway = temporaryChanges.some((change) => (change.kind === 'guest-moved' || change.kind === 'ha-moved') && change.home === node);
  return !isAway && failures.every(({ operation, by }) => operation === 'start' && by === 'ours');
}

/** The journal is asked too, because the listed status of a guest that has just arrived may be ten seconds old. */
function runsAnyGuest(node: string, { run, observed }: Situation): boolean {
  const { guests } = observed.cluster();
  const hasReturned = (vmid: number): boolean => run.returned.some(({ change }) => change.vmid === vmid && change.home === node);
  return guests.some((guest) => guest.node === node && (mayGuestBeRunning(guest) || hasReturned(guest.vmid)));
}

function createPause(node: string, failures: readonly ReturnFailure[], nextNode: string | undefined, situation: Situation): PauseError {
  const operations = new Set(failures.map(({ operation }) => operation));
  const verb = operations.size > 1 ? 'start on or migrate to' : operations.has('start') ? 'start on' : 'migrate to';
  const problem = `${formatTitles(failures)} cannot ${verb} ${node}`;
  const causes = failures.map(({ vmid, title, why, by }) => `${title}: ${why}${formatLogHint(situation, vmid, by)}`);
  const id = getAcceptanceIdOfReturn(node);
  const outage = describeStorageOutage(failures, situation);
  return new PauseError('return.failed', {
    headline: nextNode === undefined ? problem : `${problem}, and ${nextNode} would get the same packages`,
    evidence: [...causes, ...outage.evidence].join('; '),
    advice: rich`${outage.remedy ?? `fix the cause on ${node}`}, then: ${cmd`proxroll resume`}; or continue although guests fail there: ${cmd`proxroll resume --accept ${id}`}`,
    acceptable: [{ id, subject: node, headline: problem }],
    failedGuests: failures.map(({ vmid }) => vmid),
  });
}

/** A shared storage that no node reaches explains a failed start, and is rarely repaired on the patched node. */
function describeStorageOutage(
  failures: readonly Pick<ReturnFailure, 'vmid'>[],
  { cachedCluster }: Situation,
): { readonly evidence: readonly string[]; readonly remedy: string | undefined } {
  const guests = valueOrDefault(cachedCluster.guests, []).filter((guest) => failures.some(({ vmid }) => vmid === guest.vmid));
  const storages = [...new Set(guests.flatMap((guest) => listUnavailableSharedStorages(guest, cachedCluster)))];
  return {
    evidence: storages.map((storage) => `no node can reach storage ${storage}`),
    remedy: storages.length === 0 ? undefined : storages.map((storage) => `make storage ${storage} available again`).join('; '),
  };
}

function formatTitles(guests: readonly { readonly title: string }[]): string {
  return guests.map(({ title }) => title).join(', ');
}

export function findNextNode(step: Pick<MoveGuestsBackStep, 'machine'>, { plan, nodesDone }: RunState): string | undefined {
  return plan?.nodePlans.find(({ node }) => node !== step.machine && !nodesDone.some((done) => done.machine === node))?.node;
}

/** The nodes that wait for the lead node are in no plan yet. They would take its kernel in a later run, which knows of no failed start. */
function describeNextNode(step: MoveGuestsBackStep, { run, config }: Situation): string | undefined {
  const hasBootedAsLead =
    step.machine === config.lead_node &&
    getPurpose(config).kind !== 'node-rollback' &&
    run.steps.has(buildNodeStepId(step.machine, 'reboot'));
  return findNextNode(step, run) ?? (hasBootedAsLead ? 'the next node' : undefined);
}

/** Lists the guests that failed to start on the node for a reason that may affect other guests too. */
function listFailedGuestStarts(node: string, situation: Situation): readonly Pick<ReturnFailure, 'vmid' | 'title' | 'why'>[] {
  return [...situation.memory.guests.keys()].flatMap((vmid) => {
    const { outcome } = getAttempts(situation, vmid);
    if (outcome?.kind !== 'skipped' || missingVolumePattern.test(outcome.why)) return [];
    const last = listMovesOfGuest(situation.run, vmid)
      .filter(({ how, from }) => how === 'start' && from === node)
      .at(-1);
    return last?.end === 'stayed' && last.begun !== false ? [{ vmid, title: last.title, why: outcome.why }] : [];
  });
}

/** The run pauses if guests do not start on a patched node, because the same packages could break the next node too. */
export function findStartFailureOnPatchedNode(step: MoveGuestsBackStep, situation: Situation): PauseError | undefined {
  const { id, machine: node } = step;
  const nextNode = describeNextNode(step, situation);
  const failed = isFailedReturnAccepted(node, situation.run) ? [] : listFailedGuestStarts(node, situation);
  const [first] = failed;
  if (nextNode === undefined || id !== buildNodeStepId(node, 'return') || first === undefined) return undefined;
  const [does, they] = failed.length === 1 ? ['does', 'it is'] : ['do', 'they are'];
  const outage = describeStorageOutage(failed, situation);
  return new PauseError('guest.lost', {
    headline: `${formatTitles(failed)} ${does} not start on the patched node ${node}, and ${nextNode} would get the same packages`,
    evidence: [...failed.map(({ title, why }) => `${title}: ${why}`), ...outage.evidence].join('; '),
    advice: rich`${outage.remedy ?? 'find the cause'} before ${nextNode} is patched${formatLogHint(situation, first.vmid)}; then: ${cmd`proxroll resume`} (you can resume even if ${they} still stopped)`,
    failedGuests: failed.map(({ vmid }) => vmid),
  });
}
