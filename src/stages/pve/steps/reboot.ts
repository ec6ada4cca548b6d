/**
 * Reboots one node after the last checks. Only a new boot id is a reboot, and one more soft reboot that systemd has counted a soft one: a node that was
 * asked may answer for minutes (measured).
 */
import { activeTasksQuery } from '../tools/tasks.ts';
import { bootIdQuery, holdQuery, isSameKernelBoot, kernelBootIdQuery, upForQuery } from '../../../clients/host.ts';
import { kernelPinsQuery, runningKernelQuery } from '../../../clients/kernel.ts';
import { vmProcessesQuery } from '../../../clients/processes.ts';
import { isWork } from '../../../clients/pvesh.ts';
import { ask, askNamed } from '../../../clients/query.ts';
import { runningProgramsQuery } from '../tools/soft-reboot.ts';
import { quorumQuery } from '../../../clients/quorum.ts';
import { stoppingQuery } from '../../../clients/systemd.ts';
import { identifyGuest, identifyNode } from '../../../gates/dependencies.ts';
import { guestTitle, needsPlace } from '../../../model/guest.ts';
import { inWords } from '../../../model/amounts.ts';
import { conditionOf } from '../../../model/node-condition.ts';
import type { HoldFacts } from '../../../model/node.ts';
import { emptySet } from '../../../model/packages.ts';
import { Pause } from '../../../model/pause.ts';
import { mapReading, type Reading } from '../../../model/reading.ts';
import { nodeOf, type Snapshot } from '../../../model/snapshot.ts';
import { mustLeave, wayFor } from '../../../model/way.ts';
import { restartWords, type FastRestart, type RebootStep } from '../../../model/step.ts';
import { at, atOwn, type Context, type Handler } from '../../../run/context.ts';
import { migrations } from '../checks/tasks.ts';
import { freshMs, untilSafe } from './until-clear.ts';
import { JustAsked, momentMs } from '../../../run/this-process.ts';
import { isPassing, Unseen } from '../../../run/errors-that-pass.ts';
import { demandNotHeld } from '../../debian/held.ts';
import { cameBack, renewTrial, trialOn } from './kernel-trial.ts';
import { readStorageDependencies } from '../look/dependencies.ts';
import { upNow } from '../look/guest-now.ts';
import { guestsOn } from '../look/node-now.ts';
import { restartBy } from '../plan/restart-by.ts';
import { callOff, loadNext } from './quick-boot.ts';
import { demandGoingDown, order, wasUpBefore } from './reboot-order.ts';
import { wasQuickQuery } from '../tools/quick-boot.ts';
import { leaveThere, reallyUp } from '../guests/on-node.ts';

/** Also how the node was (`NodeCondition`), for people; missing in a step that an older release began. */
interface BeforeReboot {
  readonly [key: string]: string;
  readonly bootId: string;
}

