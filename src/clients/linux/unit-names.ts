/** Names of our transient units. Each contains the run, so that two runs never confuse their units. */

/** The form of a run id, for regular expressions. */
const runPattern = '[A-Za-z0-9]([A-Za-z0-9-]{0,62}[A-Za-z0-9])?';
const runIdPattern = new RegExp(`^${runPattern}$`);

/** @throws Error if it is not a run id */
export function assertValidRunId(run: string): string {
  if (!runIdPattern.test(run)) throw new Error(`not a run id: ${run}`);
  return run;
}

const unitNameBuilder = (what: string) => (run: string) => `proxroll-${what}-${assertValidRunId(run)}`;

export const refreshUnitName = unitNameBuilder('refresh');
export const downloadUnitName = unitNameBuilder('fetch');
export const upgradeUnitName = unitNameBuilder('upgrade');
/** Finishes an interrupted upgrade. */
export const repairUnitName = unitNameBuilder('repair');
export const cleanupUnitName = unitNameBuilder('clean');
export const settingsUnitName = unitNameBuilder('settings');
export const rebootUnitName = unitNameBuilder('reboot');
/** On other nodes, for when the node that proxroll runs on does not come back. */
export const guardUnitName = unitNameBuilder('guard');

export function exporterUnitName(kind: string, run: string): string {
  return unitNameBuilder(`exporter-${kind}`)(run);
}

/** @param attempt because a second try needs its own unit */
export function guestUnitName(vmid: number, run: string, attempt: number): string {
  return `${unitNameBuilder(`guest-${vmid}`)(run)}-${attempt}`;
}

/** As `systemctl list-units` prints them, with or without suffix. */
export const proxrollUnitPattern = new RegExp(
  `^proxroll-((refresh|fetch|upgrade|repair|clean|settings|reboot|guard|exporter)-|guest-[0-9]+-)${runPattern}(\\.service|\\.timer)?$`,
);
