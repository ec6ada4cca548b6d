/** This file defines the recorded outcome of each quick boot. */
import { z } from 'zod';
import { openRecordedOutcomes } from '../../verification/recorded-outcomes.ts';

const rowSchema = z.strictObject({
  what: z.string(),
  /** The events that appeared on the serial port, in order. */
  course: z.array(z.string()).readonly(),
});

export type QuickBootOutcomeRow = z.infer<typeof rowSchema>;

export const quickBootOutcomes = openRecordedOutcomes(new URL('outcomes.json', import.meta.url), rowSchema, ({ what }) => what);
