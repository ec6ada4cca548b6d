/**
 * Decides which findings an administrator may accept, and what an acceptance covers. An acceptance applies to one finding in one run.
 * Nothing is acceptable by default: a check has to give its finding a key.
 */
import { createHash } from 'node:crypto';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { AcceptableFinding, AcceptedFinding, FindingKey } from '../model/run/acceptance.ts';
import type { Finding } from '../model/run/finding.ts';
import type { RunTrigger } from './admission.ts';

/** Quorum, HA fencing and proxroll's own view of the cluster depend on these units. */
const essentialUnit = /^(corosync|corosync-qdevice|pve-cluster|pve-ha-crm|pve-ha-lrm|watchdog-mux|pvestatd)\.service$/;
/** An id passes through a shell and a systemd environment file, so only these characters may appear in it. */
const plainName = /^[\w.@-]+$/;
const maxNamesLength = 60;

/** Returns the id under which a finding can be accepted, or `undefined` if it cannot be accepted. */
export function getAcceptanceId({
  subject,
  severity,
  passes,
  key,
}: Pick<Finding, 'subject' | 'severity' | 'passes' | 'key'>): string | undefined {
  // Nobody can judge a risk that is unknown, and a problem that clears by itself only needs time.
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
 * Turns the accepted blockers into warnings, and adds the `--accept` option to the advice of the other acceptable ones.
 *
 * @param command - The command that the advice names.
 */
export function applyAcceptances(
  findings: readonly Finding[],
  acceptedIds: readonly string[],
  command: 'run' | 'resume',
): readonly Finding[] {
  return findings.map((finding) => {
    const id = getAcceptanceId(finding);
    if (id === undefined) return finding;
    if (acceptedIds.includes(id)) return { ...finding, id, severity: 'warning', next: 'no action needed; accepted for this run' };
    return { ...finding, id, next: `${finding.next}; or accept this finding for one run: add --accept ${id} to proxroll ${command}` };
  });
}

/** Lists the findings to which `applyAcceptances` has given an id. */
export function listAcceptableFindings(findings: readonly Finding[]): readonly AcceptableFinding[] {
  return findings.flatMap(({ id, subject, what }) => (id === undefined ? [] : [{ id, subject, what }]));
}

/** Something that a node had before it was patched and still lacks, or a fact about it that could not be read. */
export interface RecoveryProblem {
  readonly what: string;
  readonly key?: FindingKey;
}

export interface RecoveryProblemVerdict {
  /** The problems that the run still has to wait for. */
  readonly open: readonly RecoveryProblem[];
  readonly accepted: readonly RecoveryProblem[];
  /**
   * The open problems, if all of them can be accepted. Otherwise the list is empty, because an acceptable problem such as a missing storage
   * may only be a symptom of the one that is not.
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
    return id === undefined ? [] : [{ id, subject: node, what: problem.what }];
  });
  return { open, accepted, acceptable: acceptable.length === open.length ? acceptable : [] };
}

/** Returns the ids that the trigger asks to accept. The timer never accepts anything, because nobody has reviewed the findings then. */
export function listRequestedAcceptances(trigger: RunTrigger): readonly string[] {
  return trigger.kind === 'operator' ? (trigger.accept ?? []) : [];
}

export interface AcceptanceRequest {
  readonly trigger: RunTrigger;
  /** The acceptable findings that are reported now. A finding cannot be accepted before it has occurred. */
  readonly reported: readonly AcceptableFinding[];
  /** The ids that were accepted earlier in this run. They keep their original user and time. */
  readonly acceptedIds: readonly string[];
  readonly by: string | undefined;
  readonly atMs: number;
}

/** Returns the new acceptances to record, and the requested ids that match nothing. */
export function decideAcceptances({ trigger, reported, acceptedIds, by, atMs }: AcceptanceRequest): {
  readonly granted: readonly AcceptedFinding[];
  readonly unmatched: readonly string[];
} {
  const requested = [...new Set(listRequestedAcceptances(trigger))].filter((id) => !acceptedIds.includes(id));
  const findReported = (id: string) => reported.find((finding) => finding.id === id);
  return {
    granted: requested.flatMap((id) => findReported(id) ?? []).map((finding) => ({ ...finding, ...omitUndefined({ by }), atMs })),
    unmatched: requested.filter((id) => findReported(id) === undefined),
  };
}
