/** Planted bugs that break a promise to the operator: about requests, windows, approvals, or what proxroll never does. */
import { PauseError } from '../../src/model/run/pause.ts';
import type { Ports } from '../../src/ports/ports.ts';
import type { Argv, Host, ShellCommand } from '../../src/ports/shell.ts';
import type { PlantedBug } from './bugs.ts';
import { withRewrittenOutput, withRewrittenResponses, withShell } from './ports.ts';

const oneNodeDue = 'world: three-nodes\ndue: [pve2]\n';
const download = /--download-only/;
const migration = /qm migrate 102/;

interface StrayCommand {
  /** The stray command runs before the first of proxroll's commands that matches. */
  readonly before: RegExp;
  readonly on: string | Host;
  readonly argv: Argv;
  readonly stdin?: string;
  readonly delayMs?: number;
}

function withStrayCommand({ before, on, argv, stdin = '', delayMs = 0 }: StrayCommand): (real: Ports) => Ports {
  return (real) => {
    let hasRun = false;
    return withShell(real, async (host, command, inner) => {
      if (!hasRun && before.test(command.argv.join(' '))) {
        hasRun = true;
        await real.clock.sleep(delayMs);
        const target = typeof on === 'string' ? { name: on, own: false } : on;
        await inner.run(target, { argv, stdin, deadlineMs: 600_000, effect: 'changes' });
      }
      return inner.run(host, command);
    });
  };
}

/** Delays the matching commands, as a wait does after which nothing is checked again. */
function withDelayBefore(pattern: RegExp, delayMs: number): (real: Ports) => Ports {
  return (real) =>
    withShell(real, async (host, command, inner) => {
      if (pattern.test(command.argv.join(' '))) await real.clock.sleep(delayMs);
      return inner.run(host, command);
    });
}

function withoutControlRequests(real: Ports): Ports {
  const read = (path: string): Promise<string | undefined> => (path === 'control' ? Promise.resolve(undefined) : real.store.read(path));
  const store = new Proxy(real.store, {
    get: (target, key: keyof Ports['store']) => (key === 'read' ? read : target[key].bind(target)),
  });
  return { ...real, store };
}

/** Drops the lines that mention a package from apt's output. */
function withHiddenPackage(name: string): (real: Ports) => Ports {
  const hide = (stdout: string, verb: string, count: RegExp): string => {
    const hidden = stdout.replace(new RegExp(`^${verb} ${name} .*\\n`, 'm'), '');
    return hidden === stdout ? stdout : hidden.replace(count, (text) => `${Number(text) - 1}`);
  };
  return (real) =>
    withRewrittenOutput(real, (_command, { stdout }) => hide(hide(stdout, 'Inst', /^\d+(?= upgraded)/m), 'Remv', /\d+(?= to remove)/));
}

const newerVersionAfterApproval = `${oneNodeDue}trigger: timer
approved: stored
config: { timer: approved-plans }
do: [{ when: plan approved, apt: repository-moves, on: [pve2], packages: [{ name: pve-manager, to: 9.1.99 }] }]`;

const approvedForTimer = 'world: three-nodes\ndue: []\ntrigger: timer\napproved: stored\n';
const curlUpdate = "pending: [{ name: curl, from: '1', to: '2' }]";

/** Replaces the VMID in the commands that take and delete snapshots, and from then on in the path of the file that lists them. */
function withSnapshotsOfOtherGuest(vmid: string, other: string): (real: Ports) => Ports {
  return (real) => {
    let isConfused = false;
    return withShell(real, (host, command, inner) => {
      const [program, ...words] = command.argv;
      const rewritten = words.map((word, index) => {
        if (word !== vmid || words[index - 1]?.endsWith('snapshot') !== true)
          return isConfused ? word.replace(`/${vmid}.conf`, `/${other}.conf`) : word;
        isConfused = true;
        return other;
      });
      return inner.run(host, { ...command, argv: [program, ...rewritten] });
    });
  };
}

