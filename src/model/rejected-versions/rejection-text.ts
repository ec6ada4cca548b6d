/** Words for rejections and withheld updates that several outputs share. */
import { isApplicationUpdate } from '../applications/application-record.ts';
import { formatSkippedUpdates } from '../cves/security-selection.ts';
import { formatScheduleOption } from '../schedules/run-schedule.ts';
import { formatList, formatShortList, pluralize } from '../text/format.ts';
import {
  isSecurityUpdate,
  stripArchitecture,
  type PackageChange,
  type PackageSet,
  type WithheldUpdate,
  type WithholdingCause,
} from '../packages/package-set.ts';
import { updateCommandName } from './rejection-expiry.ts';
import { rejectionsPath } from './rejection.ts';
import { describeKernelSeriesChange } from '../kernels/kernel-waits.ts';
import { describeLibraryRenames } from '../packages/library-renames.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';

export const damagedRejectionsAdvice = rich`repair ${rejectionsPath}, or delete it and reject the versions again with ${cmd`proxroll reject`}`;

interface WithholdingText {
  readonly label: string;
  /** Says what the user does to get the update anyway, in a run of this schedule. */
  readonly describeRemedy: (schedule: string | undefined) => RichText;
}

const adviseNewApproval = (schedule: string | undefined): RichText =>
  rich`to install the current versions, approve a new plan: ${cmd`proxroll approve${formatScheduleOption(schedule)}`}`;

export const withholdingTexts: Readonly<Record<WithholdingCause, WithholdingText>> = {
  rejected: { label: 'rejected', describeRemedy: () => rich`to see the rejections and lift one: ${cmd`proxroll reject`}` },
  'kernel-series': {
    label: 'new kernel series',
    describeRemedy: (schedule) => rich`to change the series now: ${cmd`proxroll run${formatScheduleOption(schedule)}`}`,
  },
  'lead-node': {
    label: 'waits for the lead node',
    describeRemedy: adviseSkippingLeadNode,
  },
  'not-approved': { label: 'not approved', describeRemedy: adviseNewApproval },
  unavailable: { label: 'approved, but no longer available', describeRemedy: adviseNewApproval },
  'failed-elsewhere': {
    label: 'failed on other machines',
    describeRemedy: () =>
      rich`repair the machines that it broke; if they were rolled back, lift their rejections, which are listed by: ${cmd`proxroll reject`}`,
  },
  'rolled-back-elsewhere': {
    label: 'held back after your rollback of another guest',
    describeRemedy: () =>
      rich`to end the wait now, lift the rejections of the guest that you rolled back, which are listed by: ${cmd`proxroll reject`}`,
  },
  'damaged-guest': {
    label: 'waits for a damaged guest',
    describeRemedy: () =>
      rich`the wait ends when that guest works on its node again, or with a later version; to see the guest: ${cmd`proxroll status`}`,
  },
  'node-driver': {
    label: "must match the node's driver",
    describeRemedy: () =>
      'install that version of the NVIDIA driver on its node and reboot the node, and the next run updates the libraries',
  },
  'ends-container': {
    label: 'would remove a container that was started with --rm',
    describeRemedy: () => 'create that container with a restart policy instead of --rm, or stop it, and the next run updates Docker',
  },
  'broken-repository': {
    label: 'from a broken repository',
    describeRemedy: () =>
      rich`repair that repository unless it is only down for a while (a third party's can also be removed); to see the error, on the machine: ${cmd`apt-get update`}`,
  },
};

/** Returns a phrase such as `rejected: breaks passthrough`, for one update. */
export function formatWithholding({ cause, reason, indirect }: Pick<WithheldUpdate, 'cause' | 'reason' | 'indirect'>): string {
  const { label } = withholdingTexts[cause];
  return `${indirect === true ? `left out with another package (${label})` : label}${reason === '' ? '' : `: ${reason}`}`;
}

