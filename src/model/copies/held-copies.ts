/** Derives which of a guest's copies lead back to before a failure. `decideCopies` says how long that keeps them. */
import { isOwnCopy, type GuestCopy } from '../records/guest-copy.ts';
import { listUnpassedTurns, type MachineRecord } from '../records/machine-record.ts';
import type { UnverifiedTurn } from '../records/turn-facts.ts';

/**
 * The copy from before the first damage stays until the guest passes that turn's baseline, and so does the one from before the first doubt.
 * A guest that works keeps the copy from before its first failed update, or else that of a repaired one until its next upgrade.
 */
export function listHeldCopies({ copies = [], unverified = [], unfinished = [], recheck }: MachineRecord): readonly GuestCopy[] {
  const listCopiesBefore = (turn: Pick<UnverifiedTurn, 'copies'>): readonly GuestCopy[] => {
    const existing = turn.copies.flatMap((name) => copies.find((copy) => copy.name === name) ?? []);
    // The administrator may delete their backup at any time, so the last of our own stays beside it.
    return [...existing.slice(-1), ...existing.filter(isOwnCopy).slice(-1)];
  };
  const findFirst = (turns: readonly Pick<UnverifiedTurn, 'copies'>[]): readonly GuestCopy[] | undefined =>
    turns.map(listCopiesBefore).find((found) => found.length > 0);
  const [broken, doubtful, unknown, passed] = ['broken', 'doubtful', 'unknown', 'passed'].map((wanted) =>
    findFirst(unverified.filter(({ verdict }) => verdict === wanted)),
  );
  const unproven = recheck?.holdsCopy === true ? findFirst([recheck]) : undefined;
  const held = [
    broken ?? doubtful ?? unproven ?? findFirst([...unfinished].sort((a, b) => a.sinceMs - b.sinceMs)) ?? passed,
    doubtful,
    unknown,
  ].flat();
  return copies.filter((copy) => held.includes(copy));
}

export function listCopiesHeldForDamage(record: MachineRecord): readonly GuestCopy[] {
  return listHeldCopies({ ...record, unverified: listUnpassedTurns(record), unfinished: [], recheck: undefined });
}
