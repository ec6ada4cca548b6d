/** Looks up guests, other machines and UniFi controllers in the configuration, and the settings that apply to each. */
import { z } from 'zod';
import { parseHostAndPort, formatKnownHostsName } from '../model/network/address.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { GuestKind, SshTarget } from '../model/guests/guest.ts';
import { parseServiceCheck } from '../model/network/service-check.ts';
import { parseQuantity } from './parsing/quantity.ts';
import { secretSourceSchema } from './sections/receivers.ts';
import type { Config } from './schema.ts';
import {
  absolutePathSchema,
  userChosenNameSchema,
  hostSchema,
  macAddressSchema,
  parseMacAddress,
  portSchema,
  addSchemaIssue,
  sshLoginSchema,
  userNameSchema,
  vmidSchema,
} from './sections/value-schemas.ts';

/** These settings apply to one guest or other machine. If `upgrade` or `hold_paths` is missing, the global setting applies. */
export type MachineSettings = Omit<GuestPatchConfig, 'name' | 'ssh'>;
export type UnifiControllerConfig = Extract<Config['machines'][string], { readonly kind: 'unifi' }>;
export type MachineConfig = Exclude<Config['machines'][string], { readonly kind: 'unifi' }>;

/** Identifies a machine in the same way as a step does: a guest by its VMID, any other machine by its key under `machines`. */
export interface MachineId {
  readonly node: string;
  readonly guest?: { readonly kind: GuestKind; readonly vmid: number };
}

type GuestsAndMachinesConfig = Pick<Config, 'guests' | 'machines'>;

/** Returns the name and settings of every entry under `machines`, except UniFi controllers. */
export function listConfiguredMachines({ machines }: Pick<Config, 'machines'>): readonly (readonly [string, MachineConfig])[] {
  return Object.entries(machines).flatMap(([name, machine]) => (machine.kind === 'unifi' ? [] : [[name, machine] as const]));
}

export function listUnifiControllers({ machines }: Pick<Config, 'machines'>): readonly (readonly [string, UnifiControllerConfig])[] {
  return Object.entries(machines).flatMap(([name, machine]) => (machine.kind === 'unifi' ? [[name, machine] as const] : []));
}

const defaultMachineSettings: MachineSettings = { snapshot: false, checks: [] };

/** Returns `undefined` if the guest is neither listed under `guests.patch` nor selected by a tag. */
export function findGuestPatchConfig(
  { guests }: Pick<Config, 'guests'>,
  { vmid, name, tags }: { readonly vmid: number; readonly name: string; readonly tags: readonly string[] },
): GuestPatchConfig | undefined {
  return (
    findGuestConfigByVmid({ guests }, vmid) ??
    (tags.some((tag) => guests.patch_tags.includes(tag)) ? { name, ...defaultMachineSettings } : undefined)
  );
}

/** Only looks at `guests.patch`, so it returns `undefined` for a guest that is selected by a tag. */
export function findGuestConfigByVmid({ guests }: Pick<Config, 'guests'>, vmid: number): GuestPatchConfig | undefined {
  const entry = guests.patch[vmid];
  return typeof entry === 'string' ? { name: entry, ...defaultMachineSettings } : entry;
}

export function findMachineConfigByVmid(config: Pick<Config, 'machines'>, vmid: number): readonly [string, MachineConfig] | undefined {
  return listConfiguredMachines(config).find(([, machine]) => machine.vmid === vmid);
}

/** The guest's name must match the configured one as well, because VMIDs get reused. */
export function isGuestConfiguredForPatching(config: GuestsAndMachinesConfig, guest: Parameters<typeof findGuestPatchConfig>[1]): boolean {
  return (findGuestPatchConfig(config, guest) ?? findMachineConfigByVmid(config, guest.vmid)?.[1])?.name === guest.name;
}

export function findMachineConfig(config: Pick<Config, 'machines'>, { node, guest }: MachineId): MachineConfig | undefined {
  return guest === undefined
    ? listConfiguredMachines(config).find(([name]) => name === node)?.[1]
    : findMachineConfigByVmid(config, guest.vmid)?.[1];
}

export function getMachineSettings(config: GuestsAndMachinesConfig, machine: MachineId): MachineSettings {
  const guest = machine.guest === undefined ? undefined : findGuestConfigByVmid(config, machine.guest.vmid);
  return guest ?? findMachineConfig(config, machine) ?? defaultMachineSettings;
}

/** Returns the configuration with the global settings overridden by those of one machine. */
export function applyMachineSettings<C extends Pick<Config, 'upgrade' | 'hold_paths'>>(
  config: C,
  { upgrade, hold_paths }: MachineSettings,
): C {
  if (upgrade === undefined && hold_paths === undefined) return config;
  return { ...config, upgrade: upgrade ?? config.upgrade, hold_paths: hold_paths ?? config.hold_paths };
}

