/** Types command lines and the Tab key into an interactive bash and zsh. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { renderBashCompletion, renderZshCompletion } from '../../docgen/shell-completion.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { skipUnlessInstalled } from '../support/required-programs.ts';

const folder = fileURLToPath(new URL('../../debian/completions', import.meta.url));

/** Tab is set to insert every match. If there is none, the typed word stays. */
const cases: readonly (readonly [typed: string, inserted: string])[] = [
  ['hist', 'history'],
  ['re', 'rehearse reject report resume'],
  ['status --f', '--follow'],
  ['-c /etc/x.yaml status --f', '--follow'],
  ['history d', 'db diff'],
  ['report 2026', '20261122-0400-3fa9 20261129-0400-77aa'],
  ['history diff 20261122-0400-3fa9 20261129', '20261129-0400-77aa'],
  ['report lat', 'latest'],
  ['report -o saved', 'saved-plan.json'],
  ['hold ', '110 120 db monthly nightly pihole pve1 pve2'],
  ['hold pve1 p', 'p'],
  ['hold --reason p', 'p'],
  ['run --node ', 'pve1 pve2'],
  ['run --stage n', 'nodes'],
  ['run --stage=g', '--stage=guests'],
  ['run --plan 0', '0123456789ab'],
  ['plan diff 01', '0123456789ab'],
  ['plan diff saved', 'saved-plan.json'],
  ['check nonsense', 'nonsense'],
  ['run ', '110 120 db nas network pihole pool:prod pool:prod/eu pve1 pve2 tag:dns tag:sql tag:web type:ct type:vm'],
  ['plan pve2 11', '110'],
  ['run tag:w', 'tag:web'],
  ['run tag:web pool:prod/', 'pool:prod/eu'],
  ['plan machine:ne', 'machine:network'],
  ['rehearse type:c', 'type:ct'],
  ['explain root-s', 'root-space'],
  ['explain reboot.dead', 'reboot.deadline'],
  ['rollback ', '110 120 db pihole pve1 pve2'],
  ['rollback pve2 --package t', 'tzdata'],
  ['rollback pve2 --package proxmox-kernel-6.17.4', 'proxmox-kernel-6.17.4-2-pve-signed'],
  ['rollback pve1 --package ', 'curl'],
  ['rollback --package cu', 'curl'],
  ['rollback pve2 --package ', 'proxmox-kernel-6.17.4-2-pve-signed tzdata'],
  ['devices ', 'network'],
  ['updates ', '110 120 db nas network pihole pve1 pve2'],
  ['why-not ', '110 120 db pihole pve1 pve2'],
  ['reject curl 2 --machine n', 'nas network'],
  ['run --schedule ', 'monthly nightly'],
  ['-c other.yaml run --schedule ', 'other'],
];

const config = `
schedules: { nightly: { schedule: [daily 03:00] }, monthly: { schedule: [sun 03:00] } }
machines:
  nas: { kind: linux, host: 192.0.2.5 }
  network: { kind: unifi, host: 192.0.2.1, key: { env: KEY } }`;

const otherConfig = `
schedules: { other: { schedule: [daily 03:00] } }
machines:
  Büro-NAS: { kind: linux, host: 192.0.2.6 }
  "Tom's box (R&D)": { kind: linux, host: 192.0.2.7 }`;

/** Returns the files of a node. The plan and the output of `config show` come from the program, because the completion parses them. */
async function buildNodeFiles(): Promise<Readonly<Record<string, string>>> {
  const pending = (...names: readonly string[]) => names.map((name) => ({ name, from: '1', to: '2' }));
  const nodes = {
    pve1: { pending: pending('curl') },
    pve2: { pending: pending('tzdata', 'locales', 'libknet1', 'proxmox-default-headers'), newKernel: '6.17.4-2-pve' },
    pve3: {},
  };
  const program = await SimulatedProgram.make({ world: { nodes }, ownNode: 'pve1', config: '' });
  assert.equal(await program.runs(), 0, program.log);
  const showConfig = async (text: string): Promise<string> => {
    program.config = text;
    return (await program.calls(['config', 'show', '--json'])).out;
  };
  return {
    'runs/20261122-0400-3fa9/plan.json': [...program.disk.files].find(([path]) => path.endsWith('/plan.json'))?.[1] ?? '',
    'runs/20261129-0400-77aa/journal.jsonl': '',
    'plans/01772337601320-0123456789ab.json': '{}',
    'pve/nodes/pve1/lxc/110.conf': 'arch: amd64\nhostname: pihole\ntags: dns;web\n\n[before]\nhostname: previous\ntags: old\n',
    'pve/nodes/pve2/qemu-server/120.conf': 'name: db\ntags: sql;web;$(true)\n',
    'pve/user.cfg': 'user:root@pam:1:0::::::\npool:prod:Production:110::\npool:prod/eu::120::\n',
    'saved-plan.json': '{}',
    'config.json': await showConfig(config),
    'other.json': await showConfig(otherConfig),
  };
}

