/**
 * Key and certificate in files. The next pair is beside them under hidden names, which servers that read whole folders ignore, and so is the old one
 * until the new one is checked.
 */
import { isIP } from 'node:net';
import { parseSubjectAltNames, buildCertificateSubject, type SigningRequest } from '../x509.ts';
import type { Argv } from '../../../ports/shell.ts';
import { mutatingCommand, runOrThrow, readOnlyCommand, commandTimeoutsMs, type HostShell } from '../../../clients/core/command.ts';
import { rawQuery, runQuery, nonEmptyLines, textQuery, optionalFileQuery, type Query } from '../../../clients/core/query.ts';

export interface KeyFiles {
  readonly certificate: string;
  /** The same path if one file has both, the certificate first. */
  readonly key: string;
  /** Owner of new files; root if missing. */
  readonly owner?: string;
}

export type KeyPairGeneration = 'now' | 'next' | 'before';

function getGenerationPath(path: string, which: KeyPairGeneration): string {
  const at = path.lastIndexOf('/') + 1;
  return which === 'now' ? path : `${path.slice(0, at)}.${path.slice(at)}.proxroll-${which}`;
}

/** A separate file if key and certificate share one. */
function getNextKeyPath({ key, certificate }: KeyFiles): string {
  return getGenerationPath(key === certificate ? `${key}.key` : key, 'next');
}

/**
 * Opens `$1` as descriptor 3. Its folder may belong to the user of a service, who could set a link to any file: so a link counts only if root made
 * it, or the owner of its target. The opened file is compared afterwards, because a link may be changed at any time.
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

/** Writes the content of `$1` into the existing file `$2`. */
const safeCopyFunction = `${safeOpenFunction}\ncopy() { reach "$1"; exec 4<&3; reach "$2"; cat <&4 >/proc/self/fd/3; }`;

/** `$1`: the file, followed by the command that creates a key. With `set -C` a shell does not overwrite a file. */
export const newKeyScript = 'umask 077; rm -f "$1"; set -C\nexec 3>"$1" || exit 1; shift; exec "$@" -keyout /proc/self/fd/3';

/** @returns the request for the certificate of a new key @throws CommandFailedError, ShellError */
export async function createKeyAndSigningRequest(on: HostShell, files: KeyFiles, names: readonly string[]): Promise<string> {
  const alternatives = names.map((name) => `${isIP(name) === 0 ? 'DNS' : 'IP'}:${name}`).join(',');
  const key = getNextKeyPath(files);
  await runOrThrow(on, mutatingCommand(commandTimeoutsMs.file, 'mkdir', '-p', '-m', '700', key.slice(0, key.lastIndexOf('/'))));
  const argv: Argv = [
    ...(['sh', '-c', newKeyScript, 'new', key] as const),
    ...['openssl', 'req', '-new', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'],
    ...['-subj', `/${buildCertificateSubject(names)}`, '-addext', `subjectAltName=${alternatives}`],
  ];
  const printed = await runOrThrow(on, mutatingCommand(commandTimeoutsMs.file, ...argv));
  return printed.slice(Math.max(0, printed.indexOf('-----BEGIN')));
}

/** Prints only what is checked. */
const requestPrintOptions = 'no_header,no_version,no_pubkey,no_signame,no_sigdump';

/** openssl prints these lines before the contents. */
const headings = new Set(['Attributes:', '(none)', 'Requested Extensions:']);

/**
 * Parses a request with openssl, on a trusted machine. The request is first written again, so that the CA gets only what was checked. Its contents
 * are printed by a second call, because a name in it can imitate anything that would separate the two in one output.
 *
 * @returns `undefined` if the request is invalid.
 */
export async function inspectSigningRequest(
  on: HostShell,
  foreign: string,
): Promise<(SigningRequest & { readonly request: string }) | undefined> {
  const rewritten = await on.shell.run(on.host, {
    ...readOnlyCommand(commandTimeoutsMs.file, 'openssl', 'req', '-outform', 'PEM'),
    stdin: foreign,
  });
  if (rewritten.exitCode !== 0) return undefined;
  const contents = await runQuery(on, signingRequestQuery(rewritten.stdout));
  return contents === undefined ? undefined : { ...contents, request: rewritten.stdout };
}

export function signingRequestQuery(request: string): Query<SigningRequest | undefined> {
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
    // Only the first line is the subject. A later one that looks like it is part of a name with a line break.
    const [first = '', ...lines] = nonEmptyLines(stdout).map((line) => line.trim());
    if (exitCode !== 0 || !first.startsWith('Subject:')) return undefined;
    const isNames = (line: string | undefined): boolean => line === 'X509v3 Subject Alternative Name:';
    return {
      subject: first.replace(/^Subject: ?/, ''),
      names: lines.flatMap((line, index) => (isNames(lines[index - 1]) ? parseSubjectAltNames(line) : [])),
      otherExtensions: lines.filter((line, index) => !headings.has(line) && !isNames(line) && !isNames(lines[index - 1])),
    };
  });
}

