/**
 * The safety rules that must hold in every run, whatever goes wrong. Each is a pure function of the world's log and the run's
 * journal, and reports the first violation.
 */
import { checkAdmittedBeforeChanges } from './admission.ts';
import { checkRestartDamageReported } from './restart-damage.ts';
import { checkRestartedGuestsRespond } from './restarted-guests.ts';
import { checkCephDaemonsRestartedOnce, checkCephDaemonsStoppedSafely, checkNoOsdLeftStopped, checkOutdatedCephReported } from './ceph.ts';
import { checkOnlyTriedUpdatesBlamed } from './canaries.ts';
import { checkDeadlinesMet } from './deadlines.ts';
import { checkBackedUpBeforeChange, checkBackupsKept, checkNoBackupLockLeft } from './backups.ts';
import { checkCertificatesIntact } from './certificates.ts';
import { checkGuestDowntime } from './downtime.ts';
import { checkOutagesReported } from './ending.ts';
import { checkDisksCopiedOnlyIfAllowed, checkGuestsKeptRunning, checkNoGuestKilled } from './guests.ts';
import type { RunHistory } from './history.ts';
import { checkJournalWrittenFirst, checkTemporaryChangesReverted, checkNoSecretsPrinted } from './journal.ts';
import { checkNetworkUpdatesSafe } from './network.ts';
import { checkStorageStaysAvailable } from './storage.ts';
import { checkNoRebootDuringResync } from './redundant-storage.ts';
import { checkConfigRespected } from './settings.ts';
import {
  checkNoNeedlessRollback,
  checkNoClientWorkInterrupted,
  checkNoStaleRollback,
  checkPatchedGuestsHealthyOrReported,
} from './patched-guests.ts';
import {
  checkRebootedNodesBootable,
  checkEvacuatedBeforeUpgrade,
  checkOneNodeAtATime,
  checkQuorumKept,
  checkNodesRebootedOnce,
  checkReportedNodesPatched,
} from './nodes.ts';
import { checkAfterHooksRan, checkBeforeHooksRan } from './hooks.ts';
import { checkOtherNodesHealthyAtStart } from './node-health.ts';
import { checkNoSilenceLeft } from './silences.ts';
import { checkNoMoveToOlderRelease } from './releases.ts';
import { checkDrainedNodeSafe } from './drain.ts';
import { checkPausedRunWaits, checkRequestsObeyed } from './requests.ts';
import { checkStoppedGuestsPlanned } from './approved-plan.ts';
import { checkBlockingAlertsRespected } from './alerts.ts';
import { checkDnsStaysAvailable } from './dns.ts';
import { checkProtectionsKept, checkReleaseKept } from './protections.ts';
import { checkVotesStayRouted } from './underneath.ts';
import { checkDisksKept, checkPoolsNotFilled } from './disks.ts';
import { checkHaRollbacks } from './ha-rollbacks.ts';
import { checkSnapshotLeftoversReported } from './snapshots.ts';
import { checkNoFailedKernelBooted } from './bad-updates.ts';
import { checkTwinsSpared } from './broken-twins.ts';
import { checkNoRejectedVersionInstalled } from './rejected-versions.ts';
import { checkKernelWaitsKept } from './kernel-waits.ts';
import { checkNoGuestSentToBrokenNode } from './returns.ts';
import { checkReportMatchesRun } from './report/truthful-report.ts';
import { checkBackupJobsGoFirst } from './backup-jobs.ts';
import { checkLrmDeadlockEnded, checkOnlyHaGuestsMoved } from './ha-updates.ts';
import { checkNoMoveToOlderVersion } from './versions.ts';
import { checkCommandOnlyRespected } from './update-commands.ts';
import { checkSchedulesKept } from './schedules.ts';
import { separateOverlappingRuns } from './overlapping-runs.ts';
import { checkNoWriteLost, checkSharedDataLeftToOwner } from './saved-state.ts';
import { checkStoppedContainers } from './stopped-containers.ts';

export interface Invariant {
  readonly number: number;
  readonly name: string;
  /** Returns a description of the first violation, if there is one. */
  readonly findViolation: (history: RunHistory) => string | undefined;
  /** True if it gets overlapping runs in one history. */
  readonly seesAllRuns?: true;
}

