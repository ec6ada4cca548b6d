/**
 * This stage installs, configures and verifies Prometheus exporters after all other stages. Later updates reach an exporter with its
 * machine's packages.
 */
import { applianceMarkerFilesQuery, detectAppliance, osReleaseQuery } from '../../clients/linux/os-facts.ts';
import { holdFilesQuery } from '../../clients/linux/host.ts';
import { runQueries } from '../../clients/core/query.ts';
import { getPrometheusConfig } from '../../config/sections/exporters.ts';
import { exporterNames, getExporterPackageName, type ExporterName } from '../../model/packages/exporter.ts';
import { findActiveHold } from '../../model/cluster/hold.ts';
import { nodeUpToDateReason, type SkippedMachine, type SkipReason } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { ExporterRef, MachineStep } from '../../model/plan/step.ts';
import { ShellError } from '../../ports/shell.ts';
import { createMachineStep, type MachineStepHandler } from '../../engine/run-context.ts';
import { catchAsSkipReason } from '../../engine/steps/failures.ts';
import type { Runtime, PlannedMachine, MachineStage } from '../../engine/runtime.ts';
import {
  readExporterState,
  getExporterFilesToWrite,
  runsWithConfiguredFlags,
  findExporterProblem,
  formatExporterListenAddress,
  exporterSetupQueries,
  findExporterPortConflict,
  textfileDirectoryFlag,
  toExporterSetup,
  getDesiredExporterFlags,
  type ExporterState,
} from './exporter-state.ts';
import { resolveExporterHosts, type ExporterHost } from './exporter-hosts.ts';
import { findScrapeProblem, getExporterEndpoint, readPrometheusTargets, type PrometheusTargetList } from './scrape-status.ts';
import { installExporterHandler, refreshExporterListsHandler, formatPortConflictFix } from './steps/install.ts';
import { verifyExporterHandler, verifyScrapeHandler } from './steps/verify.ts';
import { configureExporterHandler } from './steps/configure.ts';
import { restoreExporterSettingsHandler, disableExporterHandler, planExporterUndo } from './steps/undo.ts';

const name = 'exporters';
const steps = {
  refresh: refreshExporterListsHandler,
  install: installExporterHandler,
  settings: configureExporterHandler,
  prove: verifyExporterHandler,
  scrape: verifyScrapeHandler,
  'put-back': restoreExporterSettingsHandler,
  'switch-off': disableExporterHandler,
};

interface DiscoveredExporter {
  /** The exporter's turn needs a title of its own, because its machine may have a turn in the same run. */
  readonly title: string;
  readonly wave: number;
  readonly found: SkipReason | { readonly place: ExporterHost; readonly id: ExporterRef; readonly now: ExporterState };
}

function formatExporterTitle(kind: ExporterName, { title }: Pick<ExporterHost, 'title'>): string {
  return `${kind} exporter on ${title}`;
}

async function discoverExporters(site: Runtime, seen: ClusterState): Promise<readonly DiscoveredExporter[]> {
  const looked = exporterNames.flatMap((kind, wave) =>
    resolveExporterHosts(site.config.exporters[kind]?.on ?? [], site.config, seen).map(async (place): Promise<DiscoveredExporter> => {
      const title = formatExporterTitle(kind, place);
      const found = 'why' in place ? place : await catchAsSkipReason(title, site, () => discoverExporter(kind, place, site));
      return { title, wave, found };
    }),
  );
  return Promise.all(looked);
}

async function discoverExporter(kind: ExporterName, place: ExporterHost, { ports, config }: Runtime): Promise<DiscoveredExporter['found']> {
  const on = { shell: ports.shell, host: place.host };
  try {
    const { system, marks, hold, ...rest } = await runQueries(on, {
      system: osReleaseQuery,
      marks: applianceMarkerFilesQuery,
      hold: holdFilesQuery(place.holdPaths),
      ...exporterSetupQueries(kind),
    });
    if (!system.known) return { why: `which system it runs is not known: ${system.why}` };
    const { family, name: called } = system.value;
    if (!family.includes('debian'))
      return { why: `it runs ${called}, and only packages of Debian are installed`, lift: 'install it by hand' };
    const appliance = detectAppliance(system.value, marks.known ? marks.value : []);
    if (appliance === 'TrueNAS') return { why: `it is ${appliance}, which has its own way of updating`, lift: 'see what it offers itself' };
    if (!hold.known) return { why: hold.why };
    const held = findActiveHold(hold.value, ports.clock.now());
    if (held !== 'none') return { why: `held by ${held.path} on it`, lift: 'remove that file' };
    const there = toExporterSetup(rest);
    if (!there.known) return { why: there.why };
    const flags = getDesiredExporterFlags(kind, place.host.own, config, there.value);
    if (isReason(flags)) return flags;
    const id = { kind, on: place.title, name: place.name, flags };
    const now = await readExporterState(on, id, there.value);
    return now.known ? (findBlocker(id, now.value) ?? { place, id, now: now.value }) : { why: now.why };
  } catch (error) {
    if (error instanceof ShellError) return { why: `cannot connect: ${error.detail}` };
    throw error;
  }
}

function isReason(found: SkipReason | ExporterRef['flags']): found is SkipReason {
  return 'why' in found;
}

