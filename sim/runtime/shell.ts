/**
 * The `Shell` of one agent in a simulated cluster. Each call takes as long as it would on a real host, and a node that is off,
 * frozen or disconnected fails in the same way. When the agent is killed its calls never settle, so no `catch` or `finally`
 * runs.
 */
import { limitConcurrentGuestCommands, limitConcurrentPerlTools } from '../../src/ports/command-limits.ts';
import {
  getBatchDeadlineMs,
  ShellError,
  type CommandResult,
  type ShellCommand,
  type Host,
  type Shell,
  type ShellErrorKind,
  type GuestExecRoute,
} from '../../src/ports/shell.ts';
import { getCommandLatencyMs } from './latency.ts';
import type { SimNode } from '../hosts/node.ts';
import type { World } from '../world/world.ts';
import { createSandboxAwareShell } from '../../src/clients/linux/systemd/sandbox.ts';
import { findSandboxRefusal } from './sandbox.ts';

/** One call to the shell port. `runAll` is a single call with several commands. */
export interface ShellCall {
  /** The position of the call in this shell, counted from 1. */
  readonly index: number;
  readonly host: string;
  /** True if the call runs on the agent's own node, where no connection can fail. */
  readonly own: boolean;
  readonly commands: readonly ShellCommand[];
}

/** The outcome that a hook forces on a call instead of the normal one. */
export type ShellHookVerdict =
  | { readonly do: 'fail'; readonly kind: ShellErrorKind; readonly detail: string }
  | { readonly do: 'answer'; readonly answers: readonly Omit<CommandResult, 'tookMs'>[] }
  | { readonly do: 'slow'; readonly factor: number }
  | { readonly do: 'never' };

export interface ShellHooks {
  /** Runs before the call takes effect. */
  before?(call: ShellCall): ShellHookVerdict | undefined;
  /** Runs after the call has taken effect, but before the agent sees the result. */
  after?(call: ShellCall, answers: readonly CommandResult[]): ShellHookVerdict | undefined;
}

export interface SimShellOptions {
  readonly ownNode: string;
  /** The hooks are consulted in this order for every call, and the first verdict wins. */
  readonly hooks?: readonly ShellHooks[];
  readonly getSshPort?: (node: string) => number;
}

export interface SimShell extends Shell {
  readonly calls: number;
  /** Marks the agent as dead, so that no pending call ever settles. */
  kill(): void;
}

/** SSH keepalives close a silent connection after this long. */
const keepaliveMs = 60_000;

