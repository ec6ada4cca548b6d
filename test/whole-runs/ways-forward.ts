/** Gives every check and pause code its way forward. A new code does not compile until it has a row here. */
import type { PauseCode } from '../../src/model/run/pause.ts';
import type { CheckName } from '../../src/stages/pve/preflight-checks/preflight.ts';

export type ProblemCode = CheckName | 'approval' | 'schedule' | 'rollback' | PauseCode;

/** A problem that the test provokes in the simulator and then resolves with the advice that proxroll has printed. */
export interface AppliedAdvice {
  /** The name of a folder in `test/scenarios`, or the keys of a scenario on `three-nodes` in which only pve2 has updates. */
  readonly scenario: string | Readonly<Record<string, unknown>>;
  /** The line to put into the configuration. proxroll must have printed both its key and its value. */
  readonly setting?: string;
  /** Set if the value depends on the site, so that proxroll can only name the key. */
  readonly isOwnValue?: true;
  /** Each pattern matches a command that proxroll has printed. Without any, the test repeats `run`, or resumes a paused run. */
  readonly commands?: readonly RegExp[];
  /** The ids that proxroll must offer. The test passes them with `--accept`. */
  readonly accept?: readonly string[];
}

export type WayForward =
  | 'never blocks'
  /** The administrator repairs a machine or waits. The value is a quotation from the code's explanation. */
  | { readonly repair: string }
  | readonly [AppliedAdvice, ...AppliedAdvice[]];

const resume = /proxroll resume/;
const ceph = { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } };
const atReboot = (fault: object) => ({ do: [{ when: 'pve2 is asked to reboot', node: 'pve2', ...fault }] });
const spareStorage = { storages: { scratch: { type: 'nfs', server: '10.99.0.200' } } };
const scriptOnSpareStorage = { ...spareStorage, guests: { 102: { config: { hookscript: 'scratch:snippets/hook.sh' } } } };
const lockedNode = { nodes: { pve2: { unlocked: ['luks data'] } } };
const pair = { world: 'two-nodes' };

