/** Devices and clients of a UniFi site, and orders to devices. */
import { isIP } from 'node:net';
import { z } from 'zod';
import { defined } from '../../../model/defined.ts';
import { isPackageVersion, oneLine } from '../../../model/foreign.ts';
import { isNewer, type NetworkDevice, type Wired } from '../../../model/network-device.ts';
import { foreignNumber, foreignText, maybe } from '../../../clients/foreign-json.ts';
import { ServiceFailed } from '../../../clients/web-service.ts';
import type { Controller } from './controller.ts';

const mac = z
  .string()
  .toLowerCase()
  .regex(/^([0-9a-f]{2}:){5}[0-9a-f]{2}$/, 'not a MAC address');
/** May be empty. */
const maybeMac = maybe(z.union([z.literal('').transform(() => undefined), mac]));
/** Names by people and makers. */
const words = foreignText.transform((text) => oneLine(text, 100));
const version = foreignText.refine((text) => text === '' || isPackageVersion(text), 'not a version');
const hangsOn = z.object({ uplink_mac: maybeMac });
const row = z.object({
  mac,
  name: maybe(words),
  model: maybe(words),
  type: maybe(z.string()),
  adopted: maybe(z.boolean()),
  disabled: maybe(z.boolean()),
  state: maybe(foreignNumber),
  version: maybe(version),
  upgradable: maybe(z.boolean()),
  upgrade_to_firmware: maybe(version),
  rollupgrade: maybe(z.boolean()),
  uptime: maybe(foreignNumber),
  startup_timestamp: maybe(foreignNumber),
  last_seen: maybe(foreignNumber),
  next_interval: maybe(foreignNumber),
  outlet_table: maybe(z.array(z.unknown())),
  uplink: maybe(hangsOn),
  last_uplink: maybe(hangsOn),
  ip: maybe(z.string()),
  x_ssh_hostkey_fingerprint: maybe(z.string()),
});
type Row = z.infer<typeof row>;