export function createSimShell(world: World, { ownNode, hooks = [], getSshPort = () => 22 }: SimShellOptions): SimShell {
  let calls = 0;
  let dead = false;
  const own = world.node(ownNode);

  function call(host: Host, commands: readonly ShellCommand[]): Promise<readonly CommandResult[]> {
    return new Promise((resolve, reject) => {
      // The local node is reachable under any name, because it has a placeholder name until its real one is known.
      const { through, ssh } = host;
      const { own: isOwn, name } = through?.node ?? host;
      const outside = through === undefined && ssh !== undefined ? world.machines.at(ssh.address) : undefined;
      const node = outside ?? (isOwn ? own : world.findNode(name));
      const hostName = through === undefined ? (node?.name ?? name) : host.name;
      const shellCall: ShellCall = { index: ++calls, host: hostName, own: node === own, commands };
      const deadlineMs = getBatchDeadlineMs(commands);
      let open = true;
      const startedMs = world.timers.now();

      const settle = (action: () => void): void => {
        if (dead || !open) return;
        open = false;
        cancelTimeout();
        world.onNodeDown.delete(handleNodeDown);
        action();
      };
      const fail = (kind: ShellErrorKind, detail: string, isSudoRefusal = false): void =>
        settle(() => reject(createShellFailure(kind, host.name, commands[0]?.argv ?? ['true'], detail, { isSudoRefusal })));
      /** The real guest shell reports an unreachable node as the cause of the guest's failure, so the simulator does too. */
      const failInTransit = (kind: ShellErrorKind, detail: string, isSudoRefusal = false): void => {
        if (through === undefined || ssh !== undefined) return fail(kind, detail, isSudoRefusal);
        const argv = commands[0]?.argv ?? ['true'];
        settle(() =>
          reject(
            createShellFailure(kind, host.name, argv, `on ${name}: ${detail}`, { cause: createShellFailure(kind, name, argv, detail) }),
          ),
        );
      };
      const cancelTimeout = world.timers.after(deadlineMs, () =>
        failInTransit('no-answer', `no answer within ${Math.round(deadlineMs / 1000)} s`),
      );
      const handleNodeDown = (name: string): void => {
        // On a clean shutdown sshd closes the connection. After a power failure only the keepalive notices.
        if (name === node?.name && node !== own)
          world.timers.after(node?.joined === true ? keepaliveMs : 100, () => failInTransit('no-answer', 'the connection broke'));
      };
      const applyVerdict = (verdict: ShellHookVerdict | undefined): boolean => {
        if (verdict?.do === 'fail') fail(verdict.kind, verdict.detail);
        if (verdict?.do === 'answer')
          settle(() => resolve(verdict.answers.map((answer) => ({ ...answer, tookMs: world.timers.now() - startedMs }))));
        return verdict !== undefined && verdict.do !== 'slow';
      };
      const finish = (answers: readonly CommandResult[]): void => {
        if (dead || !open) return;
        const verdict = consultHooks(hooks, (hook) => hook.after?.(shellCall, answers));
        if (!dead && !applyVerdict(verdict)) settle(() => resolve(answers));
      };

      const verdict = consultHooks(hooks, (hook) => hook.before?.(shellCall));
      if (dead || applyVerdict(verdict)) return;
      const factor = verdict?.do === 'slow' ? verdict.factor : 1;
      if (ssh?.device !== undefined) {
        const answers = commands.map(({ argv }) =>
          world.controllers.map((shellCall) => shellCall.runDeviceCommand(ssh.address, argv)).find((answer) => answer !== undefined),
        );
        const printed = answers.flatMap((answer) => (answer === undefined ? [] : [{ ...answer, tookMs: world.latencies.sshMs }]));
        const isConnected = printed.length === commands.length;
        const { sshMs, unreachableMs } = world.latencies;
        world.timers.after(isConnected ? sshMs : unreachableMs, () =>
          isConnected ? finish(printed) : fail('unreachable', `connect to ${ssh.address} port 22: no route to host`),
        );
        return;
      }
      const refused = findConnectionFailure(world, own, node, getSshPort);
      if (refused !== undefined) {
        world.timers.after(refused.afterMs, () => failInTransit(refused.kind, refused.detail, refused.isSudoRefusal));
        return;
      }
      if (node === undefined) return;
      world.onNodeDown.add(handleNodeDown);
      const entryMs = world.latencies.guestEntryMs ?? world.latencies.qmMs;
      const costs = commands.map(
        ({ argv }, index) => getCommandLatencyMs(world, argv) + (through !== undefined && index === 0 ? entryMs : 0),
      );
      const travelMs = node === own ? 0 : world.latencies.sshMs;
      const allMs = world.around('calls', (travelMs + costs.reduce((sum, ms) => sum + ms, 0)) * factor);
      // Half of the latency passes before the effect and half after it, so a call can be lost in either direction.
      world.timers.after(allMs / 2, () => {
        if (dead || !world.reaches(own, node)) return;
        const machine = through === undefined ? node : enterGuest(world, node, through, host.ssh);
        if (typeof machine === 'string') return fail('unreachable', machine);
        void executeCommands(world, machine, commands, costs, isConfinedBySelinux(machine, host), machine === own).then((answers) => {
          if (!world.reaches(own, node) && node !== own) return;
          world.timers.after(allMs / 2, () => finish(answers));
        });
      });
    });
  }

  // The concurrency limits of the real shell apply here too, so that discovery takes equally long.
  const all: Shell = {
    async run(host, command) {
      const [answer] = await call(host, [command]);
      if (answer === undefined) throw new Error(`no answer to ${command.argv.join(' ')}`);
      return answer;
    },
    runAll: (host, commands) => call(host, commands),
    disconnect: () => Promise.resolve(),
  };
  // Like SSH, the transient unit around a local command is not simulated, except where the sandbox would refuse that command.
  const sandboxAware = createSandboxAwareShell(all);
  const run: Shell['run'] = (host, command) =>
    (host.own && findSandboxRefusal(command.argv) !== undefined ? sandboxAware : all).run(host, command);
  const shell = limitConcurrentGuestCommands(limitConcurrentPerlTools({ ...all, run }));

  return {
    ...shell,
    get calls() {
      return calls;
    },
    kill() {
      dead = true;
    },
  };
}

/**
 * Creates the error without a stack trace. The trace would only show the simulator's queue, and it is expensive when a
 * rebooting node is polled a hundred times.
 */
