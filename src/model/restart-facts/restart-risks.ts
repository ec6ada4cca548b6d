/** The facts that show what a restart would not bring back. `gates/boot-safety/restart-risks.ts` judges them. */
import type { HostFacts, KernelFacts, ZfsHealth } from '../cluster/node.ts';
import type { DkmsFacts } from '../kernels/boot.ts';
import type { QueryResult } from '../query-result.ts';
import type { MdArray, UnlockedItem } from '../storage/volume-state.ts';
import { isBlockingFinding, type Finding } from '../run/finding.ts';
import { formatShortList } from '../text/format.ts';
import { joinText, listDistinctTexts, type RichText } from '../text/rich-text.ts';
import type { GuestFacts } from '../guests/guest.ts';
import type { EphemeralWorkload } from './ephemeral-workloads.ts';

export const restartRiskCheck = 'restart-risk';

export interface FstabFacts extends Pick<HostFacts, 'neededDisks' | 'diskUuids' | 'neededDevices'> {
  readonly mountPoints?: readonly string[];
}

/** A fact is missing if it does not apply to the machine. */
export interface RestartRiskFacts {
  readonly kernel?: QueryResult<KernelFacts>;
  readonly dkms?: QueryResult<DkmsFacts>;
  /** This is missing if every disk was found. */
  readonly fstab?: FstabFacts;
  readonly zfs?: QueryResult<ZfsHealth>;
  readonly mdArrays?: QueryResult<readonly MdArray[]>;
  readonly unlockedDatasets?: QueryResult<readonly UnlockedItem[]>;
  readonly unlockedItems?: QueryResult<readonly UnlockedItem[]>;
  /** This is missing if there are none. */
  readonly ephemeral?: QueryResult<readonly EphemeralWorkload[]>;
}

export function listUnlockedItems({ unlockedDatasets, unlockedItems }: RestartRiskFacts): readonly UnlockedItem[] {
  return [unlockedDatasets, unlockedItems].flatMap((items) => (items?.known === true ? items.value : []));
}

/** Most machines have no driver, pool, array, lock, missing disk or ephemeral workload, and need not be asked again after their upgrade. */
export function mayHaveRestartRisks(facts: RestartRiskFacts): boolean {
  const { dkms, fstab, ephemeral, zfs, mdArrays, unlockedDatasets, unlockedItems } = facts;
  if ((dkms ?? fstab ?? ephemeral) !== undefined || (zfs !== undefined && (!zfs.known || zfs.value.kind !== 'absent'))) return true;
  return [mdArrays, unlockedDatasets, unlockedItems].some((list) => list !== undefined && (!list.known || list.value.length > 0));
}

/** Sums up what a restart waits for, if anything. */
export function findRestartObstacle(
  risks: readonly Finding[] = [],
): { readonly headline: string; readonly evidence: string; readonly advice: RichText } | undefined {
  const blocking = risks.filter(isBlockingFinding);
  if (blocking.length === 0) return undefined;
  return {
    headline: formatShortList(blocking.map(({ headline }) => headline)),
    evidence: blocking.map(({ evidence }) => evidence).join('; '),
    advice: joinText(listDistinctTexts(blocking.map(({ advice }) => advice)), '; '),
  };
}

export function hasIsoImage(guest: GuestFacts | undefined): boolean {
  return guest?.config.known === true && guest.config.value.volumes.some(({ use }) => use === 'iso');
}

/** Adds the risks of guests and other machines, unless a node's check has named them. They hold back a restart, but not the run. */
export function addRestartWarnings(findings: readonly Finding[], risks: readonly Finding[]): readonly Finding[] {
  const added = risks.filter((risk) => !findings.some(({ headline }) => headline === risk.headline));
  return [...findings, ...added.map((risk): Finding => ({ ...risk, severity: 'warning' }))];
}
