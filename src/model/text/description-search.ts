/** Finds the command or setting that a guessed name means, by the words of its description. */

export interface Described {
  readonly name: string;
  readonly description: string;
}

/** Splits at punctuation and at capitals, and drops the commonest endings, so that `rebootTimeouts` matches "timeout for a reboot". */
function listStems(text: string): readonly string[] {
  const words =
    text
      .replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ')
      .toLowerCase()
      .match(/[a-z]{3,}/g) ?? [];
  return words.flatMap((word) => (fillers.has(word) ? [] : word.replace(/(?<=.{3})(ing|ed|es|e|s)$/, '')));
}

const fillers: ReadonlySet<string> = new Set(['the', 'and', 'for', 'with', 'that', 'this', 'its', 'are', 'you', 'proxroll']);

/**
 * Every word of the guess must be in the name or in the description's first sentence, because later ones are about exceptions and other
 * settings. Words in the name count more, and of two equal matches the shorter description is more surely about them.
 */
export function findByDescription<T extends Described>(guess: string, candidates: readonly T[]): T | undefined {
  const wanted = listStems(guess.slice(0, 200));
  const matches = candidates.flatMap((candidate) => {
    const [name, summary] = [listStems(candidate.name), listStems(candidate.description.split(/\.\s/)[0] ?? '')];
    if (wanted.length === 0 || !wanted.every((stem) => name.includes(stem) || summary.includes(stem))) return [];
    return { candidate, inName: wanted.filter((stem) => name.includes(stem)).length, length: summary.length };
  });
  return matches.sort((a, b) => b.inName - a.inName || a.length - b.length)[0]?.candidate;
}
