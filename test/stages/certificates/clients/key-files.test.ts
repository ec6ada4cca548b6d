/** These tests run the real openssl on real files. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, beforeEach, test } from 'node:test';
import { createLocalShell } from '../../../../src/adapters/shell/local-shell.ts';
import { createSystemClock } from '../../../../src/adapters/process/system-clock.ts';
import { CommandFailedError } from '../../../../src/clients/core/command.ts';
import {
  opensslSignScript,
  signCertificateRequest,
  stepCaSignScript,
  explainSigningFailure,
  type IssuedCertificate,
} from '../../../../src/stages/certificates/clients/certificate-authority.ts';
import {
  certificateFileQuery,
  deleteUnusedKeyFiles,
  inspectSigningRequest,
  savePendingCertificate,
  privateKeyQuery,
  pendingPublicKeyQuery,
  createKeyAndSigningRequest,
  restorePreviousKeyPair,
  installPendingKeyPair,
  type TlsKeyPairPaths,
} from '../../../../src/stages/certificates/clients/key-files.ts';
import { posixQuoteAll } from '../../../../src/model/text/posix-quote.ts';
import { runQuery } from '../../../../src/clients/core/query.ts';
import { findKeyPairProblem, findCertificateProblems, findSigningRequestProblems } from '../../../../src/stages/certificates/x509.ts';

const at = { shell: createLocalShell({ clock: createSystemClock() }), host: { name: 'here', own: true } };
const names = ['npm.home.arpa', '*.home.arpa', '192.0.2.10'];
const folder = join(tmpdir(), `proxroll-keys-${process.pid}`);
let authority = '';
const openssl = (...words: readonly string[]) => execFileSync('openssl', words, { cwd: authority, stdio: 'pipe' });

before(() => {
  authority = mkdtempSync(join(tmpdir(), 'proxroll-authority-'));
  const kind = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-days', '3650', '-subj', '/CN=Home CA'];
  openssl('req', '-x509', '-nodes', ...kind, '-keyout', 'ca.key', '-out', 'ca.crt');
  openssl('req', '-x509', '-passout', 'pass:secret', ...kind, '-keyout', 'closed.key', '-out', 'closed.crt');
  writeFileSync(join(authority, 'password'), 'secret\n');
});
// The hook is declared here because many test files share one process.
beforeEach(() => void mkdirSync(folder, { recursive: true, mode: 0o700 }));
after(() => {
  for (const made of [authority, folder]) rmSync(made, { recursive: true, force: true });
});

/** Runs the signing command as the CA's user would. */
/** The arguments of a configured command are masked in its output, but those of proxroll's own scripts are not. */
function saveAsScript(command: readonly string[]): readonly [string, string] {
  const script = join(authority, 'sign');
  writeFileSync(script, `exec ${posixQuoteAll(command)}\n`);
  return ['sh', script];
}

function sign(request: string, ca = 'ca', password = ''): Promise<IssuedCertificate> {
  const words = [`${ca}.crt`, `${ca}.key`].map((name) => join(authority, name));
  const command = ['sh', '-c', opensslSignScript, 'sign', ...words, '397', password === '' ? '' : join(authority, password)] as const;
  return signCertificateRequest(
    at,
    { kind: 'command', command: saveAsScript(command), root: readFileSync(join(authority, `${ca}.crt`), 'utf8') },
    request,
    397,
  );
}

async function renewed(files: TlsKeyPairPaths): Promise<IssuedCertificate> {
  const issued = await sign(await createKeyAndSigningRequest(at, files, names));
  const publicKey = (await runQuery(at, pendingPublicKeyQuery(files))) ?? '';
  assert.deepEqual(
    findCertificateProblems({ certificate: issued.certificate, publicKey }, { names, root: issued.root, nowMs: Date.now() }),
    [],
  );
  await savePendingCertificate(at, files, issued.certificate);
  return issued;
}

test('installs a new key pair with the old file mode, and restores the old pair', async () => {
  const files = { certificate: join(folder, 'web.crt'), key: join(folder, 'web.key') };
  writeFileSync(files.certificate, 'old certificate');
  writeFileSync(files.key, 'old key');
  chmodSync(files.key, 0o640);
  const { certificate } = await renewed(files);
  assert.equal(readFileSync(files.certificate, 'utf8'), 'old certificate');
  for (const _again of [1, 2]) await installPendingKeyPair(at, files);
  assert.equal(await runQuery(at, certificateFileQuery(files, 'now')), certificate);
  assert.equal(findKeyPairProblem((await runQuery(at, privateKeyQuery(files, 'now'))) ?? '', certificate), undefined);
  assert.equal(statSync(files.key).mode & 0o777, 0o640);
  for (const _again of [1, 2]) await restorePreviousKeyPair(at, files);
  assert.deepEqual(
    [files.certificate, files.key].map((file) => readFileSync(file, 'utf8')),
    ['old certificate', 'old key'],
  );
  await deleteUnusedKeyFiles(at, files);
  assert.deepEqual(readdirSync(folder).sort(), ['web.crt', 'web.key']);
  rmSync(folder, { recursive: true });
});

