/**
 * Decides which blocking findings an administrator may override with `--accept`. Accepting applies to one finding in one run. A finding can
 * be accepted only if the check that reports it gives it a `key`.
 */
import { createHash } from 'node:crypto';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { AcceptableFinding, AcceptedFinding, FindingKey } from '../../model/run/acceptance.ts';
import type { Finding } from '../../model/run/finding.ts';
import { parseInterruptionId } from '../../model/run/interruption.ts';
import type { RunTrigger } from './admission.ts';
import { rich } from '../../model/text/rich-text.ts';

/** A subcommand that takes `--accept`. */
export type AcceptingCommand = 'run' | `run ${string}` | 'resume' | `drain ${string}` | `rollback ${string}`;

/** Quorum, HA fencing and proxroll's own view of the cluster depend on these units. */
const essentialUnit = /^(corosync|corosync-qdevice|pve-cluster|pve-ha-crm|pve-ha-lrm|watchdog-mux|pvestatd)\.service$/;
/** An `--accept` id passes through a shell and a systemd environment file, so the names in it may contain only these characters. */
const plainName = /^[\w.@-]+$/;
const maxNamesLength = 60;

/** Returns the id under which a finding can be accepted, or `undefined` if it cannot be accepted. */
export function getAcceptanceId({
  subject,
  severity,
  passes,
  key,
}: Pick<Finding, 'subject' | 'severity' | 'passes' | 'key'>): string | undefined {
  // A finding without a key, such as a state that could not be read, cannot be accepted, because nobody can judge its risk. Neither can a
  // problem that clears by itself (`passes`), because waiting resolves it.
  if (key === undefined || severity !== 'blocker' || passes === true || !plainName.test(subject)) return undefined;
  if (key.kind === 'unit' && key.names.some((name) => essentialUnit.test(name))) return undefined;
  return [subject, key.kind, ...formatNames(key)].join('/');
}

/** Names that are too long or contain special characters are replaced by their hash. */
function formatNames({ names }: FindingKey): readonly string[] {
  if (names.length === 0) return [];
  const sorted = [...names].sort();
  const text = sorted.join('+');
  if (text.length <= maxNamesLength && sorted.every((name) => plainName.test(name))) return [text];
  return [createHash('sha256').update(JSON.stringify(sorted)).digest('hex').slice(0, 12)];
}

/**
 * Downgrades the blocking findings that were accepted to warnings. For each other finding that could be accepted, the advice is extended
 * with the `--accept` option to use.
 *
 * @param command - The proxroll subcommand that the advice tells the user to run.
 */
export function applyAcceptances(
  findings: readonly Finding[],
  acceptedIds: readonly string[],
  command: AcceptingCommand,
): readonly Finding[] {
  return findings.map((finding) => {
    const id = getAcceptanceId(finding);
    if (id === undefined) return finding;
    // The terminal shows a finding's `fixes` instead of its advice.
    const { fixes, ...withoutFixes } = finding;
    if (acceptedIds.includes(id)) return { ...withoutFixes, id, severity: 'warning', advice: 'no action needed; accepted for this run' };
    const how = `accept this finding for one run: add --accept ${id} to proxroll ${command}`;
    return { ...finding, id, advice: rich`${finding.advice}; or ${how}`, ...omitUndefined({ fixes: fixes?.concat({ how }) }) };
  });
}

/** Lists the findings to which `applyAcceptances` has given an id. */
export function listAcceptableFindings(findings: readonly Finding[]): readonly AcceptableFinding[] {
  return findings.flatMap(({ id, subject, headline }) => (id === undefined ? [] : [{ id, subject, headline }]));
}

/** A reason why a node does not count as recovered: something that worked before patching is still missing, or could not be checked. */
export interface RecoveryProblem {
  readonly headline: string;
  readonly key?: FindingKey;
}

export interface RecoveryProblemVerdict {
  /** The problems that the run still has to wait for. */
  readonly open: readonly RecoveryProblem[];
  readonly accepted: readonly RecoveryProblem[];
  /**
   * The unresolved problems, if every one of them may be overridden with `--accept`. Otherwise the list is empty, because a problem such as
   * a missing storage may only be a symptom of another problem that must not be overridden.
   */
  readonly acceptable: readonly AcceptableFinding[];
}

export function judgeRecoveryProblems(
  node: string,
  problems: readonly RecoveryProblem[],
  acceptedIds: readonly string[],
): RecoveryProblemVerdict {
  const getId = (problem: RecoveryProblem) => getAcceptanceId({ ...problem, subject: node, severity: 'blocker' });
  const accepted = problems.filter((problem) => acceptedIds.some((id) => id === getId(problem)));
  const open = problems.filter((problem) => !accepted.includes(problem));
  const acceptable = open.flatMap((problem) => {
    const id = getId(problem);
    return id === undefined ? [] : [{ id, subject: node, headline: problem.headline }];
  });
  return { open, accepted, acceptable: acceptable.length === open.length ? acceptable : [] };
}

/** Returns the ids given with `--accept`. A run started by the timer has none, because nobody has reviewed its findings. */
export function listRequestedAcceptances(trigger: RunTrigger): readonly string[] {
  return trigger.kind === 'operator' ? (trigger.accept ?? []) : [];
}

export interface AcceptanceRequest {
  readonly trigger: RunTrigger;
  /** The currently reported findings that `--accept` may override. A finding cannot be accepted before it has occurred. */
  readonly reported: readonly AcceptableFinding[];
  /** The ids that were accepted earlier in this run. They keep their original user and time. */
  readonly acceptedIds: readonly string[];
  readonly by: string | undefined;
  readonly atMs: number;
}

/** Matches the `--accept` ids against the reported findings. Returns the newly accepted findings and the ids that match no finding. */
export function decideAcceptances({ trigger, reported, acceptedIds, by, atMs }: AcceptanceRequest): {
  readonly granted: readonly AcceptedFinding[];
  readonly unmatched: readonly string[];
} {
  const requested = [...new Set(listRequestedAcceptances(trigger))].filter((id) => !acceptedIds.includes(id));
  const findReported = (id: string) => reported.find((finding) => finding.id === id) ?? parseInterruptionId(id);
  return {
    granted: requested.flatMap((id) => findReported(id) ?? []).map((finding) => ({ ...finding, ...omitUndefined({ by }), atMs })),
    unmatched: requested.filter((id) => findReported(id) === undefined),
  };
}
