/** Combines what a machine has installed, what is available, and what earlier runs have tried. The inventory and the plan both use this. */
import { applicationKindLabels } from '../../../model/applications/application-text.ts';
import type { HostShell } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { describeOwnCommand, type PlannedApplication } from '../../../model/applications/application-record.ts';
import { isSameApplication, type Application, type Availability } from '../../../model/applications/application.ts';
import { decideApplication, type RunOccasion } from '../../../model/applications/decide-application.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { planUpdateCommand } from '../../../model/plan/update-command.ts';
import { findMachineRecord, type MachineRecord } from '../../../model/records/machine-record.ts';
import type { MachineToPatch } from '../machine/machine.ts';
import { checkVersions, type VersionAnswer } from './check-versions.ts';
import { installedApplicationsQuery } from './clients/installed.ts';
import { describeInstalled, type FoundApplication } from './find-applications.ts';
import { findOwnCommand, isManaged, mayUpdateApplications } from './selection.ts';

export interface ApplicationContext {
  readonly hostShell: HostShell;
  readonly records: readonly MachineRecord[];
  /** The machine's applications in the stored inventory. */
  readonly previous: readonly Application[];
  /** Says whether an answer of that inventory is recent enough, so that no server is asked. */
  readonly isRecent: (previous: Application) => boolean;
  readonly occasion: RunOccasion;
  readonly nowMs: number;
}

export interface ApplicationReading {
  readonly applications: readonly Application[];
  readonly due: readonly PlannedApplication[];
}

/** @throws ShellError if the machine does not respond. */
export async function readApplications(machine: MachineToPatch, context: ApplicationContext): Promise<ApplicationReading> {
  const { settings, guest, title } = machine;
  const { hostShell, previous, records, occasion, nowMs } = context;
  const isIgnored = (settings.applications ?? (guest === undefined ? 'ignore' : 'report')) === 'ignore';
  const listing = isIgnored ? undefined : await tryQuery(hostShell, installedApplicationsQuery);
  const found = listing?.known === true ? describeInstalled(listing.value) : [];
  const lost = previous
    .filter(
      ({ kind }) => kind !== 'command' && (listing?.known === false || (kind === 'compose' && listing?.value.isDockerSilent === true)),
    )
    .filter((one) => !found.some((other) => isSameApplication(one, other)))
    .map((one): Application => ({ ...one, available: { state: 'unknown', why: 'the applications of its machine cannot be listed' } }));
  const command = findOwnCommand(settings, found);
  const findRecord = (one: Pick<Application, 'kind' | 'name'>) =>
    findMachineRecord(records, title)?.applications?.find((record) => isSameApplication(record, one));
  const findPrevious = (one: FoundApplication) => previous.find((other) => isSameApplication(other, one));
  const isManagedHere = (one: FoundApplication): boolean => command === undefined && isManaged(one, settings);
  const stale = found.filter((one) => {
    const known = findPrevious(one);
    if (known === undefined || known.installed !== one.installed) return true;
    return known.checkedAtMs < (findRecord(one)?.lastAttempt?.atMs ?? 0) || !context.isRecent({ ...known, isManaged: isManagedHere(one) });
  });
  const answers = await checkVersions(hostShell, stale);

  const assess = (base: Omit<Application, 'blocker' | 'lastUpdate'>, planned: PlannedApplication, unsupported?: string) => {
    const record = findRecord(base);
    const otherMachines = records.filter((other) => other.title !== title && other.isGone !== true);
    const facts = { target: planned.target, unsupported, record, otherMachines, delayDays: settings.application_delay_days ?? 0 };
    const { isDue, blocker } = decideApplication({ ...facts, application: base, occasion, nowMs });
    const { run: _run, ...lastUpdate } = record?.lastUpdate ?? { run: '', atMs: 0 };
    return { isDue, planned, application: { ...base, ...omitUndefined({ blocker, lastUpdate: record?.lastUpdate && lastUpdate }) } };
  };
  const assessed = found.map((one) => {
    const [known, answer] = [findPrevious(one), answers[stale.indexOf(one)]];
    const wasWaiting = (version: string): boolean =>
      known?.isManaged === true && known.installed === one.installed && findRecord(one)?.lastAttempt?.target !== version;
    const { available, checkedAtMs } =
      answer === undefined && known !== undefined
        ? known
        : { available: addDates(answer, known?.available, wasWaiting, nowMs), checkedAtMs: nowMs };
    const identity = { kind: one.kind, name: one.name, ...omitUndefined({ installed: one.installed }) };
    const aim = omitUndefined({
      target: available.state === 'outdated' ? available.version : undefined,
      folder: one.kind === 'compose' ? one.folder : undefined,
    });
    return assess({ ...identity, isManaged: isManagedHere(one), available, checkedAtMs }, { ...identity, ...aim }, one.unsupported);
  });
  if (command !== undefined && mayUpdateApplications(settings)) {
    const own = describeOwnCommand(planUpdateCommand(command).sha256);
    const available = { state: 'unknown', why: 'only running the command shows what it changes' } as const;
    assessed.push(assess({ kind: own.kind, name: applicationKindLabels.command, isManaged: true, available, checkedAtMs: nowMs }, own));
  }
  return {
    applications: [...assessed.map(({ application }) => application), ...lost],
    due: assessed.flatMap(({ isDue, planned }) => (isDue ? planned : [])),
  };
}

/** A check that fails for a day does not restart the wait for a version. */
function addDates(
  answer: VersionAnswer | undefined,
  before: Availability | undefined,
  wasWaiting: (version: string) => boolean,
  nowMs: number,
): Availability {
  if (answer === undefined || answer.state === 'current') return { state: 'current' };
  const seen = before?.state === 'unknown' ? before.lastSeen : before?.state === 'outdated' ? before : undefined;
  const lastSeen = seen && {
    version: seen.version,
    firstSeenAtMs: Math.min(seen.firstSeenAtMs, nowMs),
    ...omitUndefined({ waitingSinceMs: seen.waitingSinceMs }),
  };
  if (answer.state === 'outdated') {
    if (lastSeen?.version === answer.version) return { ...answer, ...lastSeen };
    const waitingSinceMs = lastSeen && wasWaiting(lastSeen.version) ? (lastSeen.waitingSinceMs ?? lastSeen.firstSeenAtMs) : undefined;
    return { ...answer, firstSeenAtMs: nowMs, ...omitUndefined({ waitingSinceMs }) };
  }
  const { mayPass, ...unknown } = answer;
  if (mayPass !== true) return unknown;
  const failingSinceMs = (before?.state === 'unknown' ? before.failingSinceMs : undefined) ?? nowMs;
  return { ...unknown, failingSinceMs, ...omitUndefined({ lastSeen }) };
}
