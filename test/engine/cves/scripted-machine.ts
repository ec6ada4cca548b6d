/** A machine that answers the commands with which proxroll reads changelogs. */
import type { HostShell } from '../../../src/clients/core/command.ts';
import type { CommandResult } from '../../../src/ports/shell.ts';

export const answer = (exitCode: number, stdout: string, stderr = ''): CommandResult => ({ exitCode, stdout, stderr, tookMs: 1 });

export function changelogAnswer(text: string): CommandResult {
  return answer(0, `source (9:9) trixie; urgency=medium\n\n  * ${text}\n\n -- Somebody <s@example.org>  Tue, 04 Nov 2025 10:00:00 +0100\n`);
}

/**
 * Returns the machine's shell, and a log of the changelogs that were requested, such as `archive bash`.
 *
 * @param fields - Further fields that `apt-cache show` prints for a package.
 */
export function createScriptedMachine(
  name: string,
  fetchChangelog: (request: string) => CommandResult,
  fields: Readonly<Record<string, string>> = {},
): { readonly hostShell: HostShell; readonly requests: string[] } {
  const requests: string[] = [];
  const respond = ([program, ...args]: readonly string[]): CommandResult => {
    if (program === 'dpkg-query') return answer(0, 'ii \tdpkg\t1\t1\n');
    if (program === 'apt-cache') {
      const specs = args.slice(2).map((spec) => spec.split('='));
      return answer(
        0,
        specs.map(([each = '', version = '']) => `Package: ${each}\nVersion: ${version}\n${fields[each] ?? 'Size: 1'}\n\n`).join(''),
      );
    }
    const request = `${args[3] ?? ''} ${args[4]?.split('=')[0] ?? ''}`;
    requests.push(request);
    return fetchChangelog(request);
  };
  const shell: HostShell['shell'] = {
    run: (_host, { argv }) => Promise.resolve().then(() => respond(argv)),
    runAll: () => Promise.reject(new Error('changelogs are fetched one at a time')),
    disconnect: () => Promise.resolve(),
  };
  return { hostShell: { shell, host: { name, own: true } }, requests };
}
