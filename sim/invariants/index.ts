/**
 * The safety rules that must hold in every run, whatever goes wrong. Each is a pure function of the world's log and the run's
 * journal, and reports the first violation.
 */
import { checkAdmittedBeforeChanges } from './admission.ts';
import { checkRestartedGuestsRespond } from './restarted-guests.ts';
import { checkDeadlinesMet } from './deadlines.ts';
import { checkCertificatesIntact } from './certificates.ts';
import { checkGuestDowntime } from './downtime.ts';
import { checkOutagesReported } from './ending.ts';
import { checkGuestsKeptRunning } from './guests.ts';
import type { RunHistory } from './history.ts';
import { checkJournalWrittenFirst, checkTemporaryChangesReverted, checkNoSecretsPrinted } from './journal.ts';
import { checkNetworkUpdatesSafe } from './network.ts';
import { checkStorageStaysAvailable } from './storage.ts';
import { checkConfigRespected } from './settings.ts';
import {
  checkDnsStaysAvailable,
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

export interface Invariant {
  readonly number: number;
  readonly name: string;
  /** Returns a description of the first violation, if there is one. */
  readonly findViolation: (history: RunHistory) => string | undefined;
}

export const invariants: readonly Invariant[] = [
  { number: 1, name: 'quorum is never taken away', findViolation: checkQuorumKept },
  { number: 2, name: 'no guest stops unless the plan said so', findViolation: checkGuestsKeptRunning },
  { number: 3, name: 'one node at a time, by one run', findViolation: checkOneNodeAtATime },
  { number: 4, name: 'no package changes under running guests', findViolation: checkEvacuatedBeforeUpgrade },
  { number: 5, name: 'the journal says it first', findViolation: checkJournalWrittenFirst },
  { number: 6, name: 'no node is rebooted twice', findViolation: checkNodesRebootedOnce },
  { number: 7, name: 'what was borrowed is back', findViolation: checkTemporaryChangesReverted },
  { number: 8, name: 'what is called patched is patched', findViolation: checkReportedNodesPatched },
  { number: 9, name: 'every wait ends', findViolation: checkDeadlinesMet },
  { number: 10, name: 'no secret is printed', findViolation: checkNoSecretsPrinted },
  { number: 11, name: 'what the configuration forbids is not done', findViolation: checkConfigRespected },
  { number: 12, name: 'the end tells of what is down', findViolation: checkOutagesReported },
  { number: 13, name: 'a patched guest is as it was, or named', findViolation: checkPatchedGuestsHealthyOrReported },
  { number: 14, name: 'somebody answers names', findViolation: checkDnsStaysAvailable },
  { number: 15, name: 'nobody is cut off', findViolation: checkNoClientWorkInterrupted },
  { number: 16, name: 'the network is kept', findViolation: checkNetworkUpdatesSafe },
  { number: 17, name: 'certificates are kept', findViolation: checkCertificatesIntact },
  { number: 18, name: 'no guest is down for longer than it must', findViolation: checkGuestDowntime },
  { number: 19, name: 'no healthy guest is undone', findViolation: checkNoNeedlessRollback },
  { number: 20, name: 'no node reboots that would not come back', findViolation: checkRebootedNodesBootable },
  { number: 21, name: 'nothing changes without admission', findViolation: checkAdmittedBeforeChanges },
  { number: 22, name: 'no stale rollback', findViolation: checkNoStaleRollback },
  { number: 23, name: 'no running guest loses its storage', findViolation: checkStorageStaysAvailable },
  { number: 24, name: 'a successful run leaves what it restarted answering', findViolation: checkRestartedGuestsRespond },
];

/** Returns one line for each invariant that was broken. */
export function listBrokenInvariants(history: RunHistory): string[] {
  return invariants.flatMap(({ number, name, findViolation }) => {
    const what = findViolation(history);
    return what === undefined ? [] : [`invariant ${number} (${name}): ${what}`];
  });
}
