/** Checks that a rejected version is kept off every machine, and that a turn in which one got in anyway is no success. */
import type { TimedWorldCommand } from '../world/events.ts';
import type { RejectionSpec } from '../world/spec.ts';
import { isRejected, listRejectionsInForce } from './bad-updates.ts';
import { listPackagesChangedBy, type RunHistory } from './history.ts';

interface Installation {
  readonly command: TimedWorldCommand;
  readonly installed: readonly { readonly name: string; readonly to?: string | undefined }[];
  /** The place in the world's log at which it ended. */
  readonly endIndex: number;
  /** False if no pin could have bound it. */
  readonly readsPins: boolean;
}

export function checkNoRejectedVersionInstalled(history: RunHistory): string | undefined {
  if (!history.facts.some(({ event }) => event.type === 'rejections')) return undefined;
  for (const installation of history.world.log.commands.flatMap((command) => findInstallation(command, history) ?? [])) {
    const { command, installed, readsPins } = installation;
    const findRejected = (rejections: readonly RejectionSpec[]) =>
      installed.flatMap(({ name, to }) => (to !== undefined && isRejected(name, to, rejections) ? [`${name} ${to}`] : []))[0];
    const avoidable = readsPins ? findRejected(listBindingRejections(command, history)) : undefined;
    if (avoidable !== undefined) return `${command.machine} got ${avoidable}, which is rejected`;
    const repeated = readsPins ? findRepeatedSet(installation, history) : undefined;
    if (repeated !== undefined) return `${command.machine} got ${repeated}, which have broken it together before`;
    const unreported = findRejected(listRejectionsDespiteSuccess(installation, history));
    if (unreported !== undefined) return `${command.machine} got the rejected ${unreported}, and its turn is reported as a success`;
  }
  return undefined;
}

function findInstallation(command: TimedWorldCommand, { facts }: RunHistory): Installation | undefined {
  const { action, machine, at } = command;
  if (action === 'upgrade') {
    const installed = listPackagesChangedBy(command, facts);
    const last = facts.slice(at).find(({ event }) => event === installed.at(-1));
    return { command, installed, endIndex: last?.index ?? at, readsPins: true };
  }
  if (action !== 'update-command') return undefined;
  // The first of these events is the command's own start. If a second start comes next, this command has installed nothing.
  const [, next] = facts
    .slice(at)
    .filter(({ event }) => event.type.startsWith('update-command') && 'machine' in event && event.machine === machine);
  return next?.event.type === 'update-command.upgraded' ? { command, endIndex: next.index, ...next.event } : undefined;
}

/**
 * Lists the rejections that applied to the installation and still did when its turn ended as a success. What an `update` command has
 * installed is unknown, so only the rejections from before its start apply to it.
 */
function listRejectionsDespiteSuccess({ command, endIndex }: Installation, history: RunHistory): readonly RejectionSpec[] {
  const { facts, journal } = history;
  const end = journal.find(
    ({ at, event }) =>
      at >= command.at && (event.type === 'run.began' || (event.type === 'node.done' && event.machine === command.machine)),
  );
  if (end?.event.type !== 'node.done' || end.event.failed === true) return [];
  // An upgrade is verified after its last package, so every rejection before that counts, however recent.
  const moment = command.action === 'upgrade' ? { ...command, at: endIndex, atMs: Number.POSITIVE_INFINITY } : command;
  const later = facts.slice(moment.at, end.at).flatMap(({ event }) => (event.type === 'rejections' ? [event.rejections] : []));
  return listBindingRejections(moment, history).filter((one) =>
    later.every((list) => list.some((other) => other.package === one.package && other.version === one.version)),
  );
}

/** The versions of one rollback are rejected only in combination, and those that an earlier release has stored without an author are retried. */
function listBindingRejections(command: TimedWorldCommand, history: RunHistory): readonly RejectionSpec[] {
  const all = listRejectionsInForce(command, history);
  return all.filter((one) => !('automatic' in one) || ('by' in one && !all.some((other) => other !== one && other.reason === one.reason)));
}

/** Names the packages of a rollback if the installation contains all of their rejected versions. */
function findRepeatedSet({ command, installed }: Installation, history: RunHistory): string | undefined {
  const automatic = listRejectionsInForce(command, history).filter((one) => 'automatic' in one && 'by' in one);
  const isInstalled = (one: RejectionSpec): boolean => installed.some(({ name, to }) => to !== undefined && isRejected(name, to, [one]));
  const sets = automatic.map(({ reason }) => automatic.filter((one) => one.reason === reason));
  const repeated = sets.find((set) => set.every(isInstalled));
  return repeated?.map((one) => one.package).join(', ');
}
