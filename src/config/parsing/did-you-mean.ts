import measureEditDistance from 'damerau-levenshtein';

/** Returns the candidate that a mistyped word most likely stands for, or `undefined` if none is close enough. */
export function findClosestMatch(word: string, candidates: readonly string[]): string | undefined {
  const same = candidates.find((candidate) => normalizeSpelling(candidate) === normalizeSpelling(word));
  if (same !== undefined) return same;
  const maxDistance = Math.max(1, Math.floor(word.length / 4));
  const nearest = candidates
    .filter((candidate) => Math.abs(normalizeSpelling(candidate).length - normalizeSpelling(word).length) <= maxDistance)
    .map((candidate) => ({ candidate, distance: measureEditDistance(normalizeSpelling(word), normalizeSpelling(candidate)).steps }))
    .sort((a, b) => a.distance - b.distance)[0];
  return nearest !== undefined && nearest.distance <= maxDistance ? nearest.candidate : undefined;
}

/** Drops case and punctuation, so that `sshUser`, `ssh-user` and `ssh_user` compare as equal. */
export function normalizeSpelling(word: string): string {
  return word.toLowerCase().replaceAll(/[^\p{L}\p{M}\p{N}]/gu, '');
}
