/**
 * Everything that must be true before a run, and before each node of it. Pure: it looks at a snapshot only, so the same list
 * answers for `proxroll check`, for the start of a run and for each node's turn. All findings are gathered, none hides another.
 */
import type { Config } from '../../../config/schema.ts';
import type { Finding } from '../../../model/finding.ts';
import type { Snapshot } from '../../../model/snapshot.ts';
import { checkBackups } from './backups.ts';
import { checkRebootDue, checkBootLoader, checkBootFacts, checkNextBoot, checkNewKernel } from './booting.ts';
import { checkCeph } from './ceph.ts';
import { checkConfigNames } from './config-names.ts';
import { checkArchiveSpace, checkBootSpace, checkRootSpace } from './disk-space.ts';
import { checkAptHolds, checkDpkg, checkUnattended } from './dpkg.ts';
import { checkGuestMoves } from './guest-moves.ts';
import { checkGuestPolicy } from './guest-policy.ts';
import { checkGuestLocks, checkGuestState } from './guests.ts';
import { checkHa } from './ha.ts';
import { checkMemory } from './memory.ts';
import { checkPackages } from './packages.ts';
import { checkProxlb } from './proxlb.ts';
import { checkQuorum } from './quorum.ts';
import { checkOnline, checkReach } from './reach.ts';
import { checkRepositories, checkSubscription } from './repositories.ts';
import { contextFor, type Check, type CheckScope } from './scope.ts';
import { checkStorageServers, warnAboutConsumers } from './storage-servers.ts';
import { checkStorages, checkZfs } from './storages.ts';
import { checkBackupServer, checkTasks } from './tasks.ts';
import { checkReplacedPrograms, checkFailedUnits, checkServices } from './units.ts';
import { checkCorosyncConfig, checkClocks, checkVersions } from './agreement.ts';
import { checkHolds, checkLeftovers, checkLock, checkWindow } from './may-begin.ts';

export type { CheckScope } from './scope.ts';

/** The word of each check, in the order in which people read them: the cluster first, then nodes, then guests. */
export const checks = [
  ['config-names', checkConfigNames],
  ['lock', checkLock],
  ['window', checkWindow],
  ['quorum', checkQuorum],
  ['online', checkOnline],
  ['corosync-config', checkCorosyncConfig],
  ['ssh', checkReach],
  ['hold', checkHolds],
  ['versions', checkVersions],
  ['clocks', checkClocks],
  ['ha', checkHa],
  ['ceph', checkCeph],
  ['storages', checkStorages],
  ['storage-servers', checkStorageServers],
  ['tasks', checkTasks],
  ['proxlb', checkProxlb],
  ['leftovers', checkLeftovers],
  ['services', checkServices],
  ['failed-units', checkFailedUnits],
  ['backup-server', checkBackupServer],
  ['boot-facts', checkBootFacts],
  ['boot-loader', checkBootLoader],
  ['next-boot', checkNextBoot],
  ['reboot-due', checkRebootDue],
  ['new-kernel', checkNewKernel],
  ['replaced-programs', checkReplacedPrograms],
  ['root-space', checkRootSpace],
  ['boot-space', checkBootSpace],
  ['archive-space', checkArchiveSpace],
  ['zfs', checkZfs],
  ['dpkg', checkDpkg],
  ['repositories', checkRepositories],
  ['subscription', checkSubscription],
  ['packages', checkPackages],
  ['apt-holds', checkAptHolds],
  ['unattended-upgrades', checkUnattended],
  ['backups', checkBackups],
  ['guest-state', checkGuestState],
  ['guest-locks', checkGuestLocks],
  ['guest-policy', checkGuestPolicy],
  ['guest-moves', checkGuestMoves],
  ['memory', checkMemory],
] as const satisfies readonly (readonly [word: string, check: Check])[];

export type CheckWord = (typeof checks)[number][0];

/**
 * @param scope what is about to happen: nothing is held against the run that the run itself borrowed
 * @returns all findings in the order of the checks; empty when all is well
 */
export function check(snapshot: Snapshot, config: Config, scope: CheckScope): readonly Finding[] {
  const context = contextFor(snapshot, config, scope);
  const findings = checks.flatMap(([word, look]) => [look(context)].flat().map((said) => ({ check: word, ...said })));
  return warnAboutConsumers(findings, snapshot);
}
