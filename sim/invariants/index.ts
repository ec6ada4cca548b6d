/**
 * What must never happen, whatever goes wrong. Each is a pure function over the log of the world and the
 * journal of the run, and names the first moment at which it was broken.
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
  /** @returns what was broken, and when */
  readonly broken: (history: RunHistory) => string | undefined;
}

export const invariants: readonly Invariant[] = [
  { number: 1, name: 'quorum is never taken away', broken: checkQuorumKept },
  { number: 2, name: 'no guest stops unless the plan said so', broken: checkGuestsKeptRunning },
  { number: 3, name: 'one node at a time, by one run', broken: checkOneNodeAtATime },
  { number: 4, name: 'no package changes under running guests', broken: checkEvacuatedBeforeUpgrade },
  { number: 5, name: 'the journal says it first', broken: checkJournalWrittenFirst },
  { number: 6, name: 'no node is rebooted twice', broken: checkNodesRebootedOnce },
  { number: 7, name: 'what was borrowed is back', broken: checkTemporaryChangesReverted },
  { number: 8, name: 'what is called patched is patched', broken: checkReportedNodesPatched },
  { number: 9, name: 'every wait ends', broken: checkDeadlinesMet },
  { number: 10, name: 'no secret is printed', broken: checkNoSecretsPrinted },
  { number: 11, name: 'what the configuration forbids is not done', broken: checkConfigRespected },
  { number: 12, name: 'the end tells of what is down', broken: checkOutagesReported },
  { number: 13, name: 'a patched guest is as it was, or named', broken: checkPatchedGuestsHealthyOrReported },
  { number: 14, name: 'somebody answers names', broken: checkDnsStaysAvailable },
  { number: 15, name: 'nobody is cut off', broken: checkNoClientWorkInterrupted },
  { number: 16, name: 'the network is kept', broken: checkNetworkUpdatesSafe },
  { number: 17, name: 'certificates are kept', broken: checkCertificatesIntact },
  { number: 18, name: 'no guest is down for longer than it must', broken: checkGuestDowntime },
  { number: 19, name: 'no healthy guest is undone', broken: checkNoNeedlessRollback },
  { number: 20, name: 'no node reboots that would not come back', broken: checkRebootedNodesBootable },
  { number: 21, name: 'nothing changes without admission', broken: checkAdmittedBeforeChanges },
  { number: 22, name: 'no stale rollback', broken: checkNoStaleRollback },
  { number: 23, name: 'no running guest loses its storage', broken: checkStorageStaysAvailable },
  { number: 24, name: 'a successful run leaves what it restarted answering', broken: checkRestartedGuestsRespond },
];

/** Every broken one, in a line. */
export function listBrokenInvariants(history: RunHistory): string[] {
  return invariants.flatMap(({ number, name, broken }) => {
    const what = broken(history);
    return what === undefined ? [] : [`invariant ${number} (${name}): ${what}`];
  });
}
