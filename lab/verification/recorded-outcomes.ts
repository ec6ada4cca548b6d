/**
 * What the lab saw, on record in an `outcomes.json` beside each proof. A proof that sees something else does not hold.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { z } from 'zod';
import type { Suite } from '../suite.ts';
import { createVerdict, type Verdict } from './verdict.ts';

export interface RecordedOutcomes<Row> {
  /** @throws when the file is missing or damaged */
  read(): Promise<Readonly<Record<Suite, readonly Row[]>>>;
  /** Puts what was seen on one suite in the place of what was on record of it. */
  record(suite: Suite, rows: readonly Row[]): Promise<void>;
  /** @returns an obligation a row: the document tells what was seen now */
  compare(suite: Suite, rows: readonly Row[]): Promise<readonly Verdict[]>;
}

/** @param nameOf what a row is of: one row each on a suite */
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
          `${nameOf(seen)}: it was seen as it is on record`,
          same(before, seen) ? [] : [`seen ${JSON.stringify(seen)}, recorded ${JSON.stringify(before) ?? 'nothing'}`],
        );
      });
    },
  };
}