/** Returns `undefined` if the configuration does not require a recent backup. */
export function getMaxBackupAgeMs({ backups }: Pick<Config, 'backups'>): number | undefined {
  return backups.newest === 'any' ? undefined : (parseQuantity(backups.newest, 'minutes') ?? 0) * 60_000;
}

/** Returns what to clean up in guests and other machines. A global `clean_up: none` overrides `guests.clean_up`. */
export function getGuestCleanUpMode({ clean_up, guests }: Pick<Config, 'clean_up' | 'guests'>): Config['clean_up'] {
  return clean_up === 'none' ? 'none' : guests.clean_up;
}

/** Returns the SSH login of a machine, or an empty object for a guest that is reached through its node. */
export function getMachineSshTarget(config: GuestsAndMachinesConfig, machine: MachineId): { readonly ssh?: SshTarget } {
  const { host, port, user: loginName = 'root', ssh } = findMachineConfig(config, machine) ?? {};
  if (host !== undefined) return { ssh: { user: loginName, address: host, ...omitUndefined({ port }) } };
  const [user, hostText = ''] = (findGuestConfigByVmid(config, machine.guest?.vmid ?? 0)?.ssh ?? ssh ?? '').split('@');
  const { host: address, ...portOption } = parseHostAndPort(hostText) ?? {};
  return user === undefined || address === undefined ? {} : { ssh: { user, address, ...portOption } };
}

export interface SshMachine extends SshTarget {
  /** The id is the machine's VMID, or its key under `machines`. */
  readonly id: string;
  readonly name: string;
}

export function listSshMachines(config: GuestsAndMachinesConfig): readonly SshMachine[] {
  const kind = 'qemu';
  const guests = Object.keys(config.guests.patch).map((id) => {
    return {
      id,
      name: findGuestConfigByVmid(config, Number(id))?.name ?? '',
      ...getMachineSshTarget(config, { node: id, guest: { kind, vmid: Number(id) } }),
    };
  });
  const others = listConfiguredMachines(config).map(([name, { vmid }]) => {
    return { id: name, name, ...getMachineSshTarget(config, { node: name, ...(vmid === undefined ? {} : { guest: { kind, vmid } }) }) };
  });
  return [...guests, ...others].flatMap(({ ssh, ...machine }) => (ssh === undefined ? [] : [{ ...machine, ...ssh }]));
}

export const holdPathsSchema = z.array(absolutePathSchema).min(1);
const serviceCheckSchema = z
  .string()
  .refine(
    (text) => parseServiceCheck(text) !== undefined,
    'must be an address such as http://:3000/api/health, tcp://:5432 or dns:///example.org',
  );
const commonKeys = {
  checks: z.array(serviceCheckSchema).default([]),
  snapshot: z.union([z.boolean(), z.literal('keep')], { error: 'must be true, false or keep' }).default(false),
  upgrade: z.enum(['full', 'security']).optional(),
  reboot: z.enum(['when-needed', 'never']).optional(),
  hold_paths: holdPathsSchema.optional(),
};

export const guestPatchSchema = z.union(
  [
    z.string().min(1),
    z.strictObject({ name: z.string('must be the name of the guest').min(1), ssh: sshLoginSchema.optional(), ...commonKeys }),
  ],
  { error: 'must be the name of the guest, or {name: NAME, snapshot: true}' },
);

export type GuestPatchConfig = Exclude<z.infer<typeof guestPatchSchema>, string>;

const unifiControllerSchema = z
  .strictObject({
    kind: z.literal('unifi'),
    host: hostSchema,
    port: portSchema.default(443),
    site: z
      .string()
      .regex(/^[A-Za-z0-9_-]+$/, 'must be the short name of a site, as in the address of its pages')
      .default('default'),
    key: secretSourceSchema.optional(),
    login: z.strictObject({ user: z.string().min(1), password: secretSourceSchema }).optional(),
    ssh: z.strictObject({ user: z.string().min(1), password: secretSourceSchema.optional() }).optional(),
    action: z.enum(['upgrade', 'restart', 'both']).default('upgrade'),
    devices: z.record(macAddressSchema, userChosenNameSchema).default({}),
  })
  .superRefine(({ key, login }, context) => {
    if ((key === undefined) === (login === undefined))
      addSchemaIssue(
        context,
        'kind',
        'needs either `key: {file: PATH}` with an API key, or `login: {user: NAME, password: {file: PATH}}` of a local account',
      );
  });