function createShellFailure(...what: ConstructorParameters<typeof ShellError>): ShellError {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return new ShellError(...what);
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

function consultHooks(
  hooks: readonly ShellHooks[],
  consult: (hook: ShellHooks) => ShellHookVerdict | undefined,
): ShellHookVerdict | undefined {
  for (const hook of hooks) {
    const verdict = consult(hook);
    if (verdict !== undefined) return verdict;
  }
  return undefined;
}

/** Returns the error that `pct` or `qm` prints if the guest cannot be entered from this node. */
export function explainGuestUnreachable(
  world: World,
  node: string,
  { kind, vmid }: Omit<GuestExecRoute, 'node'>,
  ssh?: Host['ssh'],
): string | undefined {
  const guest = world.guests.find(vmid);
  if (guest?.node !== node || guest.kind !== kind)
    return `Configuration file 'nodes/${node}/${kind === 'lxc' ? 'lxc' : 'qemu-server'}/${vmid}.conf' does not exist`;
  if (!guest.up) return kind === 'lxc' ? `container '${vmid}' not running!` : `VM ${vmid} is not running`;
  if (kind === 'qemu' && ssh === undefined && !/(^|,|=)1/.test(guest.configLines['agent'] ?? '')) return 'No QEMU guest agent configured';
  return undefined;
}

function enterGuest(world: World, node: SimNode, through: GuestExecRoute, ssh: Host['ssh']): SimNode | string {
  const { kind, vmid } = through;
  const noAccessMessage = kind === 'lxc' ? `lxc-attach: ${vmid}: no shell in it` : 'QEMU guest agent is not running';
  const guest = world.guests.find(vmid);
  // The guest agent is one of the first services to stop.
  const isEnding = kind === 'qemu' && ssh === undefined && guest?.inside?.power === 'stopping';
  const isBooting = world.timers.now() - (guest?.startedAtMs ?? 0) < (guest?.spec.inside?.answersAfterMs ?? 0);
  return (
    explainGuestUnreachable(world, node.name, through, ssh) ??
    (guest?.hangs === true || isBooting || isEnding ? undefined : guest?.inside) ??
    noAccessMessage
  );
}

/** SELinux prevents processes started by the guest agent from managing packages (seen on Fedora and Rocky Linux). */
function isConfinedBySelinux({ system }: SimNode, { through, ssh }: Host): boolean {
  return system === 'fedora' && through?.kind === 'qemu' && ssh === undefined;
}

async function executeCommands(
  world: World,
  node: SimNode,
  commands: readonly ShellCommand[],
  costs: readonly number[],
  confined: boolean,
  sandboxed: boolean,
): Promise<readonly CommandResult[]> {
  const cached = world.replayer?.({ atMs: world.timers.now(), host: node.name, commands });
  if (cached !== undefined && 'answers' in cached) return cached.answers;
  const answers: CommandResult[] = [];
  let isSynchronous = true;
  for (const [index, { argv, stdin, isOptional, deadlineMs }] of commands.entries()) {
    const startedMs = world.timers.now();
    if (confined && /^(dnf|rpm)$/.test(argv[0])) {
      answers.push({
        exitCode: 126,
        stdout: '',
        stderr: `sh: line 1: /usr/bin/${argv[0]}: Permission denied\n`,
        tookMs: costs[index] ?? 0,
      });
      continue;
    }
    const refusal = sandboxed ? findSandboxRefusal(argv) : undefined;
    if (refusal !== undefined) {
      answers.push({ ...refusal, tookMs: costs[index] ?? 0 });
      continue;
    }
    const result = world.start(node, argv, stdin);
    if (result instanceof Promise) isSynchronous = false;
    const ended = result instanceof Promise ? await (isOptional === true ? killAtDeadline(world, result, deadlineMs) : result) : result;
    answers.push({ ...ended, tookMs: world.timers.now() - startedMs + (costs[index] ?? 0) });
  }
  if (isSynchronous) cached?.keep(answers);
  return answers;
}

type Ending = Omit<CommandResult, 'tookMs'>;

function killAtDeadline(world: World, result: Promise<Ending>, deadlineMs: number): Promise<Ending> {
  return new Promise((resolve, reject) => {
    const cancel = world.timers.after(deadlineMs, () =>
      resolve({ exitCode: 137, stdout: '', stderr: '', failure: 'the command was killed by SIGKILL' }),
    );
    result.then(resolve, reject).finally(cancel);
  });
}

interface ConnectionFailure {
  readonly kind: ShellErrorKind;
  readonly detail: string;
  readonly afterMs: number;
  readonly isSudoRefusal?: true;
}

/** Returns why a connection fails and how long that takes. A frozen host accepts the connection, so the call times out instead. */
function findConnectionFailure(
  world: World,
  own: SimNode,
  node: SimNode | undefined,
  getSshPort: (node: string) => number,
): ConnectionFailure | undefined {
  if (node === undefined) return { kind: 'unreachable', detail: 'no such host', afterMs: world.latencies.localMs };
  if (node === own) return undefined;
  const { sshMs, unreachableMs } = world.latencies;
  if (node.power === 'off' || node.cut || own.cut)
    return { kind: 'unreachable', detail: `connect to ${node.address} port 22: no route to host`, afterMs: unreachableMs };
  if (node.spec.sshPort !== undefined && node.spec.sshPort !== getSshPort(node.name))
    return { kind: 'unreachable', detail: `SSH connection to ${node.address}:${getSshPort(node.name)} refused`, afterMs: sshMs };
  if (node.hung) return undefined;
  if (node.login === 'host-key') return { kind: 'host-key', detail: 'the host key is not the one the cluster knows', afterMs: sshMs };
  if (node.login === 'no-sudo') return { kind: 'login', detail: 'sudo: a password is required', afterMs: sshMs, isSudoRefusal: true };
  // authorized_keys is stored on pmxcfs, so nobody can log in while pmxcfs is not mounted.
  if (node.login === 'refused' || (!node.isPlain && !world.pmxcfs.mounted(node)))
    return { kind: 'login', detail: 'permission denied (publickey,password)', afterMs: sshMs };
  return undefined;
}
