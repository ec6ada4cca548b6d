/**
 * Decides how automatic rejections end. The versions that one rollback rejects are a failed set: it is only known that they break the guest
 * together. Later runs withhold a part of each set and install the rest, security fixes first. What passes leaves the set, and what fails
 * becomes a smaller one. A member's new version is tried without the others. A whole set is repeated only if it has a fix at which the
 * package manager has failed.
 *
 * A set that a person has taken back is not searched, because the verification may be blind to its damage. Each member waits for its own
 * new version, or for that person.
 *
 * The guest's `update` command is a member like a package, with its hash as the version. It is the last of a set to be tried, because each
 * attempt may cost an outage, and once the rest has passed it waits for a person.
 */
import type { PlannedUpdateCommand } from '../plan/step.ts';
import { isSecurityUpdate, stripArchitecture, type PackageChange } from '../packages/package-set.ts';
import type { Rejection } from './rejection.ts';
import { compareVersions } from '../packages/version.ts';

export const updateCommandName = 'update-command';

/** An automatic rejection without this author may blame packages for the damage of a command, or for damage that outlasted the rollback. */
export const automaticRejectionAuthor = 'proxroll';

/** A command that upgrades the whole system is the only source of its fixes, so it is retried. The margin suits a weekly schedule. */
const commandRetryAfterMs = 6.5 * 86_400_000;

/** A member that has been replaced may have been the culprit, so the rest of its set gets another attempt this long after the rollback. */
const remainderRetryAfterMs = 30 * 86_400_000;

/** An installation can fail for a passing reason, such as a lack of memory. Each failed retry costs a rollback, so only the first is early. */
const installRetryAfterMs = { first: 1.5 * 86_400_000, repeated: 30 * 86_400_000 } as const;

type FailedSet = readonly Rejection[];

export interface RetryChoice {
  readonly withheld: readonly Rejection[];
  /** The rejected members, or their new versions, that this choice tries. It is pointless if the package manager can install none of them. */
  readonly fixes: readonly Rejection[];
}

export function describeCommandAsUpdate({ sha256 }: PlannedUpdateCommand): PackageChange {
  return { name: updateCommandName, from: '', to: sha256.slice(0, 8), origin: '' };
}

/** apk does not say which updates are security fixes, so any may be one. */
export function mayBeSecurityFix(change: PackageChange): boolean {
  return isSecurityUpdate(change) || change.origin === 'apk';
}

export function findRejectedUpdate(rejection: Rejection, updates: readonly PackageChange[]): PackageChange | undefined {
  return updates.find(({ name, to }) => to === rejection.version && stripArchitecture(name) === rejection.package);
}

export function wasLeftInstalled({ isLeftInstalled }: Rejection): boolean {
  return isLeftInstalled === true;
}

/** Reduces each set that was left installed to what has been taken back since, by a rollback or a downgrade. */
export function omitInstalledRejections(
  rejections: readonly Rejection[],
  offered: readonly Pick<PackageChange, 'name' | 'from'>[],
): readonly Rejection[] {
  const isTakenBack = (member: Rejection): boolean =>
    !isCommand(member) &&
    offered.some(({ name, from = '0~' }) => stripArchitecture(name) === member.package && compareVersions(from, member.version) < 0);
  return groupFailedSets(rejections).flatMap((set) =>
    set.filter((member) => !wasLeftInstalled(member) || (isCommand(member) ? set.some(isTakenBack) : isTakenBack(member))),
  );
}

/**
 * Lists the ways to go on with a guest, the best one first. The last one tries no fix.
 *
 * @param rejections - The guest's automatic rejections.
 * @param offered - What the guest would get without them, including its command.
 * @param isCommandOnly - The guest has `upgrade: command`.
 */
export function listRetryChoices(
  rejections: readonly Rejection[],
  offered: readonly PackageChange[],
  nowMs: number,
  isCommandOnly = false,
): readonly RetryChoice[] {
  const takenBack = rejections.filter(
    (member) => wasRequested(member) && (findRejectedUpdate(member, offered) !== undefined || isSuperseded(member, offered)),
  );
  const searched = rejections.filter((member) => !wasRequested(member) && !(isCommandOnly && isCommandDueForRetry(member, nowMs)));
  return listSearchChoices(searched, offered, nowMs).map((choice) => ({ ...choice, withheld: [...takenBack, ...choice.withheld] }));
}

