/**
 * The `Shell` of one agent in a simulated cluster. Each call costs what it costs on real hosts; a node that is dark, frozen
 * or cut off answers as such nodes do; and when the agent is killed, its calls never settle: no `catch`, no `finally`.
 */
import { limitConcurrentGuestCommands, limitConcurrentPvesh } from '../../src/ports/semaphore.ts';
import {
  ShellError,
  type CommandResult,
  type ShellCommand,
  type Host,
  type Shell,
  type ShellErrorKind,
  type GuestAccess,
} from '../../src/ports/shell.ts';
import { getCommandLatencyMs } from './latency.ts';
import type { SimNode } from '../hosts/node.ts';
import type { World } from '../world/world.ts';

/** One call across the port. `runAll` is one call with several commands. */
export interface ShellCall {
  /** Counted from 1 in every shell. */
  readonly index: number;
  readonly host: string;
  /** On the agent's own node, where no connection can fail. */
  readonly own: boolean;
  readonly commands: readonly ShellCommand[];
}

/** What a hook wants instead of the usual course. */
export type ShellHookVerdict =
  | { readonly do: 'fail'; readonly kind: ShellErrorKind; readonly detail: string }
  | { readonly do: 'answer'; readonly answers: readonly Omit<CommandResult, 'tookMs'>[] }
  | { readonly do: 'slow'; readonly factor: number }
  | { readonly do: 'never' };

export interface ShellHooks {
  /** Before the call takes effect. */
  before?(call: ShellCall): ShellHookVerdict | undefined;
  /** After it took effect and before the agent learns of it. */
  after?(call: ShellCall, answers: readonly CommandResult[]): ShellHookVerdict | undefined;
}

export interface SimShellOptions {
  readonly ownNode: string;
  /** Asked in this order for every call; the first verdict counts. */
  readonly hooks?: readonly ShellHooks[];
}

export interface SimShell extends Shell {
  readonly calls: number;
  /** The agent is dead: nothing settles any more. */
  kill(): void;
}

/** A connection that went silent is given up by its keepalive after so long. */
const keepaliveMs = 60_000;