export const reboot: Handler<RebootStep, BeforeReboot> = {
  // After a crash it is the only way to tell our reboot from an older one.
  remember: async ({ id, node }, context) => {
    const { bootId } = justBefore.keep(id, await lookInside(node, context), context);
    const seen = context.seen();
    const { host } = nodeOf(seen, node);
    const storages = mapReading(seen.storages, (all) => all.filter((storage) => storage.node === node));
    return { bootId, ...(host.answered ? conditionOf(host.facts, storages) : {}) };
  },
  // Quorum, Ceph and whether the node will boot again need the whole cluster: `demandSafe` checks them right before the order.
  dependencies: ({ node }, _before, context) => {
    const seen = context.seen();
    const guests = guestsOn(seen, node).filter((guest) => wayFor(guest, seen, context.site.config) === 'leave');
    return readStorageDependencies([identifyNode(nodeOf(seen, node)), ...guests.map(identifyGuest)], context);
  },
  run: async (step, { bootId }, context) => {
    const { id, node, trial, by } = step;
    let last = await justBefore.orAsk(id, context, () => lookInside(node, context));
    // An order from before this process may be under way: while the node shuts down systemd refuses another.
    if (hasRestarted(by, bootId, last.bootId) || last.stopping) return;
    if (trial !== undefined) await renewTrial(node, trial, bootId, context);
    let snapshot = await demandSafe(node, context);
    // A guest that is just being started, or is on its way here, has no process yet.
    if (!last.isQuiet) {
      await context.look();
      snapshot = await demandSafe(node, context);
    }
    const way = await fastWay(step, snapshot, last.bootId, context);
    try {
      // An earlier order may have been carried out meanwhile, and a guest that was started since goes down with the node.
      if (!last.isQuiet || context.site.ports.clock.elapsed() - last.atMs > momentMs) last = await lookInside(node, context);
      if (hasRestarted(by, bootId, last.bootId)) return;
      demandNotHeld(node, last.hold, context);
      await demandEmpty(node, snapshot, last.processes, context);
    } catch (error) {
      if (way === 'quick') await callOff(node, context);
      throw error;
    }
    await order(node, way, context);
    await context.site.ports.shell.disconnect(context.hosts.get(node));
  },
  // Rejects while the node is down, and is asked again until the deadline.
  satisfied: async ({ node, expectedKernel, by }, { bootId }, context) => {
    const on = at(context, node);
    const boot = await ask(on, kernelBootIdQuery);
    const now = by === 'soft' && isSameKernelBoot(boot, bootId) ? await ask(on, bootIdQuery) : boot;
    if (!hasRestarted(by, bootId, now)) {
      await demandGoingDown(node, by, context);
      return { yes: false, seen: `${node} still answers from the boot before` };
    }
    const { upFor, kernel } = await askNamed(on, { upFor: upForQuery, kernel: runningKernelQuery });
    if (!upFor.known || !kernel.known) throw new Unseen(firstWhy([upFor, kernel]));
    const running = kernel.value;
    if (wasUpBefore(node, upFor.value.programsS, context))
      return {
        yes: false,
        seen: `${node} shows another boot id, but by its own uptime it has been up since before it was asked to reboot`,
      };
    if (by === 'soft' && isSameKernelBoot(now, bootId)) {
      await tellSurvivors(node, upFor.value.programsS, context);
      return { yes: true, kernel: running, detail: `soft reboot, kernel ${running} goes on` };
    }
    const tried = trialOn(node, context);
    if (tried !== undefined && running === tried.before) throw cameBack(node, running, tried);
    if (expectedKernel !== undefined && running !== expectedKernel) {
      // As a person does whose new kernel does not boot; one that was pinned before the order would have been expected.
      const { pinned, pinnedForNextBoot } = await ask(on, kernelPinsQuery);
      if (pinned === running && pinnedForNextBoot === undefined)
        return {
          yes: true,
          kernel: running,
          detail: `kernel ${running}, which somebody has pinned since; ${expectedKernel} is not in use`,
        };
      throw new Pause('reboot.old-kernel', {
        what: `${node} came back on another kernel than expected`,
        seen: `it runs ${running}, expected was ${expectedKernel}`,
        next: `find out why (proxmox-boot-tool kernel list and proxmox-boot-tool status on ${node}), reboot it by hand into ${expectedKernel}, then: proxroll resume`,
      });
    }
    if (by === 'quick' && (await ask(on, wasQuickQuery))) return { yes: true, kernel: running, detail: `quick boot, kernel ${running}` };
    const instead = by === undefined ? '' : `, with a normal boot instead of the ${restartWords[by]}`;
    return { yes: true, kernel: running, detail: `kernel ${running}${instead}` };
  },
  late: ({ node, trial, by }, seen) => ({
    code: 'reboot.deadline',
    reason: {
      what: `${node} has not come back from its reboot`,
      seen,
      next:
        trial === undefined
          ? `look at the console of ${node}${by === 'quick' ? '; switched off and on it boots normally;' : ','} then: proxroll resume`
          : `look at the console of ${node}; switched off and on it boots kernel ${trial.before}; then: proxroll resume`,
    },
  }),
};

/** A soft reboot that somebody else asked for is no boot. @param before boot id before the order */
function hasRestarted(by: RebootStep['by'], before: string, now: string): boolean {
  return by === 'soft' ? now !== before : !isSameKernelBoot(now, before);
}

/** After a pause the config may say something else, and somebody may have installed a kernel. @returns nothing for a normal reboot */
async function fastWay(step: RebootStep, snapshot: Snapshot, bootId: string, context: Context): Promise<FastRestart | undefined> {
  const { node, by } = step;
  const isStill = by !== undefined && restartBy(node, snapshot, context.site.config, emptySet).by === by;
  if (isStill && (by === 'soft' || (await loadNext(step, snapshot, bootId, context)))) return by;
  if (by === 'quick') await callOff(node, context);
  return undefined;
}

/** Units can ask to outlive soft reboots (SurviveFinalKillSignal in `man systemd.unit`). @param programsS since all others started */
async function tellSurvivors(node: string, programsS: number, context: Context): Promise<void> {
  const programs = await ask(at(context, node), runningProgramsQuery);
  // Both times are told a moment apart, one of them in whole seconds.
  const names = [...new Set(programs.flatMap(({ name, forS }) => (forS > programsS + 5 ? [name] : [])))];
  if (names.length === 0) return;
  await context.record({
    type: 'warned',
    subject: node,
    what: `${inWords(names)} ran on through its soft reboot, and may still use replaced libraries`,
    next: `restart ${names.length === 1 ? 'it' : 'them'} on ${node}`,
  });
}

