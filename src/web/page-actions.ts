/** Defines the messages between the unprivileged web server and the root helper that performs the page's actions. */
import { z } from 'zod';
import { copyNamePattern } from '../model/records/rollback-snapshots.ts';
import { lastStartSchema } from '../engine/stored-runs/last-start.ts';
import { maxRunReasonLength } from '../model/run/audit.ts';
import { approvalFactsSchema, scheduleFactsSchema, scheduleNameSchema } from './schedule-facts.ts';
import { richTextSchema, restoreCommands } from '../model/text/command-ranges.ts';
import { cmd, rich } from '../model/text/rich-text.ts';
import { timerOutlookSchema } from '../model/schedules/timer-outlook.ts';

const run = z.string().regex(/^\d{8}-\d{4}-[0-9a-f]{1,8}$/);
const plan = z.string().regex(/^[0-9a-f]{12}$/);
/**
 * The time of the pause that the page showed when the user clicked resume. Resuming accepts the problem that caused a pause, so the request
 * must not apply to a later pause that the user has not seen.
 */
const pausedAtMs = z.coerce.number().positive();

/** The value of a form field with which the user allows one run to work outside the maintenance windows, like `--now`. */
const ignoreWindows = z.literal('yes').optional();

/** The reason that the user gives for a start, an approval or a dismissal. An empty field means none. */
const reason = z.string().max(maxRunReasonLength).optional();

/** The named schedule whose plan the page shows. */
const schedule = scheduleNameSchema.optional();

const vmid = z.string().regex(/^[1-9]\d{2,8}$/);
const machine = z.string().regex(/^(?:[1-9]\d{0,8}|node:[A-Za-z0-9][A-Za-z0-9-]{0,62}|machine:.{1,200})$/);
const snapshot = z.string().regex(copyNamePattern);

/** The day on which a dismissal or a hold ends. An empty field means none. */
const until = z
  .string()
  .regex(/^(?:\d{4}-\d\d-\d\d)?$/)
  .optional();

const actionSchema = z.discriminatedUnion('wish', [
  /** Lists all nodes and guests, which only root can do. */
  z.strictObject({ wish: z.literal('resources') }),
  /** Reads data that only root can read, such as which nodes are on hold and which plan is approved. */
  z.strictObject({ wish: z.literal('facts') }),
  /**
   * Asks whether scheduled runs need an approved plan. Unlike the answer to `facts`, this answer names no machine, so every user may see
   * it.
   */
  z.strictObject({ wish: z.literal('approval-needed'), schedule }),
  /** Checks every machine for updates and makes a new plan. */
  z.strictObject({ wish: z.literal('look'), schedule }),
  /** Plans a run for one machine. The answer has the digest with which `start` starts it. */
  z.strictObject({
    wish: z.literal('plan-machine'),
    target: machine,
  }),
  z.strictObject({ wish: z.literal('dismiss'), target: machine, reason, until }),
  z.strictObject({ wish: z.literal('undo-dismissal'), target: machine }),
  /** Plans a guest's rollback. The answer has the snapshot and the digest with which `rollback` starts it. */
  z.strictObject({ wish: z.literal('plan-rollback'), target: vmid }),
  z.strictObject({ wish: z.literal('rollback'), target: vmid, snapshot, plan, reason }),
  z.strictObject({ wish: z.literal('pause'), run }),
  /** With `accept`, the user accepts the findings that have caused this pause, like `--accept`. */
  z.strictObject({ wish: z.literal('resume'), run, pausedAtMs, ignoreWindows, accept: z.literal('yes').optional() }),
  z.strictObject({ wish: z.literal('cancel'), run }),
  /** Without a schedule, these act on the whole cluster. */
  z.strictObject({ wish: z.literal('hold'), schedule, reason, until }),
  z.strictObject({ wish: z.literal('unhold'), schedule }),
  z.strictObject({ wish: z.literal('hold-machine'), target: machine, reason, until }),
  z.strictObject({ wish: z.literal('unhold-machine'), target: machine }),
  z.strictObject({ wish: z.literal('start'), plan, ignoreWindows, reason, schedule }),
  z.strictObject({ wish: z.literal('approve'), plan, reason, schedule }),
  /** Simulates a run in which the given node does not come back from its reboot. */
  z.strictObject({ wish: z.literal('what-if'), node: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,62}$/) }),
  z.strictObject({ wish: z.literal('withdraw'), schedule }),
]);

export type WebUiAction = Readonly<z.infer<typeof actionSchema>>;

/** Returns `undefined` if the fields are not a valid action. */
export function parseWebUiAction(fields: unknown): WebUiAction | undefined {
  return actionSchema.safeParse(fields).data;
}

const requestSchema = z.strictObject({ ticket: z.string().max(4096), from: z.string().max(64), wish: actionSchema });

