/**
 * Silences the alerts of disrupted machines. The journal says which silences should exist, and `reconcileSilences` makes Alertmanager match
 * it. That one operation creates, renews and ends silences, and repairs them after a crash of either program. No failure stops the run.
 */
import { WebServiceError } from '../../clients/core/web-service.ts';
import { getMachineSshTarget } from '../../config/machine-settings.ts';
import { getAlertmanagerConfig } from '../../config/sections/alertmanager.ts';
import { buildSilences, getSilenceLeaseMs, hidesDisruptionAlert, planSilenceChanges } from '../../gates/silences.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { buildNodeStepId } from '../../model/plan/step.ts';
import type { DisruptedMachine, DisruptionOutcome } from '../../model/run/disruption.ts';
import { getTemporaryChangeId, type SilenceChange } from '../../model/run/temporary-change.ts';
import type { RunContext } from '../run-context.ts';
import { retractRunWarning } from '../steps/unresponsive-hosts.ts';
import { connectToAlertmanager } from './connection.ts';

interface SilenceState {
  /** Reconciliations run one after another, because machines are patched concurrently while the renewal runs in the background. */
  queue: Promise<unknown>;
  /** The ids of the temporary changes whose silences are being ended. They stay in the journal until Alertmanager has been asked. */
  readonly ending: Set<string>;
  /** The lease that the last reconciliation gave to the silences. It is `undefined` if that reconciliation failed. */
  leaseMs: number | undefined;
}

declare module '../per-run-state.ts' {
  interface PerRunState {
    silences?: SilenceState;
  }
}

const renewalIntervalMs = 60_000;
const retryDelayMs = 5000;
const maxAttempts = 3;
const resolveTimeoutMs = 5 * 60_000;
const resolvePollMs = 10_000;
const warningSubject = 'Alertmanager';
const unsilencedWarning = 'alerts may be sent for planned restarts, because silences cannot be created';
const leftoverWarning = 'silences could not be ended, and are left to expire';

/** Journals the silences of a machine that is about to be disrupted, and creates them. */
export async function beginSilences(machine: DisruptedMachine, context: RunContext): Promise<void> {
  const settings = getAlertmanagerConfig(context.runtime.config);
  if (settings === undefined) return;
  const silences = buildSilences(settings.silences, machine, listAddresses(machine, context), context.state().run);
  if (silences.length === 0) return;
  const { title: subject, turn } = machine;
  const loan: SilenceChange = { kind: 'silence', node: context.hosts.own, subject, turn, server: settings.server, silences };
  const isNew = !listSilenceChanges(context).some((change) => getTemporaryChangeId(change) === getTemporaryChangeId(loan));
  if (isNew) await context.record({ type: 'loan.taken', loan });
  if (isNew || getState(context).leaseMs !== getLeaseMs(context)) await reconcileOrWarn(unsilencedWarning, context);
}

/** @param getOutcome - Returns how a turn ended, or `undefined` if its disruptions go on. */
export async function endSilences(getOutcome: (turn: string) => DisruptionOutcome | undefined, context: RunContext): Promise<void> {
  const changes = listSilenceChanges(context).filter(({ turn }) => getOutcome(turn) !== undefined);
  // After a failure, an earlier silence may still have to be ended.
  if (changes.length === 0 && !listOpenWarnings(context).some(({ what }) => what === leftoverWarning)) return;
  await waitForAlertsToResolve(
    changes.filter(({ turn }) => getOutcome(turn) === 'success'),
    context,
  );
  const { ending } = getState(context);
  for (const change of changes) ending.add(getTemporaryChangeId(change));
  const isEnded = await reconcileOrWarn(leftoverWarning, context);
  for (const loan of changes) {
    await context.record({ type: 'loan.returned', loan, ...omitUndefined({ detail: isEnded ? undefined : 'left to expire' }) });
    ending.delete(getTemporaryChangeId(loan));
  }
}

/** Renews the run's silences until `done` is aborted. The next step or the end of the turn reports a failure if it persists. */
export async function keepSilencesAlive(context: RunContext, done: AbortSignal): Promise<void> {
  if (getAlertmanagerConfig(context.runtime.config) === undefined) return;
  while (!done.aborted) {
    const failure = listSilenceChanges(context).length === 0 ? undefined : await tryReconcile(context, true);
    // An Alertmanager that is starting may have lost the silences, which have to be back before it sends its first notifications.
    await context.runtime.ports.clock.sleep(failure?.kind === 'silent' ? retryDelayMs : renewalIntervalMs, done);
  }
}

function getState({ perRun }: RunContext): SilenceState {
  return (perRun.silences ??= { queue: Promise.resolve(), ending: new Set(), leaseMs: undefined });
}

function listSilenceChanges(context: RunContext): readonly SilenceChange[] {
  return context.state().loans.filter((change) => change.kind === 'silence');
}

function listOpenWarnings(context: RunContext) {
  return context.state().warnings.filter(({ subject }) => subject === warningSubject);
}

function isKnownToFail(context: RunContext): boolean {
  return getState(context).leaseMs === undefined && listOpenWarnings(context).length > 0;
}

