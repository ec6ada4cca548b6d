/** This file defines the recorded outcome of each apt situation. */
import { z } from 'zod';
import { openRecordedOutcomes } from '../../verification/recorded-outcomes.ts';

const rowSchema = z.strictObject({
  /** What was done to the node. */
  situation: z.string(),
  /** The line that proxroll printed, without the parts that differ from run to run. */
  finding: z.string(),
  /** `finished`, `blocked`, or `paused` with the code of the pause. */
  decision: z.string(),
  /** A summary of how the installed packages changed. */
  end: z.string(),
});

export type AptOutcomeRow = z.infer<typeof rowSchema>;

export const aptOutcomes = openRecordedOutcomes(new URL('outcomes.json', import.meta.url), rowSchema, ({ situation }) => situation);
