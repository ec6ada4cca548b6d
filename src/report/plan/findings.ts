/** Formats the findings of the pre-flight checks for the terminal. Blockers come first, each with its evidence and its fix. */
import { defaultConfigFile } from '../../config/source.ts';
import { formatList, pluralize } from '../../model/text/format.ts';
import { isBlockingFinding, type Finding, type FindingSeverity } from '../../model/run/finding.ts';
import { wrapWithIndent } from '../terminal/text-layout.ts';
import { formatGroupedByHeading } from '../terminal/table.ts';
import { createColourizer, type TerminalColour, type TextColourizer } from '../terminal/terminal.ts';
import { rich, type RichText } from '../../model/text/rich-text.ts';

export interface TextOutputOptions {
  readonly width: number;
  readonly colour: boolean;
  /** The configuration file that suggested settings should be added to. If it is missing, the default path is shown. */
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

/**
 * Formats the output of `proxroll check`. The text ends with a newline.
 *
 * @param readySummary - What the first line says if nothing blocks a run.
 * @param blockedSummary - What the first line says otherwise.
 */
export function formatFindings(
  findings: readonly Finding[],
  options: TextOutputOptions,
  readySummary = 'a run can start',
  blockedSummary = 'A run cannot start',
): string {
  const colourize = createColourizer(options.colour);
  const groups = groupSimilarFindings(sortFindingsBySeverity(findings));
  const paragraphs = groups.map(([first, ...similar]) => formatFinding(first, similar, options, colourize));
  return [
    formatVerdict(
      groups.map(([first]) => first),
      { readySummary, blockedSummary },
      colourize,
    ),
    ...paragraphs,
  ].join('\n');
}

/**
 * Groups check results that differ only in the machine's name, because a cluster of sixty nodes would otherwise print hundreds of them.
 * Results whose suggested fix names the machine stay separate, so that each command can be copied.
 */
export function groupSimilarFindings(findings: readonly Finding[]): readonly (readonly [first: Finding, ...same: readonly Finding[]])[] {
  const groups = new Map<string, [Finding, ...Finding[]]>();
  for (const finding of findings) {
    const { check, severity, subject, headline, evidence, advice, fixes } = finding;
    const maskSubject = (text: string) => text.replaceAll(/[\w-]+/g, (word) => (word === subject ? '\0' : word));
    const key = JSON.stringify(
      maskSubject(String(advice)) === String(advice)
        ? [check, severity, maskSubject(headline), maskSubject(evidence), advice, fixes]
        : [groups.size, finding],
    );
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [finding]);
    else group.push(finding);
  }
  return [...groups.values()];
}

/** Sorts the most severe findings first, and keeps the original order within each severity. */
export function sortFindingsBySeverity(findings: readonly Finding[]): readonly Finding[] {
  return severityOrder.flatMap((severity) => findings.filter((finding) => finding.severity === severity));
}

function formatVerdict(
  findings: readonly Finding[],
  { readySummary, blockedSummary }: Readonly<Record<'readySummary' | 'blockedSummary', string>>,
  colourize: TextColourizer,
): string {
  const blocking = findings.filter(isBlockingFinding).length;
  const warnings = findings.filter((finding) => finding.severity === 'warning').length;
  const warningCount = warnings === 0 ? '' : `, ${pluralize(warnings, 'warning')}`;
  if (blocking === 0) return `${colourize('green', 'Ready')}: ${readySummary}${warningCount}.\n`;
  return `${colourize('red', `${blockedSummary}: ${pluralize(blocking, 'reason')}`)}${warningCount}.\n`;
}

/** @param obstacles - The warnings that would prevent a reboot. */
export function formatRebootVerdict(obstacles: readonly Finding[]): string {
  if (obstacles.length === 0) return '\nNothing blocks the next reboot.\n';
  const codes = [...new Set(obstacles.map(({ check }) => `[${check}]`))];
  return `\nA reboot could not run until you fix the ${obstacles.length === 1 ? 'warning' : 'warnings'} marked ${formatList(codes)}.\n`;
}

/** Prefixes the title with the finding's subject, unless the text already mentions it. */
export function formatFindingTitle(finding: Finding): string {
  return `${isSubjectEvident(finding) ? '' : `${finding.subject}: `}${finding.headline} [${finding.check}]`;
}

export function isSubjectEvident({ subject, headline }: Finding): boolean {
  return subject === 'cluster' || headline.includes(subject);
}

function formatFinding(finding: Finding, similar: readonly Finding[], options: TextOutputOptions, colourize: TextColourizer): string {
  const { severity, evidence } = finding;
  const { width } = options;
  const indent = ' '.repeat(labelWidth + 2);
  const [first = '', ...more] = wrapWithIndent(`  ${severity.padEnd(labelWidth)}`, formatFindingTitle(finding), width);
  const lines = [
    first.replace(severity, colourize(severityColours[severity], severity)),
    ...more,
    ...(evidence === '' ? [] : wrapWithIndent(`${indent}seen: `, evidence, width)),
    ...formatFixes(finding, indent, options),
    ...(similar.length === 0 ? [] : wrapWithIndent(`${indent}also: `, similar.map((other) => other.subject).join(', '), width)),
  ];
  return `${lines.join('\n').trimEnd()}\n`;
}

/** Configuration snippets are not indented, because YAML would attach an indented line to whatever precedes it in the file. */
function formatFixes(
  { advice, fixes }: Finding,
  indent: string,
  { width, configFile = defaultConfigFile }: TextOutputOptions,
): readonly string[] {
  if (fixes === undefined) return advice === '' ? [] : wrapWithIndent(`${indent}fix:  `, advice, width);
  return fixes.flatMap(({ how, lines = [] }, index) => {
    const label = index === 0 ? 'fix:  ' : '  or: ';
    const where = fixes.findIndex((fix) => fix.lines !== undefined) === index ? `; add to ${configFile}:` : ':';
    return [
      ...wrapWithIndent(`${indent}${label}`, rich`${how}${lines.length === 0 ? '' : where}`, width),
      ...(lines.length === 0 ? [] : ['', ...lines, '']),
    ];
  });
}

/** Explains why a machine is skipped and how to change that. */
interface SkipExplanation {
  readonly subject: string;
  readonly why: RichText;
  readonly remedy: RichText;
}

/**
 * Formats the output of `proxroll why-not`. The text ends with a newline.
 *
 * @param goal - Completes the sentence "Nothing prevents" if there is no reason.
 */
export function formatSkipReasons(reasons: readonly SkipExplanation[], goal: string, { width, colour }: TextOutputOptions): string {
  if (reasons.length === 0) return `Nothing prevents ${goal}.\n`;
  const formatReason = ({ why, remedy }: SkipExplanation) => [
    ...wrapWithIndent('  ', why, width),
    ...(remedy === '' ? [] : wrapWithIndent('    fix: ', remedy, width)),
  ];
  return formatGroupedByHeading(reasons, ({ subject }) => subject, formatReason, colour);
}
