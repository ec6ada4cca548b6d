/** Checks that the alerts in `alertmanager.wait_for` hold back the nodes and their Ceph daemons. */
import type { TimedWorldCommand } from '../world/events.ts';
import { describeCommand, findStepBegunWhile, listDisruptions } from './disruptions.ts';
import { getConfigAt, type RunHistory } from './history.ts';

export function checkBlockingAlertsRespected(history: RunHistory): string | undefined {
  if (history.world.alertmanager === undefined) return undefined;
  const disruptions = listDisruptions(history).filter(({ command }) => isPartOfNodeTurn(command, history));
  const first = findStepBegunWhile((atMs) => findBlockingAlert(history, atMs) !== undefined, disruptions, history)?.command;
  return first === undefined ? undefined : `${describeCommand(first)} while ${findBlockingAlert(history, first.atMs) ?? ''} was firing`;
}

/** A guest's own turn asks about alerts only before it begins, but a drain is a step of a node. */
function isPartOfNodeTurn(command: TimedWorldCommand, { world, journal }: RunHistory): boolean {
  if (!('vmid' in command)) return world.findNode(command.machine) !== undefined;
  const last = journal.filter(({ atMs, event }) => atMs <= command.atMs && event.type === 'step.started').at(-1)?.event;
  return last?.type === 'step.started' && /^pve\/[^/]+\/(drain|stop-guests)$/.test(last.step);
}

function findBlockingAlert(history: RunHistory, atMs: number): string | undefined {
  const firing = new Map<string, string>();
  for (const { event, atMs: changedMs } of history.facts) {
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
