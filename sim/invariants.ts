/**
 * What must never happen, whatever goes wrong. Each is a pure function over the log of the world and the
 * journal of the run, and names the first moment at which it was broken.
 */
import { admittedFirst } from './invariants/admission.ts';
import { restartedAnswer } from './invariants/answering.ts';
import { boundsKept } from './invariants/bounds.ts';
import { certificatesKept } from './invariants/certificates.ts';
import { briefly } from './invariants/downtime.ts';
import { endTold } from './invariants/ending.ts';
import { guestsKept } from './invariants/guests.ts';
import type { History } from './invariants/history.ts';
import { journalFirst, loansReturned, secretsKept } from './invariants/journal.ts';
import { networkKept } from './invariants/network.ts';
import { storageKept } from './invariants/storage.ts';
import { settingsKept } from './invariants/settings.ts';
import { namesAnswered, neverUndoneInVain, nobodyCutOff, noStaleRollback, wellOrNamed } from './invariants/patched-guests.ts';
import { comesBack, emptiedFirst, oneAtATime, quorumKept, rebootedOnce, truthTold } from './invariants/nodes.ts';

export interface Invariant {
  readonly number: number;
  readonly name: string;
  /** @returns what was broken, and when */
  readonly broken: (history: History) => string | undefined;
}

export const invariants: readonly Invariant[] = [
  { number: 1, name: 'quorum is never taken away', broken: quorumKept },
  { number: 2, name: 'no guest stops unless the plan said so', broken: guestsKept },
  { number: 3, name: 'one node at a time, by one run', broken: oneAtATime },
  { number: 4, name: 'no package changes under running guests', broken: emptiedFirst },
  { number: 5, name: 'the journal says it first', broken: journalFirst },
  { number: 6, name: 'no node is rebooted twice', broken: rebootedOnce },
  { number: 7, name: 'what was borrowed is back', broken: loansReturned },
  { number: 8, name: 'what is called patched is patched', broken: truthTold },
  { number: 9, name: 'every wait ends', broken: boundsKept },
  { number: 10, name: 'no secret is printed', broken: secretsKept },
  { number: 11, name: 'what the configuration forbids is not done', broken: settingsKept },
  { number: 12, name: 'the end tells of what is down', broken: endTold },
  { number: 13, name: 'a patched guest is as it was, or named', broken: wellOrNamed },
  { number: 14, name: 'somebody answers names', broken: namesAnswered },
  { number: 15, name: 'nobody is cut off', broken: nobodyCutOff },
  { number: 16, name: 'the network is kept', broken: networkKept },
  { number: 17, name: 'certificates are kept', broken: certificatesKept },
  { number: 18, name: 'no guest is down for longer than it must', broken: briefly },
  { number: 19, name: 'no healthy guest is undone', broken: neverUndoneInVain },
  { number: 20, name: 'no node reboots that would not come back', broken: comesBack },
  { number: 21, name: 'nothing changes without admission', broken: admittedFirst },
  { number: 22, name: 'no stale rollback', broken: noStaleRollback },
  { number: 23, name: 'no running guest loses its storage', broken: storageKept },
  { number: 24, name: 'a successful run leaves what it restarted answering', broken: restartedAnswer },
];

/** Every broken one, in a line. */
export function brokenInvariants(history: History): string[] {
  return invariants.flatMap(({ number, name, broken }) => {
    const what = broken(history);
    return what === undefined ? [] : [`invariant ${number} (${name}): ${what}`];
  });
}
