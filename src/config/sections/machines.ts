/** Defines the settings of the entries under `machines`. */
import { z } from 'zod';
import { parseServiceCheck } from '../../model/network/service-check.ts';
import { parseUpdateSetting } from '../../model/recipes/update-setting.ts';
import { parseBoolean } from '../parsing/boolean-text.ts';
import { secretSourceSchema } from './receivers.ts';
import { unlockModes, rebootModes } from './nodes.ts';
import {
  absolutePathSchema,
  addMissingKeyIssue,
  addSchemaIssue,
  hostSchema,
  macAddressSchema,
  portSchema,
  sshLoginSchema,
  configEntryNameSchema,
  userNameSchema,
  vmidSchema,
} from './value-schemas.ts';

export const holdPathsSchema = z.array(absolutePathSchema).min(1);
const serviceCheckSchema = z
  .string()
  .refine(
    (text) => parseServiceCheck(text) !== undefined,
    'must be an address such as http://:3000/api/health, tcp://:5432 or dns:///example.org',
  );
const updateCommandSchema = z
  .string('must be a shell command, such as pihole -up')
  .refine((text) => text.trim() !== '', 'must be a shell command, such as pihole -up')
  // These words are meant as a switch, and `yes` would even start a program that never ends.
  .refine((text) => !/^(yes|no|on|off|none|never|always|auto)$/i.test(text.trim()), 'must be a shell command, such as pihole -up')
  .refine((text) => text.length <= 4000, 'is longer than 4000 characters: put it into a script on the machine, and name that script here')
  .refine((text) => !/[^\P{Cc}\n\t]/u.test(text), 'must not contain control characters')
  .superRefine((text, context) => {
    const setting = parseUpdateSetting(text);
    if (setting.kind === 'invalid') context.addIssue({ code: 'custom', message: setting.problem });
  });
const checksSchema = z.array(serviceCheckSchema);
const snapshotSchema = z.union([z.boolean(), z.literal('keep'), z.literal('if-possible')], {
  error: 'must be true, false, keep or if-possible',
});
const backupRequirement = 'must be the id of a storage, such as usb-backup, or false';
const backupStorageSchema = z
  .string()
  .regex(/^[a-z][\w.-]*$/i, backupRequirement)
  // These words are meant as a switch.
  .refine((text) => !/^(none|never|always|auto|if-possible)$/i.test(text) && parseBoolean(text) !== true, backupRequirement);
const backupSchema = z
  .union([z.literal(false), backupStorageSchema], { error: backupRequirement })
  .overwrite((value) => (parseBoolean(value) === false ? false : value));

const checksDescription =
  'What must answer after an update, such as `http://:3000/api/health`, `tcp://:445` or `dns:///example.org`. The requests come from the node that runs proxroll. A check that fails beforehand only warns.';

const snapshotDescription =
  'Whether a guest gets a snapshot before its update. The default is `if-possible`. With `true`, a guest that its update breaks is saved and then rolled back. `keep` leaves that decision to you. Both skip a guest that cannot have a snapshot and has no `backup`. `if-possible` is like `true`, but patches such a guest without protection. The rollback of a database, or of a guest with a writable share or host folder, is left to you unless its own entry says `true`. `keep_snapshot_days` says how long a snapshot stays.';