const nodeFiles = await buildNodeFiles();

/** Stands in for the installed program. Any call other than `config show` is recorded as a completed line. */
const recorder = `#!/bin/sh
case "$*" in
  '--config other.yaml config show --json') cat other.json ;;
  'config show --json') cat config.json ;;
  *) echo "$*" >>completed ;;
esac
`;

const shells = {
  bash: { command: 'bash --norc -i', render: renderBashCompletion, setup: '. ./_proxroll', insertAll: `bind '"\\t": insert-completions'` },
  zsh: {
    command: 'zsh -f -i',
    render: renderZshCompletion,
    setup: `fpath=($PWD $fpath); autoload -U compinit; compinit -u -D`,
    insertAll: `zstyle ':completion:*' completer _all_matches _complete; zstyle ':completion:*' insert true`,
  },
};

/** Returns the arguments with which the shell has called proxroll for each line. */
function completeLines(shell: keyof typeof shells, lines: readonly string[], matches: 'all' | 'single' = 'all'): readonly string[] {
  const { command, render, insertAll } = shells[shell];
  const setup = `${shells[shell].setup}\n${matches === 'all' ? insertAll : ''}`;
  const root = mkdtempSync(join(tmpdir(), 'proxroll-completion-'));
  try {
    const completion = render().replaceAll('/var/lib/proxroll/', `${root}/`).replaceAll('/etc/pve/', `${root}/pve/`);
    for (const [path, text] of Object.entries({ ...nodeFiles, _proxroll: completion, 'bin/proxroll': recorder, setup })) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text, { mode: 0o755 });
    }
    // `script` runs the shell in a pseudo-terminal.
    execFileSync('script', ['--quiet', '--command', command, '/dev/null'], {
      cwd: root,
      env: { PATH: `${root}/bin:/usr/bin:/bin`, HOME: root, TERM: 'xterm', LANG: 'C.UTF-8' },
      input: `. ./setup\n${lines.map((line) => `proxroll ${line}\t\n`).join('')}exit\n`,
      timeout: 300_000,
    });
    return readFileSync(join(root, 'completed'), 'utf8').trimEnd().split('\n');
  } finally {
    rmSync(root, { recursive: true });
  }
}

for (const shell of ['bash', 'zsh'] as const)
  test(`${shell} completes commands, options and their values`, { skip: skipUnlessInstalled(shell) }, () => {
    const sortWords = (line: string) => line.split(' ').sort().join(' ');
    const lines = cases.map(([typed]) => typed);
    assert.deepEqual(
      completeLines(shell, lines).map(sortWords),
      cases.map(([typed, inserted]) => sortWords(typed.replace(/\S*$/, inserted))),
    );
  });

for (const shell of ['bash', 'zsh'] as const)
  test(`${shell} completes and quotes any name of a node or machine`, { skip: skipUnlessInstalled(shell) }, () => {
    const typed = ['node:', 'Bü', 'Tom', 'machine:Tom', "Tom\\'s\\ b"];
    const lines = typed.map((word) => `-c other.yaml run ${word}`);
    const names = ['node:pve', 'Büro-NAS', "Tom's box (R&D)", "machine:Tom's box (R&D)", "Tom's box (R&D)"];
    assert.deepEqual(
      completeLines(shell, lines, 'single'),
      names.map((name) => `-c other.yaml run ${name}`),
    );
  });

test('bash completes a run from the end of its id', () => {
  assert.deepEqual(completeLines('bash', ['report 77aa']), ['report 20261129-0400-77aa']);
});

test('the shipped completions have no syntax errors', { skip: skipUnlessInstalled('zsh') }, () => {
  execFileSync('bash', ['-n', join(folder, 'proxroll')]);
  execFileSync('zsh', ['-n', join(folder, '_proxroll')]);
});
