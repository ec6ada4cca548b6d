/** Describes the JSON of a machine's open problem. */
import { problemKinds } from '../../model/records/machine-record.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import type { AdviceStep } from '../../model/text/advice-steps.ts';
import type { DismissalNote } from '../../model/records/dismissal.ts';
import type { DismissalResult } from '../../report/status/dismissal-text.ts';
import { boolean, flag, internalField, list, named, number, object, oneOf, optional, text } from './json-type.ts';

const adviceStep = object<AdviceStep>({
  text: [text, 'What the step is for. It is empty if the command needs no introduction.'],
  command: [optional(text), 'The shell command.'],
});

export const dismissalNote = object<DismissalNote>({
  by: [optional(text), 'Who has dismissed it.'],
  reason: [optional(text), 'The reason that was given.'],
  atMs: [number, 'When it was dismissed.'],
  untilMs: [optional(number), 'When the dismissal expires.'],
});

export const openProblem = object<MachineProblem>({
  name: internalField,
  machine: [text, 'The name in plans and logs, or `receiver NAME`.'],
  vmid: [optional(number), 'The VMID, if it is a guest.'],
  kind: [
    oneOf(...problemKinds),
    'The kind of problem. `damage`, `worse`, `overdue` and `receiver` make `status` exit with 6. Only the first two still do so once they are dismissed.',
  ],
  summary: [text, 'What is wrong.'],
  evidence: [optional(text), 'What the last refresh still found wrong with a damaged machine.'],
  steps: [list(adviceStep), 'What to do, with the best step first. Later steps may be alternatives, and may discard data.'],
  remedy: [optional(text), 'The steps as one line.'],
  isUnconfirmed: [flag, 'True if a failed upgrade may have damaged the machine, which has not been inspected since.'],
  isOnlyHalfInstalled: [flag, 'True if the only damage is that some packages are not fully installed.'],
  faultyPool: [optional(text), 'The full or unhealthy storage that is the cause, as `NODE/STORAGE`.'],
  isUnwatched: [flag, 'True if the machine is excluded from patching, and therefore no longer inspected.'],
  dismissal: [optional(dismissalNote), 'Set if a person has stopped its reminders.'],
  sinceMs: [number, 'When the problem began.'],
  run: [optional(text), 'The run that the summary comes from.'],
  facts: internalField,
});

const dismissedMachine = object<DismissalResult>({
  vmid: [optional(number), "A guest's VMID."],
  machine: [text, 'The name in plans and logs.'],
  isChanged: [boolean, 'False if there was nothing to dismiss, or to undo.'],
  isAccepted: [flag, 'True if a doubt about its update has ended.'],
  problems: [list(openProblem), 'Its open problems afterwards.'],
});

export const dismissalOutput = named(
  'DismissalChange',
  'Reminders that were stopped, or are sent again.',
  object<{ readonly machines: readonly DismissalResult[] }>({ machines: [list(dismissedMachine), 'The machines that were named.'] }),
);
