/** Runs the real service installer on a temporary folder that stands for a node's file system. Commands are recorded instead of run. */
import { lstatSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { createServiceInstaller } from '../../src/adapters/systemd/service-installer.ts';
import type { CommandResult, Shell } from '../../src/ports/shell.ts';

/** @param replies Maps the beginning of a command line to its result. Other commands succeed without output. */
export function createTemporaryNode(t: TestContext, packageFolder: string, replies: Readonly<Record<string, Partial<CommandResult>>> = {}) {
  const root = mkdtempSync(join(tmpdir(), 'proxroll-node-'));
  t.after(() => rmSync(root, { recursive: true }));
  for (const folder of ['run/systemd/system', 'etc/pve', 'var/lib/dpkg']) mkdirSync(join(root, folder), { recursive: true });
  const defaults = { 'dpkg-query': { exitCode: 1 }, 'systemctl show': { stdout: 'ActiveState=inactive\nLoadState=loaded\n' } };
  const changes: string[] = [];
  const shell: Shell = {
    run: (_host, { argv, effect }) => {
      const line = argv.join(' ');
      if (effect === 'changes') changes.push(line);
      const [, reply] = Object.entries({ ...defaults, ...replies }).find(([start]) => line.startsWith(start)) ?? [];
      return Promise.resolve({ exitCode: 0, stdout: '', stderr: '', tookMs: 0, ...reply });
    },
    runAll: () => Promise.reject(new Error('the installer runs one command at a time')),
    disconnect: () => Promise.resolve(),
  };
  return {
    root,
    /** The commands that would have changed the node. */
    changes,
    installer: createServiceInstaller({ shell, packageFolder, nodeJsPath: '/usr/bin/node', root }),
    read: (path: string) => readFileSync(join(root, path), 'utf8'),
    write: (path: string, text: string) => {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    },
  };
}

/** Lists the regular files below a folder, relative to it. */
export function listFilesBelow(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => lstatSync(join(folder, path)).isFile())
    .sort();
}
