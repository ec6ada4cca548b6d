/** Checks that an update which has broken one guest does not reach a twin that the run could not roll back. */
import { formatGuestTitle } from '../../src/model/guests/guest.ts';
import type { SimGuest } from '../guests/guest.ts';
import { isRollbackLeftToOwner } from './configuration.ts';
import { listPackagesChangedBy, type RunHistory } from './history.ts';

export function checkTwinsSpared(history: RunHistory): string | undefined {
  const { journal, world } = history;
  for (const [index, { event }] of journal.entries()) {
    if (event.type !== 'node.done' || event.causes?.[0]?.code !== 'rejoin.deadline' || event.isUpdateBlamed === false) continue;
    const broken = world.guests.all.find((guest) => formatGuestTitle(guest) === event.machine);
    const earlier = journal.slice(0, index);
    const hasFailedBefore = earlier.some(
      (one) => one.event.type === 'node.done' && one.event.machine === event.machine && one.event.failed,
    );
    if (broken === undefined || hasFailedBefore) continue;
    const from = earlier.filter((one) => one.event.type === 'run.began').at(-1)?.at ?? 0;
    const later = journal.slice(index);
    const end = later.findIndex((one) => one.event.type === 'run.began');
    const rest = end === -1 ? later : later.slice(0, end);
    const until = later[end]?.at ?? Number.POSITIVE_INFINITY;
    const versions = listInstalledVersions(broken, from, until, history);
    for (const twin of versions.length === 0 ? [] : world.guests.all) {
      if (twin === broken || !isRollbackLeftToOwner(twin.vmid, history)) continue;
      const title = formatGuestTitle(twin);
      const installed = listInstalledVersions(twin, from, until, history);
      if (!versions.every((version) => installed.includes(version))) continue;
      for (const action of ['upgrade', 'restart'] as const) {
        const isStart = ({ event: other }: (typeof journal)[number]): boolean =>
          other.type === 'step.started' && other.step.endsWith(`/${title}/${action}`);
        // A step that had begun before the damage was known is completed.
        const start = earlier.some((one) => one.at >= from && isStart(one)) ? undefined : rest.find(isStart);
        const isIssued = world.log.commands.some(
          (command) => command.action === action && command.machine === title && command.at >= (start?.at ?? until) && command.at < until,
        );
        if (isIssued) return `${title} got its ${action} for ${versions.join(', ')}, which had just broken ${event.machine}`;
      }
    }
  }
  return undefined;
}

/** The list is empty for a guest whose `update` command has run too, because that may explain its damage. */
function listInstalledVersions(guest: SimGuest, from: number, until: number, { world, facts }: RunHistory): readonly string[] {
  const commands = world.log.commands.filter(({ machine, at }) => machine === formatGuestTitle(guest) && at >= from && at < until);
  if (commands.some(({ action }) => action === 'update-command')) return [];
  const changes = commands.filter(({ action }) => action === 'upgrade').flatMap((command) => listPackagesChangedBy(command, facts));
  return changes.flatMap(({ name, from: old, to }) => (old === undefined || to === undefined ? [] : `${name} ${to}`));
}
