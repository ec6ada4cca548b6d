/** Implements `CliActions` on top of a runtime and its ports. */
import { once } from 'node:events';
import { CommandFailedError, type HostShell } from '../../clients/core/command.ts';
import { holdFilesQuery, removeHoldFile, writeHoldFile } from '../../clients/linux/host.ts';
import { readClusterMembers, clusterMembersQuery } from '../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery, tryQuery } from '../../clients/core/query.ts';
import { nextTimerStartQuery, proxrollServiceStateQuery, startProxrollService, disableWebUi } from '../../clients/linux/proxroll-units.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { clusterHoldPath, formatHoldFile, nodeHoldPath } from '../../model/cluster/hold.ts';
import type { ClusterMetrics } from '../../model/metrics.ts';
import { isEmptyPlan } from '../../model/plan/plan.ts';
import { formatPrometheusMetrics } from '../../metrics/prometheus-format.ts';
import { readApproval, deleteApproval, saveApproval } from '../../engine/planning/approval.ts';
import { fetchPlanChangelogs } from '../../engine/planning/changelogs.ts';
import { readClusterHold } from '../../engine/safety/cluster-hold.ts';
import {
  readPendingPauseOrCancel,
  readCancelRequest,
  clearControlRequest,
  saveRequestingUser,
  readAndClearRequestingUser,
  sendControlRequest,
} from '../../engine/lifecycle/control-requests.ts';
import { getJournalPath, parseJournal } from '../../engine/journal/journal.ts';
import { readLastStartAttempt } from '../../engine/lifecycle/last-start.ts';
import { markUpcomingRunAnnounced, wasUpcomingRunAnnounced } from '../../engine/planning/advance-notice.ts';
import { deleteRunRequest, deleteUnusedRunRequest, isSafeSystemdArgument, saveRunRequest } from '../../engine/lifecycle/run-request.ts';
import {
  findUnfinishedRun,
  listRuns,
  writeResumeMarker,
  readEarlierRuns,
  readRun,
  readLatestAndUnfinishedRuns,
  matchRunId,
  removeResumeMarker,
  type StoredRunResult,
} from '../../engine/journal/stored-runs.ts';
import { describeChangesSinceApproval, savePlanByDigest, findPlanByDigest } from '../../engine/planning/saved-plans.ts';
import { restrictToStages, listStageNames, type Runtime } from '../../engine/runtime.ts';
import { localLockHolder, startOrResumeRun } from '../../engine/lifecycle/start-or-resume.ts';
import { listGuestUpdateStatuses } from '../../stages/guests/list-guests.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { readCurrentHolds } from '../../stages/pve/discovery/holds.ts';
import { listUnifiDevices } from '../../stages/unifi/list-devices.ts';
import type { CliActions, GlobalCliOptions, RunCommandOutcome, StartRunOptions, StoredRun } from '../interfaces.ts';
import { Exit } from '../exit-codes.ts';
import { followRun } from './follow-run.ts';
import { collectCurrentMetrics, refreshRunMetrics } from '../../metrics/export.ts';
import { listClusterResources } from './list-resources.ts';
import { readWebUiStatus, turnPageOn } from './page-on-off.ts';
import { toReadOnlyRuntime, performDryRun, listClusterHoldFindings, discoverAndPlan, buildPreflightCheckScope } from './plan-cluster.ts';
import { createUnknownNodeError, createUnknownRunError, CommandRefusedError, createAmbiguousRunError } from '../errors.ts';
import { findBlockingRun } from '../unfinished-run.ts';
import { writeReportFiles } from './report-files.ts';
import type { RunListener } from '../../notifications/run-listener.ts';

export interface CliActionDependencies {
  /** Removes every known secret from a text before it is saved in a report. */
  readonly redact: (text: string) => string;
  readonly globals: GlobalCliOptions;
  /**
   * Returns a signal that aborts on SIGTERM. After this call, SIGTERM no longer ends the process, so the caller must watch the signal and
   * shut down by itself.
   */
  readonly getStopSignal: () => AbortSignal;
  /**
   * Who started this process: a user name, or the timer. Undefined in the systemd service if a command such as `proxroll run` started it.
   */
  readonly caller?: string;
  readonly setServiceStatus: (text: string) => void;
  /** Logs a problem that does not change the outcome of the command. */
  readonly warn: (text: string) => void;
  readonly listener: RunListener;
  /** Returns the path of the written file, or `undefined` if its folder does not exist. */
  readonly writeTextfile: (text: string) => Promise<string | undefined>;
  readonly serveMetrics: (
    address: string,
    text: () => Promise<string>,
  ) => Promise<{ readonly address: string; readonly close: () => Promise<void> }>;
}

/** Scrapes reuse the metrics for this long, so that frequent scrapes do not put load on the nodes. */
const metricsCacheMs = 5 * 60_000;

