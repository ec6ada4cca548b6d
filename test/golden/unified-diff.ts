/** Formats the difference between two texts as a unified diff with three lines of context. */

const contextLines = 3;

interface Line {
  readonly mark: ' ' | '-' | '+';
  readonly text: string;
  /** The numbers of the next line in the old and the new text, counted from 1. */
  readonly before: number;
  readonly after: number;
}

/** Returns the hunks without a file header, or an empty string if the texts are equal. */
export function formatUnifiedDiff(before: string, after: string): string {
  const lines = alignLines(before.split('\n'), after.split('\n'));
  const near = lines.map((_line, at) =>
    lines.slice(Math.max(0, at - contextLines), at + contextLines + 1).some(({ mark }) => mark !== ' '),
  );
  const hunks: Line[][] = [];
  lines.forEach((line, at) => {
    if (!near[at]) return;
    if (near[at - 1] !== true) hunks.push([]);
    hunks.at(-1)?.push(line);
  });
  return hunks.map(formatHunk).join('\n');
}

function formatHunk(hunk: readonly Line[]): string {
  const first = hunk[0];
  const count = (mark: '-' | '+') => hunk.filter((line) => line.mark === ' ' || line.mark === mark).length;
  const head = `@@ -${first?.before ?? 1},${count('-')} +${first?.after ?? 1},${count('+')} @@`;
  return [head, ...hunk.map(({ mark, text }) => `${mark}${text}`)].join('\n');
}

/** Aligns the lines by their longest common subsequence. */
function alignLines(before: readonly string[], after: readonly string[]): Line[] {
  const lengths = computeCommonLengths(before, after);
  const lines: Line[] = [];
  let at = 0;
  let to = 0;
  const push = (mark: Line['mark'], text: string): void => void lines.push({ mark, text, before: at + 1, after: to + 1 });
  while (at < before.length || to < after.length) {
    const left = before[at];
    const right = after[to];
    if (right !== undefined && left === right) {
      push(' ', right);
      at++;
      to++;
    } else if (left !== undefined && (right === undefined || (lengths[at + 1]?.[to] ?? 0) >= (lengths[at]?.[to + 1] ?? 0))) {
      push('-', left);
      at++;
    } else if (right !== undefined) {
      push('+', right);
      to++;
    }
  }
  return lines;
}

/** Returns the length of the longest common subsequence for each pair of start positions. */
function computeCommonLengths(before: readonly string[], after: readonly string[]): number[][] {
  const lengths: number[][] = Array.from({ length: before.length + 1 }, () => new Array<number>(after.length + 1).fill(0));
  for (let at = before.length - 1; at >= 0; at--)
    for (let to = after.length - 1; to >= 0; to--) {
      const row = lengths[at];
      if (row === undefined) continue;
      row[to] =
        before[at] === after[to] ? (lengths[at + 1]?.[to + 1] ?? 0) + 1 : Math.max(lengths[at + 1]?.[to] ?? 0, lengths[at]?.[to + 1] ?? 0);
    }
  return lengths;
}
