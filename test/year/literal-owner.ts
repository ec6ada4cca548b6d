/**
 * An owner who knows nothing about proxroll. They type the commands of each warning as they stand, from at once to a week later, and answer
 * every question with yes. `advice-rules.ts` judges what comes of it.
 */
import { RandomStream } from '../../sim/runtime/random.ts';
import { readApprovedPlan } from '../../src/engine/approval/approval.ts';
import type { SimulatedProgram } from '../cli/simulated-program.ts';
import { isView, readAdvice, toArguments } from './advice-reading.ts';
import { dayMs, hourMs, minuteMs } from './local-time.ts';
import {
  allMachines,
  holdsAt,
  includesMachine,
  isNode,
  type Observations,
  type ReceivedMessage,
  type TypedCommand,
} from './observations.ts';
import type { Owner } from './owner.ts';
import { listNamedMachines } from './received-message.ts';
import type { RunRecorder } from './run-recorder.ts';
import { readStatus } from './status-reading.ts';
import { ownNode, type SimSystemd } from './systemd.ts';

const maxDelayMs = 7 * dayMs;
const delaysMs = [0, 0, 5 * hourMs, 14 * hourMs, dayMs + 5 * hourMs, 2 * dayMs, 4 * dayMs + 9 * hourMs, maxDelayMs];

interface Task {
  readonly message: ReceivedMessage;
  readonly machines: readonly string[];
  readonly commands: readonly string[];
}

export class LiteralOwner {
  /** The owner types one command at a time. */
  #work = Promise.resolve();
  /** The commands that wait for a repair. A newer message replaces an older one. */
  readonly #retries = new Map<string, Task>();

  constructor(
    private readonly program: SimulatedProgram,
    private readonly systemd: SimSystemd,
    private readonly recorder: RunRecorder,
    private readonly owner: Pick<Owner, 'repairs'>,
    private readonly seen: Observations,
    private readonly seed: number,
    private readonly note: (text: string) => void,
  ) {}

