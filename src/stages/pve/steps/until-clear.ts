/** Waits until nothing speaks against continuing, and everything that matters is known. */
import { askNamed } from '../../../clients/query.ts';
import { quorumQuery } from '../../../clients/quorum.ts';
import { durationText } from '../../../model/amounts.ts';
import { blocks, type Finding } from '../../../model/finding.ts';
import { Pause } from '../../../model/pause.ts';
import { nodeOf, type Snapshot } from '../../../model/snapshot.ts';
import { atOwn, type Context } from '../../../run/context.ts';
import { pauseWished, StopWished } from '../../../run/control.ts';
import { pauseMs } from '../../../run/waiting.ts';
import { isPassing } from '../../../run/errors-that-pass.ts';
import { minutesMs } from '../../../run/step-limits.ts';
import { check } from '../checks/preflight.ts';
import { settling, unsettledAfter, type Settling, type Unsettled } from '../look/ha-settled.ts';
import { filesNow, untilMoved } from '../look/next-look.ts';
import { siteNow } from '../look/site-now.ts';
import { unreadFor } from '../plan/reboot-verdict.ts';

/** Before a node goes down, or continues after a pause, a look that is younger than this is enough. */
export const freshMs = 15_000;

/** Some states pass by themselves: a short task, an HA master that is just changing, metrics after a boot. */
const patienceMs = 120_000;
const pollMs = 10_000;
/** A look at everything costs each node a second of a core, so what takes hours is looked at this often. */
const rarelyMs = 5 * 60_000;
/** A shorter wait is not told. */
const momentMs = 15_000;

/**
 * Looks at the site until nothing blocks, for two minutes at most, and for up to `workMs` while all that blocks is work of others that ends
 * by itself, or a storage.
 * @param subject the machine that waits
 * @param freshMs a last look that is younger than this, and from after guests were moved, is taken for the first one
 * @param workMs only where nothing is begun yet: a person may ask for a pause or an end meanwhile
 * @returns the look that was clear @throws Pause that names every finding that blocks; StopWished
 */
export async function untilClear(
  context: Context,
  subject: string,
  checks: (snapshot: Snapshot) => readonly Finding[],
  freshMs = 0,
  workMs = 0,
): Promise<Snapshot> {
  const { clock } = context.site.ports;
  const beganMs = clock.elapsed();
  let until = beganMs + patienceMs;
  const told = new Set<number>();
  // What comes after the work of others is also looked at again soon, and told only when it lasts.
  let [sinceMs, wasSlow] = [beganMs, false];
  let fresh = context.seenAgeMs() < freshMs;
  for (;;) {
    const late = clock.elapsed() >= until || context.stop.aborted;
    const snapshot = fresh ? context.seen() : await lookOrNothing(context, late);
    fresh = false;
    const blocking = snapshot === undefined ? [] : checks(snapshot).filter(blocks);
    if (snapshot !== undefined && blocking.length === 0) return snapshot;
    const waitedFor = blocking.map(({ what }) => what).join('; ');
    const next = [...new Set(blocking.map((finding) => finding.next))].join('; ');
    const forMs = Math.max(patienceMs, Math.min(workMs, slowMs(blocking)));
    const isSlow = forMs > patienceMs;
    if (wasSlow && !isSlow) sinceMs = clock.elapsed();
    wasSlow = isSlow;
    // What comes after the work of others, such as memory that is not reported yet, is given its own time.
    if (isSlow) until = Math.min(clock.elapsed() + patienceMs, beganMs + forMs);
    if (late && snapshot !== undefined && clock.elapsed() >= until)
      throw new Pause('check.blocked', {
        what: waitedFor,
        seen: blocking.map(({ seen }) => seen).join('; '),
        next: `${next}; then: proxroll resume`,
      });
    if (context.stop.aborted && snapshot !== undefined) throw stoppedIn(waitedFor);
    if (!told.has(forMs) && snapshot !== undefined && clock.elapsed() - sinceMs >= momentMs) {
      told.add(forMs);
      const what = `the run waits up to ${durationText(forMs)} for this to pass: ${waitedFor}`;
      await context.record({ type: 'warned', subject, what, next });
    }
    const nextMs = clock.elapsed() + pauseMs(clock.elapsed() - sinceMs, pollMs, rarelyMs);
    do {
      if (isSlow) await stopIfAsked(waitedFor, context);
      await clock.sleep(Math.min(pollMs, nextMs - clock.elapsed()), context.stop);
    } while (clock.elapsed() < nextMs && !context.stop.aborted);
  }
}