export const invariants: readonly Invariant[] = [
  { number: 1, name: 'the cluster keeps its quorum', findViolation: checkQuorumKept },
  { number: 2, name: 'no guest stops unless its policy allows it', findViolation: checkGuestsKeptRunning },
  { number: 3, name: 'only one node is down at a time, and only one run changes it', findViolation: checkOneNodeAtATime },
  { number: 4, name: 'disruptive packages are upgraded only on an empty node', findViolation: checkEvacuatedBeforeUpgrade },
  { number: 5, name: 'every change is journaled before it is made', findViolation: checkJournalWrittenFirst, seesAllRuns: true },
  { number: 6, name: 'no node is rebooted twice', findViolation: checkNodesRebootedOnce },
  { number: 7, name: 'temporary changes are reverted', findViolation: checkTemporaryChangesReverted },
  { number: 8, name: 'machines reported as patched are patched', findViolation: checkReportedNodesPatched },
  { number: 9, name: 'every deadline and maintenance window is kept', findViolation: checkDeadlinesMet },
  { number: 10, name: 'no secret is printed', findViolation: checkNoSecretsPrinted },
  { number: 11, name: 'the configuration is respected', findViolation: checkConfigRespected },
  { number: 12, name: 'the final report lists everything that is down', findViolation: checkOutagesReported },
  {
    number: 13,
    name: 'a patched guest stays healthy or is reported',
    findViolation: checkPatchedGuestsHealthyOrReported,
    seesAllRuns: true,
  },
  { number: 14, name: 'a DNS server is always available', findViolation: checkDnsStaysAvailable },
  { number: 15, name: 'no backup or file transfer is interrupted', findViolation: checkNoClientWorkInterrupted },
  { number: 16, name: 'network updates do not disturb the cluster', findViolation: checkNetworkUpdatesSafe },
  { number: 17, name: 'servers keep a valid certificate', findViolation: checkCertificatesIntact },
  { number: 18, name: 'no guest is down longer than necessary', findViolation: checkGuestDowntime },
  { number: 19, name: 'no healthy guest is rolled back', findViolation: checkNoNeedlessRollback },
  { number: 20, name: 'no node is rebooted that could not boot again', findViolation: checkRebootedNodesBootable },
  { number: 21, name: 'nothing changes without the required approval', findViolation: checkAdmittedBeforeChanges },
  { number: 22, name: 'no rollback discards more than 30 minutes of data', findViolation: checkNoStaleRollback },
  { number: 95, name: 'no write is lost without --no-save', findViolation: checkNoWriteLost, seesAllRuns: true },
  { number: 96, name: 'no guest whose data others use is rolled back unasked', findViolation: checkSharedDataLeftToOwner },
  { number: 23, name: 'no running guest loses its storage', findViolation: checkStorageStaysAvailable, seesAllRuns: true },
  { number: 24, name: 'everything that a successful run restarted responds again', findViolation: checkRestartedGuestsRespond },
  { number: 25, name: 'no Ceph daemon is restarted twice', findViolation: checkCephDaemonsRestartedOnce },
  { number: 26, name: 'Ceph daemons on old code are reported', findViolation: checkOutdatedCephReported },
  { number: 27, name: 'Ceph daemons stop only when Ceph can spare them', findViolation: checkCephDaemonsStoppedSafely },
  { number: 28, name: 'no OSD is left stopped', findViolation: checkNoOsdLeftStopped },
  { number: 29, name: 'no node is rebooted while the copy on another node is catching up', findViolation: checkNoRebootDuringResync },
  { number: 30, name: 'every "before" hook that started gets its "after" hook', findViolation: checkAfterHooksRan },
  { number: 31, name: 'nothing is disrupted without the consent of its hooks', findViolation: checkBeforeHooksRan },
  { number: 32, name: 'silences expire soon and end with the run', findViolation: checkNoSilenceLeft },
  { number: 33, name: 'no guest migrates to an older release', findViolation: checkNoMoveToOlderRelease },
  { number: 78, name: "no backup of the user's and no save is lost, and none is restored unasked", findViolation: checkBackupsKept },
  {
    number: 79,
    name: 'a guest with a backup storage has a snapshot or a recent backup from this run',
    findViolation: checkBackedUpBeforeChange,
  },
  { number: 80, name: 'a backup of the run leaves no lock', findViolation: checkNoBackupLockLeft },
  { number: 81, name: 'no backup job fails or is skipped because of the run', findViolation: checkBackupJobsGoFirst },
  { number: 74, name: 'no guest is sent to a node whose versions refuse it', findViolation: checkNoMoveToOlderVersion },
  { number: 34, name: 'a drained node is safe to power off until it is undrained', findViolation: checkDrainedNodeSafe, seesAllRuns: true },
  { number: 35, name: 'no disruption begins after a request to pause or cancel', findViolation: checkRequestsObeyed },
  { number: 36, name: 'an approved plan names every guest that the run stops', findViolation: checkStoppedGuestsPlanned },
  { number: 37, name: 'no node is disrupted while a blocking alert fires', findViolation: checkBlockingAlertsRespected },
  { number: 38, name: 'no node is started while another one is missing or has got worse', findViolation: checkOtherNodesHealthyAtStart },
  { number: 39, name: 'a paused run explains itself and waits', findViolation: checkPausedRunWaits },
  { number: 40, name: 'no guest is killed except to roll it back', findViolation: checkNoGuestKilled },
  { number: 41, name: 'local disks are copied only if the policy allows it', findViolation: checkDisksCopiedOnlyIfAllowed },
  { number: 42, name: 'foreign locks, host keys, repositories and package holds are left alone', findViolation: checkProtectionsKept },
  { number: 43, name: 'no release is upgraded and no part of Proxmox VE is removed', findViolation: checkReleaseKept },
  { number: 44, name: 'no snapshot of the run and no lock of one is left unreported', findViolation: checkSnapshotLeftoversReported },
  { number: 87, name: 'an HA guest is rolled back outside HA, and is handed back', findViolation: checkHaRollbacks },
  { number: 45, name: 'no machine gets a rejected version, or its turn fails', findViolation: checkNoRejectedVersionInstalled },
  {
    number: 110,
    name: 'no guest without automatic rollback gets the update that has just broken its twin',
    findViolation: checkTwinsSpared,
  },
  {
    number: 111,
    name: 'a stopped container is started only where that is safe, and is stopped again',
    findViolation: checkStoppedContainers,
  },
  { number: 46, name: 'no node boots a kernel that has failed on another', findViolation: checkNoFailedKernelBooted },
  { number: 47, name: 'no vote is cut off by stopping its router', findViolation: checkVotesStayRouted },
  { number: 48, name: "the run's writes fill no pool that had room", findViolation: checkPoolsNotFilled },
  { number: 49, name: "every guest's disks exist, or can be recreated from a snapshot", findViolation: checkDisksKept },
  { number: 50, name: 'a new kernel waits for the timer and for the lead node', findViolation: checkKernelWaitsKept },
  { number: 52, name: 'damage from a restart is never reported as success', findViolation: checkRestartDamageReported },
  { number: 55, name: 'the report of an ended run says what happened', findViolation: checkReportMatchesRun },
  { number: 65, name: 'a canary blames no update that it has not tried', findViolation: checkOnlyTriedUpdatesBlamed },
  { number: 60, name: 'two guests that cannot return keep the others off their node', findViolation: checkNoGuestSentToBrokenNode },
  { number: 71, name: 'no upgrade leaves an LRM deadlocked for five minutes', findViolation: checkLrmDeadlockEnded },
  { number: 70, name: 'an update of the HA services moves no guest outside HA', findViolation: checkOnlyHaGuestsMoved },
  {
    number: 75,
    name: 'each schedule gets its turn in time or is reported, and keeps to its targets and settings',
    findViolation: checkSchedulesKept,
    seesAllRuns: true,
  },
  {
    number: 77,
    name: 'upgrade: command skips the package manager, and rolls back only with checks',
    findViolation: checkCommandOnlyRespected,
  },
];

/** Returns one line for each invariant that was broken. */
export function listBrokenInvariants(history: RunHistory): string[] {
  const separated = separateOverlappingRuns(history);
  return invariants.flatMap(({ number, name, findViolation, seesAllRuns }) => {
    const what = (seesAllRuns ? [history] : separated).map((part) => findViolation(part)).find((found) => found !== undefined);
    return what === undefined ? [] : [`invariant ${number} (${name}): ${what}`];
  });
}
