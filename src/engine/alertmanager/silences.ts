/**
 * Silences a machine's alerts in Alertmanager while the run updates, shuts down or reboots the machine. The run's journal lists the
 * silences that should exist, and `reconcileSilences` makes Alertmanager match that list. That function creates, renews and ends silences,
 * and repairs them after a crash of proxroll or Alertmanager. An Alertmanager failure never stops the run.
 */
import { WebServiceError } from '../../clients/core/web-service.ts';
import { getMachineSshTarget } from '../../config/machine-settings.ts';
import { getAlertmanagerConfig } from '../../config/sections/alertmanager.ts';
import { buildSilences, getSilenceLeaseMs, hidesDisruptionAlert, planSilenceChanges } from '../../gates/alertmanager/silences.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { buildNodeStepId } from '../../model/plan/step.ts';
import type { DisruptedMachine, DisruptionOutcome } from '../../model/run/disruption.ts';
import { getTemporaryChangeId, type SilenceChange } from '../../model/run/temporary-change.ts';
import type { RunContext } from '../context/run-context.ts';
import { retractRunWarning } from '../waiting/unresponsive-hosts.ts';
import { connectToAlertmanager } from './connection.ts';
import { waitUntil, type PollResult } from '../waiting/wait.ts';
import { repeatInBackground } from '../waiting/background.ts';
import { rich } from '../../model/text/rich-text.ts';

interface SilenceState {
  /** Makes silence updates run one at a time. Otherwise concurrently patched machines and the background renewal would race. */
  queue: Promise<unknown>;
  /**
   * The ids of the journal entries whose silences are being ended. An entry stays in the journal until the request to end it has been made.
   */
  readonly ending: Set<string>;
  /** How long the silences were set to last by the latest update of Alertmanager. It is `undefined` if that update failed. */
  leaseMs: number | undefined;
}

