/**
 * Decides how long a version that has broken one machine is kept from those without automatic rollback.
 *
 * The suspicion ends with that machine's damage or rejection. Most members of a failed update are innocent, and a machine that stays broken
 * makes no retry that would clear them, so the wait has a time limit too.
 */
import type { PackageChange, WithheldVersion } from '../../model/packages/package-set.ts';
import {
  describeSuspectUpdates,
  describeWaitEnd,
  getVersionKey,
  listSuspectedMachines,
  type SuspectEvidence,
  type SuspectUpdate,
} from '../../model/packages/suspect-update.ts';
import { mayBeSecurityFix, updateCommandName } from '../../model/rejected-versions/rejection-expiry.ts';
import type { Rejection } from '../../model/rejected-versions/rejection.ts';
import { listUnpassedTurns, type MachineRecord } from '../../model/records/machine-record.ts';
import { restartRiskCheck } from '../../model/restart-facts/restart-risks.ts';
import type { Finding } from '../../model/run/finding.ts';
import { formatShortList } from '../../model/text/format.ts';
import { listFailedUpdates, type FailedUpdate } from './failed-updates.ts';

type Version = Pick<PackageChange, 'name' | 'to'>;

/** The margin lets a weekly schedule install the version in its next run. */
const weekMs = 6.5 * 86_400_000;
const monthMs = 30 * 86_400_000;

/** The failure of one machine, or its requested rollback, as evidence against one version. */
export interface Suspicion {
  readonly machine: string;
  /** The result of `getVersionKey`. */
  readonly version: string;
  readonly atMs: number;
  /** True if neither another update nor a passing fault of the package manager can explain the failure. */
  readonly isSoleSuspect: boolean;
  readonly hasPassedElsewhere: boolean;
  /** True if the other members have passed elsewhere too, so that passing tells none of them from the culprit. */
  readonly haveAllPassed?: true;
  readonly isRequested?: true;
}

export function listSuspicions(records: readonly MachineRecord[], rejections: readonly Rejection[]): readonly Suspicion[] {
  const passed = new Set(records.flatMap(({ harmfulUpdate }) => harmfulUpdate?.passedElsewhere ?? []));
  return records.flatMap((record) => listFailedUpdates(record, rejections).flatMap((update) => toSuspicions(record.title, update, passed)));
}

/** @param passed - The versions that work on other machines. */
export function toSuspicions(machine: string, update: FailedUpdate, passed: ReadonlySet<string>): readonly Suspicion[] {
  const { versions, atMs, hasInstallationFailed = false, isRequested = false } = update;
  // The packages of one source have the same version.
  const isSoleSuspect = !hasInstallationFailed && new Set(versions.map((key) => key.split('=')[1])).size === 1;
  const all = !hasInstallationFailed && versions.every((version) => passed.has(version)) ? ({ haveAllPassed: true } as const) : {};
  const shared = { machine, atMs, isSoleSuspect, ...all, ...(isRequested ? { isRequested } : {}) };
  return versions.map((version) => ({ ...shared, version, hasPassedElsewhere: passed.has(version) }));
}

/** A machine's own retries decide about a version that has broken it. An `update` command has no version that could be compared. */
export function findSuspicions(update: Version, machine: string, all: readonly Suspicion[]): readonly Suspicion[] {
  const key = getVersionKey(update);
  const found = update.name === updateCommandName ? [] : all.filter(({ version }) => version === key);
  return found.some((suspicion) => suspicion.machine === machine) ? [] : found;
}

export function toSuspectEvidence(suspicions: readonly Suspicion[]): SuspectEvidence {
  const brokenMachines = [...new Set(suspicions.flatMap(({ machine, isRequested }) => (isRequested === true ? [] : machine)))];
  const rolledBackMachines = [...new Set(suspicions.map(({ machine }) => machine))].filter((machine) => !brokenMachines.includes(machine));
  return { brokenMachines, ...(rolledBackMachines.length === 0 ? {} : { rolledBackMachines }) };
}

/**
 * Says why a machine does not get a version.
 *
 * @param condition - What makes this machine wait, unless all do.
 */
export function explainWait(
  suspicions: readonly Suspicion[],
  untilMs: number,
  condition?: string,
): Pick<WithheldVersion, 'cause' | 'reason'> {
  const { brokenMachines, rolledBackMachines } = toSuspectEvidence(suspicions);
  const clauses = [
    ...(brokenMachines.length === 0 ? [] : [formatShortList(brokenMachines)]),
    ...(rolledBackMachines === undefined ? [] : [`you rolled it back on ${formatShortList(rolledBackMachines)}`]),
    ...(condition === undefined ? [] : [condition]),
  ].join(', and ');
  return brokenMachines.length > 0
    ? { cause: 'failed-elsewhere', reason: clauses }
    : { cause: 'rolled-back-elsewhere', reason: `${clauses}, so it waits ${describeWaitEnd(untilMs)}` };
}

