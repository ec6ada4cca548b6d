/** Returns the candidate that a mistyped word most likely stands for, or `undefined` if none is close enough. */
export function findClosestMatch(word: string, candidates: readonly string[]): string | undefined {
  const same = candidates.find((candidate) => normalizeSpelling(candidate) === normalizeSpelling(word));
  if (same !== undefined) return same;
  const maxDistance = Math.max(1, Math.floor(word.length / 4));
  const nearest = candidates
    .filter((candidate) => Math.abs(normalizeSpelling(candidate).length - normalizeSpelling(word).length) <= maxDistance)
    .map((candidate) => ({ candidate, distance: editDistance(normalizeSpelling(word), normalizeSpelling(candidate)) }))
    .sort((a, b) => a.distance - b.distance)[0];
  return nearest !== undefined && nearest.distance <= maxDistance ? nearest.candidate : undefined;
}

/** Drops case and punctuation, so that `sshUser`, `ssh-user` and `ssh_user` compare as equal. */
export function normalizeSpelling(word: string): string {
  return word.toLowerCase().replaceAll(/[^\p{L}\p{M}\p{N}]/gu, '');
}

/** Counts the letters to add, drop or change, and the neighbouring letters to swap, to turn one word into the other. */
function editDistance(from: string, to: string): number {
  let previous: readonly number[] = [];
  let row = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (let i = 1; i <= from.length; i++) {
    const next = [i];
    for (let j = 1; j <= to.length; j++) {
      const changed = (row[j - 1] ?? 0) + (from[i - 1] === to[j - 1] ? 0 : 1);
      const isSwap = i > 1 && j > 1 && from[i - 1] === to[j - 2] && from[i - 2] === to[j - 1];
      next.push(Math.min(changed, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1, isSwap ? (previous[j - 2] ?? 0) + 1 : changed));
    }
    [previous, row] = [row, next];
  }
  return row[to.length] ?? 0;
}
