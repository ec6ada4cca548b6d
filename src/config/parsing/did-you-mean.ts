/** Returns the candidate that a mistyped word most likely stands for, or `undefined` if none is close enough. */
export function findClosestMatch(word: string, candidates: readonly string[]): string | undefined {
  const same = candidates.find((candidate) => normalizeWord(candidate) === normalizeWord(word));
  if (same !== undefined) return same;
  const maxDistance = Math.max(1, Math.floor(word.length / 4));
  const nearest = candidates
    .filter((candidate) => Math.abs(normalizeWord(candidate).length - normalizeWord(word).length) <= maxDistance)
    .map((candidate) => ({ candidate, distance: editDistance(normalizeWord(word), normalizeWord(candidate)) }))
    .sort((a, b) => a.distance - b.distance)[0];
  return nearest !== undefined && nearest.distance <= maxDistance ? nearest.candidate : undefined;
}

/** Drops case and punctuation, so that `sshUser`, `ssh-user` and `ssh_user` compare as equal. */
function normalizeWord(word: string): string {
  return word.toLowerCase().replaceAll(/[^\p{L}\p{M}\p{N}]/gu, '');
}

/** Computes the Levenshtein distance: the number of letters to add, drop or change to turn one word into the other. */
function editDistance(from: string, to: string): number {
  let row = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (let i = 1; i <= from.length; i++) {
    const next = [i];
    for (let j = 1; j <= to.length; j++) {
      const changed = (row[j - 1] ?? 0) + (from[i - 1] === to[j - 1] ? 0 : 1);
      next.push(Math.min(changed, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1));
    }
    row = next;
  }
  return row[to.length] ?? 0;
}