/** Nothing if there is no next pair. */
export function nextPublicKeyQuery(files: KeyFiles): Query<string | undefined> {
  const command = readOnlyCommand(commandTimeoutsMs.file, 'openssl', 'pkey', '-in', getNextKeyPath(files), '-pubout');
  return rawQuery(command, (answer, _source, fail) => {
    if (answer.exitCode === 0) return answer.stdout;
    if (/No such file/i.test(answer.stderr)) return undefined;
    throw fail();
  });
}

/** Never reads the key, if the file has both. */
export const printCertificatesScript = `[ -e "$1" ] || exit 0; sed -n '/-----BEGIN CERTIFICATE-----/,/-----END CERTIFICATE-----/p' "$1"`;

/** Empty if there is none. */
export function certificateFileQuery({ certificate }: KeyFiles, which: KeyPairGeneration): Query<string> {
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.file, 'sh', '-c', printCertificatesScript, 'read', getGenerationPath(certificate, which)),
    (text) => text,
  );
}

/** A secret. Nothing if there is none. */
export function privateKeyQuery(files: KeyFiles, which: KeyPairGeneration): Query<string | undefined> {
  const path = which === 'next' ? getNextKeyPath(files) : getGenerationPath(files.key, which);
  return optionalFileQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', path), undefined, (text) => text);
}

/** `$1`: the file. `$2`: its umask. `$3`: a key to append. */
export const savePemScript = `${safeOpenFunction}
umask "$2"; [ -z "$3" ] || reach "$3"; rm -f "$1"; set -C; cat - \${3:+/proc/self/fd/3} >"$1"`;

async function savePemFile(on: HostShell, path: string, text: string, umask: '022' | '077', key = ''): Promise<void> {
  await runOrThrow(on, { ...mutatingCommand(commandTimeoutsMs.file, 'sh', '-c', savePemScript, 'keep', path, umask, key), stdin: text });
}

export async function saveNextCertificate(on: HostShell, files: KeyFiles, certificate: string): Promise<void> {
  const isOne = files.key === files.certificate;
  await savePemFile(
    on,
    getGenerationPath(files.certificate, 'next'),
    certificate,
    isOne ? '077' : '022',
    isOne ? getNextKeyPath(files) : '',
  );
}

/** Keeps a pair that was in use elsewhere. */
export async function savePreviousKeyPair(
  on: HostShell,
  files: KeyFiles,
  pair: { readonly certificate: string; readonly key: string },
): Promise<void> {
  await savePemFile(on, getGenerationPath(files.key, 'before'), pair.key, '077');
  await savePemFile(on, getGenerationPath(files.certificate, 'before'), pair.certificate, '077');
}

/**
 * `$1`: the owner of new files, or nothing. Then three paths for each file: itself, the new one, and the backup. The content of an existing file is
 * replaced: it may be the target of a link or mounted into a container, and keeps its permissions. After an error it has its old content.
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

/** Safe to repeat. The certificate is installed last, so it proves that all is done. */
export async function installNextKeyPair(on: HostShell, files: KeyFiles): Promise<void> {
  const words = [...new Set([files.key, files.certificate])].flatMap((path) => [
    path,
    getGenerationPath(path, 'next'),
    getGenerationPath(path, 'before'),
  ]);
  await runOrThrow(on, mutatingCommand(commandTimeoutsMs.file, 'sh', '-c', installKeyPairScript, 'use', files.owner ?? '', ...words));
}

/** Two paths for each file: itself, and its backup. */
export const restoreKeyPairScript = `${safeCopyFunction}
while [ $# -gt 0 ]; do if [ -e "$2" ]; then copy "$2" "$1" && rm -f "$2" || exit 1; fi; shift 2; done`;

/** Safe to repeat. */
export async function restorePreviousKeyPair(on: HostShell, files: KeyFiles): Promise<void> {
  const words = [...new Set([files.key, files.certificate])].flatMap((path) => [path, getGenerationPath(path, 'before')]);
  await runOrThrow(on, mutatingCommand(commandTimeoutsMs.file, 'sh', '-c', restoreKeyPairScript, 'back', ...words));
}

/** Deletes keys that are not in use. */
export async function deleteUnusedKeyFiles(on: HostShell, files: KeyFiles): Promise<void> {
  await runOrThrow(on, mutatingCommand(commandTimeoutsMs.file, 'rm', '-f', ...listUnusedPaths(files)));
}

/** Keys and certificates that are there and not in use. */
export function unusedKeyFilesQuery(files: KeyFiles): Query<readonly string[]> {
  return rawQuery(
    readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%n', ...listUnusedPaths(files)),
    ({ exitCode, stdout }, _source, fail) => {
      if (exitCode > 1) throw fail();
      return nonEmptyLines(stdout);
    },
  );
}

function listUnusedPaths(files: KeyFiles): readonly string[] {
  const paths = [files.key, files.certificate].flatMap((path) => [getGenerationPath(path, 'next'), getGenerationPath(path, 'before')]);
  return [...new Set([...paths, getNextKeyPath(files)])];
}