export function createCliActions(
  fullRuntime: Runtime,
  {
    globals,
    getStopSignal: heedStop,
    caller,
    setServiceStatus: tellStatus,
    listener: outward,
    redact,
    warn,
    writeTextfile,
    serveMetrics,
  }: CliActionDependencies,
): CliActions {
  const runtime = globals.stages === undefined ? fullRuntime : limitToNamedStages(fullRuntime, globals.stages);
  const { store, shell, clock } = runtime.ports;
  const localShell: HostShell = { shell, host: { name: 'this node', own: true } };
  /** The id of a run that this process cancelled is remembered, because the run may end before it can be looked up again. */
  let cancelledRun: string | undefined;
  const actions: CliActions = {
    setServiceStatus: tellStatus,
    check: async () => {
      const clusterState = await discoverCluster(runtime);
      const { nodes } = runtime.stages;
      return {
        snapshot: clusterState,
        findings: [
          ...(await listClusterHoldFindings(runtime)),
          ...nodes.check(clusterState, runtime.config, await buildPreflightCheckScope(runtime, [])),
        ],
        plan: nodes.plan(clusterState, runtime.config, []),
      };
    },
    plan: async ({ nodes, onRefresh }) => {
      const planned = await discoverAndPlan(runtime, nodes, onRefresh);
      const isFullPlan = nodes.length === 0 && !globals.stages && !globals.rebootOnly && !globals.renew;
      await savePlanByDigest(store, planned.plan, isFullPlan ? planned.findings : undefined);
      return planned;
    },
    fetchChangelogs: (plan) => fetchPlanChangelogs(localShell, plan, clock),
    describePlanDifference: (digest, plan) => describeChangesSinceApproval(store, digest, plan),
    readSavedPlan: (digest) => findPlanByDigest(store, digest),
    readApproval: () => readApproval(store),
    approve: (digest) =>
      digest === undefined ? deleteApproval(store) : saveApproval(store, { digest, atMs: clock.now(), ...omitUndefined({ by: caller }) }),
    getNextTimerStart: async () => {
      const startsMs = await runQuery(localShell, nextTimerStartQuery);
      return startsMs === undefined ? undefined : { startsMs, isAnnounced: await wasUpcomingRunAnnounced(store, startsMs) };
    },
    announceRun: async (startsMs, upcoming) => {
      await markUpcomingRunAnnounced(store, startsMs);
      if (upcoming !== undefined) outward.onUpcomingRun(upcoming.run, upcoming.snapshot);
    },
    observe: () => discoverAndPlan(toReadOnlyRuntime(runtime), []),
    startOrResume: async (options) =>
      options.dryRun
        ? performDryRun(runtime, options, await findBlockingRun(actions))
        : executeRunInProcess(runtime, options, {
            stop: heedStop(),
            listener: outward,
            redact,
            warn,
            ...omitUndefined({ by: (await readAndClearRequestingUser(store)) ?? caller }),
          }),
    readLastStart: () => readLastStartAttempt(store),
    flushListeners: () => outward.flush(heedStop().aborted),
    metrics: async () => formatPrometheusMetrics(await collectCurrentMetrics(runtime, await isServiceActive())),
    writeMetrics: async () => writeTextfile(await formatPrometheusMetrics(await collectCurrentMetrics(runtime, await isServiceActive()))),
    listen: async (address, onReady) => {
      let cached: { readonly figures: ClusterMetrics; readonly atMs: number } | undefined;
      const renderMetrics = async () => {
        if (cached === undefined || clock.elapsed() - cached.atMs >= metricsCacheMs)
          cached = { figures: await collectCurrentMetrics(runtime, await isServiceActive()), atMs: clock.elapsed() };
        return formatPrometheusMetrics(await refreshRunMetrics(cached.figures, store, await isServiceActive()));
      };
      const server = await serveMetrics(address, renderMetrics).catch((error: NodeJS.ErrnoException) => {
        throw new CommandRefusedError(`cannot listen on ${address}`, error.message, 'use an address of this machine and a free port');
      });
      onReady(server.address);
      const stop = heedStop();
      if (!stop.aborted) await once(stop, 'abort');
      await server.close();
    },
    startService: async ({ nodes, plan }) => {
      const { caller: _caller, ...requestOptions } = globals;
      const { configFile } = requestOptions;
      if (configFile !== undefined && (!configFile.startsWith('/') || !isSafeSystemdArgument(configFile)))
        throw new CommandRefusedError(
          `the service cannot use the configuration path ${configFile}`,
          '',
          'give an absolute path that contains no spaces or quotes',
        );
      await assertTimerIsNotWaiting();
      await saveRunRequest(store, { nodes, ...requestOptions, ...omitUndefined({ plan }) });
      try {
        // Resuming discards any pause or stop request that was left when the previous process died.
        await clearControlRequest(store);
        await saveRequestingUser(store, caller);
        await startUnit();
      } catch (error) {
        await deleteUnusedRunRequest(store, warn);
        // The saved user name is cleared, so that the next start of the service is not attributed to this user.
        await saveRequestingUser(store, undefined).catch((failure: unknown) =>
          warn(`cannot clear the saved user name: ${String(failure)}`),
        );
        throw error;
      }
    },
    isServiceActive,
    readRuns: async () => (await readLatestAndUnfinishedRuns(store)).map(toStoredRun),
    mapRuns: async (transform) => {
      const results = [];
      for (const run of await listRuns(store)) results.push(transform(toStoredRun(await readRun(store, run))));
      return results;
    },
    findRun,
    readRun: async (name) => {
      const run = await findRun(name);
      const text = await store.read(getJournalPath(run));
      if (text === undefined) throw createUnknownRunError(run);
      const { state, entries } = parseJournal(run, text);
      return { state, entries };
    },
    readRunFiles: async (name) => {
      const run = await findRun(name);
      const names = await store.list(`runs/${run}`);
      const files = await Promise.all(names.map(async (name) => [name, await store.read(`runs/${run}/${name}`)] as const));
      return Object.fromEntries(files.flatMap(([name, text]) => (text === undefined ? [] : [[name, text]])));
    },
    redact,
    readEarlierRuns: (run) => readEarlierRuns(store, run),
    followRun: (onEntry, signal, onProgress) =>
      followRun(localShell, runtime.ports, runtime.version, onEntry, [signal, heedStop()], onProgress, cancelledRun),
    readControlRequest: () => readPendingPauseOrCancel(store),
    sendControlRequest: async (request) => {
      if (!(await runQuery(localShell, proxrollServiceStateQuery)).active) return 'idle';
      return (await sendControlRequest(store, request, caller)) ? 'told' : 'cancelled';
    },
    hold: async (node, request) => {
      const text = formatHoldFile({ ...request, ...omitUndefined({ by: caller }) });
      await (node === undefined
        ? writeHoldFile(localShell, clusterHoldPath, text)
        : writeHoldFile(await getNodeShell(node), nodeHoldPath, text));
    },
    readHoldFiles: async (node) =>
      node === undefined
        ? runQuery(localShell, holdFilesQuery([clusterHoldPath]))
        : runQuery(await getNodeShell(node), holdFilesQuery(runtime.config.hold_paths)),
    unhold: async (node) =>
      node === undefined ? removeHoldFile(localShell, clusterHoldPath) : removeHoldFile(await getNodeShell(node), nodeHoldPath),
    readClusterHold: (atMs = clock.now()) => readClusterHold(localShell, { now: () => atMs }),
    guests: async (vmids) => {
      const readOnly = toReadOnlyRuntime(runtime);
      return listGuestUpdateStatuses(readOnly, await discoverCluster(readOnly), vmids);
    },
    devices: async (controller) => {
      const readOnly = toReadOnlyRuntime(runtime);
      return listUnifiDevices(readOnly, await discoverCluster(readOnly), controller);
    },
    holds: async () => readCurrentHolds(localShell, runtime),
    listOtherNodes: async () => {
      const members = await tryQuery(localShell, clusterMembersQuery);
      if (!members.known || members.value.kind !== 'cluster') return [];
      const { nodes, ownNode } = members.value;
      return nodes.flatMap(({ name, address, online }) => (name === ownNode || !online || address === undefined ? [] : { name, address }));
    },
    listResources: () => listClusterResources(localShell),
    page: () => readWebUiStatus(localShell, runtime.config.web_address),
    turnPageOn: () => turnPageOn(localShell, runtime.ports.http, runtime.config.web_address),
    turnPageOff: () => disableWebUi(localShell),
    cancel: async () => {
      const isRunning = await isServiceActive();
      if (isRunning) await sendControlRequest(store, 'stop', caller);
      const unfinished = await findUnfinishedRun(store);
      cancelledRun = unfinished?.run;
      if (isRunning) return 'accepted';
      if (unfinished === undefined) return 'nothing';
      await sendControlRequest(store, 'cancel', caller);
      // If this node reboots in the meantime, the resume marker file starts the service again, which then finishes the cancellation.
      await writeResumeMarker(store, unfinished.run);
      try {
        await startUnit();
      } catch (error) {
        await clearControlRequest(store);
        if (unfinished.phase === 'paused') await removeResumeMarker(store);
        throw error;
      }
      return 'accepted';
    },
    isCancelled: async () => !heedStop().aborted && (await readCancelRequest(store)) !== undefined,
  };
  return actions;

  async function findRun(name: string): Promise<string> {
    const match = matchRunId(await listRuns(store), name);
    if (match.kind === 'one') return match.run;
    throw match.kind === 'none' ? createUnknownRunError(name) : createAmbiguousRunError(name, match.runs);
  }

  /**
   * Refuses a manual start while the timer's service is waiting for a blocker to clear. systemd ignores a request to start an active
   * service, so the user would mistake the timer's run for their own.
   */
  async function assertTimerIsNotWaiting(): Promise<void> {
    const start = await readLastStartAttempt(store);
    if (start?.state !== 'waiting' || !(await isServiceActive())) return;
    throw new CommandRefusedError(
      'nothing was started: the timer has already started proxroll, which is waiting for a blocker to clear',
      start.findings.map(({ what }) => what).join('; '),
      'let it continue and watch it: proxroll status --follow; or end the wait: proxroll cancel',
      Exit.busy,
    );
  }

  /** @throws CommandRefusedError if systemd rejects the start. */
  async function startUnit(): Promise<void> {
    try {
      await startProxrollService(localShell);
    } catch (error) {
      if (error instanceof CommandFailedError)
        throw new CommandRefusedError('systemd did not start proxroll.service', error.message, 'see why: systemctl status proxroll');
      throw error;
    }
  }

  async function isServiceActive(): Promise<boolean> {
    return (await runQuery(localShell, proxrollServiceStateQuery)).active;
  }

  async function getNodeShell(name: string): Promise<HostShell> {
    const members = await readClusterMembers(localShell);
    const nodes = members.kind === 'lone' ? [{ name: members.ownNode, address: undefined }] : members.nodes;
    const node = nodes.find((candidate) => candidate.name === name);
    if (node === undefined)
      throw createUnknownNodeError(
        [name],
        nodes.map((candidate) => candidate.name),
      );
    return { shell, host: { name, own: name === members.ownNode, ...omitUndefined({ address: node.address }) } };
  }
}

