/** This is the lab's side of the connection to `agent.pl`, which runs commands in an emulated host. A connection lasts for one boot. */
import type { Socket } from 'node:net';
import type { CommandOutcome } from '../command.ts';
import { formatLengthPrefixed, readLengthPrefixedMessages } from '../length-prefixed.ts';

/** As with ssh, a command has exit code 255 if its host goes down. */
const hostIsDown: CommandOutcome = { exitCode: 255, stdout: '', stderr: 'the emulated host is down\n' };

export class AgentConnection {
  #state: 'booting' | 'ready' | 'closed' = 'booting';
  #lastId = 0;
  readonly #pending = new Map<string, (outcome: CommandOutcome | undefined) => void>();

  constructor(private readonly socket: Socket) {
    readLengthPrefixedMessages(socket, ([id = '', exitCode, stdout = '', stderr = '']) => {
      if (id === 'ready') this.#state = 'ready';
      else this.#finish(id, { exitCode: Number(exitCode), stdout, stderr });
    });
    // A power cut resets the connection, and the close event reports that to the callers.
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      this.#state = 'closed';
      for (const id of this.#pending.keys()) this.#finish(id, hostIsDown);
    });
  }

  get isReady(): boolean {
    return this.#state === 'ready';
  }

  /** Resolves to `undefined` after the timeout. The command is left running, because one that hangs on a disk cannot be killed. */
  execute(argv: readonly string[], input: string | Buffer, timeoutMs: number): Promise<CommandOutcome | undefined> {
    if (!this.isReady) return Promise.resolve(hostIsDown);
    const id = String(++this.#lastId);
    const timer = setTimeout(() => this.#finish(id, undefined), timeoutMs);
    this.socket.write(formatLengthPrefixed([id, input, ...argv]));
    return new Promise<CommandOutcome | undefined>((resolve) => this.#pending.set(id, resolve)).finally(() => clearTimeout(timer));
  }

  #finish(id: string, outcome: CommandOutcome | undefined): void {
    this.#pending.get(id)?.(outcome);
    this.#pending.delete(id);
  }
}
