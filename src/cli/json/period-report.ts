/** Describes the JSON of `proxroll history --machines`. */
import { guestPatchResults } from '../../report/history/guest-patches.ts';
import type { MachineUpdate } from '../../report/history/machine-updates.ts';
import {
  historyGapKinds,
  type HistoryGap,
  type MachinePeriod,
  type PeriodReport,
  type TimedFix,
} from '../../report/history/period-report.ts';
import { auditFields } from './audit.ts';
import { boolean, flag, internalField, list, named, number, object, oneOf, optional, text, texts } from './json-type.ts';
import { dismissalNote } from './open-problem.ts';
import type { DismissalRecord } from '../../model/records/dismissal.ts';
import { packageChanges } from './packages.ts';
import { coverages } from '../../model/inventory/machine-summary.ts';
import { machineTitle } from './machines.ts';

const periodFields = { sinceMs: [number, 'The beginning.'], untilMs: [number, 'The end.'] } as const;

const update = object<MachineUpdate>({
  vmid: [optional(number), "A guest's VMID."],
  run: [text, "The run's id."],
  atMs: [number, "When the machine's turn ended."],
  machine: [text, 'Its name in that run.'],
  guestUid: internalField,
  result: [oneOf(...guestPatchResults), 'How the turn ended. `taken-back` is a rollback that a person has asked for.'],
  installed: [packageChanges, 'The packages that it installed, and that were not rolled back by the end of the period.'],
  rolledBack: [packageChanges, 'The packages that it installed, and that this run or a later one has rolled back.'],
  rollbackTarget: [optional(text), 'The snapshot, kernel or version to which `proxroll rollback` was to return.'],
  removed: [texts, 'The packages removed.'],
  rebooted: [boolean, 'True if the machine was restarted.'],
  ranUpdateCommand: [boolean, 'True if its `update` command may have changed something.'],
  isScheduled: [boolean, 'True if the timer started the run.'],
  ...auditFields,
});

const fix = object<TimedFix>({
  name: [text, "The package's name."],
  version: [text, 'The first version that was seen to have the fix.'],
  firstSeenAtMs: [number, 'When proxroll first saw it.'],
  inUseAtMs: [optional(number), 'When proxroll first found it in use. It is missing if the fix was open at the end of the period.'],
  days: [number, 'The days until then, or until the end of the period, to one decimal place.'],
  mayBeOlder: [flag, "True if the fix was already there when the machine's record began or resumed."],
});

const machine = object<MachinePeriod>({
  machine: [machineTitle, "The machine's name."],
  coverage: [
    optional(oneOf(...coverages)),
    'Whether proxroll patches it today, or why not. It is missing if the inventory does not have the machine.',
  ],
  updates: [list(update), 'What each run changed, oldest first.'],
  fixes: [list(fix), 'The security fixes that came into use in the period, or were open at its end.'],
  fixesKnown: [
    optional(object<NonNullable<MachinePeriod['fixesKnown']>>(periodFields)),
    'The part of the period for which `fixes` is complete. It is missing if there is none.',
  ],
  unread: [
    optional(list(object<NonNullable<MachinePeriod['fixesKnown']>>(periodFields))),
    'The times within it in which the machine was not read.',
  ],
  supportEndedOn: [optional(text), 'The date after which its present release got no more fixes.'],
});

const dismissal = object<Omit<DismissalRecord, 'vmid'>>({
  machine: [machineTitle, "The machine's name at that time."],
  summary: [text, 'What was wrong.'],
  note: [dismissalNote, 'Who has dismissed it, when and why.'],
  endedAtMs: [optional(number), 'When the dismissal ended, if that was within the period.'],
});

const gap = object<HistoryGap>({
  kind: [oneOf(...historyGapKinds), 'What is missing.'],
  untilMs: [optional(number), 'Runs may be missing until this time.'],
  run: [optional(text), 'The run whose journal is damaged.'],
});

export const periodReportOutput = named(
  'PeriodReport',
  'With `--machines`: the updates and security fixes of each machine in a period.',
  object<PeriodReport>({
    ...periodFields,
    gaps: [list(gap), 'Where the stored history is too short. See also `fixesKnown` of each machine.'],
    machines: [list(machine), 'Every known machine, also if proxroll does not patch it.'],
    dismissals: [optional(list(dismissal)), 'The dismissals that were in force during the period, oldest first.'],
  }),
);
