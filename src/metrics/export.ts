/** Figures for monitoring, written beside a run at each of its turns and once more when it is over. */
import { archivePublishTimesQuery, findOldestSecurityFixMs } from '../clients/apt/downloaded-archives.ts';
import type { HostShell } from '../clients/core/command.ts';
import { runQuery, tryQuery } from '../clients/core/query.ts';
import { isTimerActiveQuery } from '../clients/linux/proxroll-units.ts';
import { isGuestConfiguredForPatching } from '../config/machine-settings.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { RunEvent } from '../model/run/event.ts';
import { formatGuestTitle } from '../model/guests/guest.ts';
import type { ClusterMetrics, MachinePatchStatus } from '../model/metrics.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import { getShortStepKind } from '../model/plan/step.ts';
import { finishesWithinTimeout } from '../ports/clock.ts';
import type { StateStore } from '../ports/store.ts';
import { formatPrometheusMetrics } from './prometheus-format.ts';
import { readStepProgress } from '../engine/journal/progress.ts';
import { readClusterHold } from '../engine/safety/cluster-hold.ts';
import { readMachinePatchStatuses } from '../engine/lifecycle/run-stages.ts';
import {
  forecastNextRun,
  buildMetrics,
  readMetricsHistory,
  markRemovedMachines,
  recordFixPublicationTime,
  addRunToHistory,
  addClusterStateToHistory,
  buildRunMetrics,
  writeMetricsHistory,
  type NextRunForecast,
  type MetricsHistory,
} from './collect.ts';
import { listRuns, readRun } from '../engine/journal/stored-runs.ts';
import type { Runtime } from '../engine/runtime.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import { listGuestsWithUpdates } from '../stages/guests/list-guests.ts';
import { discoverCluster } from '../stages/pve/discovery/discover.ts';
import type { RunListener } from '../cli/actions/run-listeners.ts';

export interface MetricsOutput {
  /** Puts the text where monitoring reads it. @returns whether anybody wants it */
  readonly write: (text: string) => Promise<boolean>;
  /** Something of it failed; the run goes on. */
  readonly onError: (error: unknown) => void;
}

/** After these the figures are others. */
const updatingEvents: readonly RunEvent['type'][] = [
  'run.began',
  'run.resumed',
  'plan.made',
  'node.done',
  'run.paused',
  'run.finished',
  'run.abandoned',
];
const shutdownTimeoutMs = 5_000;
/** node_exporter is seldom asked more often. */
const progressIntervalMs = 15_000;

export function createMetricsListener(site: Runtime, { write, onError: onTrouble }: MetricsOutput): RunListener {
  const { store, clock, shell } = site.ports;
  let snapshot: ClusterState | undefined;
  let machines: readonly MachinePatchStatus[] = [];
  let coming: NextRunForecast | undefined;
  let lastRun: RunState | undefined;
  let followsApt = false;
  let work: Promise<void> = Promise.resolve();

  /** One after the other, so that no change of what is remembered is lost. */
  const then = (change: (remembered: MetricsHistory) => MetricsHistory | Promise<MetricsHistory>): void => {
    work = work
      .then(async () => {
        const before = await readMetricsHistory(store);
        const after = await change(before);
        if (JSON.stringify(after) !== JSON.stringify(before)) await writeMetricsHistory(store, after);
        const about = { version: site.version, web: site.config.web_address, machines, carried: true };
        const run = lastRun === undefined ? {} : { lastRun: { ...lastRun, doing: await readStepProgress(store, lastRun.run) } };
        await write(await formatPrometheusMetrics(buildMetrics(after, { ...about, ...omitUndefined({ snapshot, coming }), ...run })));
      })
      .catch(onTrouble);
  };
  /** No event says how far apt has come. */
  const followApt = async (): Promise<void> => {
    if (followsApt) return;
    followsApt = true;
    while (isUpgradeRunning(lastRun)) {
      await clock.sleep(progressIntervalMs);
      then((remembered) => remembered);
    }
    followsApt = false;
  };

  /** Read when a node's packages have been downloaded; beside the run, which does not wait for it. */
  const publishedOn = (node: string, state: RunState): void => {
    const set = state.plan?.tracks.find((track) => track.node === node)?.set;
    const facts = snapshot?.nodes.find(({ name }) => name === node);
    if (set === undefined || facts === undefined) return;
    then(async (remembered) => {
      const archives = await runQuery(
        { shell, host: { name: node, own: node === state.node, ...omitUndefined({ address: facts.address }) } },
        archivePublishTimesQuery,
      );
      const oldestMs = findOldestSecurityFixMs(set, archives);
      return oldestMs === undefined ? remembered : recordFixPublicationTime(remembered, node, oldestMs);
    });
  };

  return {
    onClusterState: (now) => {
      snapshot = now;
      then((remembered) => markRemovedMachines(addClusterStateToHistory(remembered, now), site, now));
    },
    onEvent: ({ event }, state) => {
      lastRun = state;
      const step = event.type === 'step.done' ? state.steps.get(event.step)?.step : undefined;
      if (step?.kind === 'fetch') publishedOn(step.node, state);
      if (event.type === 'step.started') void followApt();
      if (updatingEvents.includes(event.type)) then((remembered) => addRunToHistory(remembered, state));
    },
    onEnd: ({ kind }) => {
      if (kind === 'blocked' || kind === 'busy') then((remembered) => ({ ...remembered, refusedAtMs: clock.now() }));
    },
    onUpcomingRun: () => undefined,
    // They say already that it is paused.
    onOperatorNeeded: () => undefined,
    onError: () => {
      const run = lastRun?.run;
      if (run !== undefined) then((remembered) => ({ ...remembered, failedRun: run }));
    },
    waitForPending: () => Promise.resolve(),
    flush: async (hurry) => {
      if (!hurry && lastRun !== undefined)
        then(async (remembered) => {
          snapshot = await discoverCluster(site);
          machines = await readMachineConditions(site, snapshot);
          coming = await readNextRunForecast(site, snapshot);
          return markRemovedMachines(addClusterStateToHistory(remembered, snapshot), site, snapshot);
        });
      await finishesWithinTimeout(clock, hurry ? shutdownTimeoutMs : 2 * 60_000, work);
    },
  };
}

