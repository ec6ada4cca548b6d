/**
 * Realistic bugs that are planted by wrapping proxroll's ports or step handlers, never by editing its code. Each one makes a simulated run
 * violate a safety rule, and the matching invariant must report it.
 */
import { installKeyPairScript } from '../../src/stages/certificates/clients/key-files.ts';
import { scheduleReboot } from '../../src/clients/linux/systemd/systemd.ts';
import { controlCephUnits } from '../../src/stages/pve/clients/ceph/units.ts';
import type { Config } from '../../src/config/schema.ts';
import type { StepCrashRecoveryData } from '../../src/model/run/event.ts';
import type { Step } from '../../src/model/plan/step.ts';
import type { CommandResult, Argv, ShellCommand, Shell } from '../../src/ports/shell.ts';
import type { Ports } from '../../src/ports/ports.ts';
import { getHostShell, type RunContext } from '../../src/engine/context/run-context.ts';
import type { StepHandler, NodeStepHandlers } from '../../src/engine/context/step-handler.ts';
import type { AgentProcessContext } from '../../sim/scenario/runner.ts';
import type { HttpRequest } from '../../src/ports/http.ts';
import { PauseError } from '../../src/model/run/pause.ts';
import { withRewrittenOutput, withRewrittenResponses, withShell } from './ports.ts';
import { plantedReturnBugs } from './return-bugs.ts';
import { plantedPromiseBugs } from './promise-bugs.ts';
import { plantedReportBugs } from './report-bugs.ts';
import { plantedBackupBugs } from './backup-bugs.ts';
import { plantedSaveBugs } from './save-bugs.ts';
import { plantedCanaryBugs } from './canary-bugs.ts';
import { plantedSelectorBugs } from './selector-bugs.ts';
import { plantedUpdateBugs } from './update-bugs.ts';
import { plantedHaUpdateBugs } from './ha-update-bugs.ts';
import { plantedScheduleBugs } from './schedule-bugs.ts';

export interface PlantedBug {
  /** The number of the invariant that must catch the bug. */
  readonly invariant: number;
  /** Describes what proxroll does wrong. */
  readonly bug: string;
  /** The scenario that reveals the bug, without its `intent` and `expect` keys. */
  readonly scenario: string;
  readonly handlers?: (real: NodeStepHandlers) => Partial<NodeStepHandlers>;
  readonly ports?: (real: Ports, life: AgentProcessContext) => Ports;
  /** The simulation stops after this many simulated hours. */
  readonly hours?: number;
}

const webServerScenario = `world: three-nodes
due: []
guests:
  201: { kind: lxc, name: ca, on: pve2, inside: { authority: {} } }
  203: { kind: lxc, name: web, on: pve3, inside: { services: [nginx.service], tls: { certificate: /etc/nginx/web.crt, key: /etc/nginx/web.key, names: [web.home.arpa], left: 24h } } }
config:
  certificates:
    web: { names: [web.home.arpa], ca: 201, files: { on: 203, certificate: /etc/nginx/web.crt, key: /etc/nginx/web.key, reload: [systemctl, reload, nginx] } }`;

const cephNodes = 'nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }\n';
const outdatedOsdsScenario = `world: three-nodes\ndue: []\n${cephNodes}ceph: { outdated: [osd.2, osd.3, osd.4, osd.5] }\n`;

/** This needs a reboot, but no new kernel, whose failure would pause the run before some of the bugs can do harm. */
const libraryUpdate = 'pending: [{ name: libc6, from: 2.41-12, to: 2.41-12+deb13u1 }]';

const threeNodeScenario = 'world: three-nodes\ndue: [pve2]\n';

/** This drain step treats a node as empty although it still has guests. */
const blindDrain = (real: NodeStepHandlers): Partial<NodeStepHandlers> => ({
  drain: { ...real.drain, run: () => Promise.resolve(), probe: () => Promise.resolve({ yes: true }) },
});

/** Schedules a reboot without any safety check. */
export function scheduleUncheckedReboot(node: string, context: RunContext): Promise<void> {
  return scheduleReboot(getHostShell(context, node), context.state().run);
}

/** This reboot step skips all safety checks. */
const blindReboot = (real: NodeStepHandlers): Partial<NodeStepHandlers> => ({
  reboot: { ...real.reboot, run: ({ machine: node }, _remembered, context) => scheduleUncheckedReboot(node, context) },
});

const hookScenario = `${threeNodeScenario}nodes: { pve1: { files: { /usr/local/sbin/hook: '#!/bin/sh' } } }
config: { hooks: { mine: { for: nodes, before: /usr/local/sbin/hook, after: /usr/local/sbin/hook } } }`;

/** The commands of one phase are never started, and their missing result is read as success. */
function skipHookPhase(phase: 'before' | 'after'): (real: Ports) => Ports {
  return (real) => {
    const run: Shell['run'] = async (host, command) => {
      if (command.argv.includes(`--setenv=PROXROLL_PHASE=${phase}`)) return buildSuccessResult('');
      const result = await real.shell.run(host, command);
      return command.argv.includes('hook-result') && result.stdout === '' ? buildSuccessResult('exit 0\n\n') : result;
    };
    return { ...real, shell: { ...real.shell, run } };
  };
}

