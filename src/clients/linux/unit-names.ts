/** Builds the names of proxroll's transient units. Each name contains the run id, so that two runs never share a unit. */

/** This regular expression source matches a run id. */
const runPattern = '[A-Za-z0-9]([A-Za-z0-9-]{0,62}[A-Za-z0-9])?';
const runIdPattern = new RegExp(`^${runPattern}$`);

/** @throws Error if the run id is invalid. */
export function assertValidRunId(run: string): string {
  if (!runIdPattern.test(run)) throw new Error(`not a run id: ${run}`);
  return run;
}

const unitNameBuilder = (purpose: string) => (run: string) => `proxroll-${purpose}-${assertValidRunId(run)}`;

export const packageListRefreshUnitName = unitNameBuilder('refresh');
export const downloadUnitName = unitNameBuilder('fetch');
export const upgradeUnitName = unitNameBuilder('upgrade');
/** This unit finishes an interrupted upgrade. */
export const upgradeRepairUnitName = unitNameBuilder('repair');
export const cleanupUnitName = unitNameBuilder('clean');
export const settingsUnitName = unitNameBuilder('settings');
export const rebootUnitName = unitNameBuilder('reboot');
/** This unit is a timer on other nodes. It sends an alert if the node that runs proxroll does not come back from its reboot. */
export const rebootGuardUnitName = unitNameBuilder('guard');

export function exporterUnitName(kind: string, run: string): string {
  return unitNameBuilder(`exporter-${kind}`)(run);
}

/** @param attempt The attempt number, which gives each retry its own unit. */
export function guestOperationUnitName(vmid: number, run: string, attempt: number): string {
  return `${unitNameBuilder(`guest-${vmid}`)(run)}-${attempt}`;
}

/** Matches these names as `systemctl list-units` prints them, with or without a suffix. */
export const proxrollUnitPattern = new RegExp(
  `^proxroll-((refresh|fetch|upgrade|repair|clean|settings|reboot|guard|exporter)-|guest-[0-9]+-)${runPattern}(\\.service|\\.timer)?$`,
);
