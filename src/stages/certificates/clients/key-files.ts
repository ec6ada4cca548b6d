/**
 * Manages a TLS key and certificate on disk. A new key pair is stored in the same folder until it is installed, and the old key pair is
 * kept there until the new one is verified. Both are stored as hidden files, so a server that loads the whole folder ignores them.
 */
import { isIP } from 'node:net';
import { parseSubjectAltNames, buildCertificateSubject, type SigningRequest } from '../x509.ts';
import type { Argv } from '../../../ports/shell.ts';
import { mutatingCommand, runCommandOrThrow, readOnlyCommand, commandTimeoutsMs, type HostShell } from '../../../clients/core/command.ts';
import { rawQuery, runQuery, nonEmptyLines, textQuery, optionalFileQuery, type Query } from '../../../clients/core/query.ts';

export interface TlsKeyPairPaths {
  readonly certificate: string;
  /** The path of the private key. It equals `certificate` if a single file holds the certificate followed by the key. */
  readonly key: string;
  /** New files belong to this user, or to root if it is not set. */
  readonly owner?: string;
}

export type KeyPairGeneration = 'now' | 'next' | 'before';

function getGenerationPath(path: string, generation: KeyPairGeneration): string {
  const nameStart = path.lastIndexOf('/') + 1;
  return generation === 'now' ? path : `${path.slice(0, nameStart)}.${path.slice(nameStart)}.proxroll-${generation}`;
}

/**
 * Returns the path for a newly generated key. This is always a separate file, even if the key and certificate are later installed as one
 * file.
 */
function getNextKeyPath({ key, certificate }: TlsKeyPairPaths): string {
  return getGenerationPath(key === certificate ? `${key}.key` : key, 'next');
}

/**
 * This shell function opens `$1` as descriptor 3. The folder may belong to a service user, who could plant a symlink to any file, so a link
 * is followed only if it belongs to root or to the owner of its target. The inode is compared after opening, because a link can be swapped
 * at any time.
 */
const safeOpenFunction = [
  'reach() {',
  '  exec 3<>"$1" || exit 1',
  '  at=$1 owners=" 0 $(id -u) $(stat -L -c %u /proc/self/fd/3) "',
  '  while [ -L "$at" ]; do',
  '    case $owners in',
  '      *" $(stat -c %u "$at") "*) to=$(readlink "$at") ;;',
  '      *) echo "$at is a link of another user to a file that is not theirs; if it is right: chown -h root: $at" >&2; exit 1 ;;',
  '    esac',
  '    case $to in /*) at=$to ;; *) at=${at%/*}/$to ;; esac',
  '  done',
  '  [ "$(stat -c %d:%i "$at")" = "$(stat -L -c %d:%i /proc/self/fd/3)" ] || { echo "$1 was changed meanwhile" >&2; exit 1; }',
  '}',
].join('\n');

/** This shell function writes the content of `$1` into the existing file `$2`. */
const safeCopyFunction = `${safeOpenFunction}\ncopy() { reach "$1"; exec 4<&3; reach "$2"; cat <&4 >/proc/self/fd/3; }`;

/**
 * Generates a private key. The arguments are the key file and the command that generates the key. `set -C` keeps the shell from overwriting
 * a file.
 */
export const generatePrivateKeyScript = 'umask 077; rm -f "$1"; set -C\nexec 3>"$1" || exit 1; shift; exec "$@" -keyout /proc/self/fd/3';

/**
 * Generates a new private key on the host and returns a signing request for it in PEM format.
 *
 * @throws CommandFailedError, ShellError
 */
export async function createKeyAndSigningRequest(hostShell: HostShell, files: TlsKeyPairPaths, names: readonly string[]): Promise<string> {
  const altNames = names.map((name) => `${isIP(name) === 0 ? 'DNS' : 'IP'}:${name}`).join(',');
  const key = getNextKeyPath(files);
  await runCommandOrThrow(
    hostShell,
    mutatingCommand(commandTimeoutsMs.file, 'mkdir', '-p', '-m', '700', key.slice(0, key.lastIndexOf('/'))),
  );
  const argv: Argv = [
    ...(['sh', '-c', generatePrivateKeyScript, 'new', key] as const),
    ...['openssl', 'req', '-new', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'],
    ...['-subj', `/${buildCertificateSubject(names)}`, '-addext', `subjectAltName=${altNames}`],
  ];
  const output = await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.file, ...argv));
  return output.slice(Math.max(0, output.indexOf('-----BEGIN')));
}

