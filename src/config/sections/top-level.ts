/** Defines every key of `/etc/proxroll/config.yaml`. The configuration reference is generated from the descriptions. */
import { z } from 'zod';
import { findTimeZone, suggestTimeZone } from '../../model/time/time-zone.ts';
import { redundancySystems } from '../../model/storage/storage-redundancy.ts';
import { certificateSchema } from './certificates.ts';
import { exportersSchema, prometheusSchema } from './exporters.ts';
import { holdPathsSchema, machineSchema } from './machines.ts';
import type { WithConfigSource } from '../source.ts';
import { parseQuantity } from '../parsing/quantity.ts';
import { receiverSchema, defaultReceivers, isHttpUrlWithoutLogin } from './receivers.ts';
import { absolutePathSchema, configEntryNameSchema, hostSchema, machineNameSchema, userNameSchema } from './value-schemas.ts';
import { cleanUpModes, guestsSchema } from './guests.ts';
import { booleanKey, enumKey, integerKey, unlimited } from './key-builders.ts';
import { attemptsSchema, deadlinesSchema, limitsSchema } from './limits.ts';
import { hooksSchema } from './hooks.ts';
import { alertmanagerSchema } from './alertmanager.ts';
import { nodeNameSchema, nodesSchema, rebootMethods, rebootModes } from './nodes.ts';
import { schedulesSchema, timerModes, upgradeModes, windowsSchema } from './schedules.ts';

/** With a run every night, a quarter can be reported throughout the next one. */
export const defaultKeepRuns = 200;

const packagePatternSchema = z.string().regex(/^[a-z0-9*][a-z0-9.+*-]*$/, 'must be a package name (* is allowed as a wildcard)');

const storageServersSchema = z
  .union([z.literal('none'), hostSchema, z.array(hostSchema).min(1)], {
    error: 'must be an address or a host name, a list of them, or none',
  })
  .transform((value): readonly string[] => [value].flat().filter((server) => server !== 'none'));

const webAddressRequirement = 'must be auto, or the URL of the Proxmox VE web interface, such as https://pve.example.org:8006';

