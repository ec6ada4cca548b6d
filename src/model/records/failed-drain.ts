/** A drain that a run of the timer has given up. It is remembered until the node has rebooted. */
import { z } from 'zod';
import { richTextSchema } from '../text/command-ranges.ts';

export const failedDrainSchema = z.object({
  /** When its run began. */
  atMs: z.number(),
  wasRetry: z.literal(true).optional(),
  headline: z.string(),
  advice: richTextSchema,
  /** The guests that did not leave, each with its evacuation method and its lock at that time. `mayStop` marks an ignored shutdown. */
  guests: z
    .array(z.object({ vmid: z.number(), method: z.string(), lock: z.string().optional(), mayStop: z.literal(true).optional() }))
    .readonly(),
});
export type FailedDrain = Readonly<z.infer<typeof failedDrainSchema>>;
