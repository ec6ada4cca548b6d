/** Decides what counts as a report of damage. Any other note about a machine, such as a due restart, does not. */
import type { RunEvent } from '../../src/model/run/event.ts';
import type { RunHistory } from './history.ts';

/** Lists the titles of the machines that the journal calls failed, doubtful or unhealthy. */
export function listReportedAsDamaged(journal: RunHistory['journal']): readonly string[] {
  return journal.flatMap(({ event }) => listDamagedSubjects(event));
}

function listDamagedSubjects(event: RunEvent): readonly string[] {
  switch (event.type) {
    case 'node.done':
      return event.failed === true ? [event.machine] : [];
    case 'warned':
      return event.isDoubt === true ? [event.subject] : [];
    case 'run.finished':
    case 'run.abandoned':
      return (event.unhealthy ?? []).map(({ subject }) => subject);
    default:
      return [];
  }
}