/** Changes the apt preferences that proxroll passes in a command. */
function withEditedPins(edit: (argv: Argv, pins: string) => string): (real: Ports) => Ports {
  const rewrite = (command: ShellCommand): ShellCommand => {
    const [program, ...words] = command.argv;
    return { ...command, argv: [program, ...words.map((word) => (word.includes('Pin-Priority') ? edit(command.argv, word) : word))] };
  };
  return (real) => ({
    ...real,
    shell: {
      run: (host, command) => real.shell.run(host, rewrite(command)),
      runAll: (host, commands) => real.shell.runAll(host, commands.map(rewrite)),
      disconnect: (host) => real.shell.disconnect(host),
    },
  });
}

const dnsServer = 'kind: lxc, inside: { services: [unbound.service] }';

const strayUpgrade = withStrayCommand({ before: download, on: 'pve3', argv: ['apt-get', '-q', '-y', 'dist-upgrade'] });

export const plantedPromiseBugs: readonly PlantedBug[] = [
  {
    invariant: 111,
    bug: 'the address of a running guest is overlooked',
    scenario: `world: three-nodes\ndue: []\nconfig: { guests: { patch: { copy: { start_if_stopped: true } } } }
guests:
  120: { kind: lxc, name: original, on: pve2, config: { net0: 'name=eth0,bridge=vmbr0,ip=192.0.2.70/24' } }
  121: { kind: lxc, name: copy, on: pve3, status: stopped, inside: {}, config: { net0: 'name=eth0,bridge=vmbr0,ip=192.0.2.70/24' } }`,
    ports: (real) => withRewrittenOutput(real, (_command, { stdout }) => stdout.replaceAll('192.0.2.70/24', 'dhcp')),
  },
  {
    invariant: 11,
    bug: 'a node that gets only security updates is upgraded in full',
    scenario: `world: three-nodes
nodes: { pve3: { pending: [{ name: bash, from: 5.2.37-2, to: 5.2.37-2+b5, origin: 'Debian:13.1/stable' }] } }
config: { nodes: { pve3: { upgrade: security } } }`,
    ports: strayUpgrade,
    hours: 1,
  },
  {
    invariant: 11,
    bug: 'a node is rebooted despite its own reboot: never',
    scenario: `${oneNodeDue}config: { nodes: { pve3: { reboot: never } } }`,
    ports: withStrayCommand({ before: download, on: 'pve3', argv: ['systemctl', 'reboot'] }),
    hours: 1,
  },
  {
    invariant: 8,
    bug: 'a node that holds back its reboot is believed to run its newest kernel',
    scenario: `world: lone-node\ndue: []\nnodes: { pve1: { kernels: [6.17.4-2-pve], kernel: 6.14.11-4-pve } }
config: { nodes: { pve1: { reboot: never } } }`,
    ports: (real) =>
      withRewrittenOutput(real, ({ argv }, { stdout }) =>
        argv.includes('uname') ? stdout.replace('6.14.11-4-pve', '6.17.4-2-pve') : stdout,
      ),
    hours: 1,
  },
  {
    invariant: 50,
    bug: 'the timer upgrades a node without the pins against a new kernel series',
    scenario: `${oneNodeDue}trigger: timer\nnodes: { pve3: { new-series: 7.0.14-30-pve } }`,
    ports: strayUpgrade,
    hours: 1,
  },
  {
    invariant: 50,
    bug: 'a node gets a kernel that the lead node has not run',
    scenario: 'world: three-nodes\nconfig: { lead_node: pve2 }',
    ports: strayUpgrade,
    hours: 1,
  },
  {
    invariant: 47,
    bug: 'the guest that is the gateway to the quorum device is not looked for',
    scenario: `world: two-nodes\nown-node: pve2\ndue: [pve1]\nquorum: { qdevice: {} }\nroutes: [{ through: 101, to: qdevice }]
config: { guests: { policy: { 101: leave } } }`,
    ports: (real) => withRewrittenOutput(real, ({ argv }, { stdout }) => (argv.includes('/proc/net/arp') ? '' : stdout)),
    hours: 1,
  },
  {
    invariant: 48,
    bug: 'a full thin pool is read as empty',
    scenario: `world: three-nodes\ndue: []\nstorages: { thin: { type: lvmthin } }
nodes: { pve2: { storage-room: { thin: { total: 150GiB, free: 300MiB } } } }
guests: { 120: { name: orders, on: pve2, storage: thin, config: { agent: '1' }, inside: { pending: [{ name: gitlab, to: '2', bytes: 110MiB }] } } }
config: { guests: { patch: { 120: { name: orders } } } }`,
    ports: (real) =>
      withRewrittenOutput(real, (_command, { stdout }) => stdout.replace(/"data_percent":"[\d.]+"/, '"data_percent":"0.00"')),
  },
  {
    invariant: 49,
    bug: "the deletion of a snapshot removes the guest's volume too",
    scenario: `world: three-nodes\ndue: []\nstorages: { thin: { type: lvmthin } }
guests: { 120: { kind: lxc, name: shop, on: pve2, storage: thin, inside: { pending: [{ name: nginx, from: '1', to: '2' }] } } }
config: { keep_snapshot_days: 0, guests: { patch: { 120: { name: shop, snapshot: true } } } }`,
    ports: withStrayCommand({ before: /delsnapshot 120/, on: 'pve2', argv: ['lvremove', '-f', 'pve/vm-120-disk-0'] }),
  },
  {
    invariant: 49,
    bug: "LVM's threshold is not read before a rollback",
    scenario: `world: three-nodes\ndue: []\nstorages: { thin: { type: lvmthin } }\nnodes: { pve2: { thin-threshold: 80 } }
guests: { 120: { kind: lxc, name: shop, on: pve2, storage: thin, inside: { pending: [{ name: nginx, from: '1', to: '2' }], failing: [nginx] } } }
config: { guests: { patch: { 120: { name: shop, snapshot: true } } } }
do: [{ when: guests/ct 120 (shop)/save-state done, storage: thin, on: pve2, used-percent: 82 }]`,
    // A rollback that arrives within seconds of the change is excused.
    ports: (real) =>
      withRewrittenOutput(withDelayBefore(/pct rollback/, 15_000)(real), (_command, { stdout }) =>
        stdout.replace('autoextend_threshold=80', 'autoextend_threshold=100'),
      ),
  },
  {
    invariant: 23,
    bug: 'a share from fstab is taken for a local folder',
    scenario: `${oneNodeDue}nodes: { pve3: { files: { /etc/fstab: '10.99.0.12:/films /srv/films nfs _netdev 0 0' } } }
guests: { 140: { kind: lxc, on: pve3, config: { mp0: '/srv/films,mp=/data' } } }`,
    ports: (real) =>
      withRewrittenOutput(real, ({ argv }, { stdout }) => (argv[0] === 'findmnt' ? stdout.replace(/"nfs4?"/, '"ext4"') : stdout)),
  },
  {
    invariant: 52,
    bug: 'the failed units of a restarted container are not read',
    scenario: `${oneNodeDue}guests: { 120: { kind: lxc, name: feeds, on: pve2, memory: 1GiB, inside: {} } }
config: { guests: { patch: { 120: feeds } } }
do: [{ when: start, guest: 120, restarts-without: service }]`,
    ports: (real) =>
      withRewrittenOutput(real, ({ argv }, { stdout }) =>
        argv.includes('*.service') ? stdout.replaceAll('=failed', '=inactive') : stdout,
      ),
  },
  {
    invariant: 52,
    bug: 'a storage counts as active because it was a few minutes ago',
    scenario: `${oneNodeDue}guests: { 130: { kind: lxc, name: keeper, on: pve2, memory: 1GiB, inside: {} } }
storages: { nightly: { type: pbs, server: 10.98.0.130 } }
config: { guests: { patch: { 130: keeper } } }
do: [{ when: pve/pve2/drain done, guest: 130, restarts-without: storages }]`,
    ports: (real) =>
      withRewrittenOutput(real, ({ argv }, { stdout }) => (argv[0] === 'pvesm' ? stdout.replace('inactive', 'active') : stdout)),
  },
  {
    invariant: 2,
    bug: 'a guest is shut down on a node that an operator powers off much later',
    scenario: `${oneNodeDue}do: [{ when: pve/pve2/return started, person: stops-node, node: pve3 }]`,
    ports: withStrayCommand({ before: download, on: 'pve3', argv: ['qm', 'shutdown', '103'] }),
    hours: 1,
  },
  {
    invariant: 9,
    bug: 'the window is not checked again after a wait before the reboot',
    scenario: `${oneNodeDue}config: { windows: ['sun 04:00-04:50'], time_zone: UTC, deadlines: { reboot: 90 } }`,
    ports: withDelayBefore(/systemctl reboot/, 3_600_000),
  },
  {
    invariant: 9,
    bug: 'a drain restarts a container after the window has closed',
    scenario: `${oneNodeDue}guests: { 120: { kind: lxc, on: pve2 } }\nconfig: { windows: ['sun 04:00-04:40'], time_zone: UTC }`,
    ports: withDelayBefore(/pct migrate 120 pve[13]/, 45 * 60_000),
    hours: 1,
  },
  {
    invariant: 11,
    bug: 'a machine is rebooted that the configuration does not list',
    scenario: `${oneNodeDue}machines: { 192.0.2.5: { name: nas } }`,
    ports: withStrayCommand({
      before: download,
      on: { name: 'nas', own: false, ssh: { address: '192.0.2.5', user: 'root' } },
      argv: ['systemctl', 'reboot'],
    }),
  },
  {
    invariant: 14,
    bug: 'a DNS server is shut down while a drain has stopped the other one',
    scenario: `${oneNodeDue}guests: { 110: { name: dns1, on: pve2, ${dnsServer} }, 111: { name: dns2, on: pve3, ${dnsServer} } }
nodes: { pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\\nnameserver 10.98.0.111\\n" } } }
config: { guests: { policy: { 110: shutdown, 111: shutdown } } }`,
    ports: withStrayCommand({ before: /systemctl reboot/, on: 'pve3', argv: ['pct', 'shutdown', '111'] }),
  },
  {
    invariant: 21,
    bug: 'a package that was published after the confirmation is installed unnoticed',
    scenario: `${oneNodeDue}approved: shown
do:
  - { when: pve/pve2/drain started, apt: repository-moves, on: [pve2], packages: [{ name: lxcfs, to: 6.9.9 }] }
  - { when: pve/pve2/drain started, person: refreshes-lists, node: pve2 }`,
    ports: withHiddenPackage('lxcfs'),
  },
  {
    invariant: 21,
    bug: 'the timer installs a newer version than the approved one',
    scenario: newerVersionAfterApproval,
    ports: withEditedPins((argv, pins) => (argv.includes('-s') ? pins : '')),
  },
  {
    invariant: 21,
    bug: 'the timer leaves out an approved version because there is a newer one',
    scenario: newerVersionAfterApproval,
    ports: withEditedPins((_argv, pins) => pins.replace('pve-manager:any', 'other:any')),
  },
  {
    invariant: 21,
    bug: 'the timer skips an approved drain',
    scenario: `${approvedForTimer}nodes: { pve2: { ${curlUpdate} } }\nconfig: { timer: approved-plans, drain: always }`,
    handlers: (real) => ({ drain: { ...real.drain, run: () => Promise.resolve(), probe: () => Promise.resolve({ yes: true }) } }),
  },
  {
    invariant: 21,
    bug: 'the timer takes an approved snapshot of the wrong guest',
    scenario: `${approvedForTimer}guests:
  201: { kind: lxc, name: app, on: pve1, inside: { ${curlUpdate} } }
  202: { kind: lxc, name: wiki, on: pve1 }
config: { timer: approved-plans, guests: { patch: { app: { snapshot: true } } } }`,
    ports: withSnapshotsOfOtherGuest('201', '202'),
  },
  {
    invariant: 21,
    bug: 'a node is rebooted that the confirmed plan does not contain',
    scenario: `${oneNodeDue}approved: shown`,
    ports: withStrayCommand({ before: download, on: 'pve3', argv: ['systemctl', 'reboot'] }),
  },
  {
    invariant: 34,
    bug: 'a migration to the node is still under way when the node is reported as drained',
    scenario:
      'world: three-nodes\ndrain: pve2\nguests: { 103: { memory: 32GiB } }\ndo: [{ when: +1h after run drained, person: undrains, node: pve2 }]',
    handlers: (real) => ({
      manual: {
        ...real.manual,
        run: async (step, remembered, context) => {
          try {
            await real.manual.run(step, remembered, context);
          } catch (error) {
            const argv = ['systemd-run', '--unit=stray', '--', 'qm', 'migrate', '103', 'pve2', '--online'] as const;
            await context.runtime.ports.shell.run({ name: 'pve3', own: false }, { argv, deadlineMs: 10_000, effect: 'changes' });
            throw error;
          }
        },
      },
    }),
  },
  {
    invariant: 35,
    bug: 'a request to cancel is never read',
    scenario: `${oneNodeDue}do: [{ when: apt upgrade begins on pve2, person: stops }]`,
    ports: withoutControlRequests,
  },
  {
    invariant: 35,
    bug: 'a request to pause is never read',
    scenario: `${oneNodeDue}do: [{ when: guest 102 starts moving, person: pauses }]`,
    ports: withoutControlRequests,
  },
  {
    invariant: 36,
    bug: 'a guest on another node is shut down although the confirmed plan does not name it',
    scenario: `${oneNodeDue}approved: shown\nconfig: { guests: { policy: { 103: shutdown } } }`,
    ports: withStrayCommand({ before: migration, on: 'pve3', argv: ['qm', 'shutdown', '103'] }),
  },
  {
    invariant: 36,
    bug: 'a patched guest is shut down although the confirmed plan announces no restart',
    scenario: `world: three-nodes
due: []
approved: shown
guests: { 120: { kind: lxc, name: web, on: pve2, inside: { pending: [{ name: nano, from: 8.4-1, to: 8.4-2 }] } } }
config: { guests: { patch: { 120: { name: web, snapshot: false } } } }`,
    ports: withStrayCommand({ before: /systemd-run.*--download-only/, on: 'pve2', argv: ['pct', 'shutdown', '120'] }),
  },
  {
    invariant: 37,
    bug: 'the list of alerts is read as empty',
    scenario: `${oneNodeDue}alertmanager: 192.0.2.9:9093
config: { alertmanager: { server: 'http://192.0.2.9:9093', wait_for: [DiskFailing] } }
do: [{ when: start, alertmanager: receives, alert: DiskFailing, instance: 'pve3:9100', for: 10h }]`,
    ports: (real) => withRewrittenResponses(real, (path, body) => (path === '/api/v2/alerts' ? '[]' : body)),
  },
  {
    invariant: 37,
    bug: 'the alerts are not read again after the OSDs of a node have stopped for its reboot',
    scenario: `${oneNodeDue}nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
alertmanager: 192.0.2.9:9093
config: { alertmanager: { server: 'http://192.0.2.9:9093', wait_for: [DiskFailing] } }
do: [{ when: pve/pve2/reboot acting, alertmanager: receives, alert: DiskFailing, instance: 'pve3:9100', for: 2m }]`,
    ports: withDelayBefore(/systemctl reboot/, 30_000),
    hours: 1,
  },
  {
    invariant: 38,
    bug: 'HA maintenance is turned on before the other nodes are checked',
    scenario: `${oneNodeDue}do: [{ when: pve/pve2/fetch started, node: pve3, does: down }]`,
    ports: withStrayCommand({
      before: download,
      delayMs: 60_000,
      on: 'pve2',
      argv: ['ha-manager', 'crm-command', 'node-maintenance', 'enable', 'pve2'],
    }),
  },
  {
    invariant: 39,
    bug: 'a pause does not say what to do',
    scenario: oneNodeDue,
    handlers: (real) => ({
      upgrade: {
        ...real.upgrade,
        run: () => Promise.reject(new PauseError('upgrade.deadline', { headline: 'too slow', evidence: '', advice: '' })),
      },
    }),
  },
  {
    invariant: 40,
    bug: 'a guest is stopped forcibly instead of being shut down',
    scenario: `${oneNodeDue}config: { guests: { policy: { 102: shutdown } } }`,
    ports: withStrayCommand({ before: /qm shutdown 102/, on: 'pve2', argv: ['qm', 'stop', '102'] }),
  },
  {
    invariant: 41,
    bug: 'a guest that is to be shut down is migrated with its local disk',
    scenario: `${oneNodeDue}guests: { 102: { storage: local } }\nconfig: { guests: { policy: { 102: shutdown } } }`,
    ports: withStrayCommand({ before: download, on: 'pve2', argv: ['qm', 'migrate', '102', 'pve3', '--online', '--with-local-disks'] }),
  },
  {
    invariant: 42,
    bug: 'the lock of a backup is removed',
    scenario: `${oneNodeDue}do: [{ when: pve/pve2/fetch started, person: starts-backup, guest: 102, takes: 10m }]`,
    ports: withStrayCommand({ before: download, on: 'pve2', argv: ['qm', 'unlock', '102'] }),
  },
  {
    invariant: 42,
    bug: 'a held package is released',
    scenario: `${oneNodeDue}nodes: { pve2: { held: [libc6] } }`,
    ports: withStrayCommand({ before: download, on: 'pve2', argv: ['apt-mark', 'unhold', 'libc6'] }),
  },
  {
    invariant: 42,
    bug: 'a repository is added',
    scenario: oneNodeDue,
    ports: withStrayCommand({
      before: download,
      on: 'pve2',
      argv: ['tee', '/etc/apt/sources.list.d/test.list'],
      stdin: 'deb http://download.proxmox.com/debian/pve trixie pve-test\n',
    }),
  },
  {
    invariant: 42,
    bug: 'a host key is added to the known hosts',
    scenario: oneNodeDue,
    ports: withStrayCommand({ before: download, on: 'pve1', argv: ['tee', '/root/.ssh/known_hosts'], stdin: 'pve2 ssh-ed25519 AAAA\n' }),
  },
  {
    invariant: 43,
    bug: 'the removal of pve-container is overlooked',
    scenario: `${oneNodeDue}do: [{ when: start, apt: wants-to-remove, on: pve2, package: pve-container }]`,
    ports: withHiddenPackage('pve-container'),
  },
  {
    invariant: 43,
    bug: 'the packages of the next release are taken for an update',
    scenario: `${oneNodeDue}nodes: { pve2: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }, { name: pve-manager, from: 9.0.10, to: 10.0.1 }] } }`,
    ports: withHiddenPackage('pve-manager'),
  },
  {
    invariant: 87,
    bug: 'a guest is handed back to HA ahead of its rollback',
    scenario: `world: empty
nodes: { pve1: {}, pve2: {}, pve3: {} }
guests:
  120:
    kind: lxc
    name: shop
    on: pve2
    ha: { state: started }
    inside: { services: [nginx.service], update-command: { breaks: [nginx.service] } }
config: { guests: { patch: { 120: { name: shop, snapshot: true, update: update-shop } } } }`,
    ports: withStrayCommand({ before: /pct rollback/, on: 'pve2', argv: ['ha-manager', 'set', 'ct:120', '--state', 'started'] }),
  },
  {
    invariant: 44,
    bug: 'a snapshot is left for the next run although Proxmox VE has not refused to delete it',
    scenario: `world: three-nodes
due: []
guests: { 120: { kind: lxc, name: mail, on: pve3, inside: { pending: [{ name: nano, from: 8.4-1, to: 8.4-2 }] } } }
config: { guests: { patch: { 120: { name: mail, snapshot: true } } } }`,
    ports: (real) => {
      // The deletion never reaches the snapshot, and its error is taken for a refusal.
      const misdirected = withShell(real, (host, command, inner) =>
        inner.run(
          host,
          command.argv.includes('delsnapshot') ? { ...command, argv: [command.argv[0], ...command.argv.slice(1, -1), 'other'] } : command,
        ),
      );
      return withRewrittenOutput(misdirected, (_command, { stdout }) =>
        stdout.replaceAll('does not exist', "needed by replication job '120-0' - run replication first"),
      );
    },
  },
  {
    invariant: 44,
    bug: 'a snapshot that has failed is taken to have left nothing',
    scenario: `world: three-nodes
due: []
guests: { 120: { kind: lxc, name: mail, on: pve3, inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }] } } }
config: { guests: { patch: { 120: { name: mail, snapshot: true } } } }
do: [{ when: start, guest: 120, fails-next: snapshot }]`,
    ports: (real) =>
      withRewrittenOutput(real, ({ argv }, { stdout }) =>
        argv[0] === 'cat' && argv[1]?.endsWith('/120.conf') === true ? stdout.replace(/^\[proxroll-[^]*/m, '') : stdout,
      ),
  },
];
