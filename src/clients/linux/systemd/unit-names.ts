/** Builds the names of proxroll's transient units. Each name contains the run id, so that two runs never share a unit. */

/** The source text of a regular expression that matches a run id, for use in larger patterns. */
const runPattern = '[A-Za-z0-9]([A-Za-z0-9-]{0,62}[A-Za-z0-9])?';
const runIdPattern = new RegExp(`^${runPattern}$`);

/**
 * Returns the run id unchanged after validating it.
 *
 * @throws Error if the run id is invalid.
 */
export function assertValidRunId(run: string): string {
  if (!runIdPattern.test(run)) throw new Error(`not a run id: ${run}`);
  return run;
}

const unitNameBuilder = (purpose: string) => (run: string) => `proxroll-${purpose}-${assertValidRunId(run)}`;

export const packageListRefreshUnitName = unitNameBuilder('refresh');
export const downloadUnitName = unitNameBuilder('fetch');
export const upgradeUnitName = unitNameBuilder('upgrade');
/** Builds the name of the systemd unit that finishes an interrupted upgrade. */
export const upgradeRepairUnitName = unitNameBuilder('repair');
export const packageCleanupUnitName = unitNameBuilder('clean');
export const openMediaVaultApplyUnitName = unitNameBuilder('settings');
export const rebootUnitName = unitNameBuilder('reboot');
/**
 * Builds the name of a systemd timer that runs on other nodes while the node with proxroll reboots. The timer sends an alert if that node
 * does not come back.
 */
export const rebootTimeoutAlertUnitName = unitNameBuilder('guard');

/** Returns where a peer keeps the CA certificates for that alert. */
export function getRebootAlertCaPath(run: string): string {
  return `/run/${rebootTimeoutAlertUnitName(run)}-ca`;
}

export function exporterUnitName(kind: string, run: string): string {
  return unitNameBuilder(`exporter-${kind}`)(run);
}

/**
 * Builds the name of the systemd unit for an operation on a guest, such as a migration.
 *
 * @param attempt The attempt number, which gives each retry its own unit.
 */
export function guestOperationUnitName(vmid: number, run: string, attempt: number): string {
  return `${unitNameBuilder(`guest-${vmid}`)(run)}-${attempt}`;
}

export function backupUnitName(vmid: number, run: string): string {
  return `${unitNameBuilder(`guest-${vmid}`)(run)}-backup`;
}

export function restoreUnitName(vmid: number, run: string): string {
  return `${unitNameBuilder(`guest-${vmid}`)(run)}-restore`;
}

/**
 * Returns the name of the transient systemd unit that runs one hook command.
 *
 * @param number - The position of the command among all hook commands of the run.
 */
export function hookUnitName(run: string, number: number): string {
  return `${unitNameBuilder('hook')(run)}-${number}`;
}

/** Matches the names of proxroll's transient units, with or without the `.service` or `.timer` suffix. */
export const proxrollUnitPattern = new RegExp(
  `^proxroll-((refresh|fetch|upgrade|repair|clean|settings|reboot|guard|hook|exporter)-|guest-[0-9]+-)${runPattern}(\\.service|\\.timer)?$`,
);
