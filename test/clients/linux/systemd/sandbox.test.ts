/** Tests which commands leave the sandbox, and that their results are those of a direct call. The real shell runs the unit's script. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLocalShell } from '../../../../src/adapters/shell/local-shell.ts';
import { worksInsideSandbox } from '../../../../src/clients/linux/systemd/sandbox-policy.ts';
import { createSandboxAwareShell } from '../../../../src/clients/linux/systemd/sandbox.ts';
import type { Argv, Shell, ShellCommand } from '../../../../src/ports/shell.ts';
import { createSystemClock } from '../../../../src/adapters/process/system-clock.ts';

for (const [line, effect, isInside] of [
  ['a-program-of-tomorrow', 'reads', false],
  ['pvesm free usb:backup/a', 'changes', false],
  ['pvesm status', 'reads', false],
  ['pvesh set /nodes/pve1/storage/usb/content/a --protected 0', 'changes', false],
  ['pvesh get /nodes/pve1/storage/usb/content', 'reads', false],
  ['lvs --reportformat json -- pve/data', 'reads', false],
  ['lvmconfig --typeconfig full', 'reads', false],
  ['lvcreate -kn -n vm-100-disk-0 -s pve/snap_vm-100-disk-0_a', 'changes', false],
  ['zpool list rpool', 'reads', false],
  ['zfs list rpool/data', 'reads', false],
  ['kexec --unload', 'changes', false],
  ['dmesg --kernel', 'reads', false],
  ['pve-firewall status', 'reads', false],
  ['apt-get update', 'changes', false],
  ['cat /proc/mounts', 'reads', false],
  ['stat /var/tmp/a', 'reads', false],
  ['mv -f /run/a /root/a', 'changes', false],
  ['sh -c script new-name', 'reads', false],
  ['sh -c script unit-end', 'reads', true],
  ['pvesh get /cluster/resources', 'reads', true],
  ['apt-get -s dist-upgrade', 'reads', false],
  ['mkdir /etc/pve/priv/lock/proxroll', 'changes', true],
  ['systemd-run -- ls /tmp', 'changes', true],
] as const)
  test(`${line} runs ${isInside ? 'inside' : 'outside'} the sandbox`, () => {
    const [program = '', ...args] = line.split(' ');
    assert.equal(worksInsideSandbox({ argv: [program, ...args], effect }), isInside);
  });

const host = { name: 'pve1', own: true };
const buildCommand = (...argv: Argv): ShellCommand => ({ argv, deadlineMs: 60_000, effect: 'reads' });

/** @param systemdRun - A script that stands in for systemd-run, and gets the unit's command. */
function createShell(systemdRun = 'exec "$@"'): Shell {
  const local = createLocalShell({ clock: createSystemClock() });
  const replace = (command: ShellCommand): ShellCommand => {
    const words = command.argv.slice(command.argv.indexOf('--') + 1).map((word) => word.replaceAll('$$', '$'));
    return command.argv[0] === 'systemd-run' ? { ...command, argv: ['sh', '-c', systemdRun, 'systemd-run', ...words] } : command;
  };
  return createSandboxAwareShell({
    ...local,
    run: (target, command) => local.run(target, replace(command)),
    runAll: (target, commands) => local.runAll(target, commands.map(replace)),
  });
}

test('passes on the input, the arguments, both outputs and the exit code', async () => {
  const command = { ...buildCommand('sh', '-c', 'cat; printf %s "$0" >&2; exit 3', '${A} $$ b'), stdin: 'input' };
  const { exitCode, stdout, stderr } = await createShell().run(host, command);
  assert.deepEqual([exitCode, stdout, stderr], [3, 'input', '${A} $$ b']);
});

test('a batch continues after a missing and a killed program', async () => {
  const commands = [buildCommand('no-such-program'), buildCommand('sh', '-c', 'kill -9 $$'), buildCommand('true')];
  assert.deepEqual(
    (await createShell().runAll(host, commands)).map(({ exitCode, failure, stderr }) => `${exitCode} ${failure ?? stderr}`),
    ['127 no-such-program: not found\n', '137 the command was killed by SIGKILL', '0 '],
  );
});

test('a stopped unit is no success', async () => {
  await assert.rejects(createShell('exit 0').run(host, buildCommand('echo', 'a')), {
    kind: 'no-answer',
    message: 'pve1: its systemd unit was stopped (while running `echo a`)',
  });
});

test('an error names the command instead of its unit', async () => {
  await assert.rejects(createShell('kill -9 $$').run(host, buildCommand('echo', 'a')), { argv: ['echo', 'a'] });
});

for (const error of [
  'Failed to connect to bus: No such file or directory',
  'Failed to connect to system scope bus via local transport: Connection refused',
  'Failed to start transient service unit: Transaction for run-u7.service/start is destructive',
])
  test(`runs the command inside after "${error}"`, async () => {
    assert.equal((await createShell(`echo '${error}' >&2; exit 1`).run(host, buildCommand('echo', 'a'))).stdout, 'a\n');
  });
