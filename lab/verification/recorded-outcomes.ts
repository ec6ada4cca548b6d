/**
 * Some proofs record their observations in an `outcomes.json` file in their folder. Such a proof fails if it later observes
 * something else.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { z } from 'zod';
import type { Suite } from '../suite.ts';
import { createVerdict, type Verdict } from './verdict.ts';

export interface RecordedOutcomes<Row> {
  /**
   * Reads the recorded rows.
   *
   * @throws If the file is missing or invalid.
   */
  read(): Promise<Readonly<Record<Suite, readonly Row[]>>>;
  /** Replaces the recorded rows of one Debian release. */
  record(suite: Suite, rows: readonly Row[]): Promise<void>;
  /** Returns one verdict for each row, which passes if the row equals the recorded one. */
  compare(suite: Suite, rows: readonly Row[]): Promise<readonly Verdict[]>;
}

/**
 * Opens an `outcomes.json` file.
 *
 * @param nameOf Returns the key of a row, which must be unique within a Debian release.
 */
export function openRecordedOutcomes<Row>(file: URL, row: z.ZodType<Row>, nameOf: (row: Row) => string): RecordedOutcomes<Row> {
  const schema = z.strictObject({ bookworm: z.array(row), trixie: z.array(row) });
  const same = (one: Row | undefined, other: Row) => JSON.stringify(one) === JSON.stringify(other);
  const read = async () => schema.parse(JSON.parse(await readFile(file, 'utf8')));
  return {
    read,
    async record(suite, rows) {
      await writeFile(file, `${JSON.stringify({ ...(await read()), [suite]: rows }, null, 2)}\n`);
    },
    async compare(suite, rows) {
      const recorded = (await read())[suite];
      return rows.map((seen) => {
        const before = recorded.find((each) => nameOf(each) === nameOf(seen));
        return createVerdict(
          `${nameOf(seen)}: the outcome matches the recorded one`,
          same(before, seen) ? [] : [`seen ${JSON.stringify(seen)}, recorded ${JSON.stringify(before) ?? 'nothing'}`],
        );
      });
    },
  };
}
