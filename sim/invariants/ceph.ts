/** Checks how a run treats Ceph's daemons: they restart once and safely, and end up running the new code. */
import { formatCephDaemon } from '../../src/model/cluster/ceph.ts';
import { getFaultEffect } from '../world/events.ts';
import { splitIntoRuns, findFirstViolation, wasShutDownByOperator, type RunHistory } from './history.ts';

/** A daemon that already runs the new code needs no restart, and neither does one whose node the run reboots later. */
export function checkCephDaemonsRestartedOnce({ facts }: RunHistory): string | undefined {
  return findFirstViolation(facts, 'ceph.daemon', ({ daemon, node, change, wasOutdated }, index) => {
    if (change !== 'restarted') return undefined;
    if (!wasOutdated) return `${daemon} was restarted although it already ran the installed code`;
    const rebootsLater = facts
      .slice(index)
      .some(
        (later) =>
          later.event.type === 'node.asked-to-reboot' && later.event.node === node && !wasShutDownByOperator(facts, node, later.index),
      );
    return rebootsLater ? `${daemon} was restarted, and then again by the reboot of ${node}` : undefined;
  });
}

export function checkOutdatedCephReported({ facts, journal, world }: RunHistory): string | undefined {
  const finished = journal.find(({ event }) => event.type === 'run.finished')?.event;
  if (finished?.type !== 'run.finished') return undefined;
  // A drain run patches nothing, so it makes no claim about any node's code.
  if (journal.some(({ event }) => event.type === 'run.began' && event.manualNode !== undefined)) return undefined;
  // Neither does a rollback. The run that it replaces ends as cancelled.
  const [first] = splitIntoRuns(journal).filter((run) => run.some(({ event }) => event === finished));
  if (first?.some(({ event }) => event.type === 'run.began' && event.rollback !== undefined) === true) return undefined;
  const [targets] = first?.flatMap(({ event }) => (event.type === 'run.began' ? (event.targets ?? []) : [])) ?? [];
  for (const daemon of world.ceph.daemons.all.filter(({ isOutdated, pid }) => isOutdated && pid !== 0)) {
    const { name } = daemon.node;
    // A run with targets says that it covers only those.
    if (targets?.nodes.includes(name) === false) continue;
    // The run cannot know about an upgrade that somebody made after the node's turn.
    const turnEnd =
      journal.find(({ event }) => event.type === 'node.done' && event.machine === name) ??
      journal.find(({ event }) => event.type === 'plan.made');
    if (facts.slice(turnEnd?.at).some(({ event }) => event.type === 'package.changed' && event.node === name)) continue;
    if (finished.patched.includes(name)) return `${name} is reported as patched, but ${formatCephDaemon(daemon)} runs old code`;
    // A node that the run has skipped needs only its reason. An upgraded node needs a note about the missing restart.
    const upgrade = turnEnd?.event.type === 'node.done' && turnEnd.event.packages > 0 ? turnEnd.event : undefined;
    const lines = finished.left.map(String).filter((line) => line.startsWith(`${name}: `));
    // If an earlier, postponed run has upgraded the node, that note is in its turn.
    const earlier = first?.some(({ event }) => event === upgrade) === false ? (upgrade?.left ?? []).map(String) : [];
    if (lines.length === 0 || (upgrade !== undefined && ![...lines, ...earlier].some((line) => /Ceph|reboot/.test(line))))
      return `${formatCephDaemon(daemon)} runs old code, and the report does not mention ${name}`;
  }
  return undefined;
}

/** Another host may fail between Ceph's answer and the command, or just before Ceph has noticed. */
const raceWindowMs = 5000;

function hasNoout(osd: string, node: string, index: number, { facts, atStart }: RunHistory): boolean {
  return [osd, node].some((name) => {
    const changes = facts
      .slice(0, index)
      .flatMap(({ event }) => (event.type === 'ceph.noout' && (event.target ?? event.host) === name ? [event.on] : []));
    return changes.at(-1) ?? atStart.noout.includes(name);
  });
}

export function checkCephDaemonsStoppedSafely(history: RunHistory): string | undefined {
  const { facts } = history;
  return findFirstViolation(facts, 'ceph.daemon', ({ daemon, node, change, unsafe }, index) => {
    if (change === 'restarted' && daemon.startsWith('osd.') && !hasNoout(daemon, node, index, history) && unsafe === undefined)
      return `${daemon} was restarted without noout`;
    if (unsafe === undefined) return undefined;
    const sinceMs = (facts[index]?.atMs ?? 0) - raceWindowMs;
    const isRace = facts
      .slice(0, index)
      .some(({ atMs, event }) => atMs >= sinceMs && (event.type === 'fault' || event.type === 'node.cut' || event.type === 'node.down'));
    return isRace ? undefined : `${daemon} was ${change} although Ceph could not spare it: ${unsafe}`;
  });
}

/** Returns whether a fault has crashed the daemon, and nothing has stopped or started it since. Invariant 38 judges such damage. */
function hasCrashedByItself(name: string, facts: RunHistory['facts']): boolean {
  const changes = facts.filter(
    ({ event }) => getFaultEffect(event, 'crashes-daemon')?.daemon === name || (event.type === 'ceph.daemon' && event.daemon === name),
  );
  return changes.at(-1)?.event.type === 'fault';
}

/** A run that has paused or ended may leave an OSD stopped only if it could not reach the node, and has said so. */
export function checkNoOsdLeftStopped({ facts, journal, world }: RunHistory): string | undefined {
  const lastIndex = journal.map(({ event }) => event.type.startsWith('run.')).lastIndexOf(true);
  const last = journal[lastIndex]?.event;
  if (last === undefined || last.type === 'run.began' || last.type === 'run.resumed') return undefined;
  if (last.type === 'run.paused' && (last.code === 'host.silent' || last.code === 'reboot.deadline')) return undefined;
  const advice = [
    ...(last.type === 'run.abandoned' ? last.outstanding : []),
    ...journal.slice(lastIndex).flatMap(({ event }) => (event.type === 'warned' ? [event.advice] : [])),
  ];
  const stopped = world.ceph.daemons
    .ofType('osd')
    .filter((osd) => !hasCrashedByItself(formatCephDaemon(osd), facts))
    .find(
      ({ id, node, state, isRestarting, isBroken }) =>
        node.power === 'up' &&
        state !== 'active' &&
        !isRestarting &&
        !isBroken &&
        !advice.some((text) => new RegExp(`ceph-osd@${id}\\b`).test(String(text))),
    );
  return stopped === undefined ? undefined : `${formatCephDaemon(stopped)} is still stopped`;
}
