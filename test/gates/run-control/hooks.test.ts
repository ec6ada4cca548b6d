import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  doesFailedHookBlockDisruption,
  doesHookApply,
  callsWholeRunHooks,
  findHookProgramProblem,
  hasHookConsented,
  judgeHookResult,
} from '../../../src/gates/run-control/hooks.ts';
import { wholeRunSubject, type HookExecution, type HookResult, type HookSubject } from '../../../src/model/hooks/hook.ts';
import { withPlainText } from '../../support/plain-text.ts';

const guest = { kind: 'qemu', node: 'pve2' } as const;
const node = { kind: 'node', title: 'pve2', name: 'pve2', turn: 'pve2' } as const;
const subjects: Readonly<Record<string, HookSubject>> = {
  run: wholeRunSubject,
  pve2: node,
  k8s: { kind: 'guest', title: 'vm 201 (k8s)', name: 'k8s', turn: 'pve2', guest: { ...guest, vmid: 201, tags: ['prod', 'k8s'] } },
  pbs: {
    kind: 'guest',
    title: 'vm 202 (pbs)',
    name: 'pbs',
    turn: 'pve2',
    guest: { ...guest, vmid: 202, tags: [], pool: 'backup' },
    configKey: 'backup',
  },
  nas: { kind: 'machine', title: 'nas', name: 'nas', turn: 'nas', configKey: 'nas' },
};

const selections: readonly (readonly [Parameters<typeof doesHookApply>[0], readonly string[]])[] = [
  [{ for: 'run' }, ['run']],
  [{ for: 'nodes' }, ['pve2']],
  [{ for: 'nodes', only: ['pve1', 'pve2'] }, ['pve2']],
  [{ for: 'nodes', only: ['pve1', 'nas'] }, []],
  [{ for: 'guests' }, ['k8s', 'pbs']],
  [{ for: 'guests', only: [202] }, ['pbs']],
  [{ for: 'guests', only: ['tag:k8s'] }, ['k8s']],
  [{ for: 'guests', only: ['pbs'] }, ['pbs']],
  [{ for: 'guests', only: ['pool:backup'] }, ['pbs']],
  [{ for: 'guests', only: ['type:vm'] }, ['k8s', 'pbs']],
  [{ for: 'guests', only: ['type:ct', 'nas', 'pve2', 'no selector'] }, []],
  [{ for: 'guests', only: ['tag:test'] }, []],
  [{ for: 'guests', only: [202, 'tag:k8s'] }, ['k8s', 'pbs']],
  [{ for: 'machines' }, ['pbs', 'nas']],
  [{ for: 'machines', only: ['backup'] }, ['pbs']],
];
for (const [settings, expected] of selections)
  test(`applies a hook with ${JSON.stringify(settings)} to: ${expected.join(', ') || 'nothing'}`, () => {
    const selected = Object.entries(subjects).filter(([, subject]) => doesHookApply(settings, subject));
    assert.deepEqual(
      selected.map(([name]) => name),
      expected,
    );
  });

test('applies a hook to a guest if it is unknown whether its selector matches', () => {
  const silent = { kind: 'guest', title: 'vm 201', name: '', turn: 'pve2', guest: { ...guest, vmid: 201, tags: [] } } as const;
  assert.equal(doesHookApply({ for: 'guests', only: ['db'] }, silent), true);
  assert.equal(doesHookApply({ for: 'guests', only: ['db'] }, { ...silent, guest: { ...silent.guest, configuredName: 'web' } }), false);
  assert.equal(doesHookApply({ for: 'guests', only: ['tag:db'] }, silent), false);
});

const verdicts: readonly (readonly [HookResult, string])[] = [
  [{ kind: 'exited', exitCode: 0 }, 'proceed'],
  [{ kind: 'exited', exitCode: 75 }, 'retry'],
  [{ kind: 'exited', exitCode: 1 }, 'stop'],
  [{ kind: 'exited', exitCode: 127 }, 'stop'],
  [{ kind: 'timed-out' }, 'stop'],
  [{ kind: 'too-much-output' }, 'stop'],
  [{ kind: 'interrupted' }, 'stop'],
];
for (const [result, verdict] of verdicts)
  test(`judges ${JSON.stringify(result)} as ${verdict}`, () => assert.equal(judgeHookResult(result), verdict));

test('counts only a successful "before" command of the same turn, since the last pause, as consent', () => {
  const running = {
    hook: 'a',
    phase: 'before',
    subject: node,
    command: ['/a'],
    timeoutMs: 1,
    number: 1,
    startedAtMs: 0,
    resumedPauses: 1,
  } as const;
  const ended = (exitCode: number): HookExecution => ({
    ...running,
    end: { result: { kind: 'exited', exitCode }, output: [], leftovers: [], atMs: 1 },
  });
  assert.equal(hasHookConsented(ended(0), 'pve2', 1), true);
  assert.equal(hasHookConsented(undefined, 'pve2', 1), false);
  assert.equal(hasHookConsented(running, 'pve2', 1), false);
  assert.equal(hasHookConsented(ended(75), 'pve2', 1), false);
  assert.equal(hasHookConsented({ ...ended(0), phase: 'after' }, 'pve2', 1), false);
  assert.equal(hasHookConsented(ended(0), 'pve3', 1), false);
  assert.equal(hasHookConsented(ended(0), 'pve2', 2), false);
});

