/** A guest's hold is a file inside it. It has to outlast a rollback, because people often hold a guest first and take its update back then. */
import type { MachineStep } from '../../../model/plan/step.ts';
import { type RunContext, getHostShell } from '../../../engine/context/run-context.ts';
import type { StepCrashRecoveryData } from '../../../model/run/event.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { holdFilesQuery, writeHoldFile } from '../../../clients/linux/host.ts';
import { nodeHoldPath } from '../../../model/holds-and-freezes/holds-and-freezes.ts';
import { getListRecordedBeforePatching, refreshMachineConnectionTarget } from '../machine/define-step.ts';
import { hasRollbackBegun } from '../../../engine/turns/machine-changes.ts';
import { catchTransientError } from '../../../engine/errors/transient-errors.ts';
import { cmd } from '../../../model/text/rich-text.ts';

/** A guest that is stopped or does not answer has no hold that could be read. */
export async function rememberGuestHold({ machine }: MachineStep, context: RunContext): Promise<StepCrashRecoveryData> {
  const files = valueOrDefault(await tryQuery(getHostShell(context, machine), holdFilesQuery([nodeHoldPath])), []);
  return files.length === 0 ? {} : { holdTexts: files.map(({ text }) => text) };
}

export async function restoreGuestHold(step: MachineStep, context: RunContext): Promise<void> {
  const [text] = getListRecordedBeforePatching(step, 'holdTexts', context) ?? [];
  if (text === undefined || !hasRollbackBegun(step.machine, context.state())) return;
  const error = await catchTransientError(async () => {
    await refreshMachineConnectionTarget(step, context);
    await writeHoldFile(getHostShell(context, step.machine), nodeHoldPath, `${text}\n`);
  });
  if (error === undefined) return;
  const headline = `the rollback has removed its hold, which could not be written again: ${error.message}`;
  await context.record({ type: 'warned', subject: step.machine, headline, advice: cmd`proxroll hold ${step.guest?.vmid ?? ''}` });
}
