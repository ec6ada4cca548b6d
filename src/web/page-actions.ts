/** What a person can ask for on the page: handed from the part that faces the network to the part that may do it. */
import { z } from 'zod';

const run = z.string().regex(/^\d{8}-\d{4}-[0-9a-f]{1,8}$/);
const plan = z.string().regex(/^[0-9a-f]{12}$/);
/** When the pause began that the person has seen: another one may accept something else. */
const pausedAtMs = z.coerce.number().positive();

const actionSchema = z.discriminatedUnion('wish', [
  /** The list of nodes and guests, which only root can read. */
  z.strictObject({ wish: z.literal('resources') }),
  /** Facts that only root can read. */
  z.strictObject({ wish: z.literal('facts') }),
  /** Looks at the cluster and makes a plan. */
  z.strictObject({ wish: z.literal('look') }),
  z.strictObject({ wish: z.literal('pause'), run }),
  z.strictObject({ wish: z.literal('resume'), run, pausedAtMs }),
  z.strictObject({ wish: z.literal('cancel'), run }),
  z.strictObject({ wish: z.literal('hold') }),
  z.strictObject({ wish: z.literal('unhold') }),
  z.strictObject({ wish: z.literal('start'), plan }),
  z.strictObject({ wish: z.literal('approve'), plan }),
  /** Rehearses a run in which this node does not come back from its reboot. */
  z.strictObject({ wish: z.literal('what-if'), node: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,62}$/) }),
  z.strictObject({ wish: z.literal('withdraw') }),
]);

export type PageAction = Readonly<z.infer<typeof actionSchema>>;

/** @returns nothing for anything else */
export function parsePageAction(fields: unknown): PageAction | undefined {
  return actionSchema.safeParse(fields).data;
}

const requestSchema = z.strictObject({ ticket: z.string().max(4096), from: z.string().max(64), wish: actionSchema });

/** One line from the part that faces the network. The ticket is checked again by the part that acts. */
export type PageActionRequest = Readonly<z.infer<typeof requestSchema>>;

export function parsePageActionRequest(line: string): PageActionRequest | undefined {
  try {
    return requestSchema.safeParse(JSON.parse(line)).data;
  } catch {
    return undefined;
  }
}

const factsSchema = z.strictObject({
  /** Holds that are in place now, in a line each. */
  holds: z.array(z.string()),
  /** The digest of the plan that is approved for the timer, and by whom. */
  approved: z.strictObject({ digest: z.string(), by: z.string().optional() }).optional(),
  nextRunAtMs: z.number().optional(),
  /** What the run that goes on was asked for at that moment, and has not done yet. */
  asked: z.strictObject({ wish: z.enum(['pause', 'cancel']), by: z.string().optional(), atMs: z.number() }).optional(),
  /** They can be reached while this node reboots. */
  others: z.array(z.strictObject({ name: z.string(), address: z.string() })).optional(),
});

export type RootOnlyFacts = Readonly<z.infer<typeof factsSchema>>;

const resourcesSchema = z.strictObject({
  nodes: z.array(z.string()).readonly(),
  guests: z.array(z.strictObject({ vmid: z.number(), node: z.string() })).readonly(),
});

const resultSchema = z.union([
  z.strictObject({ resources: resourcesSchema }),
  z.strictObject({ said: z.string() }),
  z.strictObject({ refused: z.string(), seen: z.string().optional(), next: z.string() }),
  z.strictObject({ facts: factsSchema }),
]);

export type PageActionResult = Readonly<z.infer<typeof resultSchema>>;

export function parsePageActionResult(line: string): PageActionResult {
  try {
    const read = resultSchema.safeParse(JSON.parse(line));
    if (read.success) return read.data;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  return { refused: 'the part of proxroll that acts gave no answer', next: 'look at: journalctl -u "proxroll-page*"' };
}