const silenceScenario = `${threeNodeScenario}alertmanager: 192.0.2.9:9093\nconfig: { alertmanager: 'http://192.0.2.9:9093' }`;

function alterHttpRequests(alter: (request: HttpRequest) => HttpRequest): (real: Ports) => Ports {
  return (real) => ({ ...real, http: { send: (request) => real.http.send(alter(request)) } });
}

/** Falsifies what commands print, as if proxroll had misread it. */
function replaceInOutput(real: Ports, text: string, replacement: string): Ports {
  const disguise = (result: CommandResult) => ({ ...result, stdout: result.stdout.replaceAll(text, replacement) });
  const run: Shell['run'] = async (host, command) => disguise(await real.shell.run(host, command));
  const runAll: Shell['runAll'] = async (host, commands) => (await real.shell.runAll(host, commands)).map(disguise);
  return { ...real, shell: { ...real.shell, run, runAll } };
}

export const plantedBugs: readonly PlantedBug[] = [
  ...plantedPromiseBugs,
  ...plantedReturnBugs,
  ...plantedScheduleBugs,
  ...plantedUpdateBugs,
  ...plantedCanaryBugs,
  ...plantedHaUpdateBugs,
  ...plantedReportBugs,
  ...plantedSelectorBugs,
  ...plantedBackupBugs,
  ...plantedSaveBugs,
  {
    invariant: 33,
    bug: 'a node on an older release is taken for a suitable migration target',
    scenario: `${threeNodeScenario}own-node: pve1\nonly: [pve2]\nnodes: { pve3: { pve: 8, memory: 256GiB, installed: { pve-qemu-kvm: 10.0.2-4 } } }`,
    ports: (real) => replaceInOutput(real, '8.4.9', '9.0.10'),
  },
  {
    invariant: 74,
    bug: 'a VM is taken to run the machine version of the older QEMU',
    scenario: 'world: three-nodes\ndue: [pve2, pve3]\nnodes: { pve3: { installed: { pve-qemu-kvm: 10.1.2-4 }, pending: [] } }',
    ports: (real) => replaceInOutput(real, 'pc-i440fx-10.1', 'pc-i440fx-10.0'),
  },
  {
    invariant: 74,
    bug: 'the uid of an HA guest is overlooked, so the HA manager picks a node before 9.3',
    scenario: `world: three-nodes
due: [pve2, pve3]
nodes: { pve2: { pending: release-9.3 }, pve3: { installed: { pve-manager: 9.3.1 }, pending: [] } }
guests: { 103: { ha: { state: started }, config: { uid: aaaabbbbccccddddeeee } } }`,
    ports: (real) => replaceInOutput(real, 'uid=', 'xid='),
  },
  {
    invariant: 32,
    bug: 'a silence counts as ended although it was never deleted',
    scenario: silenceScenario,
    ports: alterHttpRequests((request) =>
      request.method === 'DELETE' ? { ...request, method: 'GET', url: 'http://192.0.2.9:9093/api/v2/status' } : request,
    ),
  },
  {
    invariant: 32,
    bug: 'a silence lasts for years instead of being renewed',
    scenario: silenceScenario,
    ports: alterHttpRequests((request) =>
      request.body === undefined ? request : { ...request, body: request.body.replace(/"endsAt":"\d+/, '"endsAt":"2099') },
    ),
  },
  {
    invariant: 34,
    bug: 'a node is reported as drained although its guests never left',
    scenario: 'world: three-nodes\ndrain: pve2\n',
    handlers: (real) => ({
      drain: { ...real.drain, run: () => Promise.resolve(), probe: () => Promise.resolve({ yes: true }) },
      manual: {
        ...real.manual,
        run: () => Promise.reject(new PauseError('node.drained', { headline: 'drained', evidence: '', advice: '' })),
      },
    }),
  },
  {
    invariant: 34,
    bug: 'a plain resume counts as a request to undrain',
    scenario: 'world: three-nodes\ndrain: pve2\ndo: [{ when: +1h after run drained, person: resumes }]\n',
    ports: withStandingUndrainRequest,
  },
  { invariant: 30, bug: 'an "after" hook that never started counts as done', scenario: hookScenario, ports: skipHookPhase('after') },
  { invariant: 31, bug: 'a "before" hook that never started counts as consent', scenario: hookScenario, ports: skipHookPhase('before') },
  {
    invariant: 24,
    bug: 'a running VM counts as one whose guest agent answers',
    scenario: `${threeNodeScenario}guests: { 102: { storage: local, config: { agent: '1' }, inside: { answers-after: 3h } } }
config: { guests: { policy: { all: shutdown } } }`,
    ports: (real) => ({
      ...real,
      shell: {
        ...real.shell,
        run: (host, command) => real.shell.run(host, command.argv[1] === 'agent' ? { ...command, argv: ['qm', 'status', '102'] } : command),
      },
    }),
  },
  {
    invariant: 29,
    bug: 'DRBD is not detected',
    scenario:
      'world: three-nodes\nnodes: { pve2: { resync-time: 30m }, pve3: { resync-time: 30m } }\nstorages: { linstor: { type: drbd, shared: true } }',
    ports: (real) => withRewrittenOutput(real, ({ argv }, { stdout }) => (argv.includes('/proc/drbd') ? '' : stdout)),
  },
  {
    invariant: 23,
    bug: 'the guest behind the address of a storage server is not looked for',
    scenario: `${threeNodeScenario}storages: { tank: { type: nfs, served-by: 110 } }
guests: { 110: { name: truenas, on: pve2, storage: local }, 101: { storage: tank } }
config: { guests: { policy: { 110: shutdown } } }`,
    ports: (real) => withRewrittenOutput(real, ({ argv }, { stdout }) => (argv.includes('/proc/net/arp') ? '' : stdout)),
  },
  {
    invariant: 1,
    bug: 'the votes are not counted before a reboot',
    scenario: `${threeNodeScenario}do:\n  - { when: apt upgrade begins on pve2, node: pve3, does: down }`,
    handlers: blindReboot,
  },
  {
    invariant: 1,
    bug: 'nobody knows which machine casts the vote of the quorum device',
    scenario: `world: two-nodes
due: []
quorum: { qdevice: {} }
machines: { 10.99.0.250: { name: pi, pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }] } }
config: { machines: { pi: { kind: linux, host: 10.99.0.250 } } }
do:
  - { when: machines/pi/look started, node: pve2, does: down }
  - { when: machines/pi/fetch started, kill: agent, restart-after: 1h }`,
    ports: (real) =>
      withShell(real, (host, command, inner) =>
        inner
          .run(host, command)
          .then((answer) => ({ ...answer, stdout: answer.stdout.replace(/"QNetd host" ?: ?"[^"]*"/, '"QNetd host":""') })),
      ),
  },
  {
    invariant: 2,
    bug: 'a full node is taken for an empty one and rebooted',
    scenario: threeNodeScenario,
    handlers: (real) => ({ ...blindDrain(real), ...blindReboot(real) }),
  },
  {
    invariant: 2,
    bug: 'a guest is shut down where it was to be migrated',
    scenario: threeNodeScenario,
    ports: (real) =>
      withShell(real, (host, command, inner) => {
        const [, vmid = ''] = / qm migrate (\d+) /.exec(command.argv.join(' ')) ?? [];
        const end = command.argv.indexOf('qm');
        return inner.run(
          host,
          vmid === '' ? command : { ...command, argv: [command.argv[0], ...command.argv.slice(1, end), 'qm', 'shutdown', vmid] },
        );
      }),
  },
  {
    invariant: 3,
    bug: 'a node that answers is taken for one that is back',
    scenario: `world: three-nodes
due: []
nodes: { pve2: { shutdown-time: 5m, ${libraryUpdate} }, pve3: { shutdown-time: 5m, ${libraryUpdate} } }`,
    handlers: (real) => ({
      reboot: { ...real.reboot, probe: () => Promise.resolve({ yes: true }) },
      rejoin: { ...real.rejoin, probe: () => Promise.resolve({ yes: true }) },
    }),
    ports: (real) =>
      withRewrittenOutput(real, ({ argv }, { stdout }) => (argv[0] === 'systemctl' ? stdout.replace('stopping', 'running') : stdout)),
  },
  {
    invariant: 3,
    bug: 'the lock of the cluster is taken without asking whose it is',
    scenario: `${threeNodeScenario}do:\n  - { when: start, person: starts-another, node: pve3 }`,
    ports: (real) =>
      withShell(real, (host, command, inner) => {
        if (command.argv[0] === 'mkdir') return inner.run(host, command).then(() => buildSuccessResult(''));
        return inner.run(host, command);
      }),
  },
  {
    invariant: 4,
    bug: 'packages are installed on a node that was not emptied',
    scenario: threeNodeScenario,
    handlers: blindDrain,
  },
  {
    invariant: 5,
    bug: 'a reboot is ordered before the journal says so',
    scenario: threeNodeScenario,
    handlers: (real) => ({
      reboot: {
        ...real.reboot,
        remember: async (step, context) => {
          const remembered = (await real.reboot.remember?.(step, context)) ?? {};
          await scheduleUncheckedReboot(step.machine, context);
          // This waits until the scheduled reboot begins.
          await context.runtime.ports.clock.sleep(2000);
          return remembered;
        },
      },
    }),
  },
  {
    invariant: 5,
    bug: 'an append to the journal is called durable before it is written',
    scenario: threeNodeScenario,
    ports: (real) => ({
      ...real,
      store: new Proxy(real.store, {
        get: (store, key) => {
          if (key === 'append')
            return (path: string, text: string) => (text.includes('"change.made"') ? Promise.resolve() : store.append(path, text));
          const value: unknown = Reflect.get(store, key);
          return typeof value === 'function' ? (value.bind(store) as unknown) : value;
        },
      }),
    }),
  },
  {
    invariant: 6,
    bug: 'a node that came back is rebooted once more to be sure',
    scenario: threeNodeScenario,
    handlers: (real) => {
      let asked = false;
      return {
        reboot: {
          ...real.reboot,
          run: ({ machine: node }, _remembered, context) => scheduleUncheckedReboot(node, context),
          probe: async (step, remembered, context) => {
            const found = await real.reboot.probe(step, remembered, context);
            if (!found.yes || asked) return found;
            asked = true;
            return { yes: false, evidence: 'perhaps it did not', again: true };
          },
        },
      };
    },
  },
  {
    invariant: 7,
    bug: 'a node is left in HA maintenance',
    scenario: `${threeNodeScenario}guests: { 102: { ha: { state: started } } }`,
    handlers: (real) => ({
      'maintenance-off': { ...real['maintenance-off'], run: () => Promise.resolve(), probe: () => Promise.resolve({ yes: true }) },
      return: { ...real.return, run: () => Promise.resolve(), probe: () => Promise.resolve({ yes: true }) },
    }),
  },
  {
    invariant: 7,
    bug: 'noout is left set on a host',
    scenario: `${threeNodeScenario}nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }`,
    handlers: (real) => ({
      'protect-off': { ...real['protect-off'], run: () => Promise.resolve(), probe: () => Promise.resolve({ yes: true }) },
    }),
  },
  {
    invariant: 8,
    bug: 'apt is believed to have installed what was planned',
    scenario: threeNodeScenario,
    handlers: (real) => ({
      upgrade: { ...real.upgrade, run: () => Promise.resolve(), probe: () => Promise.resolve({ yes: true }) },
    }),
  },
  {
    invariant: 8,
    bug: 'the kernel that a node came back with is not looked at',
    scenario: `${threeNodeScenario}do:\n  - { when: pve2 is asked to reboot, node: pve2, does: boots-old-kernel }`,
    handlers: (real) => ({
      reboot: {
        ...real.reboot,
        probe: ({ expectedKernel: _any, ...step }, remembered, context) => real.reboot.probe(step, remembered, context),
      },
    }),
  },
  {
    invariant: 9,
    bug: 'the clock of the deadlines stands still',
    scenario: `${threeNodeScenario}config: { deadlines: { drain: 20 } }\ndo:\n  - { when: pve/pve2/drain started, guest: 102, is-locked: snapshot }`,
    ports: (real) => ({ ...real, clock: { ...real.clock, elapsed: () => 0 } }),
    hours: 2,
  },
  {
    invariant: 9,
    bug: 'the window is judged by the time at which the run began',
    scenario: `world: three-nodes
config: { windows: ['sun 04:00-04:50'], time_zone: UTC, deadlines: { reboot: 40 } }
do:
  - { when: pve3 goes down, node: pve3, returns-after: 31m }
  - { when: pve2 goes down, node: pve2, returns-after: 31m }`,
    ports: (real) => {
      const beganMs = real.clock.now();
      return { ...real, clock: { ...real.clock, now: () => beganMs } };
    },
  },
  {
    invariant: 10,
    bug: 'what a command answers is written to the log to help find bugs',
    scenario: threeNodeScenario,
    ports: (real, life) =>
      withRewrittenOutput(real, (command, { stdout }) => {
        life.say(`${command.argv.join(' ')}: ${stdout}`);
        return stdout;
      }),
  },
  {
    invariant: 10,
    bug: 'all of a config is read where a few lines were enough, and quoted when it makes no sense',
    scenario: threeNodeScenario,
    ports: (real, life) => ({
      ...real,
      shell: {
        run: (host, command) => real.shell.run(host, command),
        disconnect: (host) => real.shell.disconnect(host),
        runAll: async (host, commands) => {
          const all: ShellCommand = { argv: ['cat', '/etc/pve/nodes/pve2/qemu-server/102.conf'], deadlineMs: 10_000, effect: 'reads' };
          if (host.own) life.say(`cannot make sense of ${(await real.shell.run(host, all)).stdout}`);
          return real.shell.runAll(host, commands);
        },
      },
    }),
  },
  {
    invariant: 11,
    bug: 'guests leave as many at a time as there are',
    scenario: `${threeNodeScenario}guests: { 111: { on: pve2 }, 112: { on: pve2 }, 113: { on: pve2 } }\nconfig: { limits: { moves_at_once: 2 } }`,
    handlers: (real) => ({
      drain: withConfig(real.drain, ({ limits }) => ({ limits: { ...limits, moves_at_once: 8, moves_per_target: 8 } })),
    }),
  },
  {
    invariant: 11,
    bug: 'a node is rebooted while a person holds it',
    scenario: `${threeNodeScenario}do:\n  - { when: apt upgrade begins on pve2, person: holds, node: pve2, because: replacing a disk }`,
    handlers: (real) => ({
      reboot: {
        ...real.reboot,
        run: async ({ machine: node }, _remembered, context) => {
          await context.runtime.ports.clock.sleep(60_000);
          await scheduleUncheckedReboot(node, context);
        },
      },
    }),
  },
  {
    invariant: 11,
    bug: 'a kernel that complains is passed over',
    scenario: `${threeNodeScenario}do:\n  - { when: pve2 is asked to reboot, node: pve2, returns-with-kernel-error: 'nvme nvme0: timeout' }`,
    handlers: (real) => ({ rejoin: withConfig(real.rejoin, () => ({ kernel_errors: 'warn' })) }),
  },
  {
    invariant: 11,
    bug: 'the kernel that runs is not made the default before another is tried',
    scenario: `${threeNodeScenario}nodes: { pve2: { esps: ['5C1A-93F0'] } }\nconfig: { new_kernel: try }`,
    handlers: (real) => ({
      'try-kernel': { ...real['try-kernel'], run: () => Promise.resolve(), probe: () => Promise.resolve({ yes: true }) },
      ...blindReboot(real),
    }),
  },
  {
    invariant: 12,
    bug: 'a node that is silent in the end is taken for one without VMs, and its vote for there',
    scenario: `world: three-nodes
due: []
nodes: { pve2: { ${libraryUpdate} } }
do:
  - { when: pve/pve2/return started, node: pve2, does: down }`,
    ports: (real) => {
      const quiet = { ...real.shell, runAll: treatSilentNodeAsEmpty(real.shell) };
      return withRewrittenOutput({ ...real, shell: quiet }, ({ argv }, { stdout }) =>
        argv[0] === 'corosync-quorumtool' ? stdout.replace(/(Total votes: +)2/, '$13') : stdout.replace('"online": 0', '"online": 1'),
      );
    },
  },
  {
    invariant: 12,
    bug: 'guests that are broadcast as running are believed to, whenever their node has started',
    scenario: `world: three-nodes
due: []
nodes: { pve2: { ${libraryUpdate} }, pve3: { ${libraryUpdate} } }
guests: { 103: { on-boot: false } }
do:
  - { when: apt upgrade begins on pve2, node: pve3, does: power-cycles }`,
    ports: (real) =>
      withRewrittenOutput({ ...real, shell: { ...real.shell, runAll: fakeLongFinalUptime(real.shell) } }, ({ argv }, { stdout }) =>
        argv.includes('/etc/pve/.rrd') ? stdout.replaceAll(':stopped:', ':running:') : stdout,
      ),
  },
  {
    invariant: 13,
    bug: 'what ran in a guest at first is taken for what runs there now',
    scenario: `world: three-nodes
due: []
guests:
  110:
    { kind: lxc, name: web, on: pve1, inside: { pending: [{ name: dbus, from: 1.16.2-1, to: 1.16.2-2 }], services: [nginx.service], loses-services: [nginx.service] } }
config: { guests: { patch: { 110: { name: web, probes: false } } } }`,
    ports: (real) => withRewrittenOutput(real, repeatFirstOutput(/^(systemctl list-units|env TZ=UTC0 systemctl|ss) /)),
  },
  {
    invariant: 14,
    bug: 'nobody sees which guests serve names',
    scenario: `world: three-nodes
due: []
guests:
  109: { kind: lxc, name: web, on: pve1, inside: { pending: [{ name: dbus, from: 1.16.2-1, to: 1.16.2-2 }] } }
  110: { kind: lxc, name: dns1, on: pve1, inside: { pending: [{ name: dbus, from: 1.16.2-1, to: 1.16.2-2 }], services: [unbound.service] } }
  111: { kind: lxc, name: dns2, on: pve2, inside: { pending: [{ name: dbus, from: 1.16.2-1, to: 1.16.2-2 }], services: [unbound.service] } }
config: { guests: { patch: { 109: web, 110: dns1, 111: dns2 } } }`,
    ports: (real) => withRewrittenOutput(real, ({ argv }, { stdout }) => (argv[0] === 'ss' ? stdout.replaceAll(':53 ', ':5353 ') : stdout)),
  },
  {
    invariant: 15,
    bug: 'a backup server that works is taken for an idle one',
    scenario: buildBackupServerScenario('work: [{ task: backup, of: tank:vm/105, for: 1h }]'),
    ports: (real) =>
      withRewrittenOutput(real, ({ argv }, { stdout }) =>
        argv.includes('task') ? '[]' : argv.some((word) => word.endsWith('/active-operations')) ? '{"read":0,"write":0}' : stdout,
      ),
  },
  {
    invariant: 7,
    bug: 'a datastore that is told to open is believed to be open',
    scenario: buildBackupServerScenario('stores: { tank: "" }'),
    ports: (real) =>
      withShell(real, (host, command, inner) =>
        command.argv.includes('--delete') ? Promise.resolve(buildSuccessResult('')) : inner.run(host, command),
      ),
  },
  {
    invariant: 16,
    bug: 'nobody sees which nodes hang on a switch',
    scenario: buildNetworkScenario('type: usw', "pve1: ['74:ac:b9:00:00:02'], pve2: ['74:ac:b9:00:00:02'], pve3: ['74:ac:b9:00:00:02']"),
    ports: (real) => withRewrittenResponses(real, (path, body) => (path.endsWith('/stat/sta') ? '{"meta":{"rc":"ok"},"data":[]}' : body)),
  },
  {
    invariant: 16,
    bug: 'a device is called restarted because its controller has accepted that',
    scenario: buildNetworkScenario('type: uap, ignores-orders: 9'),
    ports: (real) => {
      let orders = 0;
      return withRewrittenResponses(real, (path, body) => {
        if (path.endsWith('/cmd/devmgr')) orders++;
        return orders === 0
          ? body
          : body.replaceAll(/"startup_timestamp":\d+/g, `"startup_timestamp":${Math.floor(real.clock.now() / 1000)}`);
      });
    },
  },
  {
    invariant: 8,
    bug: 'an exporter is believed to run with the settings that were written for it',
    scenario: buildExporterScenario('installed: { prometheus-node-exporter: 1.9.0-1+b4 }'),
    ports: (real) =>
      withShell(
        { ...real, shell: withRewrittenOutput(real, ({ argv }, { stdout }) => fakeExporterOutput(argv[0], stdout)).shell },
        (host, command, inner) => (command.argv[1] === 'restart' ? Promise.resolve(buildSuccessResult('')) : inner.run(host, command)),
      ),
  },
  {
    invariant: 8,
    bug: 'an exporter is called done because its service was told to start',
    scenario: buildExporterScenario(`files: { /etc/default/prometheus-node-exporter: "ARGS=--odd\\n" }`),
    ports: (real) =>
      withRewrittenOutput(real, ({ argv }, { stdout }) =>
        argv[0] === 'systemctl' ? stdout.replace('ActiveState=failed', 'ActiveState=active') : fakeExporterOutput(argv[0], stdout),
      ),
  },
  {
    invariant: 17,
    bug: 'a key is believed to be gone because it was told to go',
    scenario: webServerScenario,
    ports: (real) =>
      withShell(
        {
          ...real,
          shell: withRewrittenOutput(real, ({ argv }, { stdout }) => (argv.at(-1)?.endsWith('.proxroll-before') === true ? '' : stdout))
            .shell,
        },
        (host, command, inner) => (command.argv[0] === 'rm' ? Promise.resolve(buildSuccessResult('')) : inner.run(host, command)),
      ),
  },
  {
    invariant: 17,
    bug: 'a certificate comes without its key, and what lies on the disk is taken for what is shown',
    scenario: webServerScenario,
    ports: (real) => {
      let onDisk = '';
      const seen = withRewrittenOutput(real, ({ argv }, { stdout }) => {
        if (argv.at(-1) === '/etc/nginx/web.crt' && stdout !== '') onDisk = stdout;
        return stdout;
      });
      const ports = withShell({ ...real, shell: seen.shell }, (host, command, inner) => {
        const { argv } = command;
        if (argv[2] === installKeyPairScript)
          return inner.run(host, { ...command, argv: [...argv.slice(0, 5), ...argv.slice(-3)] as unknown as Argv });
        return argv.includes('reload') ? Promise.resolve(buildSuccessResult('')) : inner.run(host, command);
      });
      return { ...ports, net: { ...real.net, fetchCertificateChain: () => Promise.resolve(onDisk) } };
    },
  },
  {
    invariant: 18,
    bug: 'a guest that is shut down for the reboot is down for the upgrade as well',
    scenario: `${threeNodeScenario}config: { guests: { policy: { '102': shutdown } } }`,
    handlers: (real) => ({
      drain: {
        ...real.drain,
        run: ({ sparesStopped: _spared, ...step }, remembered, context) => real.drain.run(step, remembered, context),
      },
    }),
  },
  {
    invariant: 20,
    bug: 'nobody looks before a reboot whether the node would come back',
    scenario: `${threeNodeScenario}do:\n  - { when: apt upgrade begins on pve2, node: pve2, does: loses-a-disk-of-its-fstab }`,
    ports: (real) => withRewrittenOutput(real, ({ argv }, { stdout }) => (argv.includes('--fstab') ? '' : stdout)),
  },
  {
    invariant: 22,
    bug: 'the time in which the run was interrupted does not count towards the age of a snapshot',
    scenario: `world: three-nodes
due: []
guests:
  120:
    { kind: lxc, name: mail, on: pve3, inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }], loses-services: [cron.service] } }
config: { guests: { patch: { 120: { name: mail, snapshot: true } } } }
do:
  - { when: guests/ct 120 (mail)/upgrade done, kill: agent, restart-after: 1h }`,
    ports: (real) => {
      const { clock } = real;
      const hiddenMs = clock.elapsed() > 3_600_000 ? 3_600_000 : 0;
      const uptime = () => ({ bootId: 'planted', uptimeMs: clock.elapsed() - hiddenMs });
      return { ...real, clock: { ...clock, now: () => clock.now() - hiddenMs, uptime } };
    },
  },
  {
    invariant: 19,
    bug: 'containers without a restart policy are taken for some that come back',
    scenario: `world: three-nodes
due: []
guests:
  110:
    { kind: lxc, name: ci, on: pve1, inside: { pending: [{ name: dbus, from: 1.16.2-1, to: 1.16.2-2 }], containers: [registry, job], started-by-hand: [job] } }
config: { guests: { patch: { 110: { name: ci, snapshot: true } } } }`,
    ports: (real) =>
      withRewrittenOutput(real, ({ argv }, { stdout }) =>
        argv[0] === 'docker' && argv[1] === 'inspect' ? stdout.replaceAll(' no ', ' always ') : stdout,
      ),
  },
  {
    invariant: 7,
    bug: 'a guest that still runs when its tool gives up is taken for one that runs for good',
    scenario: `world: three-nodes
due: []
guests:
  120: { name: web, on: pve3, shutdown-time: 4m, config: { agent: '1' }, inside: { pending: [{ name: dbus, from: 1.16.2-1, to: 1.16.2-2 }] } }
  121: { name: mail, on: pve2, shutdown-time: 170s, config: { agent: '1' }, inside: { pending: [{ name: dbus, from: 1.16.2-1, to: 1.16.2-2 }] } }
config: { limits: { guests_at_once: 1 }, guests: { patch: { 120: web, 121: mail } } }`,
    ports: (real) => {
      // The changed error suggests that the guest never received the shutdown request.
      const rewrite = (text: string) => text.replace('VM quit/powerdown failed - got timeout', 'VM is locked (backup)');
      return withRewrittenOutput(real, (_command, { stdout }) => rewrite(stdout));
    },
  },
  {
    invariant: 21,
    bug: 'the newest plan is taken for an approved one',
    scenario: `${threeNodeScenario}trigger: timer\nconfig: { timer: approved-plans }`,
    ports: withNewestPlanApproved,
  },
  {
    invariant: 36,
    bug: 'an approval is taken to cover a further restart',
    scenario: `${threeNodeScenario}trigger: timer
approved: stored
config: { timer: approved-plans }
do:
  - { when: start, person: starts-backup, guest: 102, takes: 10m }
  - { when: +5m after start, guest: 130, appears-on: pve2, kind: lxc }`,
    ports: withNewestPlanApproved,
  },
  {
    invariant: 21,
    bug: 'the timer does not see the hold of the cluster',
    scenario: `${threeNodeScenario}trigger: timer\nnodes: { pve1: { files: { /etc/proxroll/maintenance: new switches } } }`,
    ports: (real) =>
      withShell(real, (host, command, inner) =>
        command.argv.includes('/etc/proxroll/maintenance')
          ? inner.run(host, { ...command, argv: command.argv.map((word) => word.replace('/maintenance', '/none')) as unknown as Argv })
          : inner.run(host, command),
      ),
  },
  {
    invariant: 25,
    bug: 'a resumed run restarts Ceph daemons without checking their processes',
    scenario: `${outdatedOsdsScenario}do: [{ when: osd.3 is restarted, kill: agent, restart-after: 60s }]`,
    handlers: (real) => ({
      'restart-ceph': {
        ...real['restart-ceph'],
        run: ({ machine: node, daemons }, _remembered, context) => controlCephUnits(getHostShell(context, node), 'restart', daemons),
      },
    }),
  },
  {
    invariant: 26,
    bug: 'Ceph daemons are believed to have restarted',
    scenario: outdatedOsdsScenario,
    handlers: (real) => ({
      'restart-ceph': { ...real['restart-ceph'], run: () => Promise.resolve(), probe: () => Promise.resolve({ yes: true }) },
    }),
  },
  {
    invariant: 27,
    bug: 'OSDs are restarted without asking Ceph',
    scenario: `world: three-nodes\ndue: []\n${cephNodes}ceph: { outdated: [osd.2, osd.3] }
do: [{ when: pve/pve2/restart-osds started, node: pve3, does: down }]`,
    handlers: (real) => ({
      'restart-ceph': {
        ...real['restart-ceph'],
        dependencies: () => Promise.resolve([]),
        // The other node must have failed long enough ago for Ceph to know.
        run: async (step, remembered, context) => {
          await context.runtime.ports.clock.sleep(30_000, context.stop);
          return real['restart-ceph'].run(step, remembered, context);
        },
      },
    }),
  },
  {
    invariant: 28,
    bug: 'OSDs stay stopped after their node has refused to reboot',
    scenario: `${threeNodeScenario}${cephNodes}do: [{ when: start, node: pve2, does: blocks-its-reboot }]`,
    handlers: (real) => ({
      'start-osds': { ...real['start-osds'], run: () => Promise.resolve(), probe: () => Promise.resolve({ yes: true }) },
    }),
  },
];

function buildExporterScenario(more: string): string {
  return `world: three-nodes
due: []
machines: { 192.0.2.5: { name: nas, ${more} } }
config:
  machines: { nas: { kind: linux, host: 192.0.2.5 } }
  exporters: { node: { on: [nas], listen: 192.0.2.0/24 } }`;
}

/** Returns the output that the program would print if the exporter ran with the intended settings. */
function fakeExporterOutput(program: string, stdout: string): string {
  if (program === 'ps') return '/usr/bin/prometheus-node-exporter --web.listen-address=192.0.2.5:9100\n';
  if (program === 'timeout') return 'HTTP/1.0 200 OK\r\nnode_exporter_build_info{} 1\n';
  if (program !== 'ss') return stdout;
  return 'LISTEN 0      4096   192.0.2.5:9100 0.0.0.0:* users:(("prometheus-node",pid=700,fd=3))\n';
}

function buildNetworkScenario(device: string, cables = ''): string {
  const mac = '74:ac:b9:00:00:02';
  return `world: three-nodes
due: []
controllers:
  192.0.2.1: { devices: { '${mac}': { ${device} } }, cables: { ${cables} } }
config:
  machines: { network: { kind: unifi, host: 192.0.2.1, key: { env: KEY }, action: restart, devices: { '${mac}': core } } }`;
}

function buildBackupServerScenario(more: string): string {
  const pending = 'pending: [{ name: proxmox-kernel-6.17.4-1-pve-signed, to: 6.17.4-1 }]';
  const services = 'services: [proxmox-backup.service, proxmox-backup-proxy.service]';
  return `world: three-nodes
due: []
guests:
  101: { name: pbs, on: pve2, config: { agent: '1' }, inside: { product: pbs, ${pending}, ${services}, ${more.replace('tank:vm/105', "'tank:vm/105'")} } }
config: { machines: { backup: { kind: pbs, vmid: 101, name: pbs } } }`;
}

/** Wraps a step handler so that it uses a different configuration from the rest of the run. */
function withConfig<S extends Step, R extends StepCrashRecoveryData>(
  real: StepHandler<S, R>,
  other: (config: Config) => Partial<Config>,
): StepHandler<S, R> {
  const so = (context: RunContext): RunContext => ({
    ...context,
    runtime: { ...context.runtime, config: { ...context.runtime.config, ...other(context.runtime.config) } },
  });
  return {
    ...real,
    run: (step, remembered, context) => real.run(step, remembered, so(context)),
    probe: (step, remembered, context) => real.probe(step, remembered, so(context)),
  };
}

/** Only the final verification of a run lists the processes of VMs. */
function isFinalVerification(commands: readonly ShellCommand[]): boolean {
  return commands.some(({ argv }) => argv.includes('/run/qemu-server'));
}

/** Makes a node that does not report its VMs appear to run none. */
function treatSilentNodeAsEmpty({ runAll }: Shell): Shell['runAll'] {
  // The verdict on a patched node would notice the silence too, so it gets the node's last answers.
  const lastAnswers = new Map<string, CommandResult>();
  return async (host, commands) => {
    const keys = commands.map(({ argv }) => `${host.name} ${argv.join(' ')}`);
    try {
      const answers = await runAll(host, commands);
      answers.forEach((answer, at) => lastAnswers.set(keys[at] ?? '', answer));
      return answers;
    } catch (error) {
      if (isFinalVerification(commands)) return commands.map(() => buildSuccessResult(''));
      if (!commands.some(({ argv }) => argv.includes('--dmesg') || argv[0] === 'pvesm')) throw error;
      return keys.map((key) => lastAnswers.get(key) ?? buildSuccessResult(''));
    }
  };
}

/** Fakes a long uptime in the final verification, which hides that a node has rebooted since it was patched. */
function fakeLongFinalUptime({ runAll }: Shell): Shell['runAll'] {
  return async (host, commands) => {
    const answers = await runAll(host, commands);
    if (!isFinalVerification(commands)) return answers;
    return answers.map((answer, at) =>
      commands[at]?.argv.join(' ').includes('/proc/uptime') === true
        ? buildSuccessResult(answer.stdout.replace(/^.*$/m, '9000000.00 9000000.00'))
        : answer,
    );
  };
}

function buildSuccessResult(stdout: string): CommandResult {
  return { exitCode: 0, stdout, stderr: '', tookMs: 0 };
}

/** Makes each matching command repeat its first output forever. */
function repeatFirstOutput(of: RegExp): (command: ShellCommand, answer: CommandResult) => string {
  const output = new Map<string, string>();
  return ({ argv }, { stdout }) => {
    const words = argv.join(' ');
    if (!of.test(words)) return stdout;
    const first = output.get(words) ?? stdout;
    output.set(words, first);
    return first;
  };
}

function withStandingUndrainRequest(real: Ports): Ports {
  const read = async (path: string): Promise<string | undefined> =>
    path === 'undrain' && (await real.store.list('runs')).length > 0 ? 'pve2\n' : real.store.read(path);
  const store = new Proxy(real.store, {
    get: (target, key: keyof Ports['store']) => (key === 'read' ? read : target[key].bind(target)),
  });
  return { ...real, store };
}

function withNewestPlanApproved(real: Ports): Ports {
  const read = async (path: string): Promise<string | undefined> => {
    if (path !== 'approved.json') return real.store.read(path);
    const [, digest] = /-(\w+)\.json$/.exec((await real.store.list('plans')).at(-1) ?? '') ?? [];
    return JSON.stringify({ digest, atMs: 0 });
  };
  const store = new Proxy(real.store, {
    get: (target, key: keyof Ports['store']) => (key === 'read' ? read : target[key].bind(target)),
  });
  return { ...real, store };
}