function firstWhy(readings: readonly Reading<unknown>[]): string {
  return readings.flatMap((reading) => (reading.known ? [] : [reading.why]))[0] ?? '';
}

const votesPatienceMs = 30_000;

const justBefore = new JustAsked<Inside>();

interface Inside {
  /** On the clock's `elapsed`; at most `momentMs` old when the node is asked to reboot. */
  readonly atMs: number;
  readonly bootId: string;
  readonly stopping: boolean;
  /** Process by vmid. */
  readonly processes: Readonly<Record<string, number>>;
  readonly hold: Reading<readonly HoldFacts[]>;
  /** No task of Proxmox VE runs there, and no other node moves a guest. */
  readonly isQuiet: boolean;
}

/** One round trip; the other nodes are asked at the same time. */
async function lookInside(node: string, context: Context): Promise<Inside> {
  // The tasks first: a guest whose start has ended since has a process.
  const queries = {
    stopping: stoppingQuery,
    tasks: activeTasksQuery,
    bootId: bootIdQuery,
    processes: vmProcessesQuery,
    hold: holdQuery(context.site.config.hold_paths),
  };
  const [{ stopping, tasks, bootId, processes, hold }, othersMove] = await Promise.all([
    askNamed(at(context, node), queries),
    mayMoveElsewhere(node, context),
  ]);
  if (!stopping.known || !bootId.known || !processes.known) throw new Unseen(firstWhy([stopping, bootId, processes]));
  const isQuiet = tasks.known && !tasks.value.some(isWork) && !othersMove;
  const atMs = context.site.ports.clock.elapsed();
  return { atMs, bootId: bootId.value, stopping: stopping.value, processes: processes.value, hold, isQuiet };
}

/** A task does not say where it moves its guest. @returns whether a node that answered at the last look moves one, or does not say */
async function mayMoveElsewhere(node: string, context: Context): Promise<boolean> {
  const others = context.seen().nodes.filter(({ name, host }) => name !== node && host.answered);
  const moves = await Promise.all(
    others.map(async ({ name }) => {
      try {
        return (await ask(at(context, name), activeTasksQuery)).some(({ type }) => migrations.includes(type));
      } catch (error) {
        if (!isPassing(error)) throw error;
        return true;
      }
    }),
  );
  return moves.includes(true);
}

/** Also counts the votes again. @throws Pause */
async function demandSafe(node: string, context: Context): Promise<Snapshot> {
  const snapshot = await untilSafe(node, context, { reboots: true }, freshMs);
  await demandQuorum(node, snapshot, context);
  return snapshot;
}

/** No guest may have been started here meanwhile, but for those that may go down with the node. @throws Pause */
async function demandEmpty(node: string, snapshot: Snapshot, processes: Inside['processes'], context: Context): Promise<void> {
  if (!snapshot.guests.known) throw new Unseen(`nobody can say where the guests are: ${snapshot.guests.why}`);
  const { guests, strangers } = await upNow(node, snapshot.guests.value, processes, context);
  const here = await reallyUp(
    guests.filter((guest) => mustLeave(guest, snapshot, context.site.config) || !needsPlace(guest)),
    context,
  );
  if (here.length + strangers.length > 0)
    throw new Pause('reboot.unsafe', {
      what: `${node} must not reboot now: guests run on it`,
      seen: [...here.map(guestTitle), ...strangers].join(', '),
      next: `find out who started them on ${node}, then: proxroll resume`,
    });
  await leaveThere(node, { guests, snapshot }, context);
}

/** On votes counted this very moment. One may be away for a moment. @throws Pause */
async function demandQuorum(node: string, snapshot: Snapshot, context: Context): Promise<void> {
  const { membership } = snapshot;
  if (membership.kind === 'lone') return;
  const { clock } = context.site.ports;
  const until = clock.elapsed() + votesPatienceMs;
  for (;;) {
    const now = await ask(atOwn(context), quorumQuery);
    if (membership.quorum.known && now.quorate && now.totalVotes >= membership.quorum.value.totalVotes) return;
    if (clock.elapsed() >= until || context.stop.aborted)
      throw new Pause('reboot.unsafe', {
        what: `${node} must not reboot now: ${now.quorate ? 'votes are missing that were there a moment ago' : 'the cluster has no quorum'}`,
        seen: `${now.totalVotes} of ${now.expectedVotes} votes are present, ${now.threshold} are needed`,
        next: 'pvecm status; bring back who is missing there, then: proxroll resume',
      });
    await clock.sleep(2000, context.stop);
  }
}