const move = 'move the program to a folder such as /usr/local/sbin';
const programs: readonly (readonly [folder: string, file: string, what?: string, fix?: string])[] = [
  ['drwxr-xr-x root', '-rwxr-xr-x root'],
  ['drwx------ root', '-r-x------ root'],
  ['lrwxrwxrwx ann', '-rwx------ root'],
  ['drwxr-xr-x root', '-rw-r--r-- root', '/opt/a is not executable', 'run: chmod u+x /opt/a'],
  ['drwxr-xr-x root', 'drwxr-xr-x root', '/opt/a is not a regular file', 'correct the path in the configuration'],
  ['drwxr-xr-x root', '-rwxr-xr-x ann', '/opt/a belongs to ann instead of root', `${move}, or run: chown root /opt/a`],
  ['drwxr-xr-x root', '-rwxrwxr-x root', '/opt/a is writable by users other than root', `${move}, or run: chmod go-w /opt/a`],
  ['drwxr-xr-x root', '-rwxr-xrwx root', '/opt/a is writable by users other than root', `${move}, or run: chmod go-w /opt/a`],
  ['drwxr-xr-x ann', '-rwxr-xr-x root', '/opt, which leads to /opt/a, belongs to ann instead of root', `${move}, or run: chown root /opt`],
  [
    'drwxrwsr-x root',
    '-rwxr-xr-x root',
    '/opt, which leads to /opt/a, is writable by users other than root',
    `${move}, or run: chmod go-w /opt`,
  ],
  ['drwxrwxrwt root', '-rwxr-xr-x root', '/opt, which leads to /opt/a, is writable by users other than root', move],
];
for (const [folder, file, headline, fix] of programs)
  test(`${headline === undefined ? 'trusts' : 'refuses'} a program with ${file} in a folder with ${folder}`, () => {
    const components = Object.entries({ '/': 'drwxr-xr-x root', '/opt': folder, '/opt/a': file }).map(([path, text]) => {
      const [mode = '', owner = ''] = text.split(' ');
      return { path, mode, owner };
    });
    assert.deepEqual(
      withPlainText(findHookProgramProblem('/opt/a', { components })),
      headline === undefined ? undefined : { headline, fix },
    );
  });

test('refuses a program whose path cannot be followed', () => {
  const fix = 'create it, or correct the path in the configuration';
  const components = [{ path: '/opt', mode: '-rwxr-xr-x', owner: 'root' }];
  assert.deepEqual(findHookProgramProblem('/opt/a', { components, error: 'Not a directory' }), {
    headline: '/opt/a cannot be found (Not a directory)',
    fix,
  });
  assert.deepEqual(findHookProgramProblem('/opt/a', { components: [] }), { headline: '/opt/a cannot be found (no such path)', fix });
});

const failedEnd = { result: { kind: 'exited', exitCode: 1 }, output: [], leftovers: [], atMs: 0 } as const;
const startedAfter = {
  ...({ hook: 'pool', phase: 'after', command: ['/a'], timeoutMs: 1, number: 1, startedAtMs: 0, resumedPauses: 0 } as const),
  subject: { kind: 'machine', title: 'nas', name: 'nas', turn: 'nas' },
} as const;
const failedAfter: HookExecution = { ...startedAfter, outcome: 'success', end: failedEnd };
const blockingCases: readonly (readonly [string, HookExecution, boolean])[] = [
  ['has failed for another machine', failedAfter, true],
  ['is still not ready', { ...failedAfter, end: { ...failedEnd, result: { kind: 'exited', exitCode: 75 } } }, true],
  ['has succeeded', { ...failedAfter, end: { ...failedEnd, result: { kind: 'exited', exitCode: 0 } } }, false],
  ['has not ended', { ...startedAfter, outcome: 'success' }, false],
  ['has only failed at a pause', { ...failedAfter, outcome: 'paused' }, false],
  ['has not run since a failed "before"', { ...startedAfter, phase: 'before', end: failedEnd }, false],
  ['has failed in the same turn', { ...failedAfter, subject: { ...startedAfter.subject, turn: 'pve2' } }, false],
  ['has failed for the same machine', { ...failedAfter, subject: { ...node, turn: 'nas' } }, false],
];
for (const [state, last, expected] of blockingCases)
  test(`${expected ? 'blocks' : 'allows'} a disruption if the "after" command ${state}`, () =>
    assert.equal(doesFailedHookBlockDisruption(last, node), expected));

test('a patch run calls the hooks of the whole run, and a drain does not', () =>
  assert.deepEqual([undefined, 'pve2'].map(callsWholeRunHooks), [true, false]));