  /** A routine message offers only choices, such as skipping a run, unless it asks for an approval. */
  receive(message: ReceivedMessage): void {
    const { world, clock } = this.program;
    if (message.severity === 'info' && !message.mail.includes('proxroll approve')) return;
    const delayMs = new RandomStream(`${this.seed}/advice/${Math.floor(message.atMs / hourMs)}`, false).pick(delaysMs);
    for (const { headline, commands } of readAdvice(message.mail)) {
      const wanted = commands.filter((command) => message.kind !== 'planned' || !command.startsWith('proxroll hold'));
      clock.after(delayMs, () => this.#enqueue({ message, machines: listNamedMachines(headline, world), commands: wanted }));
    }
  }

  #enqueue(task: Task): void {
    this.#work = this.#work
      .then(() => this.#follow(task))
      .catch((error: Error) => void this.seen.errors.push({ atMs: this.program.clock.now(), text: error.stack ?? error.message }));
  }

  async #follow(task: Task): Promise<void> {
    for (const command of task.commands) {
      await this.#waitUntilIdle();
      const awaitsRepair = this.#awaitsRepair(command, task);
      // Each vain attempt causes another message with the same advice.
      const hasJustTried = this.seen.typedCommands.some(
        (earlier) =>
          earlier.text === command && earlier.awaitsRepair === awaitsRepair && earlier.untilMs > this.program.clock.now() - dayMs,
      );
      if (!hasJustTried) this.seen.typedCommands.push(await this.#type(command, task));
      if (awaitsRepair) this.#retryAfterRepair({ ...task, commands: [command] });
    }
  }

  /** Much advice begins with "Fix that, then". */
  #retryAfterRepair(task: Task): void {
    const { clock } = this.program;
    const [command = ''] = task.commands;
    if (!/^proxroll (?:run|resume)\b/.test(command)) return;
    this.#retries.set(command, task);
    const check = (): void => {
      if (this.#retries.get(command) !== task || clock.now() > task.message.atMs + maxDelayMs) return;
      if (this.#awaitsRepair(command, task)) clock.after(hourMs, check);
      else this.#enqueue(task);
    };
    clock.after(hourMs, check);
  }

  async #type(command: string, task: Task): Promise<TypedCommand> {
    const { world, clock, disk } = this.program;
    const argv = toArguments(command);
    const pause = this.recorder.findPauseForPerson();
    if (pause !== undefined && argv[0] === 'resume') for (const repair of this.owner.repairs) await repair(pause);
    if (pause !== undefined && argv[0] === 'cancel') this.recorder.recordCancelRequest(pause.run);
    const troubled = isView(command) ? [] : (await readStatus(this.systemd, world)).warnsOf;
    const [atMs, awaitsRepair, bootIds] = [clock.now(), this.#awaitsRepair(command, task), world.nodes.map(({ bootId }) => bootId)];
    const { exit, output } = await this.systemd.run(argv, false, { prompt: () => Promise.resolve('y') });
    this.note(`the owner types ${command}, which exits with ${exit}\n${output}`);
    if (!isView(command)) await this.#waitUntilIdle();
    const approved = /^Plan (\w{12}) is approved for the next (?:run of schedule (\S+?),? )?/m.exec(output);
    if (approved !== null) {
      this.seen.approvalsMs.push(atMs);
      this.recorder.approvedPlan = (await readApprovedPlan(disk.open(), approved[2]))?.plan;
    }
    const plan = approved && (await this.systemd.run(['plan', ...(approved[2] === undefined ? [] : ['--schedule', approved[2]])]));
    return {
      atMs,
      untilMs: clock.now(),
      text: command,
      subject: task.message.subject,
      machines: task.machines,
      troubled: task.machines.filter((machine) => troubled.includes(machine)),
      awaitsRepair,
      exit,
      output,
      rebooted: world.nodes.filter(({ bootId }, index) => bootId !== bootIds[index]).map(({ name }) => name),
      down: world.guests.all.filter(({ up, inside }) => !up || (inside?.failedUnits.length ?? 0) > 0).map(({ title }) => title),
      isStillPaused: pause !== undefined && this.recorder.findPauseForPerson()?.run === pause.run,
      isApprovalOutdated: plan !== null && !plan.output.includes(approved?.[1] ?? ''),
    };
  }

  /** A run that waits for its own answer is in the way of other runs, too. */
  #awaitsRepair(command: string, { machines }: Task): boolean {
    const isAboutNodes = machines.length === 0 || machines.some(isNode) || command.startsWith('proxroll resume');
    if (command.startsWith('proxroll run') && this.recorder.findPauseForPerson() !== undefined) return true;
    return this.seen.conditions.some((condition) => {
      const { kind, machine, preventsUpdate = [], preventsRestart = [] } = condition;
      const hindered = [...preventsUpdate, ...preventsRestart];
      const affected = kind === 'circumstance' ? hindered : [machine, ...hindered];
      const isRelevant = machines.some((own) => includesMachine(affected, own)) || (isAboutNodes && hindered.some(hindersNodes));
      // Going back is the repair of a bad release.
      return (
        holdsAt(condition, this.program.clock.now()) && isRelevant && (!command.startsWith('proxroll rollback') || kind === 'obstacle')
      );
    });
  }

  /** Nobody types while the node is off or its file is invalid. A run may still go on after the reboot of its own node. */
  async #waitUntilIdle(): Promise<void> {
    const { world, clock } = this.program;
    const isIdle = (): boolean =>
      world.node(ownNode).alive &&
      clock.now() > world.node(ownNode).bootedAtMs + 5 * minuteMs &&
      this.seen.serviceActivity.at(-1)?.untilMs !== Infinity &&
      !this.program.config.includes('polcy');
    while (!isIdle()) await clock.sleep(2 * minuteMs);
  }
}

function hindersNodes(machine: string): boolean {
  return machine === allMachines || !/^(?:vm|ct) /.test(machine);
}