/** Entries under `guests.patch` have these settings too. */
export const machineSettingKeys = {
  checks: checksSchema.optional().describe(checksDescription),
  probes: z
    .boolean()
    .optional()
    .describe(
      'Unless this is `false`, each web, mail and name server that proxroll recognises is asked one question before and after an update.',
    ),
  snapshot: snapshotSchema.optional().describe(snapshotDescription),
  backup: backupSchema
    .optional()
    .describe(
      'The storage to which a guest is backed up before its update if it gets no snapshot, and before a rollback if nothing quicker can save it. A guest on encrypted storage, or one that your backup jobs exclude, needs this in an entry of its own that you have written. Only root can read the archive. No backup is restored unless you ask.',
    ),
  upgrade: z
    .enum(['full', 'security', 'command', 'none'])
    .optional()
    .describe(
      'What is installed on this machine. Without this key, the top-level `upgrade` applies. `command` runs only `update`. With `none`, it is checked daily and its missing security fixes are reported, but it is patched only if you name it, as in `proxroll run 104`.',
    ),
  reboot: z.enum(rebootModes).optional().describe('When this machine restarts. Without this key, it restarts when an update needs that.'),
  unlock: z
    .enum(unlockModes)
    .optional()
    .describe(
      'Allows restarts after which something must be unlocked. `manual` says that you will do that, and `automatic` that your script does.',
    ),
  applications: z
    .enum(['update', 'report', 'ignore'], 'must be update, report or ignore')
    .optional()
    .describe(
      'What happens to the Proxmox VE Helper-Scripts (community scripts), Compose projects and Pi-hole that the daily check finds, including later ones. `update` installs new versions, which runs downloaded scripts as root. `report` only shows the versions, and is the default for a guest. `ignore` does not look for them, and is the default for other machines.',
    ),
  exclude_applications: z
    .array(z.string().min(1))
    .optional()
    .describe('The applications that are only reported, by the names that `proxroll updates` shows, such as `[immich]`.'),
  application_delay_days: z
    .int()
    .min(0)
    .max(90)
    .optional()
    .describe(
      'How many days a new version of an application waits after it was first seen. If newer ones keep replacing it, the newest goes in after twice that. System packages do not wait.',
    ),
  update: updateCommandSchema
    .optional()
    .describe(
      'A shell command that updates the application, such as `pihole -up`, or `recipe:NAME`. It replaces `applications: update`, and runs weekly as root inside the machine, before any restart. Exit code 0 means success, and 75 means not now. `upgrade: security` does not limit it.',
    ),
  hold_paths: holdPathsSchema
    .optional()
    .describe('The files that put this machine on hold. Without this key, the top-level `hold_paths` applies.'),
};

const unifiControllerSchema = z
  .strictObject({
    kind: z.literal('unifi'),
    host: hostSchema,
    port: portSchema.default(443),
    site: z
      .string()
      .regex(/^[A-Za-z0-9_-]+$/, "must be the short name of a site, as it appears in the controller's URL")
      .default('default'),
    key: secretSourceSchema.optional(),
    login: z.strictObject({ user: z.string().min(1), password: secretSourceSchema }).optional(),
    ssh: z.strictObject({ user: z.string().min(1), password: secretSourceSchema.optional() }).optional(),
    action: z.enum(['upgrade', 'restart', 'both']).default('upgrade'),
    devices: z.record(macAddressSchema, configEntryNameSchema).default({}),
  })
  .superRefine(({ key, login }, context) => {
    if ((key === undefined) === (login === undefined))
      addMissingKeyIssue(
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
    ...machineSettingKeys,
    checks: checksSchema.default([]).describe(checksDescription),
  })
  .superRefine((machine, context) => {
    const addIssue = (key: keyof typeof machine, what: string) => addSchemaIssue(context, key, what);
    const isGuest = machine.vmid !== undefined;
    if (machine.upgrade === 'command' && machine.kind !== 'linux')
      addIssue('upgrade', `cannot be command with kind: ${machine.kind}, which has its own update procedure`);
    else if (machine.upgrade === 'command' && machine.update === undefined)
      addIssue('upgrade', 'is set to command, so the entry needs `update: COMMAND` as well');
    if (!isGuest && machine.host === undefined)
      addMissingKeyIssue(context, 'kind', 'needs `host: ADDRESS`, or `vmid: 101, name: NAME` for a guest');
    else if (isGuest && machine.host !== undefined) addIssue('host', 'cannot be used for a guest: remove it, or write `ssh: USER@ADDRESS`');
    else if (isGuest) {
      if (machine.name === undefined)
        addMissingKeyIssue(context, 'vmid', 'needs the name of the guest as well, because VMIDs get reused: `name: NAME`');
      if (machine.port !== undefined) addIssue('port', 'cannot be used for a guest: write `ssh: USER@ADDRESS:PORT`');
      if (machine.user !== undefined) addIssue('user', 'cannot be used for a guest: write `ssh: USER@ADDRESS`');
    } else {
      if (machine.ssh !== undefined) addIssue('ssh', `can only be used for a guest: write \`user: ${machine.ssh.split('@')[0]}\``);
      if (machine.name !== undefined) addIssue('name', 'can only be used for a guest: remove it');
      if ((machine.snapshot ?? false) !== false) addIssue('snapshot', 'can only be used for a guest: remove it');
      if (typeof machine.backup === 'string') addIssue('backup', 'can only be used for a guest: remove it');
    }
  });

export const machineSchema = z.discriminatedUnion('kind', [linuxMachineSchema, unifiControllerSchema], {
  error: ({ code }) => (String(code) === 'invalid_type' ? undefined : 'must be one of pbs, omv, linux, unifi'),
});
