/** Handles a restart that turns out to be due only after a machine's upgrade, such as one that a package's script asks for. */
import type { MachineTrack } from '../model/plan.ts';
import type { Context } from './context.ts';
import { orLeftOut } from './failures.ts';
import { getTurnParts, isReplanned } from './machine-steps.ts';
import type { Stage } from './site.ts';

/**
 * Adds a restart to the turn if the machine asks for one and proxroll may restart it.
 *
 * @returns whether the machine answered that no restart is due.
 */
export async function planLateRestart(track: MachineTrack, stage: Stage, context: Context): Promise<boolean> {
  const { node, lateRestart } = track;
  const state = context.state();
  const { rest } = getTurnParts(node, state);
  const hasRestBegun = rest.some(({ id }) => state.steps.get(id)?.status !== 'waiting');
  if (lateRestart === undefined || isReplanned(node, state) || hasRestBegun) return false;
  const reasons = await readReasons(track, stage, context);
  // The verification deals with a machine that does not answer, and it is asked again afterwards.
  if ('why' in reasons) return false;
  if (reasons.length === 0) return true;
  await context.record({ type: 'steps.planned', wave: `after:${node}`, steps: [{ ...lateRestart, why: reasons.join('; ') }, ...rest] });
  return false;
}

/** Returns what remains to be done on a machine that its turn has not restarted. */
export async function listRemainingRestart(track: MachineTrack, stage: Stage, context: Context): Promise<readonly string[]> {
  const reasons = await readReasons(track, stage, context);
  if ('why' in reasons) return [`whether it needs a restart is unknown: ${reasons.why}; next: proxroll plan`];
  return reasons.length === 0 ? [] : [`a restart is due (${reasons.join('; ')}); next: restart it`];
}

function readReasons({ node, steps: [step] }: MachineTrack, stage: Stage, context: Context) {
  return orLeftOut(node, context.site, () => (step === undefined ? [] : (stage.readRestartReasons?.(step, context) ?? [])));
}
