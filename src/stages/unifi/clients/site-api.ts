/** Reads the devices and clients of a UniFi site, and sends commands to its devices. */
import { isIP } from 'node:net';
import { z } from 'zod';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { isValidPackageVersion, toSingleLine } from '../../../model/text/untrusted-text.ts';
import { isNewerFirmware, type NetworkDevice, type WiredNetworkClient } from '../../../model/network/network-device.ts';
import { lenientNumberSchema, lenientStringSchema, optionalJsonField } from '../../../clients/core/lenient-json.ts';
import { WebServiceError } from '../../../clients/core/web-service.ts';
import type { UnifiController } from './controller.ts';

const macSchema = z
  .string()
  .toLowerCase()
  .regex(/^([0-9a-f]{2}:){5}[0-9a-f]{2}$/, 'not a MAC address');
/** The controller may send an empty string instead of a MAC address. */
const optionalMacSchema = optionalJsonField(z.union([z.literal('').transform(() => undefined), macSchema]));
/** Parses a device or site name. Names are shortened to a single line, because users and vendors can put any text in them. */
const labelSchema = lenientStringSchema.transform((text) => toSingleLine(text, 100));
const versionSchema = lenientStringSchema.refine((text) => text === '' || isValidPackageVersion(text), 'not a version');
const uplinkSchema = z.object({ uplink_mac: optionalMacSchema });
const deviceSchema = z.object({
  mac: macSchema,
  name: optionalJsonField(labelSchema),
  model: optionalJsonField(labelSchema),
  type: optionalJsonField(z.string()),
  adopted: optionalJsonField(z.boolean()),
  disabled: optionalJsonField(z.boolean()),
  state: optionalJsonField(lenientNumberSchema),
  version: optionalJsonField(versionSchema),
  upgradable: optionalJsonField(z.boolean()),
  upgrade_to_firmware: optionalJsonField(versionSchema),
  rollupgrade: optionalJsonField(z.boolean()),
  uptime: optionalJsonField(lenientNumberSchema),
  startup_timestamp: optionalJsonField(lenientNumberSchema),
  last_seen: optionalJsonField(lenientNumberSchema),
  next_interval: optionalJsonField(lenientNumberSchema),
  outlet_table: optionalJsonField(z.array(z.unknown())),
  uplink: optionalJsonField(uplinkSchema),
  last_uplink: optionalJsonField(uplinkSchema),
  ip: optionalJsonField(z.string()),
  x_ssh_hostkey_fingerprint: optionalJsonField(z.string()),
});
type DeviceRow = z.infer<typeof deviceSchema>;

/** Translates the controller's numeric device states. An unknown state never counts as up. */
const conditionsByState: Readonly<Record<number, NetworkDevice['condition']>> = {
  0: { is: 'away', what: 'it is not connected' },
  1: { is: 'up' },
  2: { is: 'out', what: 'the device is pending adoption' },
  3: { is: 'out', what: "the device's firmware is incompatible with the controller" },
  4: { is: 'busy', what: 'the device is installing firmware' },
  5: { is: 'busy', what: 'the device is being provisioned' },
  6: { is: 'away', what: 'the device has stopped reporting to its controller' },
  7: { is: 'busy', what: 'the device is being adopted' },
  8: { is: 'out', what: 'the device is being removed' },
  9: { is: 'out', what: 'the device cannot reach its controller' },
  10: { is: 'out', what: 'the device could not be adopted' },
  11: { is: 'away', what: 'the device is isolated from its uplink' },
};

/**
 * Matches the device types of UniFi consoles, which run the controller. A UniFi Express that acts as an access point matches too, and can
 * be recognized by its uplink to another device.
 */
const consoleTypePattern = /^(udm|ucg|udr|uck)$/;

const siteSchema = z.object({ name: labelSchema, role: optionalJsonField(z.string()) });

/** Checks that the site exists and that the account is not read-only. */
export async function assertUnifiSiteWritable(controller: UnifiController): Promise<void> {
  const { address } = controller;
  const sites = parseRows(siteSchema, await controller.listSites());
  const configured = sites.find(({ name }) => name === address.site);
  if (configured === undefined)
    throw new WebServiceError(
      'refused',
      `the controller has no site named ${address.site}; available sites: ${sites.map(({ name }) => name).join(', ') || 'none'}`,
      `set machines.${address.name}.site to the site's short name`,
    );
  if (/read-?only/i.test(configured.role ?? ''))
    throw new WebServiceError('refused', 'the account has read-only access', 'give the account a role that can restart and update devices');
}

export async function fetchUnifiDevices(controller: UnifiController): Promise<readonly NetworkDevice[]> {
  const rows = parseRows(deviceSchema, await controller.read('stat/device'));
  const macs = new Set(rows.map(({ mac: macAddress }) => macAddress));
  return rows.map((row) => toNetworkDevice(row, macs));
}

/**
 * Converts a device from the controller's API into proxroll's model.
 *
 * @param macs The MAC addresses of all devices of the site.
 */