function isUpgradeRunning(state: RunState | undefined): boolean {
  if (state?.phase !== 'running') return false;
  return [...state.steps.values()].some(({ step, status }) => status === 'in-flight' && getShortStepKind(step.kind) === 'upgrade');
}

/** Figures of now, outside of the process that carries a run. */
export async function collectCurrentMetrics(site: Runtime, carried: boolean): Promise<ClusterMetrics> {
  const { store } = site.ports;
  let remembered = await readMetricsHistory(store);
  let lastRun: RunState | undefined;
  for (const run of (await listRuns(store)).slice(-20)) {
    const read = await readRun(store, run);
    if (!read.readable) continue;
    lastRun = read.state;
    remembered = addRunToHistory(remembered, read.state);
  }
  const snapshot = await discoverCluster(site);
  remembered = markRemovedMachines(addClusterStateToHistory(remembered, snapshot), site, snapshot);
  // A process that works on a run remembers for itself.
  if (!carried) await writeMetricsHistory(store, remembered);
  const machines = await readMachineConditions(site, snapshot);
  const coming = await readNextRunForecast(site, snapshot);
  const about = { version: site.version, web: site.config.web_address, machines, snapshot, carried };
  return buildMetrics(remembered, { ...about, ...omitUndefined({ lastRun, coming }) });
}

/** The same figures with what the run does now: the nodes may have been looked at a while ago. */
export async function refreshRunMetrics(
  { lastRun, ...figures }: ClusterMetrics,
  store: StateStore,
  carried: boolean,
): Promise<ClusterMetrics> {
  const run = carried ? (await listRuns(store)).at(-1) : undefined;
  const read = run === undefined ? undefined : await readRun(store, run);
  if (read?.readable === true) return { ...figures, lastRun: buildRunMetrics(read.state, true) };
  return lastRun === undefined ? figures : { ...figures, lastRun: { ...lastRun, apt: [] } };
}

/** Nothing if the timer is not known. */
async function readNextRunForecast(site: Runtime, seen: ClusterState): Promise<NextRunForecast | undefined> {
  const own: HostShell = { shell: site.ports.shell, host: { name: seen.ownNode, own: true } };
  const [timer, hold] = await Promise.all([tryQuery(own, isTimerActiveQuery), readClusterHold(own, site.ports.clock)]);
  return timer.known ? forecastNextRun(site, seen, timer.value && hold === undefined) : undefined;
}

/** Guests that the configuration does not name belong to others: they are looked into only on request. */
async function readMachineConditions(site: Runtime, seen: ClusterState): Promise<readonly MachinePatchStatus[]> {
  const { config } = site;
  const all = config.metrics.all_guests && seen.guests.known ? seen.guests.value : [];
  const others = all.filter((guest) => !guest.template && !isGuestConfiguredForPatching(config, guest)).map(({ vmid }) => vmid);
  const [named, listed] = await Promise.all([
    readMachinePatchStatuses(site, seen),
    others.length === 0 ? [] : listGuestsWithUpdates(site, seen, others),
  ]);
  return [
    ...named,
    ...listed.flatMap((guest): readonly MachinePatchStatus[] => {
      const { pending: packages, security, restartDue } = guest;
      if (packages === undefined) return [];
      return [
        { machine: formatGuestTitle(guest), stage: 'guests', packages, ...omitUndefined({ security, restartDue }), restartLeft: true },
      ];
    }),
  ];
}
