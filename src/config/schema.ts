/** Defines every key of `/etc/proxroll/config.yaml`. The configuration reference is generated from the descriptions. */
import { isIP } from 'node:net';
import { z } from 'zod';
import { guestPolicies } from '../model/guests/evacuation-method.ts';
import { parseMaintenanceWindow } from '../model/time/maintenance-window.ts';
import { certificateSchema, isPublicCaName } from './sections/certificates.ts';
import { exportersSchema, prometheusSchema } from './sections/exporters.ts';
import { findDuplicateMachines } from './duplicate-machines.ts';
import { guestPatchSchema, holdPathsSchema, machineSchema } from './sections/machines.ts';
import type { WithConfigSource } from './source.ts';
import { parseQuantity } from './parsing/quantity.ts';
import { receiverSchema, defaultReceivers, httpUrlSchema } from './sections/receivers.ts';
import { listNodeAndGuestReferences, explainInvalidMachineName, resolveMachineReferences } from './references.ts';
import {
  absolutePathSchema,
  userChosenNameSchema,
  machineNameSchema,
  addSchemaIssue,
  userNameSchema,
  vmidKeySchema,
} from './sections/value-schemas.ts';

/** A node's full host name is accepted as well, and is cut to its short name. */
const nodeNameSchema = z
  .string()
  .refine((text) => isIP(text) === 0 && /^[A-Za-z0-9][A-Za-z0-9-]*(\.[A-Za-z0-9-]+)*$/.test(text), 'must be the short name of a node')
  .overwrite((text) => text.replace(/\..*/, ''));
const packagePatternSchema = z.string().regex(/^[a-z0-9*][a-z0-9.+*-]*$/, 'must be the name of a package, in which * matches anything');
const tagSchema = z.string().regex(/^[A-Za-z0-9_][A-Za-z0-9_.+-]*$/, 'must be a tag');

const booleanKey = (defaultValue: boolean, description: string) => z.boolean().default(defaultValue).describe(description);
const integerKey = (defaultValue: number, min: number, max: number, description: string) =>
  z.int().min(min).max(max).default(defaultValue).describe(description);
const unlimited = Number.MAX_SAFE_INTEGER;
const minutesKey = (defaultValue: number, description: string) => integerKey(defaultValue, 1, 1440, `${description}, in minutes.`);
const attemptsKey = (defaultValue: number, description: string) => integerKey(defaultValue, 1, 20, `${description}.`);
const enumKey = <const Words extends readonly [string, ...string[]]>(choices: Words, defaultValue: Words[number], description: string) =>
  z.enum(choices).default(defaultValue).describe(description);

const rebootMethods = ['normal', 'auto', 'soft', 'quick'] as const;
const cleanUpModes = ['none', 'kernels', 'autoclean', 'autoremove'] as const;