export function createSimShell(world: World, { ownNode, hooks = [] }: SimShellOptions): SimShell {
  let calls = 0;
  let dead = false;
  const own = world.node(ownNode);

  function call(host: Host, commands: readonly ShellCommand[]): Promise<readonly CommandResult[]> {
    return new Promise((resolve, reject) => {
      // The own node is reached whatever it is called: before its name is known it has another.
      const { through, ssh } = host;
      const { own: isOwn, name } = through?.node ?? host;
      const outside = through === undefined && ssh !== undefined ? world.machines.at(ssh.address) : undefined;
      const node = outside ?? (isOwn ? own : world.findNode(name));
      const called = through === undefined ? (node?.name ?? name) : host.name;
      const one: ShellCall = { index: ++calls, host: called, own: node === own, commands };
      const deadlineMs = commands.reduce((longest, { deadlineMs: ms }) => Math.max(longest, ms), 0);
      let open = true;
      const startedMs = world.timers.now();

      const settle = (act: () => void): void => {
        if (dead || !open) return;
        open = false;
        overdue();
        world.onNodeDown.delete(wentDark);
        act();
      };
      const fail = (kind: ShellErrorKind, detail: string): void =>
        settle(() => reject(createShellFailure(kind, host.name, commands[0]?.argv ?? ['true'], detail)));
      /** The guest was not reached, which the real shell tells by the cause (`guest-shell.ts`). */
      const failOnWay = (kind: ShellErrorKind, detail: string): void => {
        if (through === undefined || ssh !== undefined) return fail(kind, detail);
        const argv = commands[0]?.argv ?? ['true'];
        settle(() =>
          reject(
            createShellFailure(kind, host.name, argv, `on ${name}: ${detail}`, { cause: createShellFailure(kind, name, argv, detail) }),
          ),
        );
      };
      const overdue = world.timers.after(deadlineMs, () => failOnWay('no-answer', `no answer within ${Math.round(deadlineMs / 1000)} s`));
      const wentDark = (name: string): void => {
        // In good order sshd says goodbye; after a power cut only silence tells.
        if (name === node?.name && node !== own)
          world.timers.after(node?.joined === true ? keepaliveMs : 100, () => failOnWay('no-answer', 'the connection broke'));
      };
      const obey = (verdict: ShellHookVerdict | undefined): boolean => {
        if (verdict?.do === 'fail') fail(verdict.kind, verdict.detail);
        if (verdict?.do === 'answer')
          settle(() => resolve(verdict.answers.map((answer) => ({ ...answer, tookMs: world.timers.now() - startedMs }))));
        return verdict !== undefined && verdict.do !== 'slow';
      };
      const finish = (answers: readonly CommandResult[]): void => {
        if (dead || !open) return;
        const verdict = consultHooks(hooks, (hook) => hook.after?.(one, answers));
        if (!dead && !obey(verdict)) settle(() => resolve(answers));
      };

      const verdict = consultHooks(hooks, (hook) => hook.before?.(one));
      if (dead || obey(verdict)) return;
      const factor = verdict?.do === 'slow' ? verdict.factor : 1;
      if (ssh?.device !== undefined) {
        const answers = commands.map(({ argv }) =>
          world.controllers.map((one) => one.typed(ssh.address, argv)).find((answer) => answer !== undefined),
        );
        const printed = answers.flatMap((answer) => (answer === undefined ? [] : [{ ...answer, tookMs: world.latencies.sshMs }]));
        const isIn = printed.length === commands.length;
        const { sshMs, unreachableMs } = world.latencies;
        world.timers.after(isIn ? sshMs : unreachableMs, () =>
          isIn ? finish(printed) : fail('unreachable', `connect to ${ssh.address} port 22: no route to host`),
        );
        return;
      }
      const refused = findConnectionFailure(world, own, node);
      if (refused !== undefined) {
        world.timers.after(refused.afterMs, () => failOnWay(refused.kind, refused.detail));
        return;
      }
      if (node === undefined) return;
      world.onNodeDown.add(wentDark);
      const costs = commands.map(
        ({ argv }, at) => getCommandLatencyMs(world, argv) + (through !== undefined && at === 0 ? world.latencies.qmMs : 0),
      );
      const travelMs = node === own ? 0 : world.latencies.sshMs;
      const allMs = world.around('calls', (travelMs + costs.reduce((sum, ms) => sum + ms, 0)) * factor);
      // Half of the cost before the effect and half after it: a call can be lost on either way.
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

  // As the real shell has it, so that a look takes as long.
  const all: Shell = {
    async run(host, command) {
      const [answer] = await call(host, [command]);
      if (answer === undefined) throw new Error(`no answer to ${command.argv.join(' ')}`);
      return answer;
    },
    runAll: (host, commands) => call(host, commands),
    disconnect: () => Promise.resolve(),
  };
  const shell = limitConcurrentGuestCommands(limitConcurrentPvesh(all));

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

/** Without a stack, which would show the simulator's queue and costs more than the call: a node that reboots is asked a hundred times. */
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
  question: (hook: ShellHooks) => ShellHookVerdict | undefined,
): ShellHookVerdict | undefined {
  for (const hook of hooks) {
    const verdict = question(hook);
    if (verdict !== undefined) return verdict;
  }
  return undefined;
}

/** @returns why nobody gets into the guest through this node, in the words of `pct` and `qm` */
export function explainGuestUnreachable(
  world: World,
  node: string,
  { kind, vmid }: Omit<GuestAccess, 'node'>,
  ssh?: Host['ssh'],
): string | undefined {
  const guest = world.guests.find(vmid);
  if (guest?.node !== node || guest.kind !== kind)
    return `Configuration file 'nodes/${node}/${kind === 'lxc' ? 'lxc' : 'qemu-server'}/${vmid}.conf' does not exist`;
  if (!guest.up) return kind === 'lxc' ? `container '${vmid}' not running!` : `VM ${vmid} is not running`;
  if (kind === 'qemu' && ssh === undefined && !/(^|,|=)1/.test(guest.configLines['agent'] ?? '')) return 'No QEMU guest agent configured';
  return undefined;
}

function enterGuest(world: World, node: SimNode, through: GuestAccess, ssh: Host['ssh']): SimNode | string {
  const { kind, vmid } = through;
  const nobody = kind === 'lxc' ? `lxc-attach: ${vmid}: no shell in it` : 'QEMU guest agent is not running';
  const guest = world.guests.find(vmid);
  // The agent is among the first services to end.
  const isEnding = kind === 'qemu' && ssh === undefined && guest?.inside?.power === 'stopping';
  const isBooting = world.timers.now() - (guest?.startedAtMs ?? 0) < (guest?.spec.inside?.answersAfterMs ?? 0);
  return (
    explainGuestUnreachable(world, node.name, through, ssh) ??
    (guest?.hangs === true || isBooting || isEnding ? undefined : guest?.inside) ??
    nobody
  );
}

/** SELinux keeps packages from what the guest agent starts (seen on Fedora and Rocky Linux). */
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
  const told = world.beginning?.({ atMs: world.timers.now(), host: node.name, commands });
  if (told !== undefined && 'answers' in told) return told.answers;
  const answers: CommandResult[] = [];
  let atOnce = true;
  for (const [at, { argv, stdin }] of commands.entries()) {
    const startedMs = world.timers.now();
    if (confined && /^(dnf|rpm)$/.test(argv[0])) {
      answers.push({ exitCode: 126, stdout: '', stderr: `sh: line 1: /usr/bin/${argv[0]}: Permission denied\n`, tookMs: costs[at] ?? 0 });
      continue;
    }
    // proxroll.service has neither CAP_SYS_BOOT nor the system calls of @reboot (seen with systemd 257).
    if (sandboxed && argv[0] === 'kexec') {
      answers.push({ exitCode: 255, stdout: '', stderr: 'kexec_file_load failed: Operation not permitted\n', tookMs: costs[at] ?? 0 });
      continue;
    }
    const result = world.start(node, argv, stdin);
    if (result instanceof Promise) atOnce = false;
    const { exitCode, stdout, stderr } = result instanceof Promise ? await result : result;
    answers.push({ exitCode, stdout, stderr, tookMs: world.timers.now() - startedMs + (costs[at] ?? 0) });
  }
  if (atOnce) told?.keep(answers);
  return answers;
}

interface ConnectionFailure {
  readonly kind: ShellErrorKind;
  readonly detail: string;
  readonly afterMs: number;
}

/** Why there is no connection, and how long it takes to find out; a frozen host takes the connection and the deadline tells. */
function findConnectionFailure(world: World, own: SimNode, node: SimNode | undefined): ConnectionFailure | undefined {
  if (node === undefined) return { kind: 'unreachable', detail: 'no such host', afterMs: world.latencies.localMs };
  if (node === own) return undefined;
  const { sshMs, unreachableMs } = world.latencies;
  if (node.power === 'off' || node.cut || own.cut)
    return { kind: 'unreachable', detail: `connect to ${node.address} port 22: no route to host`, afterMs: unreachableMs };
  if (node.hung) return undefined;
  if (node.login === 'host-key') return { kind: 'host-key', detail: 'the host key is not the one the cluster knows', afterMs: sshMs };
  // authorized_keys lies on pmxcfs: without it nobody gets in.
  if (node.login === 'refused' || (!node.isPlain && !world.pmxcfs.mounted(node)))
    return { kind: 'login', detail: 'permission denied (publickey,password)', afterMs: sshMs };
  return undefined;
}
