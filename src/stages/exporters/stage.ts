/**
 * This stage installs, configures and verifies Prometheus exporters, and runs after all other stages. Installed exporters are not upgraded
 * here, because their packages are upgraded when their machines are patched.
 */
import { osReleaseQuery } from '../../clients/linux/os-facts.ts';
import { applianceDetectionFilesQuery, detectVendorApplianceName } from '../../clients/linux/appliance-detection.ts';
import { holdFilesQuery } from '../../clients/linux/host.ts';
import { runQueries } from '../../clients/core/query.ts';
import { getPrometheusConfig } from '../../config/sections/exporters.ts';
import { exporterNames, getExporterPackageName, type ExporterName } from '../../model/packages/exporter.ts';
import { findActiveHold } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { noUpdatesSkipReason, type SkippedMachine, type SkipReason } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { ExporterRef, MachineStep } from '../../model/plan/step.ts';
import { ShellError } from '../../ports/shell.ts';
import { createMachineStep, type MachineStepHandler, type MachineStepHandlers } from '../../engine/context/step-handler.ts';
import { runOrReturnSkipReason } from '../../engine/errors/failures.ts';
import type { Runtime, PlannedMachine, MachinePatchStage } from '../../engine/context/runtime.ts';
import {
  readExporterState,
  getExporterFilesToWrite,
  exporterRunsWithConfiguredFlags,
  findExporterProblem,
  formatExporterListenAddress,
  exporterInstallationQueries,
  findExporterPortConflict,
  textfileDirectoryFlag,
  toExporterInstallationState,
  getDesiredExporterFlags,
  type ExporterState,
} from './exporter-state.ts';
import { resolveExporterHosts, type ExporterHost } from './exporter-hosts.ts';
import { findPrometheusScrapeProblem, getExporterEndpoint, readPrometheusTargets, type PrometheusTargetList } from './scrape-status.ts';
import { installExporterHandler, refreshExporterPackageListsHandler, formatExporterPortConflictHint } from './steps/install.ts';
import { verifyExporterHandler, verifyPrometheusScrapeHandler } from './steps/verify.ts';
import { configureExporterHandler } from './steps/configure.ts';
import { restoreExporterSettingsHandler, disableExporterHandler, planExporterUndo } from './steps/undo.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

const name = 'exporters';
const steps = {
  refresh: refreshExporterPackageListsHandler,
  install: installExporterHandler,
  settings: configureExporterHandler,
  prove: verifyExporterHandler,
  scrape: verifyPrometheusScrapeHandler,
  'put-back': restoreExporterSettingsHandler,
  'switch-off': disableExporterHandler,
} satisfies MachineStepHandlers;

interface DiscoveredExporter {
  /**
   * The exporter's title in reports, such as `node exporter on pve1`. The machine's own title cannot be used, because the same run may also
   * patch that machine.
   */
  readonly title: string;
  readonly wave: number;
  readonly found: SkipReason | { readonly exporterHost: ExporterHost; readonly id: ExporterRef; readonly state: ExporterState };
}

function formatExporterTitle(kind: ExporterName, { title }: Pick<ExporterHost, 'title'>): string {
  return `${kind} exporter on ${title}`;
}

async function discoverExporters(runtime: Runtime, cluster: ClusterState): Promise<readonly DiscoveredExporter[]> {
  const discovered = exporterNames.flatMap((kind, wave) =>
    resolveExporterHosts(runtime.config.exporters[kind]?.on ?? [], runtime.config, cluster).map(
      async (exporterHost): Promise<DiscoveredExporter> => {
        const title = formatExporterTitle(kind, exporterHost);
        const found =
          'why' in exporterHost
            ? exporterHost
            : await runOrReturnSkipReason(title, runtime, () => discoverExporter(kind, exporterHost, runtime));
        return { title, wave, found };
      },
    ),
  );
  return Promise.all(discovered);
}