/** The request that the web server sends to the privileged helper, as one line of JSON. The helper verifies the login ticket again. */
export type WebUiActionRequest = Readonly<z.infer<typeof requestSchema>>;

export function parseWebUiActionRequest(line: string): WebUiActionRequest | undefined {
  try {
    return requestSchema.safeParse(JSON.parse(line)).data;
  } catch {
    return undefined;
  }
}

/** A hold with neither a node nor a schedule is on the whole cluster. */
const holdSchema = z.strictObject({
  node: z.string().optional(),
  schedule: z.string().optional(),
  /** `manual` is a hold in force whose file somebody has written by hand, which the web UI does not change. */
  state: z.enum(['active', 'manual', 'planned', 'unknown']),
  text: z.string(),
});

export type DisplayedHold = Readonly<z.infer<typeof holdSchema>>;

const factsSchema = z.strictObject({
  /** When time alone outdates these facts, because a hold begins or ends, a window opens or the timer fires. */
  validUntilMs: z.number().optional(),
  hasSilentNode: z.literal(true).optional(),
  holds: z.array(holdSchema).readonly(),
  timer: timerOutlookSchema.optional(),
  isNextRunOnHold: z.boolean().optional(),
  /** True if the timer only runs approved plans. */
  requiresApproval: z.boolean().optional(),
  /** The last attempt to start a run, if it was refused or is still waiting. */
  lastStart: lastStartSchema.optional(),
  approved: approvalFactsSchema.optional(),
  /** This is present if there are named schedules. It then replaces `requiresApproval` and `approved`. */
  schedules: z.array(scheduleFactsSchema).optional(),
  nextRunAtMs: z.number().optional(),
  /**
   * When the next maintenance window opens. The field is present only outside the windows, where a run can be started only with
   * `ignoreWindows`.
   */
  nextWindowAtMs: z.number().optional(),
  /** The current texts for the pause at `atMs`, if the run waits for its window. The date in the journal may be outdated. */
  windowWait: z.strictObject({ atMs: z.number(), evidence: z.string(), advice: richTextSchema }).optional(),
  /** Likewise for a pause at a node that did not answer, and may do so by now. */
  silentNode: z.strictObject({ atMs: z.number(), headline: z.string(), evidence: z.string(), advice: richTextSchema }).optional(),
  /** A request to pause or cancel that the active run has not acted on yet. */
  asked: z.strictObject({ wish: z.enum(['pause', 'cancel']), by: z.string().optional(), atMs: z.number() }).optional(),
  /** The other nodes of the cluster. The page links to them while this node reboots. */
  others: z.array(z.strictObject({ name: z.string(), address: z.string() })).optional(),
});

export type WebUiRootOnlyData = Readonly<z.infer<typeof factsSchema>>;

const resourcesSchema = z.strictObject({
  nodes: z.array(z.string()).readonly(),
  guests: z.array(z.strictObject({ vmid: z.number(), node: z.string() })).readonly(),
});

const rollbackPreviewSchema = z.strictObject({
  plan,
  snapshot,
  snapshotAtMs: z.number(),
  isSaved: z.boolean(),
  lines: z.array(z.string()),
});

export type RollbackPreview = Readonly<z.infer<typeof rollbackPreviewSchema>>;

const resultSchema = z.union([
  z.strictObject({ resources: resourcesSchema }),
  z.strictObject({ said: z.string(), plan: plan.optional(), rollback: rollbackPreviewSchema.optional() }),
  z.strictObject({ refused: z.string(), evidence: z.string().optional(), advice: richTextSchema }),
  z.strictObject({ facts: factsSchema }),
  z.strictObject({ isApprovalNeeded: z.boolean() }),
]);

export type WebUiActionResult = Readonly<z.infer<typeof resultSchema>>;

/** A slow action prints such a line for each machine that it finishes, before its result. */
export function formatCountLine(count: string): string {
  return `${JSON.stringify({ count })}\n`;
}

/** Passes the count on, and returns true, if the line has one. */
export function takeCountLine(line: string, onCount: (count: string) => void = () => undefined): boolean {
  const [, count] = /^\{"count":"([^"]*)"\}$/.exec(line.trim()) ?? [];
  if (count !== undefined) onCount(count);
  return count !== undefined;
}

/** Parses the last line of the root helper's output. */
export function parseWebUiActionResult(output: string): WebUiActionResult {
  const line = output.trimEnd().split('\n').at(-1) ?? '';
  try {
    const parsed = resultSchema.safeParse(restoreCommands(JSON.parse(line)));
    if (parsed.success) return parsed.data;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  return {
    refused: 'the privileged helper service of the web interface did not respond',
    advice: rich`check its log: ${cmd`journalctl -u "proxroll-page*"`}`,
  };
}
