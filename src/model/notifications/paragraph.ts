/** Mail and push messages consist of paragraphs in whole sentences. Webhooks get a message's `outcome`, `text` and `facts` instead. */
import { z } from 'zod';
import { adviceSchema } from '../records/turn-facts.ts';

/**
 * - `urgent`: something is down, or waits for a person. Nothing else gets a phone's top priority.
 * - `important`: the owner should know it or act on it, but need not get up. A push that has no room for it says so.
 * - `known`: an open problem that has been reported before. It is laid out as `minor`, but a subject with good news mentions it.
 * - `minor`: only a mail has it, unless a push has room to spare.
 * - `success`: what went well.
 * - `closing`: advice without a headline, which ends the message.
 */
const paragraphLevels = ['urgent', 'important', 'known', 'minor', 'success', 'closing'] as const;
export type ParagraphLevel = (typeof paragraphLevels)[number];

const statementSchema = z.object({
  /** One sentence without its full stop. */
  headline: z.string(),
  /** Whole sentences. A push that is short of room prefers the last ones. */
  details: z.array(z.string()).readonly().optional(),
  advice: adviceSchema.optional(),
});
export type Statement = Readonly<z.infer<typeof statementSchema>>;

export const paragraphSchema = statementSchema.extend({
  level: z.enum(paragraphLevels),
  /** The code that `proxroll explain` takes. Only the terminal shows it. */
  code: z.string().optional(),
  /** The titles of the machines that it is about. */
  machines: z.array(z.string()).readonly().optional(),
  /** The short names of those machines, if the paragraph is about their open problems. */
  names: z.array(z.string()).readonly().optional(),
  /** True if it repeats what an earlier message has said. */
  isEarlier: z.literal(true).optional(),
  /** True if good news says itself that its machine still has a problem. */
  namesOpenProblem: z.literal(true).optional(),
  /** It replaces the headline in the body of a mail, for example to name all the machines that the headline only counts. */
  fullHeadline: z.string().optional(),
  /** What a mail says about single machines of a group. */
  members: z.array(statementSchema).readonly().optional(),
});
export type Paragraph = Readonly<z.infer<typeof paragraphSchema>>;

export function needsAttention({ level }: Paragraph): boolean {
  return level === 'urgent' || level === 'important';
}

/** What went well comes last, unless nothing needs attention. The first headline is the message's subject. */
export function sortParagraphs(paragraphs: readonly Paragraph[]): readonly Paragraph[] {
  const order: readonly ParagraphLevel[] = paragraphs.some(needsAttention) ? paragraphLevels : ['success', 'known', 'minor', 'closing'];
  return order.flatMap((wanted) => paragraphs.filter(({ level }) => level === wanted));
}