declare module '../context/per-run-state.ts' {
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

/** Creates the silences for a machine that is about to be updated, shut down or rebooted. They are recorded in the journal first. */
export async function beginSilences(machine: DisruptedMachine, context: RunContext): Promise<void> {
  const settings = getAlertmanagerConfig(context.runtime.config);
  if (settings === undefined) return;
  const silences = buildSilences(settings.silences, machine, listAddresses(machine, context), context.state().run);
  if (silences.length === 0) return;
  const { title: subject, turn } = machine;
  const temporaryChange: SilenceChange = { kind: 'silence', node: context.hosts.own, subject, turn, server: settings.server, silences };
  const isNew = !listSilenceChanges(context).some((change) => getTemporaryChangeId(change) === getTemporaryChangeId(temporaryChange));
  if (isNew) await context.record({ type: 'change.made', change: temporaryChange });
  if (isNew || getState(context).leaseMs !== getLeaseMs(context)) await reconcileOrWarn(unsilencedWarning, context);
}

/**
 * Ends the silences that were created for updates that are now over. After a successful update, it first waits for the silenced alerts to
 * resolve.
 *
 * @param getOutcome - Takes the name of a node or machine, and returns how its update ended, or `undefined` to keep its silences.
 */
export async function endSilences(getOutcome: (turn: string) => DisruptionOutcome | undefined, context: RunContext): Promise<void> {
  const changes = listSilenceChanges(context).filter(({ turn }) => getOutcome(turn) !== undefined);
  // Even if no silence is due to end now, Alertmanager is contacted again if an earlier attempt to end silences failed.
  if (changes.length === 0 && !listOpenWarnings(context).some(({ headline }) => headline === leftoverWarning)) return;
  await waitForAlertsToResolve(
    changes.filter(({ turn }) => getOutcome(turn) === 'success'),
    context,
  );
  const { ending } = getState(context);
  for (const change of changes) ending.add(getTemporaryChangeId(change));
  const isEnded = await reconcileOrWarn(leftoverWarning, context);
  for (const change of changes) {
    await context.record({ type: 'change.reverted', change, ...omitUndefined({ detail: isEnded ? undefined : 'left to expire' }) });
    ending.delete(getTemporaryChangeId(change));
  }
}

/**
 * Renews the run's silences until `done` is aborted. A failed renewal is not reported here. If the failure persists, it is reported before
 * the next step or when the machine's update ends.
 */
export async function keepSilencesAlive(context: RunContext, done: AbortSignal): Promise<void> {
  if (getAlertmanagerConfig(context.runtime.config) === undefined) return;
  await repeatInBackground(context.runtime.ports.clock, 0, done, async () => {
    const failure = listSilenceChanges(context).length === 0 ? undefined : await tryReconcile(context, true);
    // If Alertmanager does not respond, the renewal is retried sooner. Alertmanager may be restarting and may have lost the silences, which
    // must be recreated before it sends its first notifications.
    return failure?.kind === 'silent' ? retryDelayMs : renewalIntervalMs;
  });
}

function getState({ perRun }: RunContext): SilenceState {
  return (perRun.silences ??= { queue: Promise.resolve(), ending: new Set(), leaseMs: undefined });
}

export function listSilenceChanges(context: RunContext): readonly SilenceChange[] {
  return context.state().temporaryChanges.filter((change) => change.kind === 'silence');
}

function listOpenWarnings(context: RunContext) {
  return context.state().warnings.filter(({ subject }) => subject === warningSubject);
}

function isKnownToFail(context: RunContext): boolean {
  return getState(context).leaseMs === undefined && listOpenWarnings(context).length > 0;
}

function listAddresses({ kind, title, guest }: DisruptedMachine, context: RunContext): readonly string[] {
  if (kind === 'node') return context.getClusterState().nodes.flatMap(({ name, address }) => (name === title ? (address ?? []) : []));
  const { ssh } = getMachineSshTarget(context.runtime.config, { machine: title, ...omitUndefined({ guest }) });
  const probed = context.state().baselines.flatMap(({ guests }) => guests.filter(({ vmid }) => vmid === guest?.vmid));
  return [ssh, ...probed].flatMap((source) => source?.address ?? []);
}

function getLeaseMs(context: RunContext): number {
  const reboot = context.state().steps.get(buildNodeStepId(context.hosts.own, 'reboot'));
  const isRebootDue = reboot !== undefined && reboot.status !== 'done';
  return getSilenceLeaseMs(isRebootDue ? context.runtime.config.deadlines.reboot : undefined);
}

/**
 * Waits a limited time for the silenced alerts of recovered machines to resolve. An alert that still fires afterwards is a real problem.
 */
async function waitForAlertsToResolve(changes: readonly SilenceChange[], context: RunContext): Promise<void> {
  if (changes.length === 0) return;
  let failures = 0;
  const isWorthWaiting = async (): Promise<boolean> => {
    try {
      const client = connectToAlertmanager(context.runtime);
      const [alerts, existing] = [await client.listAlerts(), await client.listUnexpiredSilences()];
      const getSinceMs = (change: SilenceChange) => context.state().changedAtMs[getTemporaryChangeId(change)] ?? 0;
      return changes.some((change) => hidesDisruptionAlert(change.silences, getSinceMs(change), existing, alerts));
    } catch (error) {
      // An Alertmanager error is not reported here. The caller tries to end the silences next, and warns if that fails too.
      if (!(error instanceof WebServiceError)) throw error;
      return error.kind !== 'refused' && !isKnownToFail(context) && ++failures < maxAttempts;
    }
  };
  const poll = async (): Promise<PollResult<void>> =>
    (await isWorthWaiting()) ? { waitingFor: 'the silenced alerts to resolve', onTimeout: () => undefined } : { value: undefined };
  await waitUntil({ purpose: 'optional', timeoutMs: resolveTimeoutMs, pollMs: resolvePollMs, poll }, context);
}

/**
 * Creates and ends silences so that Alertmanager matches the journal, and keeps the run's warnings about Alertmanager up to date.
 *
 * @param headline - The warning to record if Alertmanager cannot be updated.
 * @returns True if Alertmanager was updated.
 */
async function reconcileOrWarn(headline: string, context: RunContext): Promise<boolean> {
  // An Alertmanager that is known to be down must not delay every step with retries.
  let attemptsLeft = isKnownToFail(context) ? 1 : maxAttempts;
  const poll = async (): Promise<PollResult<WebServiceError | undefined>> => {
    const error = await tryReconcile(context);
    return error?.kind === 'silent' && --attemptsLeft > 0 ? { waitingFor: 'Alertmanager', onTimeout: () => error } : { value: error };
  };
  const failure = await waitUntil({ purpose: 'report', timeoutMs: Number.POSITIVE_INFINITY, pollMs: retryDelayMs, poll }, context);
  if (failure === undefined) {
    // Only the warning about silences that could not be ended is withdrawn. A warning about silences that could not be created stays,
    // because it explains any alerts that were sent in the meantime.
    for (const { subject, headline, advice } of listOpenWarnings(context).filter((warning) => warning.headline === leftoverWarning))
      await retractRunWarning(
        { type: 'warned', subject, headline, advice },
        'the Alertmanager silences that were left over have now been ended',
        context,
      );
    return true;
  }
  if (!listOpenWarnings(context).some((warning) => warning.headline === headline))
    await context.record({ type: 'warned', subject: warningSubject, headline, advice: rich`${failure.advice} (${failure.message})` });
  return false;
}

/**
 * Makes one attempt to update the silences in Alertmanager, after all earlier attempts have finished.
 *
 * @param isRenewal - If true, existing silences are always extended. Otherwise they are extended only if the required duration has changed
 * or the previous attempt failed.
 * @returns The error, or `undefined` on success.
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

/**
 * Creates, extends and expires silences until Alertmanager has exactly those that the run's journal lists.
 *
 * @throws WebServiceError if a request to Alertmanager fails.
 */
async function reconcileSilences(leaseMs: number, extendsExisting: boolean, context: RunContext): Promise<void> {
  const client = connectToAlertmanager(context.runtime);
  const existing = await client.listUnexpiredSilences();
  const { ending } = getState(context);
  const desired = listSilenceChanges(context).flatMap((change) => (ending.has(getTemporaryChangeId(change)) ? [] : change.silences));
  const { save, expire } = planSilenceChanges(desired, existing, context.state().run);
  // Alertmanager expires a silence by its own clock, and this node's may be wrong.
  const endsAtMs = (client.serverTimeMs ?? context.runtime.ports.clock.now()) + leaseMs;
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
