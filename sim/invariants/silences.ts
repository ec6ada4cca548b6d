/** Checks that proxroll's silences in Alertmanager cannot hide a real outage for long. */
import type { RunHistory } from './history.ts';

/** Every silence expires soon unless it is renewed, and none is active after the run unless the run warned about it. */
export function checkNoSilenceLeft({ world: { alertmanager }, journal, config }: RunHistory): string | undefined {
  if (alertmanager === undefined) return undefined;
  const maxLeaseMinutes = Math.max(10, config.deadlines.reboot + 2);
  if (alertmanager.longestLeaseMs > maxLeaseMinutes * 60_000)
    return `a silence would have outlived proxroll by more than ${maxLeaseMinutes} min`;
  const [left] = alertmanager.activeSilences;
  if (left === undefined || !journal.some(({ event }) => event.type === 'run.finished' || event.type === 'run.abandoned')) return undefined;
  const warnings = journal.flatMap(({ event }) => (event.type === 'warned' && event.subject === 'Alertmanager' ? [event] : []));
  const last = warnings.filter(({ headline, takesBack }) => (takesBack ?? headline).includes('left to expire')).at(-1);
  return last !== undefined && last.takesBack === undefined ? undefined : `the silence "${left.comment}" is still active after the run`;
}
