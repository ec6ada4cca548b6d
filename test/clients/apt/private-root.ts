/** An apt root in a temporary folder, for the real apt. It has only package lists, so apt can simulate but not install. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import type { HostShell } from '../../../src/clients/core/command.ts';
import type { Shell, ShellCommand } from '../../../src/ports/shell.ts';

export const skipWithoutApt = !existsSync('/usr/bin/apt-get') && 'apt is not installed';

/** Each package is `NAME VERSION`, followed by further fields after semicolons. */
interface PrivateRoot {
  readonly installed: readonly string[];
  readonly offered: readonly string[];
  /** The machine's own `/etc/apt/preferences`. */
  readonly preferences?: string;
}

export async function withPrivateAptRoot<T>(
  { installed, offered, preferences = '' }: PrivateRoot,
  body: (hostShell: HostShell, root: string) => Promise<T>,
): Promise<T> {
  const root = mkdtempSync(`${tmpdir()}/proxroll-apt-root-`);
  const run = ({ argv: [program, ...args], stdin = '' }: Pick<ShellCommand, 'argv' | 'stdin'>) => {
    const env = { PATH: process.env['PATH'], LC_ALL: 'C', APT_CONFIG: `${root}/apt.conf`, DPKG_ADMINDIR: root };
    const { status, stdout, stderr } = spawnSync(program, args, { env, input: stdin, encoding: 'utf8' });
    return { exitCode: status ?? 1, stdout, stderr, tookMs: 0 };
  };
  const shell: Shell = {
    run: (_host, command) => Promise.resolve(run(command)),
    runAll: (_host, commands) => Promise.resolve(commands.map(run)),
    disconnect: () => Promise.resolve(),
  };
  try {
    for (const folder of ['etc/apt/apt.conf.d', 'etc/apt/preferences.d', 'var/lib/apt/lists/partial', 'var/cache/apt/archives/partial'])
      mkdirSync(`${root}/${folder}`, { recursive: true });
    writeFileSync(`${root}/apt.conf`, `Dir "${root}/"; Dir::State::status "${root}/status"; APT::Sandbox::User "root";\n`);
    writeFileSync(`${root}/etc/apt/sources.list`, `deb [trusted=yes] copy:${root} ./\n`);
    writeFileSync(`${root}/etc/apt/preferences`, preferences);
    writeFileSync(`${root}/status`, formatStanzas(installed, 'Status: install ok installed'));
    writeFileSync(`${root}/Packages`, formatStanzas(offered, 'Filename: ./none.deb\nSize: 1'));
    assert.equal(run({ argv: ['apt-get', '-q', 'update'] }).exitCode, 0);
    return await body({ shell, host: { name: 'pve1', own: true } }, root);
  } finally {
    rmSync(root, { recursive: true });
  }
}

export function formatStanzas(packages: readonly string[], more: string): string {
  return packages
    .map((text) => {
      const [head = '', ...fields] = text.split('; ');
      return [`Package: ${head.replace(' ', '\nVersion: ')}`, 'Architecture: all', ...fields, more, '\n'].join('\n');
    })
    .join('');
}