/** These options make openssl print only the parts of a request that are checked. */
const requestPrintOptions = 'no_header,no_version,no_pubkey,no_signame,no_sigdump';

/** openssl prints these headings even if a signing request has no attributes or extensions. */
const headings = new Set(['Attributes:', '(none)', 'Requested Extensions:']);

/**
 * Parses a signing request with openssl on a trusted machine. The request is re-encoded first, so that the CA receives only what was
 * checked. Its contents are printed by a second openssl call, because if the request and its contents shared one output, a crafted name
 * could fake the separator between them.
 *
 * @returns `undefined` if the request is invalid.
 */
export async function inspectSigningRequest(
  hostShell: HostShell,
  untrustedRequest: string,
): Promise<(SigningRequest & { readonly request: string }) | undefined> {
  const rewritten = await hostShell.shell.run(hostShell.host, {
    ...readOnlyCommand(commandTimeoutsMs.file, 'openssl', 'req', '-outform', 'PEM'),
    stdin: untrustedRequest,
  });
  if (rewritten.exitCode !== 0) return undefined;
  const contents = await runQuery(hostShell, decodeCsrQuery(rewritten.stdout));
  return contents === undefined ? undefined : { ...contents, request: rewritten.stdout };
}

export function decodeCsrQuery(request: string): Query<SigningRequest | undefined> {
  const command = readOnlyCommand(
    commandTimeoutsMs.file,
    'openssl',
    'req',
    '-noout',
    '-text',
    '-nameopt',
    'RFC2253',
    '-reqopt',
    requestPrintOptions,
  );
  return rawQuery({ ...command, stdin: request }, ({ exitCode, stdout }) => {
    // Only the first line is the real subject. A later "Subject:" line can only come from a name that contains a line break.
    const [first = '', ...lines] = nonEmptyLines(stdout).map((line) => line.trim());
    if (exitCode !== 0 || !first.startsWith('Subject:')) return undefined;
    const isNamesHeading = (line: string | undefined): boolean => line === 'X509v3 Subject Alternative Name:';
    return {
      subject: first.replace(/^Subject: ?/, ''),
      names: lines.flatMap((line, index) => (isNamesHeading(lines[index - 1]) ? parseSubjectAltNames(line) : [])),
      otherExtensions: lines.filter((line, index) => !headings.has(line) && !isNamesHeading(line) && !isNamesHeading(lines[index - 1])),
    };
  });
}

/** Reads the public key of the newly generated private key, or `undefined` if there is none. */
export function pendingPublicKeyQuery(files: TlsKeyPairPaths): Query<string | undefined> {
  const command = readOnlyCommand(commandTimeoutsMs.file, 'openssl', 'pkey', '-in', getNextKeyPath(files), '-pubout');
  return rawQuery(command, (result, _source, fail) => {
    if (result.exitCode === 0) return result.stdout;
    if (/No such file/i.test(result.stderr)) return undefined;
    throw fail();
  });
}

/** The script prints only certificates, so a key in the same file never leaves the host. */
export const printCertificatesScript = `[ -e "$1" ] || exit 0; sed -n '/-----BEGIN CERTIFICATE-----/,/-----END CERTIFICATE-----/p' "$1"`;

/** Reads the certificates in the current, next or previous certificate file. The result is empty if the file does not exist. */
export function certificateFileQuery({ certificate }: TlsKeyPairPaths, generation: KeyPairGeneration): Query<string> {
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.file, 'sh', '-c', printCertificatesScript, 'read', getGenerationPath(certificate, generation)),
    (text) => text,
  );
}

/** Reads a private key, which must never be logged. The result is `undefined` if the file does not exist. */
export function privateKeyQuery(files: TlsKeyPairPaths, generation: KeyPairGeneration): Query<string | undefined> {
  const path = generation === 'next' ? getNextKeyPath(files) : getGenerationPath(files.key, generation);
  return optionalFileQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', path), undefined, (text) => text);
}

/** Writes stdin to a file. The arguments are the file, its umask, and optionally a key file to append. */
export const savePemScript = `${safeOpenFunction}
umask "$2"; [ -z "$3" ] || reach "$3"; rm -f "$1"; set -C; cat - \${3:+/proc/self/fd/3} >"$1"`;

async function savePemFile(hostShell: HostShell, path: string, text: string, umask: '022' | '077', key = ''): Promise<void> {
  await runCommandOrThrow(hostShell, {
    ...mutatingCommand(commandTimeoutsMs.file, 'sh', '-c', savePemScript, 'keep', path, umask, key),
    stdin: text,
  });
}

