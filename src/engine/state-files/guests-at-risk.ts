/**
 * Remembers which guests have a driver, pool, array, lock or ephemeral workload, so that discovery need not enter the others. Each has an empty file, which
 * the next inspection removes if the guest has none any more, and discovery if the guest is gone.
 */
import { mayHaveRestartRisks, type RestartRiskFacts } from '../../model/restart-facts/restart-risks.ts';
import { ignoreFileError, type StateStore } from '../../ports/store.ts';

const folder = 'guests-at-risk';

export async function listGuestsAtRisk(store: StateStore): Promise<readonly number[]> {
  return ((await store.list(folder).catch(ignoreFileError)) ?? []).filter((name) => /^\d{1,9}$/.test(name)).map(Number);
}

export async function updateGuestAtRisk(store: StateStore, vmid: number, facts: RestartRiskFacts): Promise<void> {
  const isAtRisk = mayHaveRestartRisks(facts);
  if (isAtRisk === (await listGuestsAtRisk(store)).includes(vmid)) return;
  const path = `${folder}/${vmid}`;
  await (isAtRisk ? store.write(path, '') : store.remove(path)).catch(ignoreFileError);
}