export const keysSchema = z.strictObject({
  schedules: schedulesSchema,
  windows: windowsSchema
    .default([])
    .describe(
      'When nodes, guests and other machines may be patched: days and times, such as `sat,sun 04:00-08:00`, with the same words for days as in `schedules`. If the end time is before the start time, the window ends on the next day. Work on a node only begins if it is expected to finish before the window closes. If the list is empty, a schedule has four hours to begin its machines, and your own runs may work at any time.',
    ),
  time_zone: z
    .string()
    .refine((name) => name === 'local' || findTimeZone(name) !== undefined, {
      error: ({ input }) => `must be \`local\` or the name of a time zone, such as ${suggestTimeZone(String(input)) ?? 'Europe/Berlin'}`,
    })
    .default('local')
    .describe("The time zone of the schedule and the windows, such as `Europe/Berlin`. `local` uses the node's time zone."),
  nodes: nodesSchema,
  guests: guestsSchema,
  keep_snapshot_days: integerKey(
    3,
    0,
    30,
    'How long a guest keeps the snapshot from before a verified update, in days, so that `proxroll rollback GUEST` can undo the update. A guest keeps at most two. They go earlier if their pool runs short or they would prevent a migration. `0` deletes the snapshot at once.',
  ),
  machines: z
    .record(machineNameSchema, machineSchema)
    .default({})
    .describe(
      'Other machines to update after the guests, each under a name that you choose. `kind` is `pbs` for Proxmox Backup Server, `omv` for OpenMediaVault, `linux` for any other machine that runs Debian, Ubuntu, Fedora, Alpine or a derivative, `unifi` for a UniFi controller and its devices. `host: 192.0.2.5` is a machine that is reached over ssh (add `user` to log in as someone other than root); `vmid: 101, name: pbs` is a guest of this cluster. Machines with a lower `wave` go first. `checks`, `snapshot`, `backup`, `update`, `upgrade`, `reboot` and `hold_paths` work as they do for guests and nodes. See `docs/guest-updates.md`.',
    ),
  storage_servers: z
    .record(z.string().regex(/^[a-z][\w.-]*$/i, 'must be the id of a storage, such as tank'), storageServersSchema)
    .default({})
    .describe(
      'The servers of storages whose entry in `storage.cfg` does not show them, such as `{ tank: 192.0.2.5 }`. Each is an address or host name, or a list. `none` says that the storage survives the restart of any one machine. A shared storage of a type that proxroll does not know needs an entry. See `docs/guests.md`.',
    ),
  backups: z
    .strictObject({
      newest: z
        .string()
        .refine((text) => text === 'any' || (parseQuantity(text, 'minutes') ?? 0) > 0, 'must be a time such as 2d or 36h, or any')
        .default('any')
        .describe(
          'The maximum age of the newest backup of each running guest, such as `2d`. If the backup is older, neither the guest nor its node is patched. The backup must exist on its storage, and the last backup of the guest must not have failed. It counts even if it excludes disks, bind mounts or paths. With `any`, no backup is required, and `proxroll check` only lists guests that have none from the last 8 days.',
        ),
    })
    .prefault({})
    .describe('Whether guests must have a backup (`vzdump`, also to Proxmox Backup Server) before anything is patched.'),
  certificates: z
    .record(configEntryNameSchema, certificateSchema)
    .prefault({})
    .describe(
      'Certificates from your own CA, renewed when a third of their lifetime remains, each under a name that you choose. `names` lists the host names that the certificate covers; `ca` is the machine that runs your CA, such as `113` for a guest; `npm` (Nginx Proxy Manager) or `files` (any other server) says where to install it. See `docs/extras.md`.',
    ),
  hooks: hooksSchema,
  exporters: exportersSchema,
  prometheus: prometheusSchema,
  alertmanager: alertmanagerSchema,
  receivers: z
    .record(configEntryNameSchema, receiverSchema)
    .default(defaultReceivers)
    .describe(
      'The notification targets, each under a name that you choose: email, Discord, ntfy, Gotify, Telegram or any webhook. `proxroll notify test` sends a test notification to all of them. See `docs/notifications.md` for the settings of each kind. By default root gets an email a day before the timer starts a run, before the node that runs proxroll reboots, when a run pauses, fails or cannot start, and at the end of every run that had something to do; Proxmox VE forwards it to its own notification targets. A routine night sends nothing. `receivers: {}` disables all notifications.',
    ),
  announce_runs: booleanKey(true, 'Send the plan of a run a day before `proxroll.timer` starts it, if there is anything to do.'),
  web_address: z
    .string(webAddressRequirement)
    .refine((text) => normalizeWebAddress(text) !== undefined, webAddressRequirement)
    .overwrite((text) => normalizeWebAddress(text) ?? text)
    .default('auto')
    .describe(
      'The URL of the Proxmox VE web interface, used for links in notifications and alerts, such as `https://pve.example.org:8006`. `auto` is the address of the node proxroll runs on, with port 8006. The web UI (`proxroll web on`) uses the same host name.',
    ),
  upgrade: enumKey(
    upgradeModes,
    'full',
    'What is installed. `full`: everything, as with `apt-get dist-upgrade`. `security`: only updates that come from a security repository or from Proxmox, or whose changelog names a CVE, with their dependencies and the packages in `upgrade_also`. Plans and reports say what was skipped. `none`: nothing, to reboot only.',
  ),
  upgrade_also: z
    .array(packagePatternSchema)
    .default([])
    .describe(
      'Packages that `upgrade: security` installs from any repository, such as `docker-*`. Use it for a vendor that has no separate security repository and names no CVEs in its changelogs.',
    ),
  reboot: enumKey(
    rebootModes,
    'when-needed',
    'When a node reboots. `when-needed`: if the upgrade only takes effect with a reboot, or one is already due. `always`: after every upgrade. `never`: not at all; the report says which reboots are due. `proxroll run --reboot-only` reboots every node once, except those with their own `never` under `nodes`, and installs nothing. This key reaches no guest or other machine: those have `reboot` in their own entries.',
  ),
  restart_for_fixes: enumKey(
    ['none', 'guests', 'all'],
    'guests',
    'Who is restarted only because a security fix is installed but not in use. `guests`: the guests and other machines that proxroll patches, and a guest with a snapshot or backup for any other update too. `all`: nodes too. `none`: nobody, unless you run `proxroll run --reboot-only`. This setting enrols no machine, and `reboot: never` takes precedence. A fix that waits for the next restart is reported by the run that installs it, and stays visible in `proxroll updates`.',
  ),
  reboot_by: enumKey(
    rebootMethods,
    'normal',
    'How nodes reboot. `normal`: through firmware and boot loader. `soft`: restart only userspace and keep the kernel running, if that is enough, such as after a libc6 update (Proxmox VE 9). `quick`: start the new kernel directly from the running one (kexec). Both skip the firmware, which can save minutes. `auto`: use the fastest method that is safe for the node. Guests leave the node as for any reboot. If the faster method is not sufficient or may not work, the node reboots normally, and the plan says why.',
  ),
  drain: enumKey(
    ['auto', 'always', 'when-rebooting'],
    'auto',
    'When a node is emptied. `auto`: before its upgrade, if it will reboot or the packages are known to disturb running guests. `always`: before every upgrade. `when-rebooting`: only right before a reboot. Guests with `shutdown` keep running until right before the reboot, except with `always`.',
  ),
  vm_memory: enumKey(
    ['configured', 'used'],
    'configured',
    'How much memory a VM needs on the node that it migrates to. `configured`: its full size, unless it has a lower `balloon` value. `used`: its current usage plus 25 %, for clusters that overcommit memory. A node can then run out of memory if its VMs grow during the run.',
  ),
  return_guests: booleanKey(
    true,
    'Move guests back to their node when it is healthy again. HA guests go back according to their HA rules; if failback is switched off, proxroll moves them back.',
  ),
  new_kernel: enumKey(
    ['boot', 'try-new-series', 'try', 'try-or-block'],
    'try-new-series',
    'How a node boots a new kernel for the first time. `boot`: as with any reboot. `try`: for one boot only, so that a power cycle brings back the old kernel; it becomes the default once the node is healthy. If the boot loader of a node does not support this, the node boots normally and `proxroll check` warns. `try-new-series`: like `try` for the first kernel of a new series, if the boot loader supports it, and otherwise like `boot`. `try-or-block`: like `try`, but the run does not start if a node lacks that support. A pinned kernel stays pinned.',
  ),
  new_kernel_series_days: integerKey(
    60,
    0,
    unlimited,
    'How many days the timer stays on the old kernel series when Proxmox makes a new one the default, counted from when proxroll first sees it. The old series still gets its updates. A run that you start changes the series at once, and so does a plan with that change that you approve. With 0, the timer does not wait.',
  ),
  lead_node: nodeNameSchema
    .default('none')
    .describe(
      'The node that takes each new kernel first, or `none`. The other nodes take that same version once it has run there for `lead_days`, and get all other updates meanwhile. Choose a node with real guests and typical hardware. `proxroll run --now` does not wait.',
    ),
  lead_days: integerKey(
    5,
    1,
    90,
    'How many days `lead_node` must run a kernel without a crash and without getting worse. With a weekly timer, up to 6 means that the other nodes follow in the next run.',
  ),
  timer: enumKey(
    timerModes,
    'any-plan',
    'Which plans the timer may run. `any-plan`: whatever is pending. `approved-plans`: only the versions and disruptions of the plan that was approved with `proxroll approve`. Newer versions wait for the next plan, unless `on_repository_change` is `continue`. Further work on a guest or another machine waits too. So does the reboot of a node that would interrupt a further guest. If a further node would be patched or rebooted, or a hook has changed, nothing starts and you are notified.',
  ),
  after_first_node: enumKey(
    ['continue', 'wait', 'wait-for-new-kernel'],
    'continue',
    'Whether the run pauses after the first node, so that you can inspect it before the others are patched. `continue`: do not pause. `wait`: always pause. `wait-for-new-kernel`: pause after the first node that has booted a new kernel. Continue with `proxroll resume`.',
  ),
  kernel_errors: enumKey(
    ['pause', 'warn'],
    'pause',
    'What to do when a node logs a new kernel fault after its reboot, such as an oops, a lockup, an I/O error or a hung adapter: `pause` the run so that you can investigate, or `warn` and continue.',
  ),
  on_repository_change: enumKey(
    ['pause', 'continue'],
    'pause',
    'What to do when a repository has changed since the plan was made, so that a node would get different packages: `pause` and show the difference, or `continue` with the new ones and log them. With `pause`, a run that was approved for the timer keeps to the approved versions instead of pausing.',
  ),
  allow_removals: z
    .array(packagePatternSchema)
    .default([])
    .describe(
      'Packages that an upgrade may remove, such as `libfoo*`. Any other removal stops the run, except for old kernels and for a library whose successor the same upgrade installs, such as `libzfs6linux` with `libzfs7linux`. Packages that a node needs are never removed, even if they are listed here.',
    ),
  repair_dpkg: enumKey(
    ['own', 'always', 'never'],
    'own',
    'When to run `dpkg --configure -a` on a machine with an interrupted dpkg. `own`: only if an upgrade by the current run was interrupted. `always`: no matter who started the interrupted operation. `never`: leave the repair to you.',
  ),
  clean_up: enumKey(
    cleanUpModes,
    'kernels',
    'What to delete after a node was patched. `kernels`: old kernels, so that they do not fill `/boot`, and downloaded packages that no rollback needs. `autoclean`: only downloaded packages that are no longer in any repository. `autoremove`: both of these, and all packages that are no longer needed. The running kernel, the next one to boot and the previous one are always kept, and so are packages that you installed yourself or that are in use. Guests and other machines follow `guests.clean_up`, unless this is `none`.',
  ),
  unattended_upgrades: enumKey(
    ['leave', 'remove'],
    'leave',
    'What to do with unattended-upgrades if it also installs packages on a machine: `leave` it in place, which the plan points out, or `remove` the package from nodes, guests and machines when they are patched.',
  ),
  accept_quorum_loss: booleanKey(
    false,
    'In a two-node cluster without a quorum device, allow a node to reboot even though the other node loses quorum during that time (`/etc/pve` is read-only, and no guest can be started). Not possible with HA resources.',
  ),
  deactivate_proxlb: booleanKey(
    false,
    'Stop ProxLB during the run, and start it again at the end. If this is false, proxroll refuses to start a run while ProxLB is running, because both would move guests at the same time.',
  ),
  deactivate_rebalance: booleanKey(
    false,
    'Switch off automatic rebalancing of the HA manager (`crs: ha-auto-rebalance` in datacenter.cfg, Proxmox VE 9.2) during the run, and restore it at the end. If this is false, proxroll refuses to start a run while rebalancing is enabled and HA is in use, because both would move guests at the same time.',
  ),
  harmless_ceph_checks: z
    .array(z.string().regex(/^[A-Z][A-Z0-9_]*$/, 'must be the code of a health check, such as OSD_NEARFULL'))
    .default([])
    .describe(
      'Ceph health codes that do not stop a run, such as `OSD_NEARFULL`, in addition to those that proxroll always treats as harmless. Codes of errors are allowed too. Whatever is listed, no OSD is stopped while another is down, placement groups are not clean, `nodown` or `noup` is set, or `ceph osd ok-to-stop` refuses.',
    ),
  unchecked_storage: z
    .array(z.enum(redundancySystems))
    .default([])
    .describe(
      'Storage systems whose redundancy proxroll neither checks before a reboot nor waits for afterwards: `drbd`, `multipath`, `glusterfs` or `nvme`. A node can then reboot while it holds the only up-to-date copy of a disk.',
    ),
  hold_paths: holdPathsSchema
    .default(['/etc/proxroll/hold'])
    .describe('A node on which one of these files exists is not patched. The text in the file is shown as the reason.'),
  ssh_user: userNameSchema
    .default('root')
    .describe(
      'The ssh user on the other nodes. Any user other than root runs all commands with sudo and is as powerful as root; `proxroll config sudoers` prints the rule that it needs.',
    ),
  ssh_port: integerKey(
    22,
    1,
    65_535,
    "The port on which sshd listens on the other nodes. proxroll does not read root's ssh configuration.",
  ),
  ssh_keys: z
    .array(absolutePathSchema)
    .default([])
    .describe(
      "Private keys for ssh. If empty: root's own keys, which Proxmox VE uses as well (`/root/.ssh/id_rsa`, `/root/.ssh/id_ed25519`).",
    ),
  keep_runs: integerKey(
    defaultKeepRuns,
    1,
    unlimited,
    'The number of past runs to keep in `/var/lib/proxroll/runs`; the oldest are deleted first. Each named schedule counts separately, and its last success is always kept. Scheduled runs with nothing to do also count separately.',
  ),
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
          "The folder of node_exporter's textfile collector. `proxroll metrics --textfile` writes `proxroll.prom` there. Runs and refreshes write it only if it exists or this key is set. The folder must exist.",
        ),
      all_guests: booleanKey(
        false,
        'Also inspect running guests that proxroll does not patch (VMs through their guest agent), and report their pending updates and unplanned restarts.',
      ),
    })
    .prefault({})
    .describe('Metrics for Prometheus; see `docs/metrics.md` for the list.'),
  limits: limitsSchema,
  deadlines: deadlinesSchema,
  attempts: attemptsSchema,
});

/** Reduces a URL to its origin. A host with a port gets `https://`, because the Proxmox VE web interface offers nothing else. */
function normalizeWebAddress(text: string): string | undefined {
  if (text.toLowerCase() === 'auto') return 'auto';
  const url = /^[^/]+:\d+(\/.*)?$/.test(text) ? `https://${text}` : text;
  return isHttpUrlWithoutLogin(url) ? new URL(url).origin : undefined;
}

export type Config = z.infer<typeof keysSchema> & WithConfigSource;
