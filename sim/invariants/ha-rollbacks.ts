/** Checks that the HA manager cannot interfere with a rollback, and that the guest is handed back after that or a restart. */
import { formatGuestTitle } from '../../src/model/guests/guest.ts';
import { findFirstViolation, type RunHistory } from './history.ts';

export function checkHaRollbacks(history: RunHistory): string | undefined {
  return (
    findFirstViolation(history.facts, 'guest.went-back', ({ title, wasUnderHa }) =>
      wasUnderHa ? `${title} was rolled back while the HA manager could start it` : undefined,
    ) ??
    findRepeatedStart(history) ??
    findAbandonedGuest(history)
  );
}

/** A guest that is started in mid-rollback has to be stopped again. Only a boot of its node or a pause of the run may do that. */
function findRepeatedStart({ world, journal, facts }: RunHistory): string | undefined {
  for (const { guest } of world.ha.services.all) {
    const title = formatGuestTitle(guest);
    const begin = journal.find(({ event }) => event.type === 'step.done' && event.step.endsWith(`/${title}/ha-off`));
    if (begin === undefined) continue;
    const end = journal
      .slice(journal.indexOf(begin))
      .find(({ event }) => event.type === 'run.paused' || (event.type === 'node.done' && event.machine === title));
    const events = facts.slice(begin.at, end?.at).map(({ event }) => event);
    const stops = events.filter(
      (event) => event.type === 'guest.stopped' && event.vmid === guest.vmid && ['shutdown', 'rollback', 'ha-stop'].includes(event.cause),
    );
    const boots = guest.given('onboot') === '1' ? events.filter(({ type }) => type === 'node.up').length : 0;
    if (stops.length > 1 + boots) return `${title} was stopped ${stops.length} times for one rollback`;
  }
  return undefined;
}

function findAbandonedGuest({ world, journal }: RunHistory): string | undefined {
  const events = journal.map(({ event }) => event);
  const last = events.at(-1);
  if (last?.type !== 'run.finished' && last?.type !== 'run.abandoned') return undefined;
  const reported = events
    .flatMap((event) => (event.type === 'run.abandoned' ? event.outstanding : event.type === 'run.finished' ? event.left : []))
    .join('\n');
  for (const { guest, sid, requested } of world.ha.services.all) {
    const title = formatGuestTitle(guest);
    const steps = guest.kind === 'lxc' ? ['ha-off', 'restart'] : ['ha-off'];
    if (
      guest.ha?.state === 'ignored' ||
      !events.some((event) => event.type === 'step.started' && steps.some((step) => event.step.endsWith(`/${title}/${step}`)))
    )
      continue;
    if (requested === 'ignored' && !reported.includes(`ha-manager set ${sid} --state started`))
      return `${title} stays outside HA, but the run does not say how to hand it back`;
    if (requested === 'started' && guest.lock === 'rollback') return `${title} was handed back to HA in an unfinished rollback`;
  }
  return undefined;
}