test('overwrites a symlinked or open file in place', async () => {
  const [real, files] = [join(folder, 'real.crt'), { certificate: join(folder, 'web.crt'), key: join(folder, 'web.key') }];
  writeFileSync(real, 'old certificate');
  writeFileSync(files.key, 'old key');
  symlinkSync('real.crt', files.certificate);
  const { ino } = statSync(files.key);
  const { certificate } = await renewed(files);
  await installPendingKeyPair(at, files);
  assert.deepEqual([readFileSync(real, 'utf8'), statSync(files.key).ino], [certificate, ino]);
  await restorePreviousKeyPair(at, files);
  assert.deepEqual(
    [readFileSync(real, 'utf8'), readFileSync(files.key, 'utf8'), statSync(files.key).ino],
    ['old certificate', 'old key', ino],
  );
  assert.ok(lstatSync(files.certificate).isSymbolicLink());
  rmSync(folder, { recursive: true });
});

test('does not follow links that a service user planted next to a key', async () => {
  const files = { certificate: join(folder, 'web.crt'), key: join(folder, 'web.key') };
  const other = join(authority, 'other');
  for (const file of [files.certificate, files.key, other]) writeFileSync(file, 'old');
  const link = (name: string) => {
    rmSync(join(folder, name), { force: true });
    symlinkSync(other, join(folder, name));
  };
  link('.web.key.proxroll-next');
  const { certificate } = await sign(await createKeyAndSigningRequest(at, files, names));
  for (const name of ['.web.crt.proxroll-next', '.web.crt.proxroll-before.as', '.web.key.proxroll-before.as']) link(name);
  await savePendingCertificate(at, files, certificate);
  await installPendingKeyPair(at, files);
  assert.deepEqual([readFileSync(files.certificate, 'utf8'), readFileSync(other, 'utf8')], [certificate, 'old']);
  await restorePreviousKeyPair(at, files);
  assert.deepEqual([readFileSync(files.certificate, 'utf8'), readFileSync(other, 'utf8')], ['old', 'old']);
  rmSync(folder, { recursive: true });
});

test(
  "follows another user's symlink only to that user's files, for both reading and writing",
  { skip: process.getuid?.() !== 0 && 'only root gives files away' },
  async () => {
    const files = { certificate: join(folder, 'web.crt'), key: join(folder, 'web.key') };
    const [other, between] = [join(authority, 'other'), join(folder, 'between')];
    writeFileSync(other, 'old');
    writeFileSync(files.key, 'old');
    symlinkSync(other, between);
    symlinkSync('between', files.certificate);
    lchownSync(between, 65534, 65534);
    const { certificate } = await renewed(files);
    const isRefused = (error: unknown) => error instanceof CommandFailedError && error.message.includes(`chown -h root: ${folder}/between`);
    await assert.rejects(installPendingKeyPair(at, files), isRefused);
    assert.equal(readFileSync(other, 'utf8'), 'old');
    chownSync(other, 65534, 65534);
    await installPendingKeyPair(at, files);
    assert.equal(readFileSync(other, 'utf8'), certificate);

    const kept = join(folder, '.web.key.proxroll-before');
    rmSync(kept);
    symlinkSync(join(authority, 'ca.key'), kept);
    lchownSync(kept, 65534, 65534);
    await assert.rejects(restorePreviousKeyPair(at, files), CommandFailedError);
    assert.notEqual(readFileSync(files.key, 'utf8'), readFileSync(join(authority, 'ca.key'), 'utf8'));
    rmSync(folder, { recursive: true });
  },
);

test('gives a new key to the configured owner', { skip: process.getuid?.() !== 0 && 'only root gives files away' }, async () => {
  const files = { certificate: join(folder, 'a.crt'), key: join(folder, 'a.key'), owner: 'nobody' };
  await renewed(files);
  await installPendingKeyPair(at, files);
  const { uid, mode } = statSync(files.key);
  assert.deepEqual([uid, mode & 0o777], [Number(execFileSync('id', ['-u', 'nobody'], { encoding: 'utf8' })), 0o600]);
  rmSync(folder, { recursive: true });
});

test('writes a combined file with the certificate first and private permissions', async () => {
  const files = { certificate: join(folder, 'mail.pem'), key: join(folder, 'mail.pem') };
  const { certificate } = await renewed(files);
  await installPendingKeyPair(at, files);
  await deleteUnusedKeyFiles(at, files);
  const text = readFileSync(files.key, 'utf8');
  assert.ok(text.startsWith(certificate));
  assert.equal(findKeyPairProblem(text.slice(certificate.length), certificate), undefined);
  assert.equal(await runQuery(at, certificateFileQuery(files, 'now')), certificate);
  assert.deepEqual([readdirSync(folder), statSync(files.key).mode & 0o777], [['mail.pem'], 0o600]);
  rmSync(folder, { recursive: true });
});

