/** Findings as a person reads them: what keeps a run from starting first, each with what was seen and what to do. */
import { defaultConfigFile } from '../../config/source.ts';
import { pluralize } from '../../model/text/format.ts';
import { isBlockingFinding, type Finding, type FindingSeverity } from '../../model/run/finding.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { wrapWithIndent } from '../terminal/text-layout.ts';
import { formatGroupedByHeading } from '../terminal/table.ts';
import { createColourizer, type TerminalColour, type Colourize } from '../terminal/terminal.ts';
import type { RunLogLine } from '../../logging/run-log.ts';

export interface TextOutputOptions {
  readonly width: number;
  readonly colour: boolean;
  /** The one that lines of advice belong into; the usual one when missing. */
  readonly configFile?: string;
}

const severityOrder: readonly FindingSeverity[] = ['blocker', 'unknown', 'warning', 'info'];
const severityColours: Readonly<Record<FindingSeverity, TerminalColour>> = {
  blocker: 'red',
  unknown: 'red',
  warning: 'yellow',
  info: 'dim',
};
const labelWidth = 9;

/** @param ready what a run would do, if it can start @returns the whole answer of `check`, ending in a line break */
export function formatFindings(findings: readonly Finding[], options: TextOutputOptions, ready = 'a run can start'): string {
  const paint = createColourizer(options.colour);
  const groups = groupSimilarFindings(sortBySeverity(findings));
  const told = groups.map(([first, ...same]) => formatFinding(first, same, options, paint));
  return [
    formatVerdict(
      groups.map(([first]) => first),
      ready,
      paint,
    ),
    ...told,
  ].join('\n');
}

/**
 * Findings that differ in nothing but the machine's name, together: a cluster of sixty nodes would print hundreds. Where the way out
 * names the machine, each has its own command to copy.
 */
export function groupSimilarFindings(findings: readonly Finding[]): readonly (readonly [first: Finding, ...same: readonly Finding[]])[] {
  const groups = new Map<string, [Finding, ...Finding[]]>();
  for (const finding of findings) {
    const { check, severity, subject, what, seen, next, fixes } = finding;
    const nameless = (text: string) => text.replaceAll(/[\w-]+/g, (word) => (word === subject ? '\0' : word));
    const key = JSON.stringify(
      nameless(next) === next ? [check, severity, nameless(what), nameless(seen), next, fixes] : [groups.size, finding],
    );
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [finding]);
    else group.push(finding);
  }
  return [...groups.values()];
}

/** Severe ones first; within one severity as the checks gave them. */
export function sortBySeverity(findings: readonly Finding[]): readonly Finding[] {
  return severityOrder.flatMap((severity) => findings.filter((finding) => finding.severity === severity));
}

function formatVerdict(findings: readonly Finding[], ready: string, paint: Colourize): string {
  const blocking = findings.filter(isBlockingFinding).length;
  const warnings = findings.filter((finding) => finding.severity === 'warning').length;
  const aside = warnings === 0 ? '' : `, ${pluralize(warnings, 'warning')}`;
  if (blocking === 0) return `${paint('green', 'Ready')}: ${ready}${aside}.\n`;
  return `${paint('red', `A run cannot start: ${pluralize(blocking, 'reason')}`)}${aside}.\n`;
}

/** With its subject, where the sentence does not name it. */
export function formatFindingTitle({ check, subject, what }: Finding): string {
  return `${subject === 'cluster' || what.includes(subject) ? '' : `${subject}: `}${what} [${check}]`;
}

function formatFinding(finding: Finding, same: readonly Finding[], options: TextOutputOptions, paint: Colourize): string {
  const { severity, seen } = finding;
  const { width } = options;
  const indent = ' '.repeat(labelWidth + 2);
  const [first = '', ...more] = wrapWithIndent(`  ${severity.padEnd(labelWidth)}`, formatFindingTitle(finding), width);
  const lines = [
    first.replace(severity, paint(severityColours[severity], severity)),
    ...more,
    ...(seen === '' ? [] : wrapWithIndent(`${indent}seen: `, seen, width)),
    ...formatFixes(finding, indent, options),
    ...(same.length === 0 ? [] : wrapWithIndent(`${indent}same: `, same.map((other) => other.subject).join(', '), width)),
  ];
  return `${lines.join('\n')}\n`;
}

/** Lines for the configuration stand alone, so that they can be copied. */
function formatFixes(
  { next, fixes }: Finding,
  indent: string,
  { width, configFile = defaultConfigFile }: TextOutputOptions,
): readonly string[] {
  if (fixes === undefined) return next === '' ? [] : wrapWithIndent(`${indent}fix:  `, next, width);
  return fixes.flatMap(({ how, lines = [] }, index) => {
    const label = index === 0 ? 'fix:  ' : '  or: ';
    const where = fixes.findIndex((fix) => fix.lines !== undefined) === index ? `; add to ${configFile}:` : ':';
    return [
      ...wrapWithIndent(`${indent}${label}`, `${how}${lines.length === 0 ? '' : where}`, width),
      ...lines.map((line) => `${indent}          ${line}`),
    ];
  });
}

/** One line each, for the log of the service. */
export function formatFindingLogLines(findings: readonly Finding[]): readonly RunLogLine[] {
  return sortBySeverity(findings).map((finding) => ({
    level: isBlockingFinding(finding) ? 'err' : finding.severity === 'warning' ? 'warning' : 'info',
    text: toSingleLine(
      [
        `${finding.severity}: ${formatFindingTitle(finding)}`,
        ...(finding.seen === '' ? [] : [`seen: ${finding.seen}`]),
        ...(finding.next === '' ? [] : [`next: ${finding.next}`]),
      ].join('; '),
    ),
  }));
}

/** Why something is skipped, with what would lift it. */
interface SkipExplanation {
  readonly subject: string;
  readonly why: string;
  readonly lift: string;
}

/** @param asked what was asked about; everything when missing @returns text that ends in a line break */
export function formatSkipReasons(
  reasons: readonly SkipExplanation[],
  asked: string | undefined,
  { width, colour }: TextOutputOptions,
): string {
  if (reasons.length === 0) return `Nothing is in the way${asked === undefined ? '' : ` of ${asked}`}.\n`;
  const linesOf = ({ why, lift }: SkipExplanation) => [
    ...wrapWithIndent('  ', why, width),
    ...(lift === '' ? [] : wrapWithIndent('    fix: ', lift, width)),
  ];
  return formatGroupedByHeading(reasons, ({ subject }) => subject, linesOf, colour);
}