function listAddresses({ kind, title, guest }: DisruptedMachine, context: RunContext): readonly string[] {
  if (kind === 'node') return context.getClusterState().nodes.flatMap(({ name, address }) => (name === title ? (address ?? []) : []));
  const { ssh } = getMachineSshTarget(context.runtime.config, { node: title, ...omitUndefined({ guest }) });
  const probed = context.state().baselines.flatMap(({ guests }) => guests.filter(({ vmid }) => vmid === guest?.vmid));
  return [ssh, ...probed].flatMap((source) => source?.address ?? []);
}

function getLeaseMs(context: RunContext): number {
  const reboot = context.state().steps.get(buildNodeStepId(context.hosts.own, 'reboot'));
  const isRebootDue = reboot !== undefined && reboot.status !== 'done';
  return getSilenceLeaseMs(isRebootDue ? context.runtime.config.deadlines.reboot : undefined);
}

/** Waits a limited time for the alerts of recovered machines to be resolved. An alert that outlasts the wait is a real one. */
async function waitForAlertsToResolve(changes: readonly SilenceChange[], context: RunContext): Promise<void> {
  if (changes.length === 0) return;
  const { clock } = context.runtime.ports;
  const untilMs = clock.elapsed() + resolveTimeoutMs;
  for (let failures = 0; failures < maxAttempts && clock.elapsed() < untilMs && !context.stop.aborted;) {
    try {
      const client = connectToAlertmanager(context.runtime);
      const [alerts, existing] = [await client.listAlerts(), await client.listUnexpiredSilences()];
      const getSinceMs = (change: SilenceChange) => context.state().loanedAtMs[getTemporaryChangeId(change)] ?? 0;
      if (!changes.some((change) => hidesDisruptionAlert(change.silences, getSinceMs(change), existing, alerts))) return;
    } catch (error) {
      // The attempt to end the silences follows, and reports the failure.
      if (!(error instanceof WebServiceError)) throw error;
      if (error.kind === 'refused' || isKnownToFail(context)) return;
      failures++;
    }
    if (['pause', 'stop'].includes(await context.readControlRequest())) return;
    await clock.sleep(resolvePollMs, context.stop);
  }
}

/**
 * Reconciles the silences, and keeps the run's warnings about Alertmanager up to date.
 *
 * @param what - The warning to record if the reconciliation fails.
 * @returns True if it succeeded.
 */
async function reconcileOrWarn(what: string, context: RunContext): Promise<boolean> {
  // An Alertmanager that is known to be down must not delay every step with retries.
  const attempts = isKnownToFail(context) ? 1 : maxAttempts;
  let failure = await tryReconcile(context);
  for (let attempt = 1; attempt < attempts && failure?.kind === 'silent' && !context.stop.aborted; attempt++) {
    await context.runtime.ports.clock.sleep(retryDelayMs, context.stop);
    failure = await tryReconcile(context);
  }
  if (failure === undefined) {
    // Only the warning about leftover silences stops being true. Alerts that were sent in the meantime still need their explanation.
    for (const { subject, what, next } of listOpenWarnings(context).filter((warning) => warning.what === leftoverWarning))
      await retractRunWarning({ type: 'warned', subject, what, next }, 'the remaining silences have been ended', context);
    return true;
  }
  if (!listOpenWarnings(context).some((warning) => warning.what === what))
    await context.record({ type: 'warned', subject: warningSubject, what, next: `${failure.next} (${failure.message})` });
  return false;
}

/**
 * @param isRenewal - If false, existing silences are only extended if their lease has changed.
 * @returns The failure, if there was one.
 */
function tryReconcile(context: RunContext, isRenewal = false): Promise<WebServiceError | undefined> {
  const state = getState(context);
  const result = state.queue.then(async () => {
    const leaseMs = getLeaseMs(context);
    try {
      await reconcileSilences(leaseMs, isRenewal || state.leaseMs !== leaseMs, context);
      state.leaseMs = leaseMs;
      return undefined;
    } catch (error) {
      if (!(error instanceof WebServiceError)) throw error;
      state.leaseMs = undefined;
      return error;
    }
  });
  state.queue = result;
  return result;
}

/** @throws WebServiceError */
async function reconcileSilences(leaseMs: number, extendsExisting: boolean, context: RunContext): Promise<void> {
  const client = connectToAlertmanager(context.runtime);
  const existing = await client.listUnexpiredSilences();
  const { ending } = getState(context);
  const desired = listSilenceChanges(context).flatMap((change) => (ending.has(getTemporaryChangeId(change)) ? [] : change.silences));
  const { save, expire } = planSilenceChanges(desired, existing, context.state().run);
  const endsAtMs = context.runtime.ports.clock.now() + leaseMs;
  // All requests are made even if one is refused, so that one invalid matcher does not affect the other silences.
  const results = await Promise.allSettled([
    ...expire.map((id) => client.expireSilence(id)),
    ...save
      .filter(({ stored }) => extendsExisting || stored === undefined)
      .map(({ silence, stored }) => client.saveSilence(silence, endsAtMs, stored)),
  ]);
  const failed = results.find((result) => result.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}
