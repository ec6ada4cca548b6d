/** Devices and clients of a UniFi site, and orders to devices. */
import { isIP } from 'node:net';
import { z } from 'zod';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { isValidPackageVersion, toSingleLine } from '../../../model/text/untrusted-text.ts';
import { isNewerFirmware, type NetworkDevice, type WiredClient } from '../../../model/network/network-device.ts';
import { lenientNumber, lenientString, optionalField } from '../../../clients/core/lenient-json.ts';
import { WebServiceError } from '../../../clients/core/web-service.ts';
import type { UnifiController } from './controller.ts';

const macSchema = z
  .string()
  .toLowerCase()
  .regex(/^([0-9a-f]{2}:){5}[0-9a-f]{2}$/, 'not a MAC address');
/** May be empty. */
const optionalMacSchema = optionalField(z.union([z.literal('').transform(() => undefined), macSchema]));
/** Names by people and makers. */
const labelSchema = lenientString.transform((text) => toSingleLine(text, 100));
const versionSchema = lenientString.refine((text) => text === '' || isValidPackageVersion(text), 'not a version');
const uplinkSchema = z.object({ uplink_mac: optionalMacSchema });
const deviceSchema = z.object({
  mac: macSchema,
  name: optionalField(labelSchema),
  model: optionalField(labelSchema),
  type: optionalField(z.string()),
  adopted: optionalField(z.boolean()),
  disabled: optionalField(z.boolean()),
  state: optionalField(lenientNumber),
  version: optionalField(versionSchema),
  upgradable: optionalField(z.boolean()),
  upgrade_to_firmware: optionalField(versionSchema),
  rollupgrade: optionalField(z.boolean()),
  uptime: optionalField(lenientNumber),
  startup_timestamp: optionalField(lenientNumber),
  last_seen: optionalField(lenientNumber),
  next_interval: optionalField(lenientNumber),
  outlet_table: optionalField(z.array(z.unknown())),
  uplink: optionalField(uplinkSchema),
  last_uplink: optionalField(uplinkSchema),
  ip: optionalField(z.string()),
  x_ssh_hostkey_fingerprint: optionalField(z.string()),
});
type DeviceRow = z.infer<typeof deviceSchema>;

/** An unknown state never counts as up. */
const conditionsByState: Readonly<Record<number, NetworkDevice['condition']>> = {
  0: { is: 'away', what: 'it is not connected' },
  1: { is: 'up' },
  2: { is: 'out', what: 'it waits to be adopted' },
  3: { is: 'out', what: 'its firmware does not fit its controller' },
  4: { is: 'busy', what: 'it installs a firmware' },
  5: { is: 'busy', what: 'it gets its settings' },
  6: { is: 'away', what: 'nothing is heard of it' },
  7: { is: 'busy', what: 'it is being adopted' },
  8: { is: 'out', what: 'it is being removed' },
  9: { is: 'out', what: 'it does not reach its controller' },
  10: { is: 'out', what: 'it could not be adopted' },
  11: { is: 'away', what: 'it has no way out' },
};

/** Controllers themselves. An Express that works as an access point has the same type, and an uplink to another device. */
const consoleTypePattern = /^(udm|ucg|udr|uck)$/;

const siteSchema = z.object({ name: labelSchema, role: optionalField(z.string()) });

/** Checks that the site exists and that the account may change something. */
export async function assertUnifiSiteWritable(controller: UnifiController): Promise<void> {
  const { address: place } = controller;
  const sites = parseRows(siteSchema, await controller.listSites());
  const own = sites.find(({ name }) => name === place.site);
  if (own === undefined)
    throw new WebServiceError(
      'refused',
      `it has no site ${place.site}, but ${sites.map(({ name }) => name).join(', ') || 'none'}`,
      `write the short name of the site: machines.${place.name}.site`,
    );
  if (/read-?only/i.test(own.role ?? ''))
    throw new WebServiceError('refused', 'this account may only look', 'give it a role that may restart and update devices');
}

export async function fetchUnifiDevices(controller: UnifiController): Promise<readonly NetworkDevice[]> {
  const rows = parseRows(deviceSchema, await controller.read('stat/device'));
  const macs = new Set(rows.map(({ mac: of }) => of));
  return rows.map((one) => toNetworkDevice(one, macs));
}