function toNetworkDevice(row: DeviceRow, macs: ReadonlySet<string>): NetworkDevice {
  const { version, upgrade_to_firmware: newer, model = '', x_ssh_hostkey_fingerprint: hostKey = '' } = row;
  const startedAtS = row.startup_timestamp ?? (row.uptime === undefined ? undefined : (row.last_seen ?? 0) - row.uptime);
  // The last known uplink is used while the link is briefly down.
  const uplink = row.uplink?.uplink_mac ?? row.last_uplink?.uplink_mac;
  return {
    mac: row.mac,
    name: [row.name, model].find((text) => text !== undefined && text !== '') ?? row.mac,
    model,
    kind: getDeviceKind(row, uplink !== undefined && uplink !== row.mac && macs.has(uplink)),
    condition: getDeviceCondition(row),
    ...omitUndefined({ version, startedAtS, seenAtS: row.last_seen, uplink }),
    ...(row.ip === undefined || isIP(row.ip) === 0 ? {} : { address: row.ip }),
    ...(/^(([0-9a-fA-F]{2}:){15}[0-9a-fA-F]{2}|SHA256:[A-Za-z0-9+/]{43}=?)$/.test(hostKey) ? { hostKey } : {}),
    ...(row.upgradable === true && newer !== undefined && version !== undefined && isNewerFirmware(newer, version) ? { newer } : {}),
    // Devices report to the controller every 23 to 60 seconds.
    everyS: Math.min(Math.max(row.next_interval ?? 30, 1), 120),
  };
}

function getDeviceKind({ type = '', outlet_table: outlets = [] }: DeviceRow, isBelowAnother: boolean): NetworkDevice['kind'] {
  if (consoleTypePattern.test(type)) return isBelowAnother ? 'access point' : 'console';
  // Outlets are checked before the type, because smart plugs report as access points and power strips as switches.
  if (outlets.length > 0) return 'power outlet';
  return type === 'uap' ? 'access point' : type === 'usw' ? 'switch' : /^(ugw|uxg)$/.test(type) ? 'gateway' : 'other';
}

function getDeviceCondition({ adopted, disabled, state, rollupgrade }: DeviceRow): NetworkDevice['condition'] {
  if (adopted !== true) return { is: 'out', what: 'the device is not adopted' };
  if (disabled === true) return { is: 'out', what: 'the device is disabled in the controller' };
  if (rollupgrade === true) return { is: 'busy', what: 'the controller is running its own rolling upgrade' };
  return conditionsByState[state ?? -1] ?? { is: 'busy', what: `the device is in an unknown state (${state ?? 'none'})` };
}

const clientSchema = z.object({
  mac: macSchema,
  ip: optionalJsonField(z.string()),
  is_wired: optionalJsonField(z.boolean()),
  sw_mac: optionalMacSchema,
  ap_mac: optionalMacSchema,
});

/** Lists the wired clients, each with the device that it is plugged into. */
export async function fetchWiredClients(controller: UnifiController): Promise<readonly WiredNetworkClient[]> {
  return parseRows(clientSchema, await controller.read('stat/sta')).flatMap(
    ({ mac: macAddress, ip, is_wired: isWired, sw_mac: at, ap_mac: radio }) =>
      // The controller marks some wired clients as wireless. They can be recognized by having no access point.
      at !== undefined && (isWired === true || radio === undefined)
        ? [{ mac: macAddress, at, ...(ip === undefined || isIP(ip) === 0 ? {} : { ip }) }]
        : [],
  );
}

/** Asks the controller for a soft restart of a device. A soft restart keeps PoE on, so any equipment that the device powers stays up. */
export async function requestDeviceRestart(
  controller: UnifiController,
  { mac: macAddress, kind }: Pick<NetworkDevice, 'mac' | 'kind'>,
): Promise<void> {
  if (kind === 'console') return controller.restart();
  await controller.sendCommand('cmd/devmgr', { cmd: 'restart', mac: macAddress, reboot_type: 'soft' });
}

/** Installs the newest version that the controller offers. */
export async function requestFirmwareUpgrade(controller: UnifiController, { mac: macAddress }: Pick<NetworkDevice, 'mac'>): Promise<void> {
  await controller.sendCommand('cmd/devmgr', { cmd: 'upgrade', mac: macAddress });
}

const backupSchema = z.object({ time: optionalJsonField(lenientNumberSchema), url: optionalJsonField(z.string()) });

/** Returns the time of the controller's newest backup, or `undefined` if it has no backup. */
export async function fetchLastControllerBackupTimeMs(controller: UnifiController): Promise<number | undefined> {
  const times = parseRows(backupSchema, await controller.read('cmd/backup', { cmd: 'list-backups' })).flatMap(({ time }) => time ?? []);
  return times.length === 0 ? undefined : Math.max(...times);
}

/**
 * Creates a backup of the controller's settings, without statistics. Only the response shows whether the backup succeeded, because the
 * controller lists only scheduled backups afterwards.
 */
export async function createControllerBackup(controller: UnifiController): Promise<void> {
  const made = parseRows(backupSchema, await controller.sendCommand('cmd/backup', { cmd: 'backup', days: 0 }));
  if (made.every(({ url = '' }) => url === ''))
    throw new WebServiceError('refused', 'the controller did not create a backup', "create a backup in the controller's settings");
}

/**
 * Validates the rows of a controller response against a schema.
 *
 * @throws WebServiceError that names the first invalid field.
 */
function parseRows<T>(schema: z.ZodType<T>, rows: readonly unknown[]): readonly T[] {
  return rows.map((row) => {
    const parsed = schema.safeParse(row);
    if (parsed.success) return parsed.data;
    const [issue] = parsed.error.issues;
    throw new WebServiceError(
      'silent',
      `the controller sent an unexpected response: ${issue?.path.join('.') ?? ''} ${issue?.message ?? ''}`,
      '',
    );
  });
}
