/** This file defines the recorded outcome for each boot loader. */
import { z } from 'zod';
import { openRecordedOutcomes } from '../../verification/recorded-outcomes.ts';

const rowSchema = z.strictObject({
  loader: z.string(),
  /**
   * The kernel that each boot started. The first boot follows the one-time selection of the new kernel, and the others follow
   * power cuts.
   */
  boots: z.array(z.string()),
  complaint: z.string().optional(),
});

export type BootLoaderOutcomeRow = z.infer<typeof rowSchema>;

export const bootLoaderOutcomes = openRecordedOutcomes(new URL('outcomes.json', import.meta.url), rowSchema, ({ loader }) => loader);