/** @param macs of all devices */
function toNetworkDevice(one: DeviceRow, macs: ReadonlySet<string>): NetworkDevice {
  const { version, upgrade_to_firmware: newer, model = '', x_ssh_hostkey_fingerprint: hostKey = '' } = one;
  const startedAtS = one.startup_timestamp ?? (one.uptime === undefined ? undefined : (one.last_seen ?? 0) - one.uptime);
  // The uplink may be down for a moment.
  const uplink = one.uplink?.uplink_mac ?? one.last_uplink?.uplink_mac;
  return {
    mac: one.mac,
    name: [one.name, model].find((text) => text !== undefined && text !== '') ?? one.mac,
    model,
    kind: getDeviceKind(one, uplink !== undefined && uplink !== one.mac && macs.has(uplink)),
    condition: getDeviceCondition(one),
    ...omitUndefined({ version, startedAtS, seenAtS: one.last_seen, uplink }),
    ...(one.ip === undefined || isIP(one.ip) === 0 ? {} : { address: one.ip }),
    ...(/^(([0-9a-fA-F]{2}:){15}[0-9a-fA-F]{2}|SHA256:[A-Za-z0-9+/]{43}=?)$/.test(hostKey) ? { hostKey } : {}),
    ...(one.upgradable === true && newer !== undefined && version !== undefined && isNewerFirmware(newer, version) ? { newer } : {}),
    // They report every 23 to 60 s.
    everyS: Math.min(Math.max(one.next_interval ?? 30, 1), 120),
  };
}

function getDeviceKind({ type = '', outlet_table: outlets = [] }: DeviceRow, isBelowAnother: boolean): NetworkDevice['kind'] {
  if (consoleTypePattern.test(type)) return isBelowAnother ? 'access point' : 'console';
  // Smart plugs have the type of access points, and power strips that of switches.
  if (outlets.length > 0) return 'power outlet';
  return type === 'uap' ? 'access point' : type === 'usw' ? 'switch' : /^(ugw|uxg)$/.test(type) ? 'gateway' : 'other';
}

function getDeviceCondition({ adopted, disabled, state, rollupgrade }: DeviceRow): NetworkDevice['condition'] {
  if (adopted !== true) return { is: 'out', what: 'it is not adopted' };
  if (disabled === true) return { is: 'out', what: 'it is disabled there' };
  if (rollupgrade === true) return { is: 'busy', what: 'its controller installs firmware by itself' };
  return conditionsByState[state ?? -1] ?? { is: 'busy', what: `it is in an unknown state (${state ?? 'none'})` };
}

const clientSchema = z.object({
  mac: macSchema,
  ip: optionalField(z.string()),
  is_wired: optionalField(z.boolean()),
  sw_mac: optionalMacSchema,
  ap_mac: optionalMacSchema,
});

/** Clients with a cable, and their device. */
export async function fetchWiredClients(controller: UnifiController): Promise<readonly WiredClient[]> {
  return parseRows(clientSchema, await controller.read('stat/sta')).flatMap(
    ({ mac: of, ip, is_wired: isWired, sw_mac: at, ap_mac: radio }) =>
      // Some are wrongly marked as wireless, but have no access point.
      at !== undefined && (isWired === true || radio === undefined)
        ? [{ mac: of, at, ...(ip === undefined || isIP(ip) === 0 ? {} : { ip }) }]
        : [],
  );
}

/** Without interrupting PoE, which powers other devices. */
export async function requestDeviceRestart(
  controller: UnifiController,
  { mac: of, kind }: Pick<NetworkDevice, 'mac' | 'kind'>,
): Promise<void> {
  if (kind === 'console') return controller.restart();
  await controller.sendCommand('cmd/devmgr', { cmd: 'restart', mac: of, reboot_type: 'soft' });
}

/** Installs the newest version that the controller offers. */
export async function requestFirmwareUpgrade(controller: UnifiController, { mac: of }: Pick<NetworkDevice, 'mac'>): Promise<void> {
  await controller.sendCommand('cmd/devmgr', { cmd: 'upgrade', mac: of });
}

const backupSchema = z.object({ time: optionalField(lenientNumber), url: optionalField(z.string()) });

/** Nothing if there is none. */
export async function fetchLastControllerBackupMs(controller: UnifiController): Promise<number | undefined> {
  const times = parseRows(backupSchema, await controller.read('cmd/backup', { cmd: 'list-backups' })).flatMap(({ time }) => time ?? []);
  return times.length === 0 ? undefined : Math.max(...times);
}

/** Settings only, without statistics. The list of backups has only scheduled ones, so the answer is the proof. */
export async function createControllerBackup(controller: UnifiController): Promise<void> {
  const made = parseRows(backupSchema, await controller.sendCommand('cmd/backup', { cmd: 'backup', days: 0 }));
  if (made.every(({ url = '' }) => url === '')) throw new WebServiceError('refused', 'it has made no backup', 'make one in its settings');
}

/** @throws WebServiceError with the first wrong field */
function parseRows<T>(shape: z.ZodType<T>, rows: readonly unknown[]): readonly T[] {
  return rows.map((one) => {
    const read = shape.safeParse(one);
    if (read.success) return read.data;
    const [issue] = read.error.issues;
    throw new WebServiceError('silent', `its answer makes no sense: ${issue?.path.join('.') ?? ''} ${issue?.message ?? ''}`, '');
  });
}
