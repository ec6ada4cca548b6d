/** Runs the whole program on one node, with a timer that the test fires. Dates are in 2026 and in UTC; 5 April is a first Sunday. */
import type { ShellHooks } from '../../sim/runtime/shell.ts';
import type { WorldSpec } from '../../sim/world/spec.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import { SimulatedProgram } from './simulated-program.ts';

export function toMs(time: string): number {
  return Date.parse(`2026-${time.replace(' ', 'T')}Z`);
}

export class TimerSite {
  readonly messages: NotificationMessage[] = [];
  timerOnSince = '03-02 12:00';
  program!: SimulatedProgram;

  static async make(config: string, world: WorldSpec = { nodes: { pve1: { newKernel: '6.14.11-9-pve' } } }): Promise<TimerSite> {
    const site = new TimerSite();
    site.program = await SimulatedProgram.make({ world, ownNode: 'pve1', config, hooks: [site.#timer] });
    site.program.onTold = (_receiver, message) => void site.messages.push(message);
    await site.advanceTo('04-01 12:00');
    await site.type('notify plan');
    return site;
  }

  /** The time for which the service has asked to be started again. */
  get wakeTime(): string | undefined {
    const seconds = this.program.disk.files.get('wake-at');
    return seconds && new Date(Number(seconds) * 1000).toISOString().slice(5, 16).replace('T', ' ');
  }

  get isPatched(): boolean {
    return this.program.world.nodes.every(({ apt }) => apt.pending.length === 0);
  }

  get nextAttempt(): string | undefined {
    return this.messages
      .at(-1)
      ?.facts.find(({ name }) => name === 'next attempt')
      ?.value.toString();
  }

  async advanceTo(time: string): Promise<void> {
    await this.program.clock.pass(toMs(time) - this.program.clock.now());
    this.program.nextStartMs = ['04-05 04:00', '05-03 04:00', '06-07 04:00'].map(toMs).find((ms) => ms > toMs(time));
  }

  async fire(time: string): Promise<number> {
    await this.advanceTo(time);
    this.program.startedByTimer = true;
    return this.program.runs().finally(() => (this.program.startedByTimer = false));
  }

  /** Returns the exit code and the output in one line. */
  async type(command: string): Promise<string> {
    const { exit, out, err } = await this.program.calls(command.split(' '));
    return `${exit}: ${out}${err}`.replaceAll(/\s+/g, ' ');
  }

  readonly #timer: ShellHooks = {
    before: ({ commands: [command] }) => {
      if (command?.argv[2] !== 'proxroll.timer') return undefined;
      const properties = `ActiveState=active\nActiveEnterTimestamp=@${toMs(this.timerOnSince) / 1000}\n`;
      return { do: 'answer', answers: [{ exitCode: 0, stdout: command.argv[1] === 'show' ? properties : 'active\n', stderr: '' }] };
    },
  };
}
