/** Records what is running on a machine before anything changes, and verifies afterwards that it is all running again. */
import type { HostShell } from '../../../clients/core/command.ts';
import {
  dockerContainersQuery,
  enabledServicesQuery,
  filterEnabledServices,
  listeningPortsQuery,
  dataFileSystemMountsQuery,
  globalIpAddressesQuery,
  podmanContainersQuery,
  runningServicesQuery,
  bootAndInitStartIdQuery,
} from '../../../clients/linux/os-facts.ts';
import {
  mountsExpectedAfterBootQuery,
  processServicesQuery,
  autostartContainersQuery,
  getContainerServiceName,
  isSwarmTask,
  swarmNodeCountQuery,
  listAutostartedItems,
  listFailedEnabledUnits,
  buildAutostartKey,
  type AutostartFacts,
} from '../clients/autostart.ts';
import { guestStatusQuery } from '../../../clients/proxmox/guests/qm-pct.ts';
import { netstatListenersQuery, openrcEnabledServicesQuery, openrcStartedServicesQuery } from '../clients/openrc.ts';
import { runQuery, runQueryList, runQueries } from '../../../clients/core/query.ts';
import { failedUnitsQuery } from '../../../clients/linux/systemd.ts';
import { unattendedUpgradesService } from '../../../clients/apt/unattended-upgrades.ts';
import { assessMachineDowntime } from '../../../gates/disruption.ts';
import { pluralize } from '../../../model/text/format.ts';
import { PauseError, type PauseReason } from '../../../model/run/pause.ts';
import { knownValue, mapQueryResult, valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import { pauseOnTimeout, type StepProbeResult, type MachineStepHandler } from '../../../engine/steps/step-handler.ts';
import { getSiblingStepId } from '../../../engine/steps/step-ids.ts';
import { UnreadableStateError } from '../../../engine/steps/transient-errors.ts';
import { getMachineTurnSteps } from '../../../engine/machines/turn-steps.ts';
import { getStepMemo } from '../../../engine/journal/run-state.ts';
import { listPassingServiceChecks, getConfiguredServiceChecks, readAlternativeDnsServers, isDnsServer } from './service-probes.ts';
import { defineMachineStep, getGuestNodeShell } from '../steps/define-step.ts';
import { createPerRunState } from '../../../engine/per-run-state.ts';

/** What is running on a machine, as lists of names under keys such as `services` or `ports`. A list that could not be read is absent. */
export interface MachineBaseline {
  readonly [what: string]: readonly string[];
}

/** Additional lists, such as a backup server's datastores, that a stage compares before and after patching. */
export interface ExtraMachineBaselineChecks {
  read(step: MachineStep, context: RunContext): Promise<MachineBaseline>;
  /** Maps the key of each list to a function that formats the message for an item that has disappeared. */
  readonly missing: Readonly<Record<string, (name: string) => string>>;
}

const noExtraChecks: ExtraMachineBaselineChecks = { read: () => Promise.resolve({}), missing: {} };

const baselineQueries = {
  running: runningServicesQuery,
  enabled: enabledServicesQuery,
  started: openrcStartedServicesQuery,
  runlevels: openrcEnabledServicesQuery,
  listeners: listeningPortsQuery,
  plainListeners: netstatListenersQuery,
  mounts: dataFileSystemMountsQuery,
  docker: dockerContainersQuery,
  podman: podmanContainersQuery,
  failed: failedUnitsQuery,
  addresses: globalIpAddressesQuery,
  start: bootAndInitStartIdQuery,
};

/** @param isFirstReading True for the reading before the upgrade, which also records what starts automatically at boot. */
async function readBaseline(
  step: MachineStep,
  context: RunContext,
  extra: ExtraMachineBaselineChecks,
  isFirstReading: boolean,
): Promise<MachineBaseline> {
  const hostShell = getHostShell(context, step.node);
  const {
    listeners: withPrograms,
    plainListeners,
    docker,
    podman,
    running,
    enabled: allEnabled,
    started,
    runlevels,
    start,
    ...facts
  } = await runQueries(hostShell, baselineQueries);
  // Every Linux system has a boot ID. If even that cannot be read, the other queries have failed too, and the baseline would be empty.
  if (isFirstReading && !start.known) throw new UnreadableStateError(start.why);
  const removedService = context.runtime.config.unattended_upgrades === 'remove' ? unattendedUpgradesService : undefined;
  const enabled = mapQueryResult(allEnabled, (all) => all.filter((name) => name !== removedService));
  // Systems without systemd or `ss` fall back to OpenRC and `netstat`.
  const services =
    running.known && enabled.known
      ? knownValue(filterEnabledServices(running.value, enabled.value))
      : keepRunlevelServices(started, runlevels);
  const listeners = withPrograms.known ? withPrograms : plainListeners;
  const ports = mapQueryResult(listeners, (all) => all.map(({ place }) => place));
  const programs = mapQueryResult(listeners, (all) => all.map(({ program = '' }) => program));
  // The `docker` command may be an alias for Podman, so duplicates are removed.
  const names = docker.known && podman.known ? knownValue([...new Set([...docker.value, ...podman.value])].sort()) : docker;
  const containers = mapQueryResult(names, (all) => [...new Set(all.map(getContainerServiceName))]);
  const lists = Object.entries({ ...facts, start: mapQueryResult(start, (value) => [value]), services, ports, programs, containers });
  const answers = await listPassingServiceChecks(
    step,
    { addresses: valueOrDefault(facts.addresses, []), ports: valueOrDefault(ports, []) },
    context,
  );
  const readable = Object.fromEntries(lists.flatMap(([what, result]) => (result.known ? [[what, result.value]] : [])));
  const lasting = isFirstReading
    ? listAutostartedItems({
        enabled: valueOrDefault(enabled, []),
        listeners: valueOrDefault(listeners, []),
        mounts: valueOrDefault(facts.mounts, []),
        ...(await readAutostartFacts(
          hostShell,
          { docker: valueOrDefault(docker, []), podman: valueOrDefault(podman, []) },
          valueOrDefault(enabled, []),
        )),
      })
    : listFailedEnabledUnits(valueOrDefault(facts.failed, []), valueOrDefault(enabled, [])).map((name) =>
        buildAutostartKey('failed', name),
      );
  return { ...readable, answers, lasting, ...(await extra.read(step, context)) };
}

/**
 * Keeps the OpenRC services that belong to a runlevel. Services that were started by hand are not expected to come back after a restart.
 */
function keepRunlevelServices(
  started: QueryResult<readonly string[]>,
  runlevels: QueryResult<readonly string[]>,
): QueryResult<readonly string[]> {
  return started.known && runlevels.known ? knownValue(started.value.filter((name) => runlevels.value.includes(name))) : started;
}

async function readAutostartFacts(
  hostShell: HostShell,
  { docker, podman }: Readonly<Record<'docker' | 'podman', readonly string[]>>,
  enabled: readonly string[],
): Promise<Pick<AutostartFacts, 'owners' | 'mountedAtBoot' | 'containers' | 'restarted' | 'isSwarmAlone'>> {
  // Podman has no daemon, so its containers start at boot only if this service is enabled.
  const ofPodman = enabled.includes('podman-restart.service') ? podman : [];
  const { owners, mountedAtBoot } = await runQueries(hostShell, {
    owners: processServicesQuery,
    mountedAtBoot: mountsExpectedAfterBootQuery,
  });
  const restarted = await runQueryList(hostShell, [
    ...(docker.length === 0 ? [] : [autostartContainersQuery('docker', docker)]),
    ...(ofPodman.length === 0 ? [] : [autostartContainersQuery('podman', ofPodman)]),
  ]);
  return {
    owners: valueOrDefault(owners, []),
    mountedAtBoot: valueOrDefault(mountedAtBoot, []),
    containers: [...docker, ...podman],
    restarted: restarted.flatMap((names) => valueOrDefault(names, [])),
    isSwarmAlone: docker.some(isSwarmTask) && valueOrDefault((await runQueries(hostShell, { nodes: swarmNodeCountQuery })).nodes, 0) === 1,
  };
}

/** Returns the steps that record a machine's baseline and compare the machine with it. */
export function createMachineBaselineHandlers(extra = noExtraChecks): Readonly<Record<'look' | 'precheck' | 'prove', MachineStepHandler>> {
  return {
    look: createRecordBaselineHandler(extra),
    precheck: compareWithBaseline(extra, finishTurnNow),
    prove: compareWithBaseline(extra, failTurn),
  };
}

/**
 * Returns the guest's Proxmox lock, such as `backup`, if it has one.
 *
 * @throws UnreadableStateError, CommandFailedError, UnparsableOutputError, ShellError
 */
async function readGuestLock(step: MachineStep, context: RunContext): Promise<string | undefined> {
  if (step.guest === undefined) return undefined;
  const { hostShell, guest } = getGuestNodeShell(step, context);
  const status = await runQuery(hostShell, guestStatusQuery(guest));
  if (status.kind === 'not-here') throw new UnreadableStateError(`${step.node} is migrating to another node`);
  return status.lock;
}

/** Creates the step that records the baseline. The step then waits until the guest is not locked, for example by a backup. */
const createRecordBaselineHandler = (extra: ExtraMachineBaselineChecks) =>
  defineMachineStep(
    {
      deadlineKeys: ['drain'],
      attempts: 'other',
      awaited: 'other tasks on the guest to finish',
      usuallyS: 5,
      work: 'settings of the cluster',
    },
    {
      remember: (step, context) => readBaseline(step, context, extra, true),
      run: () => Promise.resolve(),
      probe: async (step, before: MachineBaseline, context) => {
        const { services = [], ports = [], containers = [], answers = [], addresses = [] } = before;
        const lock = await readGuestLock(step, context);
        if (lock !== undefined) return { yes: false, seen: `${step.node} is locked (${lock})` };
        // Before a DNS server is upgraded, another name server must be responding, because the upgrade may restart the DNS service.
        const verdict = assessMachineDowntime(isDnsServer({ ports }) ? [await readAlternativeDnsServers(addresses, context)] : []);
        if (verdict.kind !== 'proceed') return { yes: false, seen: verdict.why };
        const failing = getConfiguredServiceChecks(step, context.runtime).filter(({ text }) => !answers.includes(text));
        for (const { text } of failing)
          await context.record({
            type: 'warned',
            subject: step.node,
            what: `the check ${text} was already failing before the upgrade`,
            next: 'check the service, or correct the check in the configuration',
          });
        const also = containers.length === 0 ? '' : `, ${pluralize(containers.length, 'container')}`;
        return { yes: true, detail: `${pluralize(services.length, 'service')}, ${pluralize(ports.length, 'port')}${also}` };
      },
      pollMs: 2000,
      onTimeout: pauseOnTimeout('check.blocked', (node) => `${node} cannot be patched now`, 'once that is resolved: proxroll run'),
    },
  );

const missingItemMessages: Readonly<Record<string, (name: string, before: MachineBaseline) => string>> = {
  services: (name) => `service ${name} is not running`,
  ports: (name, { ports = [], programs = [] }) => {
    const program = programs[ports.indexOf(name)] ?? '';
    return `port ${name}${program === '' ? '' : ` (${program})`} is no longer open`;
  },
  mounts: (name) => `${name} is no longer mounted`,
  containers: (name) => `container ${name} is not running`,
  answers: (name) => `${name} does not respond`,
};

export interface MachineBaselineDifference {
  /** Messages about items that should have started automatically but are missing or have failed. */
  readonly regressions: readonly string[];
  /** Problems that a rollback would not fix: lists that can no longer be read, and hardware faults such as a failing disk. */
  readonly beyondRollback: readonly string[];
  /** Messages about missing items that were transient or had been started by hand. */
  readonly notAutostarted: readonly string[];
}

const hardwareLists: readonly string[] = ['disks'];
/** A missing port, mount or container counts as a regression only if it is set up to start automatically at boot. */
const autostartOnlyLists: readonly string[] = ['ports', 'mounts', 'containers'];

/** Returns what has disappeared or failed since the baseline was recorded. */
export function diffMachineBaselines(
  before: MachineBaseline,
  current: MachineBaseline,
  extra: ExtraMachineBaselineChecks['missing'] = {},
): MachineBaselineDifference {
  const counts = (what: string, name: string): boolean | 'not-undone' => {
    if (hardwareLists.includes(what)) return 'not-undone';
    return !autostartOnlyLists.includes(what) || before['lasting']?.includes(buildAutostartKey(what, name)) === true;
  };
  const messages = { ...missingItemMessages, ...extra };
  const lost = Object.entries(messages).flatMap(([what, format]) =>
    current[what] === undefined
      ? []
      : (before[what] ?? [])
          .filter((name) => current[what]?.includes(name) === false)
          .map((name) => ({ counts: counts(what, name), text: format(name, before) })),
  );
  const since = (what: string) => (current[what] ?? []).filter((name) => before[what]?.includes(name) === false);
  const failed = since('failed').map((name) => {
    return { counts: current['lasting']?.includes(buildAutostartKey('failed', name)) === true, text: `${name} has failed` };
  });
  const unreadable = Object.keys(messages).flatMap((what) =>
    before[what] !== undefined && current[what] === undefined ? [`the list of ${what} can no longer be read`] : [],
  );
  const all = [...lost, ...failed, ...since('troubles').map((text) => ({ counts: true, text }))];
  return {
    regressions: all.flatMap(({ counts: is, text }) => (is === true ? [text] : [])),
    beyondRollback: [...unreadable, ...all.flatMap(({ counts: is, text }) => (is === 'not-undone' ? [text] : []))],
    notAutostarted: all.flatMap(({ counts: is, text }) => (is === false ? [text] : [])),
  };
}

/**
 * Stores, for each verification step, the problems it last saw and since when. A good result must last for a while, because a service may
 * crash right after it starts. A bad result that lasts long enough ends the wait.
 */
const lastObservations = createPerRunState(() => new Map<string, { readonly worse: string; readonly sinceMs: number }>());
const stableForMs = 10_000;
/** Ports and containers may take longer to come up than their service. */
const giveUpAfterMs = { service: 60_000, other: 3 * 60_000 };

/** Decides what happens to a machine that does not return to its baseline. */
type OnDifference = (step: MachineStep, difference: MachineBaselineDifference, context: RunContext) => Promise<StepProbeResult>;

const failTurn: OnDifference = (step, difference) => {
  const code = difference.regressions.length === 0 ? 'check.blocked' : 'rejoin.deadline';
  return Promise.reject(new PauseError(code, describeRegression(step, describeDamage(difference))));
};

/**
 * Handles a guest that is unhealthy after its upgrade and was going to restart when its node reboots. A restart may repair the guest, so
 * its remaining steps run now.
 */
const finishTurnNow: OnDifference = async ({ node }, difference, context) => {
  await context.record({ type: 'steps.planned', wave: `after:${node}`, steps: getMachineTurnSteps(node, context.state()).rest });
  return { yes: true, detail: `${describeDamage(difference)}, so it is restarted now instead of with its node` };
};

function describeDamage({ regressions: worse, beyondRollback: notUndone }: MachineBaselineDifference): string {
  return [...worse, ...notUndone].join('; ');
}

const compareWithBaseline = (extra: ExtraMachineBaselineChecks, onDifference: OnDifference) =>
  defineMachineStep(
    {
      deadlineKeys: ['rejoin'],
      attempts: 'other',
      awaited: 'all services to come back',
      usuallyS: 15,
      work: 'waiting for healthy nodes',
    },
    {
      run: () => Promise.resolve(),
      probe: async (step, _memo, context) => {
        const { clock } = context.runtime.ports;
        const { steps } = context.state();
        const before = (getStepMemo(context.state(), getSiblingStepId(step, 'look')) ?? {}) as MachineBaseline;
        const current = await readBaseline(step, context, extra, false);
        const difference = diffMachineBaselines(before, current, extra.missing);
        const damage = describeDamage(difference);
        const isDown = (before['services'] ?? []).some((name) => current['services']?.includes(name) === false);
        const observations = lastObservations(context);
        // The key includes the step's start time, so that the check after a rollback gets the full timeout again.
        const begun = steps.get(step.id);
        const key = `${step.id} ${begun?.status === 'in-flight' ? begun.startedAtMs : 0}`;
        if (observations.get(key)?.worse !== damage) observations.set(key, { worse: damage, sinceMs: clock.elapsed() });
        const unchangedMs = clock.elapsed() - (observations.get(key)?.sinceMs ?? 0);
        if (damage === '' && unchangedMs < stableForMs) return { yes: false, seen: 'all services are back; checking that they stay up' };
        if (damage === '') {
          await warnOfNotAutostarted(step, difference.notAutostarted, context);
          return { yes: true };
        }
        if (unchangedMs >= (isDown ? giveUpAfterMs.service : giveUpAfterMs.other)) return onDifference(step, difference, context);
        return { yes: false, seen: damage };
      },
      pollMs: 2000,
      onTimeout: (step, seen) => ({ code: 'rejoin.deadline', reason: describeRegression(step, seen) }),
    },
  );

async function warnOfNotAutostarted({ node }: MachineStep, gone: readonly string[], context: RunContext): Promise<void> {
  if (gone.length === 0) return;
  const what = `these items are not set to start at boot and did not come back: ${gone.join('; ')}`;
  await context.record({ type: 'warned', subject: node, what, next: 'start them by hand if you need them' });
}

function describeRegression({ node }: MachineStep, seen: string): PauseReason {
  return {
    what: `${node} was patched, but is not working as it did before`,
    seen,
    next: 'check the log on the machine: journalctl -b -p err',
  };
}
