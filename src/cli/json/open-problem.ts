/** Describes the JSON of a machine's open problem. */
import { problemKinds } from '../../model/records/machine-record.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import type { AdviceStep } from '../../model/text/advice-steps.ts';
import { flag, internalField, list, number, object, oneOf, optional, text } from './json-type.ts';

const adviceStep = object<AdviceStep>({
  text: [text, 'What the step is for. It is empty if the command needs no introduction.'],
  command: [optional(text), 'The shell command.'],
});

export const openProblem = object<MachineProblem>({
  machine: [text, 'The name in plans and logs, or `receiver NAME`.'],
  vmid: [optional(number), 'The VMID, if it is a guest.'],
  kind: [oneOf(...problemKinds), 'The kind of problem. `damage`, `worse`, `overdue` and `receiver` make `status` exit with 6.'],
  summary: [text, 'What is wrong.'],
  evidence: [optional(text), 'What the last refresh still found wrong with a damaged machine.'],
  steps: [list(adviceStep), 'What to do, with the best step first. Later steps may be alternatives, and may discard data.'],
  remedy: [optional(text), 'The steps as one line.'],
  isUnconfirmed: [flag, 'True if a failed upgrade may have damaged the machine, which has not been inspected since.'],
  isOnlyHalfInstalled: [flag, 'True if the only damage is that some packages are not fully installed.'],
  faultyPool: [optional(text), 'The full or unhealthy storage that is the cause, as `NODE/STORAGE`.'],
  isUnwatched: [flag, 'True if the machine is excluded from patching, and therefore no longer inspected.'],
  sinceMs: [number, 'When the problem began.'],
  run: [optional(text), 'The run that the summary comes from.'],
  facts: internalField,
});
