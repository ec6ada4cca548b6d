/** Follows a task of `released-tasks.md` on a reference site, block by block, as its reader would. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import type { ShellCommand } from '../../src/ports/shell.ts';
import { createSimShell } from '../../sim/runtime/shell.ts';
import type { World } from '../../sim/world/world.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { FakeTerminal } from '../report/fake-terminal.ts';
import type { Site } from '../sites/sites.ts';
import { runRemoteScript } from './remote-script.ts';
import type { Block } from './task-blocks.ts';

interface CommandOutcome {
  readonly exit: number;
  /** Everything that the command printed, with single spaces in place of line breaks. */
  readonly text: string;
}

/** A stand-in for a program other than proxroll. It gets the groups of its pattern, and returns what the program prints. */
type StandIn = readonly [pattern: RegExp, run: (groups: readonly string[], input: string) => string | void | Promise<string | void>];

const rootPublicKey = 'ssh-rsa AAAA root@pve1\n';

export class TaskReader {
  /** The files that the commands have written on the node that runs proxroll. */
  readonly files = new Map<string, { text: string; mode: number }>();
  /** The values that the reader types in place of words such as `DIGEST`. */
  readonly placeholders = new Map<string, string>();
  isTimerOn = false;
  readonly #site: Site;
  readonly #blocks: readonly Block[];
  readonly #followed: Set<Block>;
  #config: string;
  #program: SimulatedProgram | undefined;

  /** @param followed Collects the blocks that any reader of this task has followed. */
  constructor(site: Site, blocks: readonly Block[], followed: Set<Block>) {
    this.#site = site;
    this.#blocks = blocks;
    this.#followed = followed;
    this.#config = site.config;
    const [backupStorage] = Object.keys(site.world.storages ?? {}).filter((name) => name.endsWith('backup'));
    if (backupStorage !== undefined) this.placeholders.set('STORAGE', backupStorage);
  }

