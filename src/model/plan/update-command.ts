/** Describes the administrator's `update` command in a plan. The command updates an application inside a guest or another machine. */
import { findRecipeCall } from '../recipes/update-setting.ts';
import { describeShellCode, hashText } from '../secrets/public-form.ts';
import type { MachinePlan } from './plan.ts';
import type { PlannedUpdateCommand } from './step.ts';

/** The hash covers a recipe's script too, so a release of proxroll that changes the script needs a new approval. */
export function planUpdateCommand(command: string): PlannedUpdateCommand {
  const recipe = findRecipeCall(command);
  const sha256 = hashText(recipe === undefined ? command : `${command}\0${recipe.script}`);
  return { sha256, summary: describeShellCode(command, sha256) };
}

export function findPlannedUpdateCommand({ steps }: Pick<MachinePlan, 'steps'>): PlannedUpdateCommand | undefined {
  return steps.find(({ updateCommand }) => updateCommand !== undefined)?.updateCommand;
}