/** An unknown state never counts as up. */
const states: Readonly<Record<number, NetworkDevice['condition']>> = {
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
const consoles = /^(udm|ucg|udr|uck)$/;

const site = z.object({ name: words, role: maybe(z.string()) });

/** Checks that the site exists and that the account may change something. */
export async function demandSite(controller: Controller): Promise<void> {
  const { place } = controller;
  const sites = rowsOf(site, await controller.sites());
  const own = sites.find(({ name }) => name === place.site);
  if (own === undefined)
    throw new ServiceFailed(
      'refused',
      `it has no site ${place.site}, but ${sites.map(({ name }) => name).join(', ') || 'none'}`,
      `write the short name of the site: machines.${place.name}.site`,
    );
  if (/read-?only/i.test(own.role ?? ''))
    throw new ServiceFailed('refused', 'this account may only look', 'give it a role that may restart and update devices');
}

export async function devicesOf(controller: Controller): Promise<readonly NetworkDevice[]> {
  const rows = rowsOf(row, await controller.read('stat/device'));
  const macs = new Set(rows.map(({ mac: of }) => of));
  return rows.map((one) => deviceIn(one, macs));
}

/** @param macs of all devices */
function deviceIn(one: Row, macs: ReadonlySet<string>): NetworkDevice {
  const { version, upgrade_to_firmware: newer, model = '', x_ssh_hostkey_fingerprint: hostKey = '' } = one;
  const startedAtS = one.startup_timestamp ?? (one.uptime === undefined ? undefined : (one.last_seen ?? 0) - one.uptime);
  // The uplink may be down for a moment.
  const uplink = one.uplink?.uplink_mac ?? one.last_uplink?.uplink_mac;
  return {
    mac: one.mac,
    name: [one.name, model].find((text) => text !== undefined && text !== '') ?? one.mac,
    model,
    kind: kindOf(one, uplink !== undefined && uplink !== one.mac && macs.has(uplink)),
    condition: conditionOf(one),
    ...defined({ version, startedAtS, seenAtS: one.last_seen, uplink }),
    ...(one.ip === undefined || isIP(one.ip) === 0 ? {} : { address: one.ip }),
    ...(/^(([0-9a-fA-F]{2}:){15}[0-9a-fA-F]{2}|SHA256:[A-Za-z0-9+/]{43}=?)$/.test(hostKey) ? { hostKey } : {}),
    ...(one.upgradable === true && newer !== undefined && version !== undefined && isNewer(newer, version) ? { newer } : {}),
    // They report every 23 to 60 s.
    everyS: Math.min(Math.max(one.next_interval ?? 30, 1), 120),
  };
}

function kindOf({ type = '', outlet_table: outlets = [] }: Row, isBelowAnother: boolean): NetworkDevice['kind'] {
  if (consoles.test(type)) return isBelowAnother ? 'access point' : 'console';
  // Smart plugs have the type of access points, and power strips that of switches.
  if (outlets.length > 0) return 'power outlet';
  return type === 'uap' ? 'access point' : type === 'usw' ? 'switch' : /^(ugw|uxg)$/.test(type) ? 'gateway' : 'other';
}

function conditionOf({ adopted, disabled, state, rollupgrade }: Row): NetworkDevice['condition'] {
  if (adopted !== true) return { is: 'out', what: 'it is not adopted' };
  if (disabled === true) return { is: 'out', what: 'it is disabled there' };
  if (rollupgrade === true) return { is: 'busy', what: 'its controller installs firmware by itself' };
  return states[state ?? -1] ?? { is: 'busy', what: `it is in an unknown state (${state ?? 'none'})` };
}

const client = z.object({ mac, ip: maybe(z.string()), is_wired: maybe(z.boolean()), sw_mac: maybeMac, ap_mac: maybeMac });

/** Clients with a cable, and their device. */
export async function wiredTo(controller: Controller): Promise<readonly Wired[]> {
  return rowsOf(client, await controller.read('stat/sta')).flatMap(({ mac: of, ip, is_wired: isWired, sw_mac: at, ap_mac: radio }) =>
    // Some are wrongly marked as wireless, but have no access point.
    at !== undefined && (isWired === true || radio === undefined)
      ? [{ mac: of, at, ...(ip === undefined || isIP(ip) === 0 ? {} : { ip }) }]
      : [],
  );
}

/** Without interrupting PoE, which powers other devices. */
export async function orderRestart(controller: Controller, { mac: of, kind }: Pick<NetworkDevice, 'mac' | 'kind'>): Promise<void> {
  if (kind === 'console') return controller.restart();
  await controller.order('cmd/devmgr', { cmd: 'restart', mac: of, reboot_type: 'soft' });
}

/** Installs the newest version that the controller offers. */
export async function orderFirmware(controller: Controller, { mac: of }: Pick<NetworkDevice, 'mac'>): Promise<void> {
  await controller.order('cmd/devmgr', { cmd: 'upgrade', mac: of });
}

const backup = z.object({ time: maybe(foreignNumber), url: maybe(z.string()) });

/** Nothing if there is none. */
export async function lastBackupMs(controller: Controller): Promise<number | undefined> {
  const times = rowsOf(backup, await controller.read('cmd/backup', { cmd: 'list-backups' })).flatMap(({ time }) => time ?? []);
  return times.length === 0 ? undefined : Math.max(...times);
}

/** Settings only, without statistics. The list of backups has only scheduled ones, so the answer is the proof. */
export async function makeBackup(controller: Controller): Promise<void> {
  const made = rowsOf(backup, await controller.order('cmd/backup', { cmd: 'backup', days: 0 }));
  if (made.every(({ url = '' }) => url === '')) throw new ServiceFailed('refused', 'it has made no backup', 'make one in its settings');
}

/** @throws ServiceFailed with the first wrong field */
function rowsOf<T>(shape: z.ZodType<T>, rows: readonly unknown[]): readonly T[] {
  return rows.map((one) => {
    const read = shape.safeParse(one);
    if (read.success) return read.data;
    const [issue] = read.error.issues;
    throw new ServiceFailed('silent', `its answer makes no sense: ${issue?.path.join('.') ?? ''} ${issue?.message ?? ''}`, '');
  });
}
