/** Lists the places where a machine can answer with text of its choice. The commands are taken from an undisturbed run. */
import type { ShellCall, ShellHooks } from '../../sim/runtime/shell.ts';
import type { CommandResult, ShellCommand } from '../../src/ports/shell.ts';
import { patchAndReadViews, type Site, type Tampering } from './site.ts';

export interface Injection {
  readonly title: string;
  readonly site: Site;
  readonly shape: 'sentence' | 'word';
  readonly tamper: (text: string) => Tampering;
}

type Rewrite = (answer: CommandResult, text: string) => CommandResult;

const rewrites: Readonly<Record<string, Rewrite | 'no-answer'>> = {
  stdout: (answer, text) => ({ ...answer, stdout: `${text}\n` }),
  stderr: (answer, text) => ({ ...answer, exitCode: 1, stdout: '', stderr: `${text}\n` }),
  'appended lines': (answer, text) => ({ ...answer, stdout: `${answer.stdout}${text}\n`, stderr: `${answer.stderr}${text}\n` }),
  failure: 'no-answer',
};

/** Commands that differ only in numbers, such as times and IDs, count as one. So does the same command on several guests or machines. */
function getCommandKey({ host }: ShellCall, { argv }: ShellCommand): string {
  const line = argv.join(' ').replaceAll(/\w*\d\w*/g, 'N');
  return `${host.startsWith('pve') ? 'node' : 'machine'}: ${line.replaceAll(/\s+/g, ' ')}`;
}

/** Bad answers from the start often prevent the update, so every other injection waits for the last time that its command is sent. */
export async function listCommandInjections(sites: readonly Site[]): Promise<readonly Injection[]> {
  const commands = new Map<string, { readonly site: Site; readonly count: number }>();
  for (const site of sites) {
    const before = (call: ShellCall): undefined => {
      for (const key of new Set(call.commands.map((command) => getCommandKey(call, command)))) {
        const known = commands.get(key) ?? { site, count: 0 };
        if (known.site === site) commands.set(key, { site, count: known.count + 1 });
      }
    };
    await patchAndReadViews(site, { shell: { before } });
  }
  return [...commands].flatMap(([key, { site, count }], commandIndex) =>
    Object.entries(rewrites).map(([place, rewrite], index): Injection => {
      const firstCall = (commandIndex + index) % 2 === 0 ? 1 : count;
      const tamper = (text: string) => ({ shell: rewriteCommand(key, firstCall, rewrite, text) });
      return { title: `${place}, from call ${firstCall}, on a ${key.slice(0, 100)}`, site, shape: 'sentence', tamper };
    }),
  );
}

function rewriteCommand(key: string, firstCall: number, rewrite: Rewrite | 'no-answer', text: string): ShellHooks {
  let calls = 0;
  return {
    after: (call, answers) => {
      const matches = call.commands.map((command) => getCommandKey(call, command) === key);
      if (!matches.includes(true) || ++calls < firstCall) return undefined;
      if (rewrite === 'no-answer') return { do: 'fail', kind: rewrite, detail: text };
      return { do: 'answer', answers: answers.map((answer, index) => (matches[index] === true ? rewrite(answer, text) : answer)) };
    },
  };
}

export function listNameInjections(site: Site): readonly Injection[] {
  return site.names.flatMap((name) =>
    (['word', 'sentence'] as const).map((shape) => ({
      title: `a ${shape} in the name ${name}`,
      site,
      shape,
      tamper: (text: string) => ({ shell: extendName(name, text) }),
    })),
  );
}

function extendName(name: string, text: string): ShellHooks {
  const rename = (stdout: string) =>
    stdout.replaceAll(name, () => name + (/^[[{]/.test(stdout) ? JSON.stringify(text).slice(1, -1) : text));
  return {
    after: (_call, answers) => ({ do: 'answer', answers: answers.map((answer) => ({ ...answer, stdout: rename(answer.stdout) })) }),
  };
}

/** The application answers well once, so that its check counts. */
export function listHttpInjections(site: Site): readonly Injection[] {
  return [200, 302, 500].map((status) => ({
    title: `an HTTP response with status ${status}`,
    site,
    shape: 'sentence',
    tamper: (text) => {
      let requests = 0;
      return { http: () => ({ status: ++requests === 1 ? 200 : status, headers: { location: text }, body: text }) };
    },
  }));
}