export async function savePendingCertificate(hostShell: HostShell, files: TlsKeyPairPaths, certificate: string): Promise<void> {
  const isSingleFile = files.key === files.certificate;
  await savePemFile(
    hostShell,
    getGenerationPath(files.certificate, 'next'),
    certificate,
    isSingleFile ? '077' : '022',
    isSingleFile ? getNextKeyPath(files) : '',
  );
}

/** Saves a copy of the key pair that a service such as Nginx Proxy Manager has been using, so that it can be restored. */
export async function savePreviousKeyPair(
  hostShell: HostShell,
  files: TlsKeyPairPaths,
  pair: { readonly certificate: string; readonly key: string },
): Promise<void> {
  await savePemFile(hostShell, getGenerationPath(files.key, 'before'), pair.key, '077');
  await savePemFile(hostShell, getGenerationPath(files.certificate, 'before'), pair.certificate, '077');
}

/**
 * Installs new key and certificate files. The first argument is the owner of new files, or empty. Three paths follow for each file: the
 * live file, its replacement and its backup. An existing file is overwritten in place, because it may be a symlink target or mounted into a
 * container. This also keeps its permissions. If writing fails, the old content is restored.
 */
export const installKeyPairScript = [
  safeCopyFunction,
  'umask 077; owner=$1; shift',
  'while [ $# -gt 0 ]; do',
  '  if [ -e "$2" ]; then',
  '    if [ -e "$1" ]; then',
  '      [ -e "$3" ] || { reach "$1"; rm -f "$3.as"; (set -C; cat <&3 >"$3.as") && mv -f "$3.as" "$3"; } || exit 1',
  '      copy "$2" "$1" || { copy "$3" "$1"; exit 1; }',
  '      rm -f "$2"',
  '    else',
  '      if [ -n "$owner" ]; then chown -h "$owner:" "$2" || exit 1; fi',
  '      mv -f "$2" "$1" || exit 1',
  '    fi',
  '  fi',
  '  shift 3',
  'done',
].join('\n');

/**
 * Replaces the live key and certificate with the new ones. It is safe to call this twice. The certificate is installed last, so if the new
 * certificate is in place, the new key is too.
 */
export async function installPendingKeyPair(hostShell: HostShell, files: TlsKeyPairPaths): Promise<void> {
  const paths = [...new Set([files.key, files.certificate])].flatMap((path) => [
    path,
    getGenerationPath(path, 'next'),
    getGenerationPath(path, 'before'),
  ]);
  await runCommandOrThrow(
    hostShell,
    mutatingCommand(commandTimeoutsMs.file, 'sh', '-c', installKeyPairScript, 'use', files.owner ?? '', ...paths),
  );
}

/** Restores files from their backups. The script takes two paths for each file: the live file and its backup. */
export const restoreKeyPairScript = `${safeCopyFunction}
while [ $# -gt 0 ]; do if [ -e "$2" ]; then copy "$2" "$1" && rm -f "$2" || exit 1; fi; shift 2; done`;

/** Restores the previous key and certificate from their backups. It is safe to call this twice. */
export async function restorePreviousKeyPair(hostShell: HostShell, files: TlsKeyPairPaths): Promise<void> {
  const paths = [...new Set([files.key, files.certificate])].flatMap((path) => [path, getGenerationPath(path, 'before')]);
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.file, 'sh', '-c', restoreKeyPairScript, 'back', ...paths));
}

export async function deleteUnusedKeyFiles(hostShell: HostShell, files: TlsKeyPairPaths): Promise<void> {
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.file, 'rm', '-f', ...listUnusedPaths(files)));
}

/** Lists the next and previous keys and certificates that are still on disk. */
export function unusedKeyFilesQuery(files: TlsKeyPairPaths): Query<readonly string[]> {
  return rawQuery(
    readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%n', ...listUnusedPaths(files)),
    ({ exitCode, stdout }, _source, fail) => {
      if (exitCode > 1) throw fail();
      return nonEmptyLines(stdout);
    },
  );
}

function listUnusedPaths(files: TlsKeyPairPaths): readonly string[] {
  const paths = [files.key, files.certificate].flatMap((path) => [getGenerationPath(path, 'next'), getGenerationPath(path, 'before')]);
  return [...new Set([...paths, getNextKeyPath(files)])];
}