/** Returns a problem that only the administrator can fix. */
function findBlocker(id: ExporterRef, now: ExporterState): SkipReason | undefined {
  const { kind, on } = id;
  if (now.service.starts === 'masked')
    return { why: 'its service is masked', lift: `on ${on}: systemctl unmask ${getExporterPackageName(kind)}` };
  const other = findExporterPortConflict(id, now);
  return other === undefined
    ? undefined
    : { why: `${formatExporterListenAddress(kind, id.flags, now)} is taken by ${other}`, lift: formatPortConflictFix(kind) };
}

/** Returns an empty list if the exporter needs no change. */
function listPlannedChanges(id: ExporterRef, now: ExporterState): readonly string[] {
  const { kind, flags } = id;
  const where = `on ${formatExporterListenAddress(kind, flags, now)}`;
  if (now.package.is !== 'whole') return [`${getExporterPackageName(kind)}, ${where}`];
  const due =
    Object.keys(getExporterFilesToWrite(id, now)).length > 0 ||
    !runsWithConfiguredFlags(now.defaults ?? '', now.commandLine) ||
    now.service.starts !== 'yes';
  const folder = flags[textfileDirectoryFlag];
  const missing = findExporterProblem(id, now);
  if (due) return [`settings: ${where}${folder === undefined ? '' : `, with the metrics in ${folder}`}`];
  return missing === undefined ? [] : [`start, because ${missing}`];
}

function planExporter(
  { title, wave }: DiscoveredExporter,
  { place, id, now }: Exclude<DiscoveredExporter['found'], SkipReason>,
  asksPrometheus: boolean,
): PlannedMachine {
  const step = (word: keyof typeof steps, why: string): MachineStep => {
    const handler: MachineStepHandler = steps[word];
    const { guest } = place;
    return { ...createMachineStep(name, title, word, handler, why), exporter: id, ...(guest === undefined ? {} : { guest }) };
  };
  const isNew = now.package.is !== 'whole';
  return {
    stage: name,
    node: title,
    // Each kind of exporter has its own wave, so that a machine never runs two installations at once.
    wave,
    steps: [
      ...(isNew ? [step('refresh', 'to see which packages there are'), step('install', 'it is not there yet')] : []),
      step('settings', `it must listen on ${formatExporterListenAddress(id.kind, id.flags, now)}`),
      step('prove', 'checking that the exporter answers'),
      ...(asksPrometheus ? [step('scrape', 'checking that Prometheus gets its metrics')] : []),
    ],
    gets: listPlannedChanges(id, now),
  };
}

/** An exporter that needs no change is reported as up to date, unless Prometheus fails to scrape it. */
function explainUnchanged(
  { id, now }: Exclude<DiscoveredExporter['found'], SkipReason>,
  targets: PrometheusTargetList | SkipReason | undefined,
  seen: ClusterState,
): SkipReason {
  if (targets === undefined) return { why: nodeUpToDateReason };
  if ('why' in targets) return targets;
  return findScrapeProblem(getExporterEndpoint(id, now, targets.server, seen.ownNode), targets.all) ?? { why: nodeUpToDateReason };
}

export const exportersStage: MachineStage = {
  name,
  steps,
  plan: async (site, seen) => {
    if (Object.keys(site.config.exporters).length === 0) return { machines: [], left: [] };
    const asksPrometheus = getPrometheusConfig(site.config) !== undefined;
    const [looked, targets] = await Promise.all([discoverExporters(site, seen), asksPrometheus ? readPrometheusTargets(site) : undefined]);
    const machines: PlannedMachine[] = [];
    const left: SkippedMachine[] = [];
    for (const one of looked) {
      const { title: subject, found } = one;
      const track = await catchAsSkipReason<PlannedMachine | SkipReason>(subject, site, () => {
        if ('why' in found) return found;
        return listPlannedChanges(found.id, found.now).length > 0
          ? planExporter(one, found, asksPrometheus)
          : explainUnchanged(found, targets, seen);
      });
      if ('why' in track) left.push({ ...track, subject });
      else machines.push(track);
    }
    return { machines, left };
  },
  listConfiguredMachines: (config, seen) =>
    seen.guests.known
      ? exporterNames.flatMap((kind) =>
          resolveExporterHosts(config.exporters[kind]?.on ?? [], config, seen).map((place) => formatExporterTitle(kind, place)),
        )
      : undefined,
  readPatchStatus: async (site, seen) =>
    (await discoverExporters(site, seen)).flatMap(({ title: machine, found }) => {
      if ('why' in found) return [];
      const packages = found.now.package.is === 'whole' ? 0 : 1;
      return [{ machine, stage: name, packages, security: 0, restartDue: false }];
    }),
  // A machine whose own turn has failed gets no exporter.
  findSkipReason: ({ steps: [first] }, context) => {
    const on = first?.exporter?.on;
    const isLost = context.state().nodesDone.some(({ node, failed }) => node === on && failed === true);
    return isLost ? `${on ?? ''} failed; next: fix it, then: proxroll run --stage ${name}` : undefined;
  },
  undo: (step, failure, context) => planExporterUndo(step, failure, context, steps),
};