const keysSchema = z.strictObject({
  windows: z
    .array(
      z
        .string()
        .refine(
          (text) => parseMaintenanceWindow(text) !== undefined,
          'must be days and times, such as `sat,sun 04:00-08:00` or `mon-fri 22:00-02:00`',
        ),
    )
    .default([])
    .describe(
      'When nodes may be patched: days and times, such as `sat,sun 04:00-08:00`. A window that ends before it begins ends on the next day. A node is only started if it should be finished before the window closes. Without windows: at any time.',
    ),
  time_zone: z
    .string()
    .refine(isTimeZone, {
      error: ({ input }) => `must be \`local\` or the name of a time zone, such as ${findTimeZoneByCity(String(input)) ?? 'Europe/Berlin'}`,
    })
    .default('local')
    .describe("The time zone of the windows, such as `Europe/Berlin`. `local` is the node's own."),
  excluded_nodes: z
    .array(nodeNameSchema)
    .default([])
    .describe('Nodes that are neither patched nor rebooted. They still count for quorum and may receive guests.'),
  guests: z
    .strictObject({
      default: z
        .enum(guestPolicies)
        .default('migrate')
        .describe(
          'What happens to a running guest when its node must be emptied. `migrate`: move it (a VM live, a container with a restart); its disks must be on shared storage or replicated. `migrate-with-disks`: the same, and copy its local disks. `restart`: shut it down, move it and start it there. `shutdown`: shut it down for the reboot, and start it again on the same node. `leave`: do nothing; it goes down with its node. `block`: do not patch its node. A guest that cannot be moved as set here blocks its node as well. `docs/guests.md` says which one fits.',
        ),
      by_tag: z
        .record(z.string(), z.enum(guestPolicies))
        .default({})
        .describe(
          'The same for guests with a tag. `by_vmid` overrides a tag, and a tag overrides the default. A guest whose tags disagree blocks its node until `by_vmid` decides.',
        ),
      by_vmid: z.record(vmidKeySchema, z.enum(guestPolicies)).default({}).describe('The same for one guest.'),
      patch: z
        .record(vmidKeySchema, guestPatchSchema)
        .default({})
        .describe(
          'Guests that are patched after the nodes: VMID and name, such as `110: dns1`. Both must match, because VMIDs get reused. `proxroll guests` prints the lines to paste. With `110: {name: dns1, snapshot: true}` the guest gets a snapshot first and is rolled back if something does not run again; `snapshot: keep` leaves the rollback to you. `checks` lists what must answer afterwards, such as `http://:3000/api/health`. `ssh: USER@ADDRESS` is for a VM without a guest agent. `docs/guests.md` has more.',
        ),
      patch_tags: z
        .array(tagSchema)
        .default([])
        .describe('Guests with one of these tags are patched as well, including ones tagged later. Their names are not compared.'),
      never_patch_tags: z
        .array(tagSchema)
        .default([])
        .describe('Guests with one of these tags are never patched, even if they are listed above.'),
      clean_up: enumKey(
        cleanUpModes,
        'kernels',
        'The same as `clean_up` for nodes, in guests and other machines that were patched. `clean_up: none` for nodes counts here too.',
      ),
    })
    .prefault({})
    .describe(
      'What may happen to guests. HA guests are moved by the HA manager according to its rules. With `shutdown`, their HA state is set to `ignored` for that time and restored afterwards.',
    ),
  machines: z
    .record(machineNameSchema, machineSchema)
    .default({})
    .describe(
      'Other machines to update after the guests, each under a name that you choose. `kind` is `pbs` for Proxmox Backup Server, `omv` for OpenMediaVault, `linux` for any other Debian or Ubuntu, `unifi` for a UniFi controller and its devices. `host: 192.0.2.5` is a machine that is reached over ssh (`user` if that is not root); `vmid: 101, name: pbs` is a guest of this cluster. Machines with a lower `wave` go first. `checks`, `snapshot`, `upgrade`, `reboot` and `hold_paths` work as they do for guests and nodes. `docs/machines.md` has more.',
    ),
  backups: z
    .strictObject({
      newest: z
        .string()
        .refine((text) => text === 'any' || (parseQuantity(text, 'minutes') ?? 0) > 0, 'must be a time such as 2d or 36h, or any')
        .default('any')
        .describe(
          'How old the newest backup of a running guest may be, such as `2d`: otherwise its node is not patched, and neither is the guest. The backup must exist on its storage, and the last backup of the guest must not have failed. `any`: `proxroll check` only names guests without a backup of the last 8 days.',
        ),
    })
    .prefault({})
    .describe('Whether guests must have a backup (`vzdump`, also to Proxmox Backup Server) before anything is patched.'),
  certificates: z
    .record(userChosenNameSchema, certificateSchema)
    .prefault({})
    .describe(
      'Certificates from your own CA, renewed when a third of their lifetime remains, each under a name that you choose. `names` are the host names in it; `ca` is the machine of your CA, such as `113` for a guest; `npm` (Nginx Proxy Manager) or `files` (any other server) is where it is used. `docs/certificates.md` has more.',
    ),
  exporters: exportersSchema,
  prometheus: prometheusSchema,
  receivers: z
    .record(userChosenNameSchema, receiverSchema)
    .default(defaultReceivers)
    .describe(
      'Where notifications go, each under a name that you choose: mail, Discord, ntfy, Gotify or any webhook. `proxroll notify test` sends a test message to all of them. `docs/notifications.md` has the keys of each kind. By default root gets a mail a day before the timer starts a run, before each reboot, when a run pauses, fails or cannot start, and at its end if a machine failed or something is left to do; Proxmox VE forwards it to its own notification targets. `receivers: {}` turns that off.',
    ),
  announce_runs: booleanKey(true, 'Send the plan of a run a day before `proxroll.timer` starts it, if there is anything to do.'),
  web_address: z
    .union([z.literal('auto'), httpUrlSchema.overwrite((text) => (URL.canParse(text) ? new URL(text).origin : text))], {
      error: 'must be the address at which you open Proxmox VE, such as https://pve.example.org:8006, or auto',
    })
    .default('auto')
    .describe(
      'Where links in notifications and alerts lead: the address at which you open Proxmox VE, such as `https://pve.example.org:8006`. `auto` is the address of the node proxroll runs on, with port 8006. The page of `proxroll page on` has the same host name.',
    ),
  upgrade: enumKey(
    ['full', 'security', 'none'],
    'full',
    'What is installed. `full`: everything, as with `apt-get dist-upgrade`. `security`: only versions from a security repository, as unattended-upgrades selects them, with their dependencies and the packages in `upgrade_also`. `none`: nothing, to reboot only.',
  ),
  upgrade_also: z
    .array(packagePatternSchema)
    .default([])
    .describe(
      'Packages that `upgrade: security` installs from any repository, such as `pve-*`: Proxmox has no separate security repository.',
    ),
  reboot: enumKey(
    ['when-needed', 'always', 'never'],
    'when-needed',
    'When a node reboots. `when-needed`: if the upgrade only takes effect with a reboot, or one is already due. `always`: after every upgrade. `never`: not at all; the report says which reboots are due. `proxroll run --reboot-only` reboots every node once and installs nothing.',
  ),
  reboot_by: enumKey(
    rebootMethods,
    'normal',
    'How nodes reboot. `normal`: through firmware and boot loader. `soft`: where only programs need a restart, such as after an update of libc6, they all start anew and the kernel goes on, which saves the minutes that the firmware takes (Proxmox VE 9). `quick`: the running kernel starts the next one (kexec), which saves them too. `auto`: in the fastest way that is safe for the node. Guests leave the node as for any reboot. Where the faster way is not enough, or not sure to work, the node reboots normally, and the plan says why.',
  ),
  reboot_by_node: z
    .record(nodeNameSchema, z.enum(rebootMethods))
    .default({})
    .describe('The same for single nodes, such as `pve3: normal`.'),
  drain: enumKey(
    ['auto', 'always', 'when-rebooting'],
    'auto',
    'When a node is emptied. `auto`: before its upgrade, if it will reboot or the packages are known to disturb running guests or the HA manager. `always`: before every upgrade. `when-rebooting`: only right before a reboot. Guests with `shutdown` keep running until right before the reboot, except with `always`.',
  ),
  return_guests: booleanKey(
    true,
    'Move guests back to their node when it is healthy again. HA guests go back according to their HA rules; if failback is switched off, proxroll moves them back.',
  ),
  new_kernel: enumKey(
    ['boot', 'try', 'try-or-block'],
    'boot',
    'How a node boots a new kernel for the first time. `boot`: as with any reboot. `try`: for one boot only, so that a power cycle brings back the old kernel; it becomes the default once the node is healthy. Nodes whose boot loader cannot do that boot as usual, with a warning from `proxroll check`. `try-or-block`: such nodes keep the run from starting. A pinned kernel stays pinned.',
  ),
  timer: enumKey(
    ['any-plan', 'approved-plans'],
    'any-plan',
    'What the timer may start. `approved-plans`: only the plan that somebody has approved with `proxroll approve`. If the cluster has changed since, you are told what is new, and nothing starts; `moved_packages: go-on` accepts other packages.',
  ),
  after_first_node: enumKey(
    ['go-on', 'wait', 'wait-for-new-kernel'],
    'go-on',
    'Whether the run pauses after the first node, so that you can look at it before the others are patched. `wait`: always. `wait-for-new-kernel`: after the first node that has booted a new kernel. `proxroll resume` continues.',
  ),
  kernel_errors: enumKey(
    ['pause', 'warn'],
    'pause',
    'What to do when a node logs a kernel error after its reboot that it did not log before: `pause` the run until you have looked, or `warn` and continue.',
  ),
  moved_packages: enumKey(
    ['pause', 'go-on'],
    'pause',
    'What to do when a repository has changed since the plan, so that a node would get other packages: `pause` and show the difference, or `go-on` with the new ones and log them.',
  ),
  allow_removals: z
    .array(packagePatternSchema)
    .default([])
    .describe(
      'Packages that an upgrade may remove, such as `libfoo*`. Any other removal stops the run, except for old kernels. Packages that a node needs are never removed, even if they are listed here.',
    ),
  repair_dpkg: enumKey(
    ['own', 'always', 'never'],
    'own',
    'When to run `dpkg --configure -a` on a node with an interrupted dpkg. `own`: only if it was the upgrade of this run.',
  ),
  clean_up: enumKey(
    cleanUpModes,
    'kernels',
    'What to delete after a node was patched. `kernels`: old kernels, so that they do not fill `/boot`. `autoclean`: only downloaded packages that are no longer in any repository. `autoremove`: these, old kernels, and all packages that are no longer needed. The running kernel, the next one to boot and the previous one are always kept, and so is what you have installed yourself or what runs.',
  ),
  unattended_upgrades: enumKey(
    ['leave', 'remove'],
    'leave',
    'What to do with unattended-upgrades where it installs packages beside proxroll: `leave` it, which the plan then says, or `remove` the package from nodes, guests and machines when they are patched.',
  ),
  accept_quorum_loss: booleanKey(
    false,
    'For two nodes without a quorum device: let one reboot although the other loses quorum meanwhile (`/etc/pve` is read-only, and no guest can be started). Not possible with HA resources.',
  ),
  deactivate_proxlb: booleanKey(
    false,
    'Stop ProxLB during the run, and start it again at the end. Otherwise a running ProxLB keeps a run from starting, because it would move guests at the same time.',
  ),
  deactivate_rebalance: booleanKey(
    false,
    'Switch off automatic rebalancing of the HA manager (`crs: ha-auto-rebalance` in datacenter.cfg, Proxmox VE 9.2) during the run, and restore it at the end. Otherwise it keeps a run from starting if HA is in use, because it would move guests at the same time.',
  ),
  harmless_ceph_checks: z
    .array(z.string().regex(/^[A-Z][A-Z0-9_]*$/, 'must be the code of a health check, such as POOL_NO_REDUNDANCY'))
    .default([])
    .describe(
      'Ceph health warnings that do not stop a run, such as `POOL_NO_REDUNDANCY`, in addition to those that never do. Ceph errors, OSDs that are down and placement groups that are not clean always stop it.',
    ),
  hold_paths: holdPathsSchema
    .default(['/etc/proxroll/hold'])
    .describe('A node on which one of these files exists is not patched. The text in the file is shown as the reason.'),
  ssh_user: userNameSchema
    .default('root')
    .describe(
      'The ssh user on the other nodes. Any user other than root runs all commands with sudo and is as powerful as root; `proxroll config sudoers` prints the rule that it needs.',
    ),
  ssh_keys: z
    .array(absolutePathSchema)
    .default([])
    .describe(
      "Private keys for ssh. If empty: root's own keys, which Proxmox VE uses as well (`/root/.ssh/id_rsa`, `/root/.ssh/id_ed25519`).",
    ),
  keep_runs: integerKey(100, 1, unlimited, 'How many past runs are kept in `/var/lib/proxroll/runs`; the oldest are deleted first.'),
  keep_days: integerKey(
    730,
    1,
    unlimited,
    'How long a run is kept, in days, even if there are fewer than `keep_runs`. The latest is always kept.',
  ),
  metrics: z
    .strictObject({
      textfile_folder: absolutePathSchema
        .default('/var/lib/prometheus/node-exporter')
        .describe(
          "The folder of node_exporter's textfile collector. `proxroll.prom` is written there during a run and by `proxroll metrics`. If the folder does not exist, nothing is written.",
        ),
      all_guests: booleanKey(
        false,
        'Also look into running guests that are not patched, through their agent or container, and report pending updates and restarts that nobody has planned.',
      ),
    })
    .prefault({})
    .describe('Metrics for Prometheus; `docs/notifications.md` describes each.'),
  limits: z
    .strictObject({
      root_used_percent: integerKey(90, 1, 100, 'A machine whose root file system is fuller than this is not patched, in percent.'),
      boot_free_mib: integerKey(200, 0, unlimited, 'Free space needed in `/boot` and on the EFI partition for a new kernel, in MiB.'),
      memory_reserve_percent: integerKey(10, 0, 90, 'Memory of a node that must stay free when it receives guests, in percent.'),
      copied_disks_gib: integerKey(
        100,
        1,
        unlimited,
        'Total size of the local disks of one guest up to which they are copied (`migrate-with-disks`), in GiB.',
      ),
      replica_age_minutes: integerKey(
        60,
        1,
        unlimited,
        'How old the last replication of a guest may be for it to move to its replica, in minutes.',
      ),
      clock_offset_ms: integerKey(
        2000,
        100,
        unlimited,
        'How far the clocks of two nodes may differ, in milliseconds. The HA manager complains from 2 s on.',
      ),
      failed_nodes: integerKey(
        0,
        0,
        unlimited,
        'How many nodes may be skipped because they could not be emptied, before the run pauses. A node that is half patched or does not come back always pauses the run.',
      ),
      guests_at_once: integerKey(
        4,
        1,
        16,
        'How many guests are patched at the same time. It starts with one and doubles as they succeed; restarts are always one by one.',
      ),
      moves_at_once: integerKey(
        2,
        1,
        16,
        'How many guests are moved off a node, or back to it, at the same time. `max_workers` in datacenter.cfg is never exceeded, moves by the HA manager included.',
      ),
      moves_to_one: integerKey(
        2,
        1,
        16,
        'How many guests are moved to one node at the same time, moves by the HA manager included. `max_workers` applies here too.',
      ),
    })
    .prefault({})
    .describe('Limits and thresholds.'),
  deadlines: z
    .strictObject({
      refresh: minutesKey(10, 'For `apt-get update`'),
      fetch: minutesKey(60, 'For the download of packages'),
      maintenance: minutesKey(10, 'For the HA manager to put a node into maintenance mode, or take it out'),
      drain: minutesKey(120, 'For emptying a node, and for a backup or other work to end before a node or a start by the timer'),
      guest: minutesKey(30, 'For moving, stopping or starting one guest (at least 50 s for each GB of memory, and the same for its disks)'),
      upgrade: minutesKey(120, 'For `apt-get dist-upgrade`'),
      reboot: minutesKey(30, 'For a node to reboot and answer again'),
      run: minutesKey(1440, 'For a whole run, without pauses; after that no other node is started'),
      rejoin: minutesKey(
        20,
        'For a node to be healthy again after it booted: cluster, services, storage, HA and Ceph, without the start of its guests',
      ),
    })
    .prefault({})
    .describe('How long a step may take before the run pauses.'),
  attempts: z
    .strictObject({
      refresh: attemptsKey(3, 'For `apt-get update`'),
      fetch: attemptsKey(3, 'For the download of packages'),
      guest: attemptsKey(2, 'For moving a guest off its node (to another node each time, if possible), and for moving it back live'),
      upgrade: attemptsKey(3, 'For `apt-get dist-upgrade` while dpkg is locked; a failed upgrade is never repeated'),
      reboot: attemptsKey(3, 'For the reboot command, if the node did not reboot'),
      other: attemptsKey(3, 'For every other step; all of them are safe to repeat'),
    })
    .prefault({})
    .describe('How often a step is tried before the run pauses. proxroll first checks whether the step took effect, and logs each retry.'),
});

