/** Checks that the alerts in `alertmanager.wait_for` hold back the nodes and their Ceph daemons. */
import type { TimedWorldCommand } from '../world/events.ts';
import { describeCommand, findDisruptionWhile, listDisruptions } from './disruptions.ts';
import { getConfigAt, type RunHistory } from './history.ts';

export function checkBlockingAlertsRespected(history: RunHistory): string | undefined {
  if (history.world.alertmanager === undefined) return undefined;
  const disruptions = listDisruptions(history).filter(({ command }) => isPartOfNodeTurn(command, history));
  const first = findDisruptionWhile(
    (atMs) => findBlockingAlert(history, atMs) !== undefined && !mayBeDownWithGuest(history, atMs),
    disruptions,
  )?.command;
  return first === undefined ? undefined : `${describeCommand(first)} while ${findBlockingAlert(history, first.atMs) ?? ''} was firing`;
}

/** A resumed step does not start again in the journal, so the steps that its pause has added are skipped. */
function isPartOfNodeTurn(command: TimedWorldCommand, { world, journal }: RunHistory): boolean {
  if (!('vmid' in command)) return world.findNode(command.machine) !== undefined;
  const started = journal.flatMap(({ atMs, event }) =>
    atMs <= command.atMs && event.type === 'step.started' && /^(?!put-back\/|pve\/[^/]+\/balancer-off$)/.test(event.step)
      ? [event.step]
      : [],
  );
  return /^pve\/[^/]+\/(maintenance-on|drain|stop-guests|canary)/.test(started.at(-1) ?? '');
}

/** A restarted Alertmanager may lack alerts for this long. */
const resendMs = 180_000;

/**
 * Returns whether Alertmanager may be silent because it runs in a guest that the run has shut down. That is ruled out once the process has
 * had its answer after the last operation on a guest, which the start of a step that waits for alerts proves.
 */
function mayBeDownWithGuest({ world, facts, journal, processes }: RunHistory, atMs: number): boolean {
  const isSilentAt = (timeMs: number): boolean =>
    (world.alertmanager?.outages ?? []).some(({ fromMs, untilMs }) => fromMs <= timeMs && timeMs < untilMs + resendMs);
  const isStillDown = (command: TimedWorldCommand): boolean =>
    command.action === 'shutdown' &&
    command.atMs < atMs &&
    !facts.slice(command.at).some(({ event, atMs: ranMs }) => event.type === 'guest.runs' && event.vmid === command.vmid && ranMs <= atMs);
  if (!isSilentAt(atMs) || !world.log.commands.some(isStillDown)) return false;
  const past = journal.filter((entry) => entry.atMs <= atMs);
  const changes = [...processes.filter((process) => process.atMs <= atMs), ...past.filter(({ event }) => event.type.startsWith('guest.'))];
  const sinceMs = Math.max(...changes.map((change) => change.atMs));
  return !past.some(
    ({ event, atMs: startedMs }) =>
      event.type === 'step.started' && /^pve\/[^/]+\/(upgrade|reboot)$/.test(event.step) && startedMs > sinceMs && !isSilentAt(startedMs),
  );
}

function findBlockingAlert(history: RunHistory, atMs: number): string | undefined {
  const firing = new Map<string, string>();
  // The run's own facts lack what has happened during another run, while this one was paused.
  for (const { event, atMs: changedMs } of history.world.log.entries) {
    if (changedMs > atMs) break;
    if (event.type !== 'alert') continue;
    if (event.isFiring) firing.set(`${event.name} ${event.instance}`, event.name);
    else firing.delete(`${event.name} ${event.instance}`);
  }
  if (firing.size === 0) return undefined;
  const { alertmanager } = getConfigAt(history, atMs);
  const blocking = typeof alertmanager === 'object' ? (alertmanager.wait_for ?? []) : [];
  return [...firing.values()].find((name) => blocking.includes(name));
}
