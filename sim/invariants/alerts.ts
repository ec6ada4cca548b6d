/** Checks that the alerts in `alertmanager.wait_for` hold back the nodes and their Ceph daemons. */
import { describeCommand, findNodeInTurn, findStepBegunWhile, listDisruptions } from './disruptions.ts';
import { getConfigAt, type RunHistory } from './history.ts';

export function checkBlockingAlertsRespected(history: RunHistory): string | undefined {
  if (history.world.alertmanager === undefined) return undefined;
  const disruptions = listDisruptions(history).filter(({ command }) => findNodeInTurn(command, history) !== undefined);
  const first = findStepBegunWhile((atMs) => findBlockingAlert(history, atMs) !== undefined, disruptions, history)?.command;
  return first === undefined ? undefined : `${describeCommand(first)} while ${findBlockingAlert(history, first.atMs) ?? ''} was firing`;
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