/** Describes what a machine does not get although it is available. Updates that are withheld for the same reason share a phrase. */
export function listLeftOutUpdates({
  skipped,
  withheld = [],
  withheldCommand,
  brokenRepositories,
}: Pick<PackageSet, 'skipped' | 'withheld' | 'withheldCommand' | 'brokenRepositories'>): readonly string[] {
  const groups = new Map<string, WithheldUpdate[]>();
  for (const update of withheld.concat(withheldCommand ?? [])) {
    const key = `${update.cause} ${update.reason}`;
    groups.set(key, [...(groups.get(key) ?? []), update]);
  }
  return [
    ...(brokenRepositories === undefined
      ? []
      : [`more updates may be pending, because ${formatShortList(brokenRepositories)} could not be refreshed`]),
    ...(skipped === undefined ? [] : [formatSkippedUpdates(skipped)]),
    ...[...groups.values()].flatMap(describeWithheldGroup),
  ];
}

function describeWithheldGroup(updates: readonly WithheldUpdate[]): readonly string[] {
  const [first] = updates;
  if (first === undefined) return [];
  const direct = updates.filter(({ indirect }) => indirect !== true);
  const named = direct.length === 0 ? updates : direct;
  const waiting = updates.filter((update) => !named.includes(update)).map(({ name }) => name);
  const cves = [...new Set(updates.flatMap((update) => update.cves ?? []))];
  const security = updates.filter(isSecurityUpdate).length;
  const unfixed = cves.length > 0 ? `${formatShortList(cves)} unfixed` : `out ${pluralize(security, 'security update')}`;
  return [
    [
      `${formatWithholding({ cause: first.cause, reason: '', ...(direct.length === 0 ? { indirect: true } : {}) })}: ${formatShortList(named.map(({ name, to }) => `${name} ${to}`))}`,
      first.reason === '' ? '' : ` (${first.reason})`,
      waiting.length === 0 ? '' : `, so ${formatShortList(waiting)} must wait too`,
      cves.length + security === 0 ? '' : `, which leaves ${unfixed}`,
    ].join(''),
  ];
}

/** Lists the notes that a plan shows about a machine's choice of updates. */
export function listPackageNotes(set: PackageSet): readonly string[] {
  const series = describeKernelSeriesChange(set);
  const replacements = set.changes.flatMap(({ name, to, replacesRejected }) =>
    replacesRejected === undefined ? [] : `${name} ${to} (after ${replacesRejected})`,
  );
  return [
    ...(series === undefined ? [] : [series]),
    ...describeLibraryRenames(set),
    ...listLeftOutUpdates(set),
    ...(replacements.length === 0 ? [] : [`replaces a rejected version: ${formatShortList(replacements)}`]),
  ];
}

const maxNamedSuspects = 5;

/** Names every member of a failed set, or none. A part of it would make the reader blame one of those. */
export function formatSuspectSet(updates: readonly Pick<PackageChange, 'name' | 'to'>[]): string {
  if (updates.length > maxNamedSuspects) return pluralize(updates.length, 'update');
  return formatList(
    updates.map(({ name, to }) => (name === updateCommandName ? 'its update command' : `${stripArchitecture(name)} ${to}`)),
  );
}

export function adviseListingSuspects(vmid: number): RichText {
  return rich`to see them, and name the bad package: ${cmd`proxroll reject --machine ${vmid}`}`;
}

export function isSuspectSetNamed(updates: readonly unknown[]): boolean {
  return updates.length <= maxNamedSuspects;
}

/** Says how to get the updates that a person has taken back from a guest. */
export function adviseOnTakenBackUpdates(vmid: number, all: readonly PackageChange[]): RichText {
  const updates = all.filter((update) => !isApplicationUpdate(update));
  if (updates.length === 0) return rich`to try this version again: ${cmd`proxroll run ${vmid}`}`;
  const lift = cmd`proxroll reject --lift --machine ${vmid}`;
  if (updates.length === 1) return rich`to try ${updates[0]?.name === updateCommandName ? 'it' : 'them'} again: ${lift}`;
  return rich`${adviseListingSuspects(vmid)}; to try everything again: ${lift}`;
}

export function adviseSkippingLeadNode(schedule: string | undefined, moreOptions = ''): RichText {
  return rich`to install the kernel without waiting: ${cmd`proxroll run --now${formatScheduleOption(schedule)}${moreOptions}`}`;
}