/** Lists the machines that have been doubtful since they got this version. Plans name them, but a doubt holds nothing back. */
export function listDoubtfulMachines(update: PackageChange, records: readonly MachineRecord[]): readonly string[] {
  const key = getVersionKey(update);
  return records
    .filter((record) => record.isGone !== true && listUnpassedTurns(record).some(({ versions }) => versions?.includes(key)))
    .map(({ title }) => title);
}

/** Returns true while only machines with automatic rollback may get the update. */
export function needsAutomaticRollback(update: PackageChange, suspicions: readonly Suspicion[], nowMs: number): boolean {
  return isWaiting(mayBeSecurityFix(update), suspicions, nowMs);
}

/** Lists the updates that a machine without automatic rollback may not get yet. */
export function listHeldSuspects(
  updates: readonly PackageChange[],
  machine: string,
  all: readonly Suspicion[],
  nowMs: number,
): readonly SuspectUpdate[] {
  return updates.flatMap((update) => findHeldSuspect(update, mayBeSecurityFix(update), findSuspicions(update, machine, all), nowMs) ?? []);
}

/**
 * Lists the suspects that an earlier run has installed, and that a restart would put to use. Most restarts are for a security fix. The wait
 * does not run out, because time does not make that restart any safer.
 */
export function listSuspectsAwaitingRestart(record: MachineRecord | undefined, all: readonly Suspicion[]): readonly SuspectUpdate[] {
  const { title = '', versionsAwaitingRestart = [] } = record ?? {};
  return versionsAwaitingRestart.flatMap(({ name, to }) => {
    const suspicions = findSuspicions({ name, to }, title, all);
    return holdsRestart(suspicions) ? { name, to, ...toSuspectEvidence(suspicions) } : [];
  });
}

export function holdsRestart(suspicions: readonly Suspicion[]): boolean {
  return suspicions.some((suspicion) => getWaitMs(true, suspicion) > 0);
}

export function describeSuspectRestart(machine: string, suspects: readonly SuspectUpdate[]): Finding | undefined {
  if (suspects.length === 0) return undefined;
  const others = formatShortList([...new Set(suspects.flatMap(listSuspectedMachines))]);
  const broken = [...new Set(suspects.flatMap(({ brokenMachines }) => brokenMachines))];
  const first = broken.length > 0 ? `find out what broke ${formatShortList(broken)}; then ` : '';
  return {
    check: restartRiskCheck,
    severity: 'blocker',
    subject: machine,
    headline: `${machine} has the same update as ${others}, and no automatic rollback`,
    evidence: describeSuspectUpdates(suspects).join(', and '),
    advice: `${first}restart ${machine} yourself, or roll its update back`,
    key: { kind: 'suspect-update', names: [] },
  };
}

export function findHeldSuspect(
  { name, to }: Version,
  isFix: boolean,
  suspicions: readonly Suspicion[],
  nowMs: number,
): SuspectUpdate | undefined {
  if (!isWaiting(isFix, suspicions, nowMs)) return undefined;
  const waitsUntilMs = getWaitEndMs(isFix, suspicions);
  return { name, to, ...toSuspectEvidence(suspicions), ...(Number.isFinite(waitsUntilMs) ? { waitsUntilMs } : {}) };
}

export function getWaitEndMs(isFix: boolean, suspicions: readonly Suspicion[]): number {
  return Math.max(...suspicions.map((suspicion) => suspicion.atMs + getWaitMs(isFix, suspicion)));
}

/** A failure in the future comes from a wrong clock. */
function isWaiting(isFix: boolean, suspicions: readonly Suspicion[], nowMs: number): boolean {
  return suspicions.some((suspicion) => Math.abs(nowMs - suspicion.atMs) < getWaitMs(isFix, suspicion));
}

function getWaitMs(isFix: boolean, { isSoleSuspect, hasPassedElsewhere, haveAllPassed }: Suspicion): number {
  if (hasPassedElsewhere) return isSoleSuspect || haveAllPassed === true ? weekMs : 0;
  if (isFix) return isSoleSuspect ? monthMs : weekMs;
  return isSoleSuspect ? Number.POSITIVE_INFINITY : monthMs;
}