/** A guest that serves a storage takes some minutes to boot. */
const storageMs = 10 * 60_000;

/**
 * How long what blocks may take to end by itself: without limit a backup, a clone, a migration by hand, with the locks of the guests that
 * they work on; some minutes a storage that is on its way back, with the guests that cannot move meanwhile. 0 for all else.
 */
function slowMs(blocking: readonly Finding[]): number {
  const only = (expected: RegExp) => blocking.every(({ check: word, passes }) => passes === true || expected.test(word));
  if (blocking.some(({ check: word }) => word === 'storages')) return only(/^(guest-locks|storages|guest-moves)$/) ? storageMs : 0;
  return blocking.some(({ passes }) => passes === true) && only(/^guest-locks$/) ? Number.POSITIVE_INFINITY : 0;
}

/** @throws Pause, StopWished */
async function stopIfAsked(waitedFor: string, context: Context): Promise<void> {
  const wish = await context.wish();
  if (wish === 'stop') throw new StopWished(`asked to stop while it waited for this to pass: ${waitedFor}`);
  if (wish === 'pause') throw pauseWished(`it waited for this to pass: ${waitedFor}`);
}

/** The pause of a service that was stopped while it waited. */
function stoppedIn(waitedFor: string): Pause {
  return new Pause('asked', {
    what: 'the run was asked to stop',
    seen: `it waited for this to pass: ${waitedFor}`,
    next: 'go on with: proxroll resume',
  });
}

/** @returns nothing when not even the own node answered, which may pass @throws that error when it is `late` */
async function lookOrNothing(context: Context, late: boolean): Promise<Snapshot | undefined> {
  try {
    return await context.look();
  } catch (error) {
    if (late || !isPassing(error)) throw error;
    return undefined;
  }
}

/**
 * As `untilClear`, for a node's turn, or for continuing it.
 * @param what `reboots` when the node is about to go down @throws Pause, StopWished
 */
export async function untilSafe(
  node: string,
  context: Context,
  what: { readonly reboots?: true } = {},
  freshMs = 0,
  workMs = 0,
): Promise<Snapshot> {
  return await untilClear(context, node, against(node, context, what), freshMs, workMs);
}

/**
 * Whether the reboot must be cleared before it is prepared: only slow work such as a backup is in its way, or the node would not boot again, in which
 * case no boot entry may be set.
 */
export function needsEarlyClearance(node: string, context: Context): boolean {
  const blockers = against(node, context, { reboots: true })(context.seen()).filter(blocks);
  return slowMs(blockers) > patienceMs || blockers.some(({ check: word }) => word === 'next-boot' || word === 'boot-loader');
}

function against(node: string, context: Context, what: { readonly reboots?: true }): (seen: Snapshot) => readonly Finding[] {
  const { run, loans } = context.state();
  return (seen) => check(seen, context.site.config, { when: 'before-node', node, run, loans, ...what });
}

/** One local question instead of a look at everything. @returns whether a vote is missing, or unknown */
export async function mayMissVotes(context: Context): Promise<boolean> {
  if (context.seen().membership.kind === 'lone') return false;
  const { votes } = await askNamed(atOwn(context), { votes: quorumQuery });
  return !votes.known || !votes.value.quorate || votes.value.totalVotes < votes.value.expectedVotes;
}

/**
 * A node that was just patched may be silent for a moment (sshd restarts); nothing is decided about it before all that matters is known.
 * @param youngerMs a last look that is younger than this is taken for the first one
 * @throws Pause
 */
