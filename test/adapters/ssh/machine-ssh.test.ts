import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { createMachineSshShell } from '../../../src/adapters/ssh/ssh-shell.ts';
import { getMachineHostKeyFiles } from '../../../src/adapters/ssh/machine-keys.ts';
import { createSystemClock, createSystemRandom } from '../../../src/adapters/process/system-clock.ts';
import { ShellError, type Host } from '../../../src/ports/shell.ts';
import { generousTimeoutMs } from '../manual-clock.ts';
import { Sshd, withoutSshd } from './sshd.ts';

describe('a guest that uses ssh', { skip: withoutSshd }, () => {
  let sshd: Sshd;
  before(async () => {
    sshd = await Sshd.start();
  });
  after(() => sshd.remove());

  const guest = (): Host => {
    const node = { name: 'pve1', own: true };
    return { name: 'vm 120 (web)', own: false, through: { node, kind: 'qemu', vmid: 120 }, ssh: { user: sshd.user, address: '127.0.0.1' } };
  };
  const shell = (known: string) => {
    sshd.write('known-guests', known);
    const hostKeyFiles = { ...getMachineHostKeyFiles(sshd.path('keys')), shared: [sshd.path('known-guests')] };
    return createMachineSshShell({
      clock: createSystemClock(),
      random: createSystemRandom(),
      port: sshd.port,
      keyFiles: [sshd.path('user')],
      hostKeyFiles,
      connectTimeoutMs: generousTimeoutMs,
    });
  };
  const command = { argv: ['echo', 'two  words', '$HOME'], deadlineMs: generousTimeoutMs, effect: 'reads' } as const;

  test('must answer by the user and address that are named for it', async () => {
    const ssh = shell(`127.0.0.1 ${sshd.publicKey('host')}\n`);
    assert.equal((await ssh.run(guest(), command)).stdout, 'two  words $HOME\n');
    assert.equal((await ssh.runAll(guest(), [command, command])).length, 2);
    await ssh.disconnect(guest());
  });

  test('refuses to connect until the host key is trusted, and explains how to trust it', async () => {
    const refused = shell('').run(guest(), command);
    await assert.rejects(
      refused,
      (error) => error instanceof ShellError && error.kind === 'host-key' && /then run: proxroll trust 127\.0\.0\.1$/.test(error.message),
    );
  });
});
