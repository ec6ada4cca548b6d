/**
 * The socket of a guest agent as QEMU shows it on the node: one connection at a time, a question and an answer a line. The answers are those of
 * qemu-guest-agent 7.2, to the letter.
 */
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { createInterface } from 'node:readline';

export interface Ended {
  readonly exitCode: number;
  readonly stdout: string | Buffer;
  readonly stderr: string | Buffer;
  /** It printed more than the agent keeps. */
  readonly isCut?: boolean;
}

export interface Agent {
  /** Runs a program of the guest. */
  run(argv: readonly string[], stdin: string | undefined): Promise<Ended>;
  /** Whether it answers at all just now. */
  readonly answers: () => boolean;
  /** Whoever asked before has not read its answer to the end: the rest comes first. */
  readonly left?: () => string;
  /** Why it refuses this command, if it does. A backup freezes the file systems; some distributions forbid `guest-exec`. */
  readonly refuses?: (command: string) => 'frozen' | 'forbidden' | undefined;
}

interface Question {
  readonly execute: string;
  readonly arguments?: {
    readonly id?: number;
    readonly path?: string;
    readonly arg?: readonly string[];
    readonly 'input-data'?: string;
    readonly pid?: number;
  };
}

export async function serveAgent(path: string, agent: Agent): Promise<Server> {
  const programs = new Map<number, Ended | 'runs'>();
  let lastPid = 1000;
  const answer = ({ execute, arguments: given = {} }: Question): object => {
    const refusal = agent.refuses?.(execute);
    if (refusal !== undefined && execute.startsWith('guest-exec'))
      return { error: { class: 'CommandNotFound', desc: `Command ${execute} has been disabled` } };
    switch (execute) {
      case 'guest-fsfreeze-status':
        return { return: refusal === 'frozen' ? 'frozen' : 'thawed' };
      case 'guest-sync':
        return { return: given.id };
      case 'guest-exec': {
        const pid = ++lastPid;
        const { path: program = '', arg = [], 'input-data': input } = given;
        programs.set(pid, 'runs');
        const stdin = input === undefined ? undefined : Buffer.from(input, 'base64').toString('utf8');
        void agent.run([program, ...arg], stdin).then((ended) => programs.set(pid, ended));
        return { return: { pid } };
      }
      case 'guest-exec-status': {
        const { pid = 0 } = given;
        const program = programs.get(pid);
        if (program === 'runs') return { return: { exited: false } };
        if (program === undefined) return { error: { class: 'GenericError', desc: "Invalid parameter 'pid'" } };
        // An end is told once.
        programs.delete(pid);
        const printed = Object.entries({ err: program.stderr, out: program.stdout }).filter(([, text]) => text.length > 0);
        const data = printed.map(([name, text]) => [`${name}-data`, Buffer.from(text).toString('base64')]);
        const truncated = printed.map(([name]) => [`${name}-truncated`, program.isCut === true]);
        return { return: { exitcode: program.exitCode, ...Object.fromEntries([...data, ...truncated]), exited: true } };
      }
      default:
        return { error: { class: 'CommandNotFound', desc: `The command ${execute} has not been found` } };
    }
  };
  // Who comes while another one is connected waits until that one has gone.
  let before: Promise<unknown> = Promise.resolve();
  const server = createServer({ pauseOnConnect: true }, (socket) => {
    // It may go while it waits, or in the middle of an answer.
    socket.on('error', () => socket.destroy());
    const gone = new Promise((resolve) => socket.once('close', resolve));
    before = before.then(() => {
      const left = agent.left?.() ?? '';
      if (left !== '') socket.write(`${left}\n`);
      talk(socket, (line) => (agent.answers() ? answer(JSON.parse(line) as Question) : undefined));
      return gone;
    });
  });
  server.listen(path);
  await once(server, 'listening');
  return server;
}

function talk(socket: Socket, answer: (line: string) => object | undefined): void {
  // Who has asked may be gone before the answer; the lines tell of it once more.
  const lines = createInterface({ input: socket }).on('error', () => undefined);
  lines.on('line', (line) => {
    const said = answer(line);
    if (said !== undefined) socket.write(`${JSON.stringify(said).replaceAll(/([:,])(?=["{\dtf])/g, '$1 ')}\n`);
  });
  socket.resume();
}
