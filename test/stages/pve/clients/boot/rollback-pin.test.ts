import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandFailedError, type HostShell } from '../../../../../src/clients/core/command.ts';
import type { CommandResult, ShellCommand } from '../../../../../src/ports/shell.ts';
import {
  liftRollbackPin,
  pinWrittenAtQuery,
  readRollbackPin,
  rollbackPinRecordQuery,
  setRollbackPin,
} from '../../../../../src/stages/pve/clients/boot/rollback-pin.ts';
import { assertUnparsable, parsed, said } from '../../../../clients/command-results.ts';

const pin = { kernel: '6.14.11-4-pve', badKernel: '6.17.4-2-pve' };
const record = { ...pin, atMs: 1_770_000_000_000 };
const missing = { exitCode: 1, stderr: 'cat: /etc/kernel/proxroll-pin: No such file or directory\n' };
const broken = { exitCode: 1, stderr: 'Input/output error\n' };
const managed = { kind: 'managed', partitions: [] } as const;

/** Builds a node that has proxroll's pin, unless `answers` says otherwise for a program. */
function buildNode(answers: Readonly<Record<string, CommandResult>> = {}): HostShell & { readonly lines: string[] } {
  const lines: string[] = [];
  const results: typeof answers = { cat: said(JSON.stringify(record)), stat: said('1770000000\n'), ...answers };
  const answer = ({ argv, stdin }: ShellCommand): CommandResult => {
    lines.push(`${argv.join(' ')}${stdin === undefined ? '' : ` < ${stdin}`}`);
    return results[argv[0]] ?? said('');
  };
  return {
    lines,
    host: { name: 'pve2', own: false },
    shell: {
      run: async (_host, command) => answer(command),
      runAll: async (_host, commands) => commands.map(answer),
      disconnect: async () => undefined,
    },
  };
}

test('pins the kernel, updates the EFI partitions, and only then writes and syncs the record', async () => {
  const node = buildNode();
  await setRollbackPin(node, { ...pin, isMoved: true }, managed);
  assert.deepEqual(node.lines, [
    'proxmox-boot-tool kernel pin 6.14.11-4-pve',
    'proxmox-boot-tool refresh',
    'stat -c %Y /etc/kernel/proxmox-boot-pin',
    'tee /etc/kernel/proxroll-pin < {"kernel":"6.14.11-4-pve","badKernel":"6.17.4-2-pve","isMoved":true,"atMs":1770000000000}\n',
    'sync /etc/kernel/proxroll-pin',
  ]);
});

test('updates the EFI partitions after unpinning, before it removes the record', async () => {
  const node = buildNode();
  await liftRollbackPin(node, managed);
  assert.deepEqual(node.lines, ['proxmox-boot-tool kernel unpin', 'proxmox-boot-tool refresh', 'rm -f /etc/kernel/proxroll-pin']);
});

test('does not refresh a node that boots with plain GRUB', async () => {
  const node = buildNode();
  await liftRollbackPin(node, { kind: 'grub' });
  assert.deepEqual(node.lines, ['proxmox-boot-tool kernel unpin', 'rm -f /etc/kernel/proxroll-pin']);
});

test('reads the record, or that there is none', () => {
  assert.deepEqual(parsed(rollbackPinRecordQuery, JSON.stringify({ ...record, isMoved: true })), { ...record, isMoved: true });
  assert.equal(parsed(rollbackPinRecordQuery, '', missing), 'none');
  assert.throws(() => parsed(rollbackPinRecordQuery, '', broken), CommandFailedError);
});

for (const text of ['{"kernel":', '{}', ...['--help 6.14', '6.14; reboot'].map((kernel) => JSON.stringify({ ...record, kernel }))])
  test(`the record ${text} is damaged`, () => assert.equal(parsed(rollbackPinRecordQuery, text), 'damaged'));

test('reads when the pin was written, or that there is none', () => {
  assert.deepEqual(
    [parsed(pinWrittenAtQuery, '12\n'), parsed(pinWrittenAtQuery, '12'), parsed(pinWrittenAtQuery, '', missing)],
    [12_000, 12_000, 'none'],
  );
  assert.throws(() => parsed(pinWrittenAtQuery, '', broken), CommandFailedError);
  for (const text of ['at 12', '12 s'])
    assertUnparsable(() => parsed(pinWrittenAtQuery, text), { command: 'stat -c %Y /etc/kernel/proxmox-boot-pin', field: /a time/ });
});

test('recognises its own pin by the kernel and the time', async () => {
  const node = buildNode();
  assert.deepEqual(await readRollbackPin(node, { pinned: pin.kernel }), { known: true, value: record });
  assert.deepEqual(node.lines, ['cat /etc/kernel/proxroll-pin', 'stat -c %Y /etc/kernel/proxmox-boot-pin']);
});

for (const [title, pinned, answers] of [
  ['names another kernel', '6.14.8-2-pve', {}],
  ['was written later', pin.kernel, { stat: said('1770000001\n') }],
  ['has no record, whenever it was written', pin.kernel, { cat: said('', missing), stat: said('', broken) }],
  ['has a damaged record', pin.kernel, { cat: said('{') }],
] as const)
  test(`a pin is an administrator's if it ${title}`, async () =>
    assert.deepEqual(await readRollbackPin(buildNode(answers), { pinned }), { known: true, value: undefined }));

for (const program of ['cat', 'stat'])
  test(`the owner of a pin is unknown if ${program} fails`, async () =>
    assert.equal((await readRollbackPin(buildNode({ [program]: said('', broken) }), { pinned: pin.kernel })).known, false));

test('asks nothing if there is no pin, or one for the next boot overrides it', async () => {
  const node = buildNode();
  for (const pins of [{}, { pinned: pin.kernel, pinnedForNextBoot: pin.badKernel }])
    assert.deepEqual(await readRollbackPin(node, pins), { known: true, value: undefined });
  assert.deepEqual(node.lines, []);
});