const linuxMachineSchema = z
  .strictObject({
    kind: z.enum(['pbs', 'omv', 'linux']),
    vmid: vmidSchema.optional(),
    name: z.string().min(1).optional(),
    ssh: sshLoginSchema.optional(),
    host: hostSchema.optional(),
    port: portSchema.optional(),
    user: userNameSchema.optional(),
    wave: z.int().min(0).max(99).optional(),
    ...commonKeys,
  })
  .superRefine((machine, context) => {
    const addIssue = (key: keyof typeof machine, what: string) => addSchemaIssue(context, key, what);
    const isGuest = machine.vmid !== undefined;
    if (!isGuest && machine.host === undefined) addIssue('kind', 'needs `host: ADDRESS`, or `vmid: 101, name: NAME` for a guest');
    else if (isGuest && machine.host !== undefined) addIssue('host', 'is not for a guest: remove it, or write `ssh: USER@ADDRESS`');
    else if (isGuest) {
      if (machine.name === undefined) addIssue('vmid', 'needs the name of the guest as well, because VMIDs get reused: `name: NAME`');
      if (machine.port !== undefined) addIssue('port', 'is not for a guest: write `ssh: USER@ADDRESS:PORT`');
      if (machine.user !== undefined) addIssue('user', 'is not for a guest: write `ssh: USER@ADDRESS`');
    } else {
      if (machine.ssh !== undefined) addIssue('ssh', `is only for a guest: write \`user: ${machine.ssh.split('@')[0]}\``);
      if (machine.name !== undefined) addIssue('name', 'is only for a guest: remove it');
      if (machine.snapshot !== false) addIssue('snapshot', 'is only for a guest: remove it');
    }
  });

export const machineSchema = z.discriminatedUnion('kind', [linuxMachineSchema, unifiControllerSchema], {
  error: ({ code }) => (String(code) === 'invalid_type' ? undefined : 'must be one of pbs, omv, linux, unifi'),
});

/** These schemas accept anything, so that a duplicate is reported even if the entries have other problems. */
const lenientString = z.string().optional().catch(undefined);
const lenientOptionalNumber = z.number().optional().catch(undefined);
const identityFieldsSchema = z
  .looseObject({ kind: lenientString, vmid: lenientOptionalNumber, host: lenientString, port: lenientOptionalNumber, ssh: lenientString })
  .extend({ devices: z.record(z.string(), z.string()).catch({}) })
  .catch({ devices: {} });
const lenientRecord = z.record(z.string(), z.unknown()).catch({});
const machineListsSchema = z.looseObject({ guests: z.looseObject({ patch: lenientRecord }).catch({ patch: {} }), machines: lenientRecord });

interface Identity {
  readonly path: readonly string[];
  readonly entry: string;
  readonly id: string;
}

/** Finds machines that are listed more than once, and would therefore be patched twice. */
export function findDuplicateMachines(config: unknown): readonly { readonly path: readonly string[]; readonly message: string }[] {
  const { guests, machines } = machineListsSchema.safeParse(config).data ?? { guests: { patch: {} }, machines: {} };
  const all = [
    ...Object.entries(guests.patch).flatMap(([vmid, guest]) => {
      const path = ['guests', 'patch', vmid];
      return [{ path: [...path, 'vmid'], entry: path.join('.'), id: vmid }, ...listIdentities(path, guest).filter(({ id }) => id !== vmid)];
    }),
    ...Object.keys(machines).map((name) => ({ path: ['machines', name], entry: `machines.${name}`, id: JSON.stringify(name) })),
    ...Object.entries(machines).flatMap(([name, machine]) => listIdentities(['machines', name], machine)),
  ];
  const seen = new Map<string, string>();
  return all.flatMap(({ path, entry, id }) => {
    const other = seen.get(id);
    seen.set(id, entry);
    return other === undefined || other === entry ? [] : [{ path, message: `is the same machine as ${other}: remove one of them` }];
  });
}

function listIdentities(path: readonly string[], entryValue: unknown): readonly Identity[] {
  const { kind, vmid, host: address, port: hostText, ssh, devices } = identityFieldsSchema.parse(entryValue);
  const entry = path.join('.');
  // A controller's host is not compared, because the controller may run on a machine that is listed separately.
  if (kind === 'unifi')
    return Object.entries(devices).flatMap(([key, name]) =>
      [JSON.stringify(name), parseMacAddress(key) ?? key].map((id) => ({ path: [...path, 'devices', key], entry, id })),
    );
  const ids = { vmid: vmid?.toString(), host: normalizeSshAddress(address, hostText), ssh: normalizeSshAddress(ssh?.split('@')[1]) };
  return Object.entries(ids).flatMap(([key, id]) => (id === undefined ? [] : [{ path: [...path, key], entry, id }]));
}

/** The result includes the port, because several machines can share one address with different ports. */
function normalizeSshAddress(text: string | undefined, defaultPort?: number): string | undefined {
  const { host: address, port: hostText = defaultPort } = parseHostAndPort(text ?? '') ?? {};
  return address === undefined ? text : formatKnownHostsName({ address, ...omitUndefined({ port: hostText }) });
}