function listSearchChoices(rejections: readonly Rejection[], offered: readonly PackageChange[], nowMs: number): readonly RetryChoice[] {
  const current = groupFailedSets(rejections).filter((set) => isOnOffer(set, offered));
  // A smaller set explains the failure of one that contains it.
  const sets = current.filter((set) => !current.some((other) => other.length < set.length && containsSet(set, other)));
  const superseded = rejections.filter((rejection) => isSuperseded(rejection, offered));
  const outdated = groupFailedSets(rejections).filter((set) => !isOnOffer(set, offered));
  const choices = [0, 1, 2].map((rank) => {
    const parts = sets.map((set) => ({ set, fixes: listFixTrials(set, [...sets, ...outdated], offered, nowMs)[rank] }));
    const withheld = parts.flatMap(({ set, fixes }) =>
      // Once no fix is left to try, the remaining packages go in without the command.
      set.filter((member) => (fixes === undefined ? isCommand(member) || !set.some(isCommand) : !fixes.includes(member))),
    );
    return { withheld: [...withheld, ...superseded], fixes: parts.flatMap(({ fixes = [] }) => fixes) };
  });
  // A package that has failed again in a new version is the likeliest culprit of its earlier set too.
  const isExplained = (set: FailedSet): boolean =>
    sets.some((other) => other.every((one) => set.some((old) => old.package === one.package)));
  const members = outdated.filter((set) => !isExplained(set)).flat();
  const unchanged = members.filter((member) => findRejectedUpdate(member, offered) !== undefined);
  if (unchanged.length === 0) return choices;
  const fixes = unchanged.filter((member) => findRejectedUpdate(member, offered.filter(mayBeSecurityFix)) !== undefined);
  const rest = unchanged.filter((member) => !fixes.includes(member));
  const newer = members
    .filter((member) => superseded.includes(member) && unchanged.every((other) => other.package !== member.package))
    .flatMap((member) => offered.flatMap(({ name, to }) => (stripArchitecture(name) === member.package ? { ...member, version: to } : [])));
  const waiting = rest.filter((member) => isCommand(member) || Math.abs(nowMs - member.atMs) < remainderRetryAfterMs);
  const base = choices[0]?.withheld ?? [];
  const trials = [
    { withheld: [...base, ...rest, ...newer], fixes },
    { withheld: [...base, ...unchanged], fixes: newer },
    // The new version may depend on the others.
    { withheld: base, fixes: newer },
  ];
  return [
    ...trials.filter((trial) => trial.fixes.length > 0),
    ...choices.map((choice) => ({ ...choice, withheld: [...choice.withheld, ...waiting] })),
  ];
}

/** A person who rejects a member of a failed set has named its culprit, which ends the set. */
export function omitSetsWithCulprit(rejections: readonly Rejection[], isCulprit: (member: Rejection) => boolean): readonly Rejection[] {
  return groupFailedSets(rejections).flatMap((set) => (set.some(isCulprit) ? [] : set));
}

/** Returns a set without the fix at which it has failed, or else its fixes if it has other members too, or else the set in two parts. */
function listFixTrials(set: FailedSet, all: readonly FailedSet[], offered: readonly PackageChange[], nowMs: number): readonly FailedSet[] {
  const fixes = set.filter((member) => findRejectedUpdate(member, offered.filter(mayBeSecurityFix)) !== undefined);
  if (fixes.length === 0) return [];
  const failed = fixes.find((member) => member.hasFailedToInstall === true);
  const retry = set.every((member) => isInstallationDueForRetry(member, nowMs)) ? [set] : [];
  if (failed !== undefined) return [set.filter(({ version }) => version !== failed.version), ...retry].filter((trial) => trial.length > 0);
  if (fixes.length < set.length || set.some(({ by }) => by !== automaticRejectionAuthor)) return [fixes];
  // What two failures have in common is the likeliest culprit.
  const shared = set.filter((member) => all.some((other) => other !== set && containsSet(other, [member])));
  if (shared.length > 0 && shared.length < set.length) return [set.filter((member) => !shared.includes(member)), shared];
  // The packages of one source have the same version, and usually need each other.
  const versions = [...new Set(set.map(({ version }) => version))];
  if (versions.length === 1) return retry;
  const isInFirstHalf = ({ version }: Rejection): boolean => versions.indexOf(version) < versions.length / 2;
  return [set.filter(isInFirstHalf), set.filter((member) => !isInFirstHalf(member))];
}

