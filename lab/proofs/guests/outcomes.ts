/** This file defines the recorded outcome for each kind of guest. */
import { z } from 'zod';
import { openRecordedOutcomes } from '../../verification/recorded-outcomes.ts';

const rowSchema = z.strictObject({
  guest: z.string(),
  /** The blocker that proxroll reported while the guest had no policy, or an empty string. */
  refused: z.string(),
  /** The guest's policy during the run, and how it was assigned. */
  policy: z.string(),
  /** The planned evacuation method, or an empty string if the guest is not running. */
  planned: z.string(),
  /** What happened to the guest according to the hosts. */
  seen: z.string(),
});

export type GuestOutcomeRow = z.infer<typeof rowSchema>;

export const guestOutcomes = openRecordedOutcomes(new URL('outcomes.json', import.meta.url), rowSchema, ({ guest }) => guest);
