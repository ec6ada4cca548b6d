/** These steps verify that the exporter serves metrics and that Prometheus scrapes it. */
import { runQuery } from '../../../clients/core/query.ts';
import { unitLogQuery } from '../../../clients/linux/systemd/systemd.ts';
import { getExporterPackageName } from '../../../model/packages/exporter.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { PerRunState } from '../../../engine/context/per-run-state.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { StepProbeResult, MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { getPrometheusConfig } from '../../../config/sections/exporters.ts';
import { findExporterProblem, type ExporterState } from '../exporter-state.ts';
import {
  findPrometheusScrapeProblem,
  getExporterEndpoint,
  findTargetsOfExporter,
  readPrometheusTargets,
  type ExporterEndpoint,
} from '../scrape-status.ts';
import { resolveHostAndReadExporterState, type ExporterWithHostShell } from './locate.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';

const about = { deadlineKeys: ['maintenance'], attempts: 'other', work: 'waiting for healthy nodes' } as const;
/** Verification gives up once it has seen the same problem for this long, because the problem is then unlikely to go away. */
const giveUpAfterMs = 60_000;
/** The exporter has to keep working for this long, because a service may crash right after it starts. */
const stableForMs = 5_000;

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /** Stores each verification step's latest result, and the time at which that result first appeared, by step ID. */
    exporterObservations?: Map<string, { readonly what: string; readonly sinceMs: number }>;
  }
}

function getLastObservations({ perRun }: RunContext): NonNullable<PerRunState['exporterObservations']> {
  return (perRun.exporterObservations ??= new Map());
}

function measureUnchangedMs({ id }: MachineStep, what: string, context: RunContext): number {
  const nowMs = context.runtime.ports.clock.elapsed();
  const observations = getLastObservations(context);
  const last = observations.get(id);
  if (last?.what === what) return nowMs - last.sinceMs;
  observations.set(id, { what, sinceMs: nowMs });
  return 0;
}

export const verifyExporterHandler: MachineStepHandler = {
  traits: { ...about, awaited: 'the exporter to respond', usuallyS: 10 },
  pollMs: 2000,
  run: () => Promise.resolve(),
  probe: async (step, _memo, context) => {
    const { hostShell, id, state } = await resolveHostAndReadExporterState(step, context);
    const problem = findExporterProblem(id, state);
    const unchangedMs = measureUnchangedMs(step, problem ?? '', context);
    if (problem === undefined)
      return unchangedMs >= stableForMs
        ? { yes: true }
        : { yes: false, evidence: 'the exporter is responding; checking that it keeps running' };
    // Waiting is pointless for a service in the `failed` state, because systemd will not restart it.
    if (state.service.status !== 'failed' && unchangedMs < giveUpAfterMs) return { yes: false, evidence: problem };
    throw new PauseError('rejoin.deadline', {
      headline: `${step.machine} is not working`,
      evidence: `${problem}${await readLastLogLine(hostShell, id, state)}`,
      advice: rich`on ${id.on}: ${cmd`journalctl -u ${getExporterPackageName(id.kind)}`}`,
    });
  },
  onTimeout: describeExporterTimeout,
};

export function describeExporterTimeout({ machine, exporter }: MachineStep, evidence: string): ReturnType<MachineStepHandler['onTimeout']> {
  const advice =
    exporter === undefined
      ? 'check the exporter service'
      : rich`on ${exporter.on}: ${cmd`systemctl status ${getExporterPackageName(exporter.kind)}`}`;
  return { code: 'rejoin.deadline', reason: { headline: `${machine} is not working`, evidence, advice } };
}

/** Matches systemd's own log lines, which never say why the program failed. */
const systemdNoisePattern = /^(prometheus-\S+\.service: |Started |Starting |Stopping |Stopped |Failed to start |-- )/;

/** Returns the exporter's last log line as a suffix for a message, or an empty string if the exporter is running. */
async function readLastLogLine(
  hostShell: ExporterWithHostShell['hostShell'],
  { kind }: ExporterWithHostShell['id'],
  { service }: ExporterState,
): Promise<string> {
  if (service.status === 'running') return '';
  const log = await runQuery(hostShell, unitLogQuery(getExporterPackageName(kind), 50));
  const last = log
    .split('\n')
    .filter((line) => line.trim() !== '' && !systemdNoisePattern.test(line))
    .at(-1);
  return last === undefined ? '' : `: ${last.trim()}`;
}

export const verifyPrometheusScrapeHandler: MachineStepHandler = {
  traits: { ...about, awaited: 'Prometheus to scrape the exporter', usuallyS: 60 },
  pollMs: 5000,
  remember: async (step, context) => {
    const { id, state } = await resolveHostAndReadExporterState(step, context);
    const targets = await readPrometheusTargets(context.runtime);
    // The current scrape timestamps are saved, so that a later scrape can be recognized by a different timestamp. This works even if the
    // clock of Prometheus differs from the local clock.
    return {
      before:
        'all' in targets ? findTargetsOfExporter(getEndpoint(id, state, context), targets.all).map(({ lastScrape }) => lastScrape) : [],
    };
  },
  run: () => Promise.resolve(),
  probe: async (step, memo, context): Promise<StepProbeResult> => {
    const { id, state } = await resolveHostAndReadExporterState(step, context);
    const targets = await readPrometheusTargets(context.runtime);
    if ('why' in targets) {
      if (measureUnchangedMs(step, 'silent', context) < giveUpAfterMs) return { yes: false, evidence: targets.why };
      return succeedWithWarning(
        step,
        targets.why,
        rich`check that Prometheus is running, then: ${cmd`proxroll plan --stage exporters`}`,
        context,
      );
    }
    const endpoint = getEndpoint(id, state, context);
    const ownTargets = findTargetsOfExporter(endpoint, targets.all);
    const before = memo['before'] as readonly string[];
    const scrapedSince = ownTargets.filter(({ lastScrape, health }) => health !== 'unknown' && !before.includes(lastScrape));
    const problem = findPrometheusScrapeProblem(endpoint, ownTargets.length === 0 ? ownTargets : scrapedSince);
    if (problem === undefined) return { yes: true, detail: 'up in Prometheus' };
    if (ownTargets.length === 0) return succeedWithWarning(step, problem.why, problem.remedy ?? '', context);
    if (scrapedSince.length === 0) return { yes: false, evidence: 'Prometheus has not scraped the exporter since the change' };
    if (measureUnchangedMs(step, 'down', context) < giveUpAfterMs) return { yes: false, evidence: problem.why };
    throw new PauseError('rejoin.deadline', {
      headline: `${step.machine} is not reachable from Prometheus`,
      evidence: problem.why,
      advice: problem.remedy ?? '',
    });
  },
  onTimeout: (step, evidence) => {
    const { reason } = describeExporterTimeout(step, evidence);
    return { code: 'host.silent', reason: { ...reason, headline: `could not confirm that Prometheus scrapes ${step.machine}` } };
  },
};

function getEndpoint(id: ExporterWithHostShell['id'], state: ExporterState, { runtime, hosts }: RunContext): ExporterEndpoint {
  return getExporterEndpoint(id, state, getPrometheusConfig(runtime.config)?.server ?? '', hosts.own);
}

/** A problem on the Prometheus side is only a warning, because the exporter itself works. */
async function succeedWithWarning(
  { machine }: MachineStep,
  headline: string,
  advice: RichText,
  context: RunContext,
): Promise<StepProbeResult> {
  await context.record({ type: 'warned', subject: machine, headline, advice });
  return { yes: true, detail: 'not scraped by Prometheus yet' };
}
