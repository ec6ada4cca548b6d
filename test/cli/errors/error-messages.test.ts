import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explainError, formatCliError } from '../../../src/cli/errors/error-messages.ts';
import {
  InvalidConfigError,
  createUnknownNodeError,
  createUnknownRunError,
  createNotProxmoxError,
  createNotRootError,
  createProxmoxTooOldError,
} from '../../../src/cli/errors/errors.ts';
import { CommandFailedError, UnparsableOutputError } from '../../../src/clients/core/command.ts';
import { PauseError } from '../../../src/model/run/pause.ts';
import { ShellError } from '../../../src/ports/shell.ts';
import { DiskFullError } from '../../../src/ports/store.ts';
import { JournalDamagedError } from '../../../src/engine/journal/journal.ts';
import { cmd, rich } from '../../../src/model/text/rich-text.ts';

const answer = { exitCode: 100, stdout: '', stderr: 'E: Unable to fetch some archives\n', tookMs: 5 };
const options = { width: 100, debug: false };

const cases: readonly [error: unknown, exit: number, text: readonly string[]][] = [
  [
    createNotRootError(),
    2,
    ['proxroll: this command must be run as root on a Proxmox VE node', '    next: log in to a node as root and repeat the command'],
  ],
  [
    createNotProxmoxError('/etc/pve/.members is not there'),
    2,
    [
      'proxroll: this machine is not a Proxmox VE node',
      '    seen: /etc/pve/.members is not there',
      '    next: install and run proxroll on one node of the cluster; to try it on this machine:',
      '            proxroll demo',
    ],
  ],
  [
    createProxmoxTooOldError('pve1', '7.4-3'),
    2,
    ['proxroll: pve1 runs Proxmox VE 7.4-3, and proxroll needs 8 or newer', '    next: upgrade the cluster to Proxmox VE 8 first'],
  ],
  [
    createUnknownNodeError(['pve9'], ['pve1', 'pve2']),
    2,
    ['proxroll: there is no node pve9', '    seen: nodes of this cluster: pve1, pve2', "    next: use the node's short name"],
  ],
  [createUnknownRunError('r'), 2, ['proxroll: there is no run r', '    next: see the runs with:', '            proxroll history']],
  [
    new InvalidConfigError([
      { file: '/c.yaml', line: 2, column: 1, what: 'unknown key foo' },
      { file: '/c.yaml', line: 3, column: 8, what: 'drain must be one of auto, always' },
    ]),
    2,
    [
      'proxroll: the configuration has 2 problems; nothing was changed',
      '  /c.yaml:2:1: unknown key foo',
      '  /c.yaml:3:8: drain must be one of auto, always',
      '    next: correct the file, then check it with:',
      '            proxroll -c /c.yaml config check',
    ],
  ],
  [
    new PauseError('drain.refused', {
      headline: 'guest 101 stays on pve1',
      evidence: 'storage local-lvm is not shared',
      advice: rich`move its disk, then: ${cmd`proxroll resume`}`,
    }),
    4,
    [
      'proxroll: guest 101 stays on pve1 [drain.refused]',
      '    seen: storage local-lvm is not shared',
      '    next: move its disk, then:',
      '            proxroll resume',
    ],
  ],
  [
    new ShellError('unreachable', 'pve2', ['uname', '-r'], 'no route to host'),
    3,
    [
      'proxroll: pve2 cannot be reached over ssh',
      '    seen: cannot reach pve2: no route to host',
      '    next: check that it is up, and that no firewall blocks its ssh port (ssh_port for a node)',
    ],
  ],
  [
    new UnparsableOutputError('pve1', 'pvesh get /cluster/resources', '[3].vmid', 'expected number, received string'),
    3,
    [
      'proxroll: pve1 returned output that proxroll cannot parse',
      '    seen: `pvesh get /cluster/resources`, [3].vmid: expected number, received string',
      '    next: run that command on the node yourself; if its output looks right, make a bug report:',
      '            proxroll bundle',
    ],
  ],
  [
    new CommandFailedError('pve1', ['apt-get', 'update'], answer),
    3,
    [
      'proxroll: apt-get failed on pve1',
      '    seen: `apt-get update` exited with code 100: E: Unable to fetch some archives',
      '    next: run that command on the node yourself and fix the error that it reports',
    ],
  ],
  [
    new DiskFullError('journal.jsonl could not be written'),
    3,
    [
      'proxroll: the disk that holds /var/lib/proxroll is full',
      '    seen: journal.jsonl could not be written',
      '    next: free space there, then: try again',
    ],
  ],
  [
    new JournalDamagedError('r', 'line 3 is not JSON'),
    3,
    [
      'proxroll: the journal of run r cannot be read',
      '    seen: line 3 is not JSON',
      '    next: look at /var/lib/proxroll/runs/r, and move that folder away once you no longer need it',
    ],
  ],
  [
    Object.assign(new Error('EACCES: permission denied, open'), { code: 'EACCES', path: '/var/lib/proxroll/runs' }),
    2,
    [
      'proxroll: you do not have permission to access /var/lib/proxroll/runs',
      '    seen: EACCES: permission denied, open',
      '    next: run proxroll as root',
    ],
  ],
  [
    Object.assign(new Error('EISDIR: illegal operation on a directory, read'), { code: 'EISDIR', path: '/var/lib/proxroll/control' }),
    2,
    [
      'proxroll: /var/lib/proxroll/control cannot be accessed',
      '    seen: EISDIR: illegal operation on a directory, read',
      '    next: check the path with ls -ld and look for disk errors in dmesg, then try again',
    ],
  ],
];
for (const [error, exit, text] of cases)
  test(`prints the error, evidence and next step, and exits ${exit}: ${text[0] ?? ''}`, () => {
    assert.deepEqual(formatCliError(error, options).trimEnd().split('\n'), text);
    assert.equal(explainError(error).exit, exit);
  });

test('has a distinct message for each kind of missing response', () => {
  const kinds = ['unreachable', 'host-key', 'login', 'no-answer', 'dry-run'] as const;
  assert.equal(new Set(kinds.map((kind) => explainError(new ShellError(kind, 'pve2', ['true'], '')).headline)).size, kinds.length);
});

test('treats a missing file as a bug only if the user did not name it', () => {
  const missing = (path: string) => Object.assign(new Error(`ENOENT: no such file or directory, open '${path}'`), { code: 'ENOENT', path });
  assert.deepEqual(
    ['/var/lib/proxroll/runs/x/journal.jsonl', 'twins/one.yaml'].map((path) => explainError(missing(path)).exit),
    [1, 2],
  );
});

test('reports an unexpected error as a bug, exits 1, and shows the stack only with --debug', () => {
  const bug = new TypeError('x is undefined', { cause: new Error('the cause') });
  assert.equal(explainError(bug).exit, 1);
  assert.match(
    formatCliError(bug, options),
    /^proxroll: this is a bug in proxroll\n {4}seen: TypeError: x is undefined\n {4}next: .*\n +proxroll status\n +then .* report/,
  );
  assert.match(String(explainError(bug).advice), /report its output to proxroll's maintainers$/);
  assert.doesNotMatch(formatCliError(bug, options), /error-messages\.test\.ts/);
  assert.match(formatCliError(bug, { ...options, debug: true }), /error-messages\.test\.ts[^]*caused by:\nError: the cause/);
});

for (const thrown of [undefined, 'text', 42, { code: 'X' }])
  test(`produces a message for any thrown value: ${JSON.stringify(thrown)}`, () => assert.equal(explainError(thrown).exit, 1));