test('picks the actionable line when the CA fails to sign', async () => {
  const files = { certificate: join(folder, 'a.crt'), key: join(folder, 'a.key') };
  const request = await createKeyAndSigningRequest(at, files, names);
  const refusal = async (act: Promise<unknown>): Promise<string> => {
    const error = await act.then(
      () => undefined,
      (thrown: unknown) => thrown,
    );
    assert.ok(error instanceof CommandFailedError, String(error));
    return explainSigningFailure(error);
  };
  assert.match(await refusal(sign(request, 'closed')), /closed\.key/);
  assert.ok((await sign(request, 'closed', 'password')).certificate.startsWith('-----BEGIN CERTIFICATE-----'));
  await assert.rejects(sign('no request\n'), CommandFailedError);
  writeFileSync(join(authority, 'ca2.crt'), readFileSync(join(authority, 'ca.crt')));
  assert.match(await refusal(sign(request, 'ca2')), /ca2\.key/);
  writeFileSync(join(folder, 'step'), '#!/bin/sh\necho step 22.12.3\n', { mode: 0o755 });
  const step = ['env', `PATH=${folder}:/usr/bin:/bin`, 'sh', '-c', stepCaSignScript, 'sign', 'admin', 'password', '397'] as const;
  assert.match(
    await refusal(signCertificateRequest(at, { kind: 'command', command: saveAsScript(step), root: '' }, request, 397)),
    /^step is missing, or another program/,
  );
  rmSync(folder, { recursive: true });
});

test('accepts only a request for the configured names, and passes it on unchanged', async () => {
  const files = { certificate: join(folder, 'a.crt'), key: join(folder, 'a.key') };
  const faults = async (request: string, wanted = names): Promise<readonly string[]> => {
    const read = await inspectSigningRequest(at, request);
    return read === undefined ? ['damaged'] : findSigningRequestProblems(read, wanted);
  };
  const all = [...names, 'fd00::10'];
  const good = await createKeyAndSigningRequest(at, files, all);
  assert.deepEqual(await faults(good, all), []);
  assert.equal((await inspectSigningRequest(at, `${good}${await createKeyAndSigningRequest(at, files, ['b.home.arpa'])}`))?.request, good);
  assert.deepEqual(await faults(good), ['the request includes fd00::10, which the configuration does not list']);
  const also = (...words: readonly string[]): string => {
    const kind = ['-new', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', join(folder, 'b.key')];
    return execFileSync('openssl', ['req', ...kind, ...words], { encoding: 'utf8', stdio: 'pipe' });
  };
  const alternatives = ['-addext', 'subjectAltName=DNS:npm.home.arpa,email:root@home.arpa'];
  assert.deepEqual(
    await faults(also('-subj', '/O=Home/CN=pve1.home.arpa', ...alternatives, '-addext', 'basicConstraints=critical,CA:TRUE')),
    [
      "the request's subject is CN=pve1.home.arpa,O=Home",
      'the request includes email:root@home.arpa, which the configuration does not list',
      'the request includes an unexpected extension: X509v3 Basic Constraints: critical',
      'the request includes an unexpected extension: CA:TRUE',
    ],
  );
  const withNames = (...all: readonly string[]): string => {
    const der = (tag: number, content: Buffer) => Buffer.concat([Buffer.from([tag, content.length]), content]);
    const extension = der(0x30, Buffer.concat(all.map((name) => der(0x82, Buffer.from(name)))));
    return also('-subj', '/CN=a.home.arpa', '-addext', `subjectAltName=DER:${extension.toString('hex')}`);
  };
  assert.deepEqual(await faults(withNames('a.home.arpa'), ['a.home.arpa']), []);
  for (const imitation of ['-----BEGIN CERTIFICATE REQUEST-----', '\n-----BEGIN CERTIFICATE REQUEST-----', '\nSubject:'])
    assert.match((await faults(withNames(`a.home.arpa${imitation}`, 'b.example'), ['a.home.arpa'])).join(), /b\.example/, imitation);
  assert.deepEqual(await faults('no request\n'), ['damaged']);
  rmSync(folder, { recursive: true });
});

test('gives a request a subject even if every name is too long for one', async () => {
  const files = { certificate: join(folder, 'a.crt'), key: join(folder, 'a.key') };
  const subjectOf = async (...asked: readonly string[]): Promise<string> =>
    execFileSync('openssl', ['req', '-noout', '-subject'], { input: await createKeyAndSigningRequest(at, files, asked), encoding: 'utf8' });
  const long = `${'a'.repeat(60)}.home.arpa`;
  assert.match(await subjectOf(long, 'a.home.arpa'), /CN ?= ?a\.home\.arpa\n/);
  assert.match(await subjectOf(long), /CN ?= ?proxroll\n/);
  rmSync(folder, { recursive: true });
});

test('finds no key before one is generated', async () => {
  const files = { certificate: join(folder, 'a.crt'), key: join(folder, 'a.key') };
  assert.deepEqual(
    [
      await runQuery(at, pendingPublicKeyQuery(files)),
      await runQuery(at, certificateFileQuery(files, 'now')),
      await runQuery(at, privateKeyQuery(files, 'before')),
    ],
    [undefined, '', undefined],
  );
  rmSync(folder, { recursive: true });
});
