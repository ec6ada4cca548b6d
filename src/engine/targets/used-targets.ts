/** Remembers which targets a schedule has relied on. A tag or pool that loses its last guest was probably renamed. */
import { listRunHeaders, readRun } from '../stored-runs/stored-runs.ts';
import type { Runtime } from '../context/runtime.ts';

/** Lists the targets that the schedule's last run has used, or has already reported as missing. */
export async function readUsedTargets({ config, ports: { store } }: Runtime): Promise<readonly string[]> {
  const { name, targets = [] } = config.spec?.schedule ?? {};
  if (targets.length < 2) return [];
  const last = (await listRunHeaders(store)).filter(({ schedule }) => schedule === name).at(-1);
  const stored = last && (await readRun(store, last.run));
  const { requested = [], unusable = [] } = (stored?.readable === true ? stored.state.targets : undefined) ?? {};
  return [...requested, ...unusable.flatMap(({ target, isEmptyGroup }) => (isEmptyGroup === true ? [] : target))];
}
