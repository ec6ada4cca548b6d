/** The commands' work on a site: what `Actions` promises, over the ports. */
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
  consumeRequestingUser,
  sendControlRequest,
} from '../../engine/lifecycle/control-requests.ts';
import { getJournalPath, parseJournal } from '../../engine/journal/journal.ts';
import { readLastStartAttempt } from '../../engine/lifecycle/last-start.ts';
import { markAdvanceNoticeSent, wasAdvanceNoticeSent } from '../../engine/planning/advance-notice.ts';
import { deleteRunRequest, isSafeSystemdArgument, saveRunRequest } from '../../engine/lifecycle/run-request.ts';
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
import { startOrResumeRun } from '../../engine/lifecycle/start-or-resume.ts';
import { listGuestsWithUpdates } from '../../stages/guests/list-guests.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { readCurrentHolds } from '../../stages/pve/discovery/holds.ts';
import { listUnifiDevices } from '../../stages/unifi/list-devices.ts';
import type { CliActions, GlobalOptions, RunCommandOutcome, StartRunOptions, StoredRun } from '../interfaces.ts';
import { Exit } from '../exit-codes.ts';
import { followRun } from './follow-run.ts';
import { collectCurrentMetrics, refreshRunMetrics } from '../../metrics/export.ts';
import { listClusterResources } from './list-resources.ts';
import { readPageStatus, turnPageOn } from './page-on-off.ts';
import { toReadOnlyRuntime, performDryRun, listClusterHoldFindings, discoverAndPlan, buildStartCheckScope } from './plan-cluster.ts';
import { createUnknownNodeError, createUnknownRunError, CommandRefusedError, createAmbiguousRunError } from '../errors.ts';
import { findBlockingRun } from '../unfinished-run.ts';
import { writeReportFiles } from './report-files.ts';
import type { RunListener } from '../../notifications/run-listener.ts';

export interface CliActionDependencies {
  /** Takes every secret that is known out of a text, before it lies where people read it. */
  readonly redact: (text: string) => string;
  readonly globals: GlobalOptions;
  /**
   * Aborted when systemd or a person asks this process to stop. Only work that ends by itself then asks for it: what merely reads is ended by the
   * signal itself.
   */
  readonly getStopSignal: () => AbortSignal;
  /** Who calls this process, or the timer; nothing for a service that a command has started. */
  readonly caller?: string;
  readonly setServiceStatus: (text: string) => void;
  readonly listener: RunListener;
  /** @returns the file, or nothing where there is no folder for it */
  readonly writeTextfile: (text: string) => Promise<string | undefined>;
  readonly serveMetrics: (
    address: string,
    text: () => Promise<string>,
  ) => Promise<{ readonly address: string; readonly close: () => Promise<void> }>;
}

/** How old the figures of a scrape may be: one every few seconds must not make the nodes busy. */
const metricsCacheMs = 5 * 60_000;