/**
 * Lists the automatic rejections of a guest that are over once it has passed its verification.
 *
 * @param passed - What it has got in that turn.
 * @param withheld - What it was offered, and did not get.
 */
export function listEndedRejections(
  rejections: readonly Rejection[],
  passed: readonly PackageChange[],
  withheld: readonly PackageChange[],
): readonly Rejection[] {
  return groupFailedSets(rejections).flatMap((set) => {
    if (set.some(wasRequested)) return listEndedRequests(set, passed, withheld);
    return set.some((member) => findRejectedUpdate(member, withheld) !== undefined)
      ? set.filter((member) => findRejectedUpdate(member, passed) !== undefined)
      : set.filter((member) => !isSuperseded(member, withheld));
  });
}

/** As in any set, a member that a new version has replaced stays until the others are over, so that it can still be named as the culprit. */
function listEndedRequests(set: FailedSet, passed: readonly PackageChange[], withheld: readonly PackageChange[]): FailedSet {
  // A run may cover only the packages or only the command, and says nothing about the other then.
  const isCovered = (member: Rejection): boolean => passed.some(({ name }) => (name === updateCommandName) === isCommand(member));
  const isOver = (member: Rejection): boolean =>
    isCovered(member) && withheld.every(({ name }) => stripArchitecture(name) !== member.package);
  return set.every(isOver) ? set : set.filter((member) => findRejectedUpdate(member, passed) !== undefined);
}

/** Lists the earlier automatic rejections of a guest that a new failed set replaces. */
export function listReplacedRejections(earlier: readonly Rejection[], failed: FailedSet): readonly Rejection[] {
  const isRetried = (member: Rejection): boolean => containsSet(failed, [member]);
  return groupFailedSets(earlier).flatMap((set) =>
    containsSet(set, failed) || set.every(isRetried)
      ? set
      : set.filter((member) => member.by !== automaticRejectionAuthor && isRetried(member)),
  );
}

/** The members of a set have the same time. Those without an author share only their reason. */
function groupFailedSets(rejections: readonly Rejection[]): readonly FailedSet[] {
  const getId = ({ by, atMs, reason }: Rejection): number | string => (by === automaticRejectionAuthor ? atMs : reason);
  return [...new Set(rejections.map(getId))].map((id) => rejections.filter((member) => getId(member) === id));
}

function containsSet(set: FailedSet, part: FailedSet): boolean {
  return part.every((member) => set.some((other) => other.package === member.package && other.version === member.version));
}

function isOnOffer(set: FailedSet, offered: readonly PackageChange[]): boolean {
  return set.every((member) => findRejectedUpdate(member, offered) !== undefined);
}

/** Such a version stays withheld, because apt would fall back to it if the newer one is withheld too. */
function isSuperseded(member: Rejection, offered: readonly PackageChange[]): boolean {
  return (
    !isCommand(member) &&
    offered.some(({ name, from, to }) => stripArchitecture(name) === member.package && ![from, to].includes(member.version))
  );
}

function wasRequested({ isRequested }: Rejection): boolean {
  return isRequested === true;
}

function isCommand(member: Rejection): boolean {
  return member.package === updateCommandName;
}

function isInstallationDueForRetry({ installFailure, atMs }: Rejection, nowMs: number): boolean {
  return installFailure !== undefined && Math.abs(nowMs - atMs) >= installRetryAfterMs[installFailure];
}

/** A rejection from the future was made while the clock was wrong. */
function isCommandDueForRetry(member: Rejection, nowMs: number): boolean {
  return isCommand(member) && Math.abs(nowMs - member.atMs) >= commandRetryAfterMs;
}
