import assert from 'node:assert/strict';
import { appendFileSync, existsSync, statSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { createMachineSshShell } from '../../../src/adapters/ssh/ssh-shell.ts';
import { getMachineHostKeyFiles, createMachineKeyStore, getSshPrivateKeyPath } from '../../../src/adapters/ssh/machine-keys.ts';
import { createSystemClock, createSystemRandom } from '../../../src/adapters/process/system-clock.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { Sshd, withoutSshd } from '../../adapters/ssh/sshd.ts';
import { runFakeCli, type FakeCliResult, type FakeCliOptions } from '../fake-environment.ts';

/** These tests build on each other, in the order in which a user gives proxroll access to a machine. */
describe('a machine that is reached over ssh', { skip: withoutSshd }, () => {
  let sshd: Sshd;
  before(async () => {
    sshd = await Sshd.start();
  });
  after(() => sshd.remove());

  const proxroll = (argv: readonly string[], setting: FakeCliOptions = {}): Promise<FakeCliResult> => {
    const machines = { box: { kind: 'linux', host: '127.0.0.1', port: sshd.port, user: sshd.user } };
    const config = configSchema.parse({
      guests: { patch: { 110: 'dns1', 120: { name: 'web', ssh: `${sshd.user}@127.0.0.1` } } },
      machines,
    });
    const files = { ...getMachineHostKeyFiles(sshd.path('keys')), shared: [] };
    const keys = createMachineKeyStore(sshd.path('keys'), { port: sshd.port, files });
    return runFakeCli(argv, {
      ...setting,
      environment: { readConfig: () => Promise.resolve({ config }), machineKeys: () => Promise.resolve(keys) },
    });
  };
  const logIn = async (port?: { readonly port: number }): Promise<string> => {
    const shell = createMachineSshShell({
      clock: createSystemClock(),
      random: createSystemRandom(),
      port: sshd.port,
      keyFiles: [getSshPrivateKeyPath(sshd.path('keys'))],
      hostKeyFiles: { ...getMachineHostKeyFiles(sshd.path('keys')), shared: [] },
    });
    const host = { name: 'nas', own: false, ssh: { user: sshd.user, address: '127.0.0.1', ...port } };
    try {
      return (await shell.run(host, { argv: ['echo', 'in'], deadlineMs: 20_000, effect: 'reads' })).stdout;
    } catch (error) {
      return (error as Error).message;
    } finally {
      await shell.disconnect(host);
    }
  };

  test('creates a private key once and prints the command that authorises it', async () => {
    const first = await proxroll(['key']);
    assert.match(first.out, /^ssh-ed25519 \S+ proxroll@\S+\n$/);
    assert.match(first.err, new RegExp(`ssh-copy-id -i ${sshd.path('keys')}/id_ed25519.pub ${sshd.user}@127.0.0.1`));
    assert.match(first.err, /The nodes do not need this key\./);
    assert.equal((await proxroll(['key'])).out, first.out);
    assert.equal(statSync(getSshPrivateKeyPath(sshd.path('keys'))).mode & 0o777, 0o600);
    appendFileSync(sshd.path('authorized_keys'), first.out);
  });

  test('must not be entered before a person has accepted its host key, and no script accepts one unseen', async () => {
    assert.match(await logIn(), /no SSH host key is known for 127\.0\.0\.1.*proxroll trust 127\.0\.0\.1$/);
    const { exit, err } = await proxroll(['trust', 'web']);
    assert.equal(exit, 2);
    assert.match(
      err.replaceAll(/\s+/g, ' '),
      /you must first verify the fingerprint of its host key.*ssh_host_ed25519_key\.pub.*proxroll trust 120 --fingerprint SHA256:/,
    );
    assert.match((await proxroll(['trust', 'web'], { interactive: true, answer: '' })).err, /not trusted/);
    const other = await proxroll(['trust', 'web', '--fingerprint', 'SHA256:another']);
    assert.match(other.err.replaceAll(/\s+/g, ' '), /does not present the host key SHA256:another .*it presents SHA256:\S+, SHA256:/);
    assert.ok(!existsSync(sshd.path('keys/hosts')));
  });

  test('is found by every form of its name', async () => {
    for (const form of ['120', 'Web', 'name:web', 'vm 120', 'qemu/120', 'vm 120 (web)'])
      assert.match((await proxroll(['trust', form])).err, /proxroll trust 120 --fingerprint/, form);
    for (const form of ['BOX', 'machine:box'])
      assert.match((await proxroll(['trust', form])).err, /proxroll trust box --fingerprint/, form);
  });

  test('must be entered once it is accepted', async () => {
    const { out, asked } = await proxroll(['trust', 'web'], { interactive: true, answer: 'y' });
    assert.match(asked.join(), /web \(127\.0\.0\.1\) presents the host key SHA256:/);
    assert.match(out, /^web \(127\.0\.0\.1\) is trusted with the host key SHA256:/);
    assert.equal(await logIn(), 'in\n');
    assert.equal((await proxroll(['trust', '120'])).out, out, 'and nobody is asked again');
  });

  test('must be entered on the port that the configuration names, by the key that was accepted for it', async () => {
    const { port } = sshd;
    const advice = new RegExp(`no SSH host key is known for \\[127\\.0\\.0\\.1\\]:${port}.*proxroll trust '(.*)'$`);
    const [, asked = ''] = advice.exec(await logIn({ port })) ?? [];
    assert.match((await proxroll(['key'])).err, new RegExp(`-p ${port} ${sshd.user}@127.0.0.1`));
    for (const name of [asked, 'box', `127.0.0.1:${port}`])
      assert.match((await proxroll(['trust', name], { interactive: true, answer: 'y' })).out, /^box \(\[127\.0\.0\.1\]:\d+\) is trusted/);
    assert.equal(await logIn({ port }), 'in\n');
  });

  test('must not be entered when it shows another one, until that is accepted by its fingerprint', async () => {
    await sshd.stop();
    await sshd.run(`HostKey ${sshd.path('host-new')}`);
    assert.match(await logIn(), /none of the host key types that the server offers is in known_hosts/);
    const { err } = await proxroll(['trust', 'web']);
    const [fingerprint = '', before] = err.match(/SHA256:[\w+/]+/g) ?? [];
    assert.match(err.replaceAll(/\s+/g, ' '), /differs from the trusted SHA256:\S+/);
    assert.notEqual(fingerprint, before);
    assert.equal((await proxroll(['trust', '127.0.0.1', '--fingerprint', fingerprint, '--json'])).exit, 0);
    assert.equal(await logIn(), 'in\n');
  });

  test('must be named by what the configuration calls it', async () => {
    assert.match((await proxroll(['trust', 'dns1'])).err, /no machine dns1 that uses ssh/);
    await sshd.stop();
    assert.match((await proxroll(['trust', 'web'])).err, /web did not present a host key/);
  });
});