export function createCliActions(
  given: Runtime,
  {
    globals,
    getStopSignal: heedStop,
    caller,
    setServiceStatus: tellStatus,
    listener: outward,
    redact,
    writeTextfile,
    serveMetrics,
  }: CliActionDependencies,
): CliActions {
  const site = globals.stages === undefined ? given : limitToNamedStages(given, globals.stages);
  const { store, shell, clock } = site.ports;
  const own: HostShell = { shell, host: { name: 'this node', own: true } };
  /** The run that this process has asked to end: that may take less time than to look for it. */
  let cancelled: string | undefined;
  const actions: CliActions = {
    setServiceStatus: tellStatus,
    check: async () => {
      const snapshot = await discoverCluster(site);
      const { nodes } = site.stages;
      return {
        snapshot,
        findings: [...(await listClusterHoldFindings(site)), ...nodes.check(snapshot, site.config, await buildStartCheckScope(site, []))],
        plan: nodes.plan(snapshot, site.config, []),
      };
    },
    plan: async ({ nodes, onRefresh }) => {
      const planned = await discoverAndPlan(site, nodes, onRefresh);
      const isOfEverything = nodes.length === 0 && !globals.stages && !globals.rebootOnly && !globals.renew;
      await savePlanByDigest(store, planned.plan, isOfEverything ? planned.findings : undefined);
      return planned;
    },
    fetchChangelogs: (plan) => fetchPlanChangelogs(own, plan, clock),
    describePlanDifference: (digest, plan) => describeChangesSinceApproval(store, digest, plan),
    readSavedPlan: (digest) => findPlanByDigest(store, digest),
    readApproval: () => readApproval(store),
    approve: (digest) =>
      digest === undefined ? deleteApproval(store) : saveApproval(store, { digest, atMs: clock.now(), ...omitUndefined({ by: caller }) }),
    getNextTimerStart: async () => {
      const startsMs = await runQuery(own, nextTimerStartQuery);
      return startsMs === undefined ? undefined : { startsMs, isTold: await wasAdvanceNoticeSent(store, startsMs) };
    },
    announceRun: async (startsMs, coming) => {
      await markAdvanceNoticeSent(store, startsMs);
      if (coming !== undefined) outward.onUpcomingRun(coming.run, coming.snapshot);
    },
    observe: () => discoverAndPlan(toReadOnlyRuntime(site), []),
    startOrResume: async (options) =>
      options.dryRun
        ? performDryRun(site, options, await findBlockingRun(actions))
        : executeRunInProcess(site, options, {
            stop: heedStop(),
            listener: outward,
            redact,
            ...omitUndefined({ by: (await consumeRequestingUser(store)) ?? caller }),
          }),
    readLastStart: () => readLastStartAttempt(store),
    flushListeners: () => outward.flush(heedStop().aborted),
    metrics: async () => formatPrometheusMetrics(await collectCurrentMetrics(site, await isCarried())),
    writeMetrics: async () => writeTextfile(await formatPrometheusMetrics(await collectCurrentMetrics(site, await isCarried()))),
    listen: async (address, onReady) => {
      let looked: { readonly figures: ClusterMetrics; readonly atMs: number } | undefined;
      const answer = async () => {
        if (looked === undefined || clock.elapsed() - looked.atMs >= metricsCacheMs)
          looked = { figures: await collectCurrentMetrics(site, await isCarried()), atMs: clock.elapsed() };
        return formatPrometheusMetrics(await refreshRunMetrics(looked.figures, store, await isCarried()));
      };
      const server = await serveMetrics(address, answer).catch((error: NodeJS.ErrnoException) => {
        throw new CommandRefusedError(`cannot listen on ${address}`, error.message, 'name an address of this machine and a free port');
      });
      onReady(server.address);
      const stop = heedStop();
      if (!stop.aborted) await once(stop, 'abort');
      await server.close();
    },
    startService: async ({ nodes, plan }) => {
      const { caller: _caller, ...asked } = globals;
      const { configFile } = asked;
      if (configFile !== undefined && (!configFile.startsWith('/') || !isSafeSystemdArgument(configFile)))
        throw new CommandRefusedError(
          `the service cannot be given the config file ${configFile}`,
          '',
          'name it by its absolute path, without blanks and quotes',
        );
      await assertTimerIsNotWaiting();
      await saveRunRequest(store, { nodes, ...asked, ...omitUndefined({ plan }) });
      // What a run was asked for before its process died is over when somebody wants it to go on.
      await clearControlRequest(store);
      await saveRequestingUser(store, caller);
      try {
        await startUnit();
      } catch (error) {
        // The next start may be somebody else's.
        await saveRequestingUser(store, undefined);
        throw error;
      }
    },
    isServiceActive: isCarried,
    readRuns: async () => (await readLatestAndUnfinishedRuns(store)).map(toStoredRun),
    mapRuns: async (take) => {
      const taken = [];
      for (const run of await listRuns(store)) taken.push(take(toStoredRun(await readRun(store, run))));
      return taken;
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
    followRun: (onEntry, signal, onDoing) => followRun(own, site.ports, site.version, onEntry, [signal, heedStop()], onDoing, cancelled),
    readControlRequest: () => readPendingPauseOrCancel(store),
    sendControlRequest: async (wish) => {
      if (!(await runQuery(own, proxrollServiceStateQuery)).active) return 'idle';
      return (await sendControlRequest(store, wish, caller)) ? 'told' : 'cancelled';
    },
    hold: async (node, wish) => {
      const text = formatHoldFile({ ...wish, ...omitUndefined({ by: caller }) });
      await (node === undefined ? writeHoldFile(own, clusterHoldPath, text) : writeHoldFile(await nodeNamed(node), nodeHoldPath, text));
    },
    readHoldFiles: async (node) =>
      node === undefined
        ? runQuery(own, holdFilesQuery([clusterHoldPath]))
        : runQuery(await nodeNamed(node), holdFilesQuery(site.config.hold_paths)),
    unhold: async (node) =>
      node === undefined ? removeHoldFile(own, clusterHoldPath) : removeHoldFile(await nodeNamed(node), nodeHoldPath),
    readClusterHold: (atMs = clock.now()) => readClusterHold(own, { now: () => atMs }),
    guests: async (vmids) => {
      const looking = toReadOnlyRuntime(site);
      return listGuestsWithUpdates(looking, await discoverCluster(looking), vmids);
    },
    devices: async (controller) => {
      const looking = toReadOnlyRuntime(site);
      return listUnifiDevices(looking, await discoverCluster(looking), controller);
    },
    holds: async () => readCurrentHolds(own, site),
    listOtherNodes: async () => {
      const members = await tryQuery(own, clusterMembersQuery);
      if (!members.known || members.value.kind !== 'cluster') return [];
      const { nodes, ownNode } = members.value;
      return nodes.flatMap(({ name, address, online }) => (name === ownNode || !online || address === undefined ? [] : { name, address }));
    },
    listResources: () => listClusterResources(own),
    page: () => readPageStatus(own, site.config.web_address),
    turnPageOn: () => turnPageOn(own, site.ports.http, site.config.web_address),
    turnPageOff: () => disableWebUi(own),
    cancel: async () => {
      const isGoingOn = await isCarried();
      if (isGoingOn) await sendControlRequest(store, 'stop', caller);
      const unfinished = await findUnfinishedRun(store);
      cancelled = unfinished?.run;
      if (isGoingOn) return 'accepted';
      if (unfinished === undefined) return 'nothing';
      await sendControlRequest(store, 'cancel', caller);
      // From now on a reboot does not end it.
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
    const meant = matchRunId(await listRuns(store), name);
    if (meant.kind === 'one') return meant.run;
    throw meant.kind === 'none' ? createUnknownRunError(name) : createAmbiguousRunError(name, meant.runs);
  }

  /** systemd would ignore the start of a service that is active, and the timer's run would be mistaken for the one that was asked for. */
  async function assertTimerIsNotWaiting(): Promise<void> {
    const start = await readLastStartAttempt(store);
    if (start?.state !== 'waiting' || !(await isCarried())) return;
    throw new CommandRefusedError(
      'nothing was started: the timer has started proxroll, which waits for something to pass',
      start.findings.map(({ what }) => what).join('; '),
      'let it continue and watch it: proxroll status --follow; or end the wait: proxroll cancel',
      Exit.busy,
    );
  }

  /** @throws CommandRefusedError when systemd does not accept it */
  async function startUnit(): Promise<void> {
    try {
      await startProxrollService(own);
    } catch (error) {
      if (error instanceof CommandFailedError)
        throw new CommandRefusedError('systemd did not start proxroll.service', error.message, 'look at: systemctl status proxroll');
      throw error;
    }
  }

  async function isCarried(): Promise<boolean> {
    return (await runQuery(own, proxrollServiceStateQuery)).active;
  }

  async function nodeNamed(name: string): Promise<HostShell> {
    const members = await readClusterMembers(own);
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

/** @throws CommandRefusedError for a stage that there is not */
function limitToNamedStages(site: Runtime, names: readonly string[]): Runtime {
  const known = listStageNames(site.stages);
  const strange = names.find((name) => !known.includes(name));
  if (strange !== undefined) throw new CommandRefusedError(`there is no stage ${strange}`, '', `give one of: ${known.join(', ')}`);
  return restrictToStages(site, names);
}

async function executeRunInProcess(
  site: Runtime,
  options: StartRunOptions,
  {
    stop,
    by,
    listener: outward,
    redact,
  }: Pick<CliActionDependencies, 'listener' | 'redact'> & { readonly stop: AbortSignal; readonly by?: string },
): Promise<RunCommandOutcome> {
  const outcome = await startOrResumeRun(
    { ...site, flushNotifications: () => outward.waitForPending() },
    {
      only: options.nodes,
      trigger: options.trigger,
      ...omitUndefined({ by, onWait: options.onWait }),
      stop,
      onEvent: (entry, state) => {
        options.onEvent(entry, state);
        outward.onEvent(entry, state);
      },
      onFindings: (findings, snapshot) => {
        outward.onClusterState(snapshot);
        options.onFindings(findings);
      },
      onClusterState: (snapshot) => outward.onClusterState(snapshot),
    },
  ).catch(async (error: unknown) => {
    outward.onError(error);
    await outward.flush(stop.aborted);
    throw error;
  });
  if (outcome.kind === 'needs-operator') outward.onOperatorNeeded(outcome.state);
  else outward.onEnd(outcome);
  // The request belongs to a run that is not over, or may do so.
  const keepsRequest = ['leaving', 'paused', 'busy', 'held', 'needs-operator'].includes(outcome.kind);
  if (!keepsRequest) await deleteRunRequest(site.ports.store);
  if (outcome.kind === 'finished' || outcome.kind === 'paused' || outcome.kind === 'abandoned') {
    const written = await writeReportFiles(site.ports.store, outcome.state.run, redact);
    options.onReport?.(written);
  }
  if (outcome.kind === 'finished' && outcome.state.plan !== undefined && isEmptyPlan(outcome.state.plan))
    return { kind: 'nothing-to-do', findings: [], plan: outcome.state.plan };
  return outcome;
}