function toStoredRun(read: StoredRunResult): StoredRun {
  if (read.readable) return { kind: 'read', state: read.state };
  return { kind: 'damaged', run: read.run, detail: read.why, ...omitUndefined({ before: read.before }) };
}

/** @throws CommandRefusedError if a stage does not exist. */
function limitToNamedStages(runtime: Runtime, names: readonly string[]): Runtime {
  const known = listStageNames(runtime.stages);
  const unknownName = names.find((name) => !known.includes(name));
  if (unknownName !== undefined) throw new CommandRefusedError(`there is no stage ${unknownName}`, '', `give one of: ${known.join(', ')}`);
  return restrictToStages(runtime, names);
}

async function executeRunInProcess(
  runtime: Runtime,
  options: StartRunOptions,
  {
    stop,
    by,
    listener: outward,
    redact,
    warn,
  }: Pick<CliActionDependencies, 'listener' | 'redact' | 'warn'> & { readonly stop: AbortSignal; readonly by?: string },
): Promise<RunCommandOutcome> {
  const outcome = await startOrResumeRun(
    { ...runtime, flushNotifications: () => outward.waitForPending() },
    {
      only: options.nodes,
      trigger: options.trigger,
      ...omitUndefined({ by, onWait: options.onWait }),
      stop,
      onEvent: (entry, state) => {
        options.onEvent(entry, state);
        outward.onEvent(entry, state);
      },
      onFindings: (findings, clusterState) => {
        outward.onClusterState(clusterState);
        options.onFindings(findings);
      },
      onClusterState: (clusterState) => outward.onClusterState(clusterState),
    },
  ).catch(async (error: unknown) => {
    await deleteUnusedRunRequest(runtime.ports.store, warn);
    outward.onError(error);
    await outward.flush(stop.aborted);
    throw error;
  });
  if (outcome.kind === 'needs-operator') outward.onOperatorNeeded(outcome.state);
  else outward.onEnd(outcome);
  // The saved request is kept as long as its run is, or may be, unfinished.
  const keepsRequest = ['leaving', 'paused', 'busy', 'held', 'needs-operator'].includes(outcome.kind);
  if (!keepsRequest) await deleteRunRequest(runtime.ports.store);
  // If another local process holds the lock, the request belongs to that process.
  if (outcome.kind === 'busy' && outcome.holder !== localLockHolder) await deleteUnusedRunRequest(runtime.ports.store, warn);
  if (outcome.kind === 'finished' || outcome.kind === 'paused' || outcome.kind === 'abandoned') {
    const written = await writeReportFiles(runtime.ports.store, outcome.state.run, redact);
    options.onReport?.(written);
  }
  if (outcome.kind === 'finished' && outcome.state.plan !== undefined && isEmptyPlan(outcome.state.plan))
    return { kind: 'nothing-to-do', findings: [], plan: outcome.state.plan };
  return outcome;
}