export async function untilKnown(node: string, context: Context, youngerMs = 0): Promise<Snapshot> {
  const { clock } = context.site.ports;
  const beganMs = clock.elapsed();
  const until = beganMs + minutesMs(context.site.config.deadlines.rejoin);
  let fresh = context.seenAgeMs() < youngerMs;
  for (;;) {
    const late = clock.elapsed() >= until || context.stop.aborted;
    const snapshot = fresh ? context.seen() : await lookOrNothing(context, late);
    fresh = false;
    const unread = snapshot === undefined ? undefined : unreadFor(node, snapshot);
    if (snapshot !== undefined && unread === undefined) return snapshot;
    if (late && snapshot !== undefined && clock.elapsed() < until) throw stoppedIn(unread ?? '');
    if (late && snapshot !== undefined)
      throw new Pause('host.silent', {
        what: nodeOf(snapshot, node).host.answered ? `how ${node} goes on cannot be decided` : `${node} does not answer`,
        seen: unread ?? '',
        next: `look at ${node}, then: proxroll resume`,
      });
    await clock.sleep(pauseMs(clock.elapsed() - beganMs, 5000, 30_000), context.stop);
  }
}

/**
 * Before a run ends, nodes that it has patched, and those that have guests of the plan now, must be there: one that went down is for a person to
 * look at, and guests can go home only then. While all votes are there that is one local question.
 * @throws Pause
 */
export async function untilNodesAreBack(context: Context): Promise<void> {
  const { run, loans, plan, nodesDone, node: own } = context.state();
  // A run that is resumed comes here after other machines, too.
  const patched = nodesDone
    .filter(({ stage, packages, rebooted }) => stage === undefined && (packages > 0 || rebooted))
    .map(({ node }) => node);
  const ours = new Set(plan?.tracks.flatMap(({ guests }) => guests.map(({ vmid }) => vmid)));
  if (!(await mayMissVotes(context))) return;
  await untilClear(context, own, (seen) => {
    const hosting = seen.guests.known ? seen.guests.value.filter(({ vmid }) => ours.has(vmid)).map(({ node }) => node) : [];
    return [...new Set([...patched, ...hosting])].flatMap((node) =>
      check(seen, context.site.config, { when: 'before-node', node, run, loans }).filter(
        ({ subject, check: word }) => subject === node && (word === 'online' || word === 'ssh'),
      ),
    );
  });
  await untilHaSettled(patched, context);
}

/** One of the manager's rounds: its own work is counted by pmxcfs, and what becomes of a guest is not. */
const longestMs = 10_000;

/** A node that was gone for a moment may have left a guest of the HA manager down, and locked. @throws Pause */
async function untilHaSettled(nodes: readonly string[], context: Context): Promise<void> {
  const { clock } = context.site.ports;
  const { maintenance, guest } = context.site.config.deadlines;
  const mayMs = minutesMs(maintenance + guest);
  let last: Settling = { sinceMs: clock.elapsed(), services: Number.POSITIVE_INFINITY };
  for (let told = false; ; told = true) {
    const files = await filesNow(context);
    const unsettled = await unsettledNow(nodes, context);
    if (unsettled === undefined) return;
    const { seen, next } = unsettled;
    if (context.stop.aborted) throw stoppedIn(seen);
    last = settling(unsettled, last, clock.elapsed());
    if (unsettled.hopeless || clock.elapsed() - last.sinceMs >= mayMs)
      throw new Pause('maintenance.deadline', { what: 'HA has not settled after a node was gone', seen, next });
    const what = `a node was gone, and the run waits up to ${durationText(mayMs)} for HA to settle: ${seen}`;
    if (!told) await context.record({ type: 'warned', subject: 'cluster', what, next });
    await untilMoved(files, longestMs, context);
  }
}

async function unsettledNow(nodes: readonly string[], context: Context): Promise<Unsettled | undefined> {
  try {
    const { snapshot } = await siteNow(context);
    return nodes.map((node) => unsettledAfter(node, snapshot)).find((one) => one !== undefined);
  } catch (error) {
    if (!isPassing(error)) throw error;
    const next = 'look at ha-manager status, then: proxroll resume';
    return { seen: error.message, next, hopeless: false, services: Number.POSITIVE_INFINITY };
  }
}
