/** Describes the administrator's `update` command in a plan. The command updates an application inside a guest or another machine. */
import { createHash } from 'node:crypto';
import { redactLikelySecrets } from '../text/redact.ts';
import { toSingleLine } from '../text/untrusted-text.ts';
import type { MachinePlan } from './plan.ts';
import type { PlannedUpdateCommand } from './step.ts';

const maxSummaryLength = 80;

export function planUpdateCommand(command: string): PlannedUpdateCommand {
  return {
    sha256: createHash('sha256').update(command).digest('hex'),
    summary: toSingleLine(redactLikelySecrets(command.trim()).replaceAll('\n', '; '), maxSummaryLength),
  };
}

export function findPlannedUpdateCommand({ steps }: Pick<MachinePlan, 'steps'>): PlannedUpdateCommand | undefined {
  return steps.find(({ updateCommand }) => updateCommand !== undefined)?.updateCommand;
}
