/** Compares what a run says about itself with what it has done. */
import type { ReportClaims } from './report-text.ts';
import type { RunEffects } from './run-effects.ts';

export function listReportMismatches(report: ReportClaims, effects: RunEffects): readonly string[] {
  return [
    ...compareInterruptions(report, effects.interruptions),
    ...compareReboots(report, effects.reboots),
    ...comparePackages(report, effects),
  ];
}

function compareInterruptions(
  { interrupted, possiblyInterrupted, totals }: ReportClaims,
  { caused, happened }: RunEffects['interruptions'],
): readonly string[] {
  return [
    ...[...caused]
      .filter((guest) => !interrupted.includes(guest) && !possiblyInterrupted.includes(guest))
      .map((guest) => `the report omits that ${guest} was interrupted`),
    ...interrupted
      .filter((guest) => !happened.has(guest))
      .map((guest) => `the report says that ${guest} was interrupted, but it kept running`),
    ...(totals.interrupted === interrupted.length
      ? []
      : [`the report counts ${totals.interrupted} interrupted guests, but lists ${interrupted.length}`]),
  ];
}

function compareReboots(report: ReportClaims, { caused, happened }: RunEffects['reboots']): readonly string[] {
  const { rebootedNodes, rebootingNodes, hasRestarted, totals } = report;
  const isNamed = (machine: string): boolean => rebootedNodes.includes(machine) || hasRestarted(machine);
  return [
    ...[...caused].filter((machine) => !isNamed(machine)).map((machine) => `the report omits the reboot of ${machine}`),
    ...rebootedNodes.filter((node) => !happened.has(node)).map((node) => `the report lists a reboot of ${node}, which stayed up`),
    ...rebootingNodes
      .filter((node) => !happened.has(node))
      .map((node) => `the report says that a reboot of ${node} has begun, but it stayed up`),
    ...(totals.reboots >= caused.size ? [] : [`the report counts ${totals.reboots} reboots, but ${[...caused].join(', ')} rebooted`]),
  ];
}

function comparePackages(report: ReportClaims, { packages: { caused, happened }, getFinalVersion }: RunEffects): readonly string[] {
  const { installed, totals } = report;
  const count = [...installed.values()].flat().filter(({ isUnconfigured }) => isUnconfigured !== true).length;
  const describe = (names: readonly string[], text: string): readonly string[] =>
    names.length === 0 ? [] : [`${text}: ${names.slice(0, 3).join(', ')}${names.length > 3 ? ', ...' : ''}`];
  return [
    ...[...caused].flatMap(([machine, names]) => {
      if (report.hasUncountedPackages(machine)) return [];
      const omitted = [...names].filter((name) => installed.get(machine)?.some((listed) => listed.name === name) !== true);
      return describe(omitted, `the report omits packages that were installed on ${machine}`);
    }),
    ...[...installed].flatMap(([machine, packages]) => {
      const invented = packages.filter(
        ({ name, from }) => happened.get(machine)?.has(name) !== true && getFinalVersion(machine, name) === from,
      );
      return describe(
        invented.map(({ name }) => name),
        `the report lists packages that ${machine} does not have`,
      );
    }),
    ...(totals.packages === count ? [] : [`the report counts ${totals.packages} installed packages, but lists ${count}`]),
  ];
}

/**
 * Checks the downtime in a run's last log line. It names up to three guests of each kind, and counts the others. It
 * leaves out the guests that the report calls possibly interrupted.
 *
 * @param source - What the text is, such as `the last log line`.
 */
export function listSummaryMismatches(
  source: string,
  text: string,
  report: ReportClaims,
  { interruptions }: RunEffects,
): readonly string[] {
  const downtime = /downtime: (.*?)(;|\.\s|\.$|$)/im.exec(text)?.[1] ?? '';
  const named = [...downtime.matchAll(/\b(?:vm|ct) \d+/g)].map(([guest]) => guest);
  const counted = [...downtime.matchAll(/\b(\d+) (?:guests|containers)/g)].reduce((sum, [, count]) => sum + Number(count), 0);
  const omitted = [...interruptions.caused].filter((guest) => !named.includes(guest) && !report.possiblyInterrupted.includes(guest));
  return [
    ...(omitted.length > counted ? [`${source} omits the downtime of ${omitted.join(', ')}`] : []),
    ...named
      .filter((guest) => !interruptions.happened.has(guest))
      .map((guest) => `${source} gives a downtime for ${guest}, which kept running`),
  ];
}