async function discoverExporter(
  kind: ExporterName,
  exporterHost: ExporterHost,
  { ports, config }: Runtime,
): Promise<DiscoveredExporter['found']> {
  const hostShell = { shell: ports.shell, host: exporterHost.host };
  try {
    const { system, marks, hold, ...rest } = await runQueries(hostShell, {
      system: osReleaseQuery,
      marks: applianceDetectionFilesQuery,
      hold: holdFilesQuery(exporterHost.holdPaths),
      ...exporterInstallationQueries(kind),
    });
    if (!system.known) return { blocker: 'unreadable', why: `cannot identify the operating system: ${system.why}` };
    const { family, name: called } = system.value;
    if (!family.includes('debian'))
      return {
        why: `it runs ${called}, but proxroll can only install exporters on Debian-based systems`,
        remedy: 'install the exporter by hand',
        isExpected: true,
      };
    const appliance = detectVendorApplianceName(system.value, marks.known ? marks.value : []);
    if (appliance === 'TrueNAS')
      return {
        why: `it runs ${appliance}, which manages its own packages`,
        remedy: 'use its built-in monitoring instead',
        isExpected: true,
      };
    if (!hold.known) return { blocker: 'unreadable', why: hold.why };
    const held = findActiveHold(hold.value, ports.clock.now());
    if (held !== 'none')
      return {
        why: `the machine is on hold because ${held.path} exists`,
        remedy: 'remove that file to let proxroll change the machine again',
        isExpected: true,
      };
    const setup = toExporterInstallationState(rest);
    if (!setup.known) return { blocker: 'unreadable', why: setup.why };
    const flags = getDesiredExporterFlags(kind, exporterHost.host.own, config, setup.value);
    if (isReason(flags)) return flags;
    const id = { kind, on: exporterHost.title, name: exporterHost.name, flags };
    const now = await readExporterState(hostShell, id, setup.value);
    return now.known ? (findBlocker(id, now.value) ?? { exporterHost, id, state: now.value }) : { blocker: 'unreadable', why: now.why };
  } catch (error) {
    if (error instanceof ShellError) return { blocker: 'unreadable', why: `cannot connect: ${error.detail}` };
    throw error;
  }
}

function isReason(found: SkipReason | ExporterRef['flags']): found is SkipReason {
  return 'why' in found;
}

/** Looks for a problem that prevents setting up the exporter and that only the administrator can fix, such as a masked service. */
function findBlocker(id: ExporterRef, state: ExporterState): SkipReason | undefined {
  const { kind, on } = id;
  if (state.service.starts === 'masked')
    return {
      blocker: 'state',
      why: 'the exporter service is masked',
      remedy: rich`on ${on}: ${cmd`systemctl unmask ${getExporterPackageName(kind)}`}`,
    };
  const conflict = findExporterPortConflict(id, state);
  return conflict === undefined
    ? undefined
    : {
        blocker: 'state',
        why: `${formatExporterListenAddress(kind, id.flags, state)} is already in use by ${conflict}`,
        remedy: formatExporterPortConflictHint(kind),
      };
}

/** Describes the changes that the exporter needs. The list is empty if the exporter is already set up correctly. */
function listPlannedChanges(id: ExporterRef, state: ExporterState): readonly string[] {
  const { kind, flags } = id;
  const where = `on ${formatExporterListenAddress(kind, flags, state)}`;
  if (state.package.status !== 'whole') return [`${getExporterPackageName(kind)}, ${where}`];
  const needsConfiguring =
    Object.keys(getExporterFilesToWrite(id, state)).length > 0 ||
    !exporterRunsWithConfiguredFlags(state.defaults ?? '', state.commandLine) ||
    state.service.starts !== 'yes';
  const folder = flags[textfileDirectoryFlag];
  const problem = findExporterProblem(id, state);
  if (needsConfiguring) return [`new settings: listen ${where}${folder === undefined ? '' : `, read metrics from ${folder}`}`];
  return problem === undefined ? [] : [`a service restart, because ${problem}`];
}