export const waysForward: Readonly<Record<ProblemCode, WayForward>> = {
  approval: [{ scenario: { trigger: 'timer', config: { timer: 'approved-plans' } }, commands: [/proxroll approve/] }],
  'config-names': { repair: 'Correct the name' },
  schedule: { repair: 'Wait for the next attempt' },
  lock: { repair: 'Wait for that run to finish' },
  alerts: [{ scenario: 'alertmanager-is-down-for-the-alert-gate', setting: 'alertmanager.wait_for: []' }],
  window: [{ scenario: { config: { windows: ['wed 04:00-08:00'] } }, commands: [/--now to proxroll run/] }],
  quorum: [{ scenario: pair, setting: 'accept_quorum_loss: true' }],
  online: [{ scenario: { nodes: { spare: { off: true, votes: 0 } } }, setting: 'nodes.spare.patch: false' }],
  'corosync-config': { repair: 'corosync-cfgtool -R' },
  ssh: [{ scenario: { nodes: { pve2: { 'ssh-port': 2222 } } }, setting: 'nodes.pve2.ssh_port: 2222', isOwnValue: true }],
  hold: { repair: 'remove the file' },
  versions: { repair: 'Finish the upgrade' },
  'end-of-support': 'never blocks',
  clocks: { repair: 'chronyc makestep' },
  ha: [
    { scenario: 'ha-scheduler-is-unknown', accept: ['cluster/ha-option/ha.thermal'] },
    { scenario: 'ha-scheduler-is-unknown', setting: 'guests.policy.102: shutdown' },
  ],
  ceph: [
    {
      scenario: { nodes: ceph, ceph: { checks: { OSD_NEARFULL: { severity: 'HEALTH_WARN', message: '1 nearfull osd(s)' } } } },
      setting: 'harmless_ceph_checks: [OSD_NEARFULL]',
    },
    { scenario: 'ceph-pool-without-a-spare-copy-is-known-at-once', setting: 'reboot: never' },
  ],
  storages: [
    {
      scenario: { ...scriptOnSpareStorage, do: [{ when: 'start', node: 'pve2', 'loses-storage': 'scratch' }] },
      accept: ['pve2/storage/scratch'],
    },
  ],
  'storage-servers': [{ scenario: 'node-serves-the-disks-of-others', setting: 'guests.policy.101: shutdown' }],
  tasks: { repair: 'Wait for the task to finish' },
  proxlb: [
    { scenario: 'proxlb-runs', setting: 'deactivate_proxlb: true' },
    {
      scenario: { crs: 'ha=dynamic,ha-auto-rebalance=1', guests: { 102: { ha: { state: 'started' } } } },
      setting: 'deactivate_rebalance: true',
    },
  ],
  proxpatch: { repair: 'systemctl disable --now proxpatch.service' },
  leftovers: { repair: 'systemctl reset-failed' },
  services: { repair: 'then start it' },
  'failed-units': 'never blocks',
  'backup-server': { repair: 'Wait for the task to finish' },
  'boot-facts': { repair: 'Run the command shown in the finding' },
  'boot-loader': { repair: 'proxmox-boot-tool refresh' },
  'restart-risk': [
    { scenario: lockedNode, setting: 'nodes.pve2.unlock: manual' },
    { scenario: lockedNode, setting: 'nodes.pve2.reboot: never' },
  ],
  'next-boot': [{ scenario: 'network-driver-is-not-built-for-the-new-kernel', accept: ['pve2/dkms/r8168@6.17.4-2-pve'] }],
  'reboot-due': 'never blocks',
  'kernel-series': 'never blocks',
  'lead-node': 'never blocks',
  'kernel-pin': 'never blocks',
  'failed-kernel': [
    {
      scenario: { nodes: { pve3: { kernel: '6.17.4-2-pve', kernels: ['6.14.11-4-pve'], 'pinned-kernel': '6.14.11-4-pve' } } },
      accept: ['pve3/failed-kernel/6.17.4-2-pve'],
    },
  ],
  canaries: [{ scenario: 'canary-is-stopped', accept: ['cluster/canary/qemu'] }],
  'new-kernel': [{ scenario: 'kernel-that-cannot-be-tried-blocks', setting: 'new_kernel: try' }],
  'node-health': { repair: 'Repair the node' },
  'replaced-programs': 'never blocks',
  'root-space': [{ scenario: { config: { limits: { root_used_percent: 1 } } }, setting: 'limits.root_used_percent: 95', isOwnValue: true }],
  'boot-space': [
    { scenario: { config: { limits: { boot_free_mib: 1_000_000 } } }, setting: 'limits.boot_free_mib: 100', isOwnValue: true },
  ],
  'archive-space': { repair: 'apt-get clean' },
  zfs: [{ scenario: { due: ['pve2', 'pve3'], nodes: { pve3: { zfs: 'degraded' } } }, setting: 'nodes.pve3.patch: false' }],
  'storage-redundancy': [{ scenario: 'drbd-has-its-last-copy-on-the-node', setting: 'unchecked_storage: [drbd]' }],
  dpkg: { repair: 'dpkg --configure -a' },
  repositories: { repair: 'Correct the named entry' },
  subscription: { repair: 'Install the subscription key' },
  packages: [
    { scenario: 'upgrade-would-remove-what-nobody-allowed', setting: 'allow_removals: [libfoo1]' },
    { scenario: 'repository-moves-between-two-refreshes', accept: ['cluster/package-versions/ba29448cb4ab'] },
  ],
  'apt-holds': 'never blocks',
  'unattended-upgrades': 'never blocks',
  backups: [{ scenario: 'deleted-backup-does-not-count', accept: ['pve2/backup/102'] }],
  'guest-state': { repair: 'resume or stop the guest' },
  'guest-locks': { repair: 'qm unlock' },
  'guest-policy': [
    { scenario: 'guest-policy-block', setting: 'nodes.pve2.reboot: never' },
    { scenario: 'guest-policy-block', setting: 'guests.policy.102: migrate' },
  ],
  'guest-moves': [
    { scenario: 'ha-rule-has-an-unknown-option', setting: 'guests.policy.102: shutdown' },
    { scenario: 'passed-through-device', setting: 'nodes.pve2.reboot: never' },
    { scenario: 'passed-through-device', setting: 'guests.policy.102: shutdown' },
    { scenario: 'ha-manager-may-pick-a-forbidden-node', setting: 'guests.policy.all: migrate-or-shutdown' },
  ],
  memory: [
    { scenario: 'overcommitted-vms-get-advice-that-works', setting: 'vm_memory: used' },
    {
      scenario: { config: { limits: { memory_reserve_percent: 80 } }, guests: { 101: { memory: '1GiB' } } },
      setting: 'limits.memory_reserve_percent: 0',
    },
  ],

  'check.blocked': [
    {
      scenario: {
        ...spareStorage,
        due: ['pve2', 'pve3'],
        do: [{ when: 'pve/pve3/return done', node: 'pve3', 'loses-storage': 'scratch' }],
      },
      accept: ['pve3/storage/scratch'],
    },
  ],
  'hook.failed': { repair: 'Fix the cause or remove the hook' },
  'refresh.failed': { repair: 'apt-get update' },
  'fetch.failed': { repair: 'the mirror is reachable' },
  'plan.moved': [
    {
      scenario: {
        do: [
          { when: 'pve/pve2/fetch done', apt: 'repository-moves', on: ['pve2'], packages: [{ name: 'pve-manager', to: '9.1.3' }] },
          { when: 'pve/pve2/fetch done', person: 'refreshes-lists', node: 'pve2' },
        ],
      },
      setting: 'on_repository_change: continue',
    },
  ],
  'maintenance.deadline': { repair: 'ha-manager status' },
  'first-node.done': [{ scenario: { due: ['pve2', 'pve3'], config: { after_first_node: 'wait' } }, commands: [resume] }],
  'drain.no-target': [{ scenario: 'proxmox-ve-refuses-every-target', setting: 'guests.policy.102: shutdown' }],
  'drain.refused': [{ scenario: 'guest-refuses-to-migrate-always', setting: 'guests.policy.102: shutdown' }],
  'drain.deadline': { repair: 'shut the guest down or reduce its load' },
  'guest.lost': [{ scenario: 'container-that-does-not-start-on-a-patched-node-keeps-the-next-as-it-is', commands: [resume] }],
  'guest.unresponsive': [{ scenario: 'restarted-vm-that-never-answers-is-accepted-and-named', commands: [resume] }],
  'protect.failed': { repair: 'wait until Ceph has recovered' },
  'ceph.restart': { repair: 'journalctl -u' },
  'upgrade.failed': { repair: 'dpkg --configure -a' },
  'upgrade.deadline': { repair: 'Resume when it has finished' },
  'upgrade.incomplete': { repair: 'release held packages and repair dpkg' },
  'guard.failed': { repair: 'systemctl list-timers' },
  'trial.failed': [{ scenario: 'firmware-refuses-to-try-a-kernel', setting: 'new_kernel: boot' }],
  'rollback.failed': { repair: 'Follow the advice in the pause message' },
  rollback: { repair: 'Follow the advice in the message' },
  'certificate.failed': { repair: 'Follow the advice in proxroll report' },
  'reboot.unsafe': { repair: 'Bring any offline node back online' },
  'reboot.refused': { repair: 'systemd-inhibit --list' },
  'reboot.deadline': { repair: 'Check the console' },
  'reboot.old-kernel': { repair: 'proxmox-boot-tool kernel pin' },
  'node.drained': { repair: 'proxroll undrain NODE' },
  'undrain.not-ready': { repair: 'repeat proxroll undrain NODE' },
  'rejoin.deadline': [
    {
      scenario: { nodes: { pve2: { links: ['vmbr0', 'enp1s0f0'] } }, ...atReboot({ 'returns-without-link': 'enp1s0f0' }) },
      accept: ['pve2/interface/enp1s0f0'],
    },
    {
      scenario: { nodes: { pve2: { 'zfs-pools': ['rpool', 'tank'], 'zfs-pools-lost-at-boot': ['tank'] } } },
      accept: ['pve2/zfs-pool/tank'],
    },
    { scenario: atReboot({ does: 'returns-with-a-degraded-pool' }), accept: ['pve2/degraded-pool/rpool+sdb3-UNAVAIL'] },
    { scenario: { ...spareStorage, ...atReboot({ 'returns-without-storage': 'scratch' }) }, accept: ['pve2/storage/scratch'] },
    { scenario: atReboot({ 'returns-with-failed-unit': 'smartd' }), accept: ['pve2/unit/smartd.service'] },
    { scenario: atReboot({ does: 'returns-with-a-wrong-clock' }), accept: ['pve2/clock'] },
    {
      scenario: { nodes: { pve2: { 'redundant-storage': ['multipath'], 'resync-time': '100h' } } },
      accept: ['pve2/multipath/3600a098038304437415d4b6a59684a52.1'],
    },
    {
      scenario: 'node-returns-without-a-link-of-corosync',
      accept: ['pve3/corosync-link/link-1-to-node-1', 'pve3/corosync-link/link-1-to-node-2'],
    },
    {
      scenario: { nodes: ceph, do: [{ when: 'pve2 goes down', ceph: 'breaks', daemon: 'mgr.pve2' }] },
      accept: ['pve2/ceph-daemon/mgr.pve2'],
    },
  ],
  'node.kernel-error': [{ scenario: 'new-kernel-complains-once-guests-return', accept: ['pve3/failed-kernel/6.17.4-2-pve'] }],
  'canary.failed': [{ scenario: 'new-qemu-is-tried-on-a-canary', accept: ['pve2/canary/102'] }],
  'canary.not-tried': [
    {
      scenario: {
        due: [],
        nodes: { pve2: { pending: [{ name: 'pve-qemu-kvm', to: '10.2.1-1' }] } },
        config: { guests: { canaries: { 102: 'db' } } },
        do: [{ when: 'pve/pve2/rejoin done', person: 'kills-guest', guest: 102 }],
      },
      accept: ['pve2/canary/102'],
    },
  ],
  'rejoin.kernel-error': [{ scenario: atReboot({ 'returns-with-kernel-error': 'nvme nvme0: timeout, aborting' }), commands: [resume] }],
  'return.deadline': { repair: 'the command that restores each one' },
  'return.failed': [{ scenario: 'no-vm-can-return-to-the-patched-node', accept: ['pve3/return'] }],
  'clean-up.failed': [{ scenario: 'clean-up-fails-while-guests-come-home', setting: 'clean_up: none' }],
  'undo.failed': { repair: 'Fix that and resume' },
  'balancer.failed': { repair: 'systemctl status proxlb' },
  'host.silent': { repair: 'Make sure that the node is up' },
  'foreign.unparsable': { repair: 'Run that command yourself' },
  'window.closed': [{ scenario: 'window-closes-before-the-last-node', commands: [/proxroll resume --now/] }],
  'run.deadline': [{ scenario: 'run-deadline', setting: 'deadlines.run: 120', isOwnValue: true }],
  'schedule.late': { repair: 'Wait for the next scheduled run' },
  'cluster.held': { repair: 'Wait for the first scheduled run after the hold' },
  'service.killed': { repair: 'If the node is short of memory, move a guest away' },
  'lock.lost': { repair: 'make sure that no other run is in progress' },
  'cluster.unready': { repair: 'Start the missing nodes' },
  asked: [{ scenario: { do: [{ when: 'pve/pve2/drain started', person: 'pauses' }] }, commands: [resume] }],
};
