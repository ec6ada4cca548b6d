/** Describes the administrator's `update` command in a plan. The command updates an application inside a guest or another machine. */
import { createHash } from 'node:crypto';
import { findRecipeCall } from '../recipes/update-setting.ts';
import { redactLikelySecrets } from '../text/redact.ts';
import { toSingleLine } from '../text/untrusted-text.ts';
import type { MachinePlan } from './plan.ts';
import type { PlannedUpdateCommand } from './step.ts';

const maxSummaryLength = 80;

/** The hash covers a recipe's script too, so a release of proxroll that changes the script needs a new approval. */
export function planUpdateCommand(command: string): PlannedUpdateCommand {
  const recipe = findRecipeCall(command);
  const content = recipe === undefined ? command : `${command}\0${recipe.script}`;
  return {
    sha256: createHash('sha256').update(content).digest('hex'),
    summary: toSingleLine(redactLikelySecrets(command.trim()).replaceAll('\n', '; '), maxSummaryLength),
  };
}

export function findPlannedUpdateCommand({ steps }: Pick<MachinePlan, 'steps'>): PlannedUpdateCommand | undefined {
  return steps.find(({ updateCommand }) => updateCommand !== undefined)?.updateCommand;
}