function planExporter(
  { title, wave }: DiscoveredExporter,
  { exporterHost, id, state }: Exclude<DiscoveredExporter['found'], SkipReason>,
  hasPrometheus: boolean,
): PlannedMachine {
  const step = (stepWord: keyof typeof steps, why: string): MachineStep => {
    const handler: MachineStepHandler = steps[stepWord];
    const { guest } = exporterHost;
    return { ...createMachineStep(name, title, stepWord, handler, why), exporter: id, ...(guest === undefined ? {} : { guest }) };
  };
  const isNew = state.package.status !== 'whole';
  return {
    stage: name,
    machine: title,
    // Machines in the same wave may be handled in parallel. Each kind of exporter gets a separate wave, so that a machine never runs two
    // installations at once.
    wave,
    steps: [
      ...(isNew ? [step('refresh', 'refreshing the package lists'), step('install', 'the exporter is not installed yet')] : []),
      step('settings', `configuring the exporter to listen on ${formatExporterListenAddress(id.kind, id.flags, state)}`),
      step('prove', 'checking that the exporter responds'),
      ...(hasPrometheus ? [step('scrape', 'checking that Prometheus scrapes the exporter')] : []),
    ],
    plannedWork: listPlannedChanges(id, state),
  };
}

/** An exporter that needs no change is reported as up to date, unless Prometheus fails to scrape it. */
function explainUnchanged(
  { id, state }: Exclude<DiscoveredExporter['found'], SkipReason>,
  targets: PrometheusTargetList | SkipReason | undefined,
  cluster: ClusterState,
): SkipReason {
  if (targets === undefined) return noUpdatesSkipReason;
  if ('why' in targets) return targets;
  return findPrometheusScrapeProblem(getExporterEndpoint(id, state, targets.server, cluster.ownNode), targets.all) ?? noUpdatesSkipReason;
}

export const prometheusExporterSetupStage: MachinePatchStage = {
  name,
  steps,
  plan: async (runtime, cluster) => {
    if (Object.keys(runtime.config.exporters).length === 0) return { machines: [], skippedMachines: [] };
    const hasPrometheus = getPrometheusConfig(runtime.config) !== undefined;
    const [discovered, targets] = await Promise.all([
      discoverExporters(runtime, cluster),
      hasPrometheus ? readPrometheusTargets(runtime) : undefined,
    ]);
    const machines: PlannedMachine[] = [];
    const skipped: SkippedMachine[] = [];
    for (const exporter of discovered) {
      const { title: subject, found } = exporter;
      const planned = await runOrReturnSkipReason<PlannedMachine | SkipReason>(subject, runtime, () => {
        if ('why' in found) return found;
        return listPlannedChanges(found.id, found.state).length > 0
          ? planExporter(exporter, found, hasPrometheus)
          : explainUnchanged(found, targets, cluster);
      });
      if ('why' in planned) skipped.push({ ...planned, subject });
      else machines.push(planned);
    }
    return { machines, skippedMachines: skipped };
  },
  affectsNodes: true,
  listConfiguredMachines: (config, cluster) =>
    cluster.guests.known
      ? exporterNames.flatMap((kind) =>
          resolveExporterHosts(config.exporters[kind]?.on ?? [], config, cluster).map((exporterHost) =>
            formatExporterTitle(kind, exporterHost),
          ),
        )
      : undefined,
  readPatchStatus: async (runtime, cluster) =>
    (await discoverExporters(runtime, cluster)).flatMap(({ title: machine, found }) => {
      if ('why' in found) return [];
      const packages = found.state.package.status === 'whole' ? 0 : 1;
      return [{ machine, stage: name, packages, security: 0, restartDue: false }];
    }),
  // The exporter is skipped if patching its machine failed earlier in this run.
  findSkipReason: ({ steps: [first] }, context) => {
    const on = first?.exporter?.on;
    const hasFailed = context.state().nodesDone.some(({ machine, failed }) => machine === on && failed === true);
    return hasFailed
      ? {
          code: 'turn.skipped',
          headline: `${on ?? ''} failed earlier in this run`,
          advice: rich`fix that machine, then: ${cmd`proxroll run --stage ${name}`}`,
        }
      : undefined;
  },
  undo: (step, failure, context) => planExporterUndo(step, failure, context, steps),
};