/** These checks involve more than one key. */
const crossCheckedSchema = keysSchema.superRefine((config, context) => {
  const { upgrade, upgrade_also, reboot } = config;
  for (const { path, to } of listNodeAndGuestReferences(resolveMachineReferences(config))) {
    const isPublic = path[2] === 'ca' && isPublicCaName(String(to));
    const why = isPublic ? 'is a public CA, and this is for the machine of your own: write ca: 113' : explainInvalidMachineName(String(to));
    if (why !== undefined && path[0] !== 'excluded_nodes' && path[0] !== 'reboot_by_node') addSchemaIssue(context, path, why);
  }
  if (upgrade === 'none' && reboot === 'never')
    addSchemaIssue(context, 'reboot', 'is never and upgrade is none, so a run would do nothing: change one of them');
  if (upgrade_also.length > 0 && upgrade !== 'security')
    addSchemaIssue(context, 'upgrade_also', `has no effect with upgrade: ${upgrade}. Remove it, or set upgrade: security`);
});

export const configSchema = crossCheckedSchema.check(
  z.core._check<unknown>(
    ({ value, issues }) => {
      for (const { path, message } of findDuplicateMachines(value))
        issues.push({ code: 'custom', path: [...path], message, params: { together: true }, input: value });
    },
    { when: () => true },
  ),
);

function isTimeZone(name: string): boolean {
  if (name === 'local') return true;
  try {
    new Intl.DateTimeFormat('en-GB', { timeZone: name });
    return true;
  } catch {
    return false;
  }
}

function findTimeZoneByCity(city: string): string | undefined {
  const word = city.trim().toLowerCase().replaceAll(/\s+/g, '_');
  return Intl.supportedValuesOf('timeZone').find((zone) => zone.toLowerCase().endsWith(`/${word}`));
}

export type Config = z.infer<typeof configSchema> & WithConfigSource;
export type { GuestPolicy } from '../model/guests/evacuation-method.ts';
