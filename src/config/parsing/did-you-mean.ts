/** @returns the candidate that a mistyped word was most likely meant to be */
export function findClosestMatch(word: string, candidates: readonly string[]): string | undefined {
  const same = candidates.find((candidate) => normalizeWord(candidate) === normalizeWord(word));
  if (same !== undefined) return same;
  const farthest = Math.max(1, Math.floor(word.length / 4));
  const nearest = candidates
    .filter((candidate) => Math.abs(normalizeWord(candidate).length - normalizeWord(word).length) <= farthest)
    .map((candidate) => ({ candidate, distance: editDistance(normalizeWord(word), normalizeWord(candidate)) }))
    .sort((a, b) => a.distance - b.distance)[0];
  return nearest !== undefined && nearest.distance <= farthest ? nearest.candidate : undefined;
}

/** `sshUser`, `ssh-user` and `ssh_user` are the same. */
function normalizeWord(word: string): string {
  return word.toLowerCase().replaceAll(/[^\p{L}\p{M}\p{N}]/gu, '');
}

/** Letters added, dropped or changed to get from one word to the other (Levenshtein). */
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