  #fillPlaceholders(text: string): string {
    return text.replaceAll(/\b[A-Z]+\b/g, (word) => this.placeholders.get(word) ?? word);
  }

  /** The cluster is created on first use, because its secrets are read only then. */
  async open(): Promise<SimulatedProgram> {
    this.#program ??= await SimulatedProgram.make({
      world: this.#site.world,
      ownNode: this.#site.ownNode,
      config: this.#config,
      services: { 'https://ntfy.sh': () => ({ status: 200, headers: {}, body: '{}' }) },
      places: {
        env: () => undefined,
        credentialsFolder: undefined,
        run: () => Promise.reject(new Error('no programs here')),
        read: async (path) => this.files.get(path) ?? assert.fail(`${path} does not exist`),
      },
    });
    return this.#program;
  }

  get world(): World {
    return (this.#program ?? assert.fail('no command has reached the cluster yet')).world;
  }

  /**
   * Follows one block of the task, counted from 1, and returns what each of its commands printed.
   *
   * @param exits The exit code of each command. By default, all must succeed.
   */
  async follow(number: number, exits: readonly number[] = []): Promise<readonly string[]> {
    const block = this.#blocks[number - 1] ?? assert.fail(`the task has no block ${number}`);
    this.#followed.add(block);
    if (block.kind === 'config') return [await this.appendConfig(block.text)];
    if (block.kind !== 'commands') return [await this.#runScript(block.text, exits[0] ?? 0)];
    const texts: string[] = [];
    for (const [index, line] of block.lines.entries()) texts.push(await this.type(line, exits[index]));
    return texts;
  }

  /** Appends lines to the configuration, and returns what `proxroll config check` says. */
  async appendConfig(text: string): Promise<string> {
    this.#config += this.#fillPlaceholders(text);
    (await this.open()).config = this.#config;
    return this.type('proxroll config check');
  }

  /** Follows a group of commands for another node than the page's `pve2`. */
  async repeatFor(node: string, number: number): Promise<void> {
    const block = this.#blocks[number - 1];
    assert.ok(block?.kind === 'commands');
    for (const line of block.lines) await this.type(line.replaceAll('pve2', node));
  }

  /** Runs a command line, which may have pipes and end in `> FILE`. The exit code is that of its first command. */
  async type(line: string, expectedExit = 0): Promise<string> {
    const [, pipeline = '', file] = /^(.*?)(?: > (\S+))?$/.exec(this.#fillPlaceholders(line)) ?? [];
    const [first = '', ...filters] = pipeline.split(/ \| (?=(?:[^']*'[^']*')*[^']*$)/);
    const isScript = file !== undefined || filters.length > 0;
    const outcome = first.startsWith('proxroll ') ? await this.#runProxroll(first, isScript) : await this.#runOther(first, '');
    assert.equal(outcome.exit, expectedExit, `${line}\n${outcome.text}`);
    let { text } = outcome;
    for (const filter of filters) ({ text } = await this.#runOther(filter, text));
    if (file !== undefined) this.files.set(file, { text, mode: 0o644 });
    return text.replaceAll(/\s+/g, ' ').trim();
  }

  async #runScript(script: string, expectedExit: number): Promise<string> {
    const { exit, out } = await runRemoteScript(script, await this.open(), this.#site.ownNode);
    assert.equal(exit, expectedExit, out);
    return out.replaceAll(/\s+/g, ' ').trim();
  }

  async #runProxroll(line: string, isScript: boolean): Promise<CommandOutcome> {
    const program = await this.open();
    const screen = new FakeTerminal({ columns: 100, isTerminal: false });
    const person = { out: screen, err: screen, prompt: () => Promise.resolve('y') };
    const argv = line.replaceAll("'", '').split(' ').slice(1);
    const { exit, out } = await program.calls(argv, isScript ? undefined : person);
    await program.ends();
    return { exit, text: isScript ? out : screen.written };
  }

  async #runOther(line: string, input: string): Promise<CommandOutcome> {
    const [pattern, run] = this.#standIns.find(([candidate]) => candidate.test(line)) ?? assert.fail(`no stand-in for: ${line}`);
    return { exit: 0, text: (await run(pattern.exec(line)?.slice(1) ?? [], input)) ?? '' };
  }

  readonly #standIns: readonly StandIn[] = [
    [
      /^install -D -m (\d+) \/dev\/null (\S+)$/,
      ([mode = '', path = '']) => void this.files.set(path, { text: '', mode: parseInt(mode, 8) }),
    ],
    [/^openssl rand -hex 16$/, () => '8f14e45fceea167a5a36dedd4bea2543\n'],
    [/^tee (\S+)$/, ([path = ''], text) => (this.files.set(path, { mode: 0o644, ...this.files.get(path), text }), text)],
    [
      /^systemctl enable --now (\S+\.timer)$/,
      ([unit]) => void (this.isTimerOn = unit === 'proxroll.timer' && existsSync(new URL(`../../systemd/${unit}`, import.meta.url))),
    ],
    [
      /^ssh root@(\w+) '([^']+)'( < \/root\/\.ssh\/id_rsa\.pub)?$/,
      ([node = '', command = '', key], input) => this.#setUpUser(node, command, key === undefined ? input : rootPublicKey),
    ],
    [
      /^sleep (\d+)$/,
      async ([seconds]) => {
        const { clock } = await this.open();
        await clock.drive(clock.sleep(Number(seconds) * 1000));
      },
    ],
    [
      /^(qm|pct) (shutdown|start) (\d+)$/,
      ([tool = '', verb = '', vmid = '']) => this.runOnNode(this.world.guest(Number(vmid)).node, [tool, verb, vmid]),
    ],
    [
      /^jq -r '?([^']+?)'?(?: (\S+\.json))?$/,
      ([filter = '', file], input) =>
        execFileSync('jq', ['-r', filter], { input: file === undefined ? input : (this.files.get(file)?.text ?? ''), encoding: 'utf8' }),
    ],
  ];

  /** The simulator has no users, so this derives from the node's files whether the login and sudo work. */
  #setUpUser(name: string, command: string, input: string): void {
    const node = this.world.node(name);
    const [, created] = /^apt-get install -y sudo && useradd -m .* (\w+) && install -d -o \1 -m 700 ~\1\/\.ssh$/.exec(command) ?? [];
    const [, path] = /^install (?:-o \w+ -m 600|-m 440) \/dev\/stdin (\S+)$/.exec(command) ?? [];
    if (created !== undefined) node.files.set('/etc/passwd', created);
    else node.files.set(path ?? assert.fail(`no stand-in for: ${command}`), input);
    const [, user] = /^ssh_user: (\w+)$/m.exec(this.#config) ?? [];
    const mayLogIn = node.files.get('/etc/passwd') === user && node.files.get(`~${user}/.ssh/authorized_keys`) === rootPublicKey;
    const maySudo = node.files.get('/etc/sudoers.d/proxroll')?.split('\n').includes(`${user} ALL=(root) NOPASSWD: ALL`) === true;
    node.login = mayLogIn ? (maySudo ? 'works' : 'no-sudo') : 'refused';
  }

  async runOnNode(name: string, argv: ShellCommand['argv']): Promise<string> {
    const { world, clock } = await this.open();
    const shell = createSimShell(world, { ownNode: name });
    const { exitCode, stdout, stderr } = await clock.drive(
      shell.run({ name, own: true }, { argv, deadlineMs: 600_000, effect: 'changes' }),
    );
    assert.equal(exitCode, 0, stderr);
    return stdout;
  }
}
