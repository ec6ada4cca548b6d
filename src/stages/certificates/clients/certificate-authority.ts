/**
 * A CA: it gets a request on stdin and prints the certificate. Its key never leaves its machine, and only a separate user can read it. Output before
 * the first certificate is ignored (openssl 3.5 prints its check of the request there).
 */
import type { Argv } from '../../../ports/shell.ts';
import { CommandFailedError, summarizeCommandOutput, runOrThrow, readOnlyCommand, type HostShell } from '../../../clients/core/command.ts';

/** Separates the new certificate from the CA certificate. */
const caCertificateMarker = 'proxroll: authority';

/** `runuser` keeps the home folder of the caller. */
const enterHomeScript = 'umask 077; HOME=$(getent passwd "$(id -un)" | cut -d: -f6); export HOME; cd "$HOME" || exit 1';
const scriptPrologue = [enterHomeScript, `d=$(mktemp -d) || exit 1; trap 'rm -rf "$d"' EXIT; cat >"$d/request"`];

/** `$1`, `$2`: certificate and key of the CA. `$3`: days. `$4`: the file with the passphrase, or nothing. */
export const opensslSignScript = [
  ...scriptPrologue,
  `printf '%s\\n' basicConstraints=critical,CA:FALSE keyUsage=critical,digitalSignature extendedKeyUsage=serverAuth \\`,
  '  subjectKeyIdentifier=hash authorityKeyIdentifier=keyid >"$d/kind"',
  // Without a file, openssl must not ask for a passphrase.
  'set -- "$1" "$2" "$3" "${4:+file:$4}"',
  'openssl x509 -req -in "$d/request" -CA "$1" -CAkey "$2" -passin "${4:-pass:}" -days "$3" -sha256 \\',
  '  -set_serial "0x$(openssl rand -hex 16)" -copy_extensions copy -extfile "$d/kind" || exit',
  `echo '${caCertificateMarker}'; cat "$1"`,
].join('\n');

/** `$1`, `$2`: the provisioner, and the file with its password. `$3`: days. Debian also has a physics simulator named `step`. */
export const stepCaSignScript = [
  ...scriptPrologue,
  `step version 2>&1 | grep -qi smallstep || { echo 'step is missing, or another program than the one of smallstep' >&2; exit 1; }`,
  'step ca sign --force --provisioner "$1" --provisioner-password-file "$2" --not-after "$(($3 * 24))h" "$d/request" "$d/issued" >&2 || exit',
  `cat "$d/issued"; echo '${caCertificateMarker}'; step ca root`,
].join('\n');

/** `$1`: the CA certificate. */
export const opensslRootScript = `${enterHomeScript}; cat "$1"`;
export const stepCaRootScript = `${enterHomeScript}; step ca root`;

export type CertificateAuthority =
  | { readonly kind: 'openssl'; readonly user: string; readonly certificate: string; readonly key: string; readonly passwordFile?: string }
  | { readonly kind: 'step'; readonly user: string; readonly provisioner: string; readonly passwordFile: string }
  /** `root`: the CA certificate, because this program does not print it. */
  | { readonly kind: 'command'; readonly command: Argv; readonly root: string };

export interface IssuedCertificate {
  /** With the certificates between it and the root. */
  readonly certificate: string;
  readonly root: string;
}

/** The CA may be on the network. */
const signTimeoutMs = 60_000;

/** @returns its output, not checked yet @throws CommandFailedError with its reason, ShellError */
export async function signCertificateRequest(
  on: HostShell,
  authority: CertificateAuthority,
  request: string,
  days: number,
): Promise<IssuedCertificate> {
  const argv = buildSigningArgv(authority, days);
  const answer = await on.shell.run(on.host, { argv, stdin: request, deadlineMs: signTimeoutMs, effect: 'changes' });
  if (answer.exitCode !== 0) throw new CommandFailedError(on.host.name, argv, answer);
  const [issued = '', root = ''] = answer.stdout.split(`${caCertificateMarker}\n`);
  const begins = issued.indexOf('-----BEGIN');
  return { certificate: begins === -1 ? '' : issued.slice(begins), root: authority.kind === 'command' ? authority.root : root };
}

/** Signs nothing. */
export async function readCaCertificate(on: HostShell, authority: CertificateAuthority): Promise<string> {
  if (authority.kind === 'command') return authority.root;
  const script = authority.kind === 'openssl' ? [opensslRootScript, 'root', authority.certificate] : [stepCaRootScript];
  return runOrThrow(on, readOnlyCommand(signTimeoutMs, 'runuser', '-u', authority.user, '--', 'sh', '-c', ...script));
}

/** Positions in openssl's source, and choices that step has made. */
const noiseLinePattern = /^[0-9A-F]{8,}:error:|^\u2714 |^Re-run with /;

/** step names its own options, which the reader has not typed. */
const stepErrorTranslations: readonly (readonly [said: RegExp, means: string])[] = [
  // The name of the option differs between releases.
  [/^invalid value '(.*)' for flag '--(?:issuer|provisioner)'$/, 'it has no provisioner $1'],
  [/^flag '--ca-url' is required .*/, 'step ca bootstrap has not been run for its user'],
];

/** The line that tells a person what to fix. step prints colours even without a terminal. */
export function explainSigningFailure({ answer }: Pick<CommandFailedError, 'answer'>): string {
  const lines = answer.stderr
    .replaceAll(/\u001b\[[\d;]*m/g, '')
    .split('\n')
    .filter((line) => line.trim() !== '' && !noiseLinePattern.test(line));
  const why =
    lines.find((line) => /can't open|could not|unable|unknown option|not |refused|denied|missing/i.test(line))?.trim() ??
    summarizeCommandOutput(lines.length === 0 ? answer : { ...answer, stderr: lines.join('\n') });
  return stepErrorTranslations.reduce((text, [said, means]) => text.replace(said, means), why);
}

function buildSigningArgv(authority: CertificateAuthority, days: number): Argv {
  switch (authority.kind) {
    case 'openssl': {
      const { user, certificate, key, passwordFile = '' } = authority;
      return ['runuser', '-u', user, '--', 'sh', '-c', opensslSignScript, 'sign', certificate, key, `${days}`, passwordFile];
    }
    case 'step': {
      const { user, provisioner, passwordFile } = authority;
      return ['runuser', '-u', user, '--', 'sh', '-c', stepCaSignScript, 'sign', provisioner, passwordFile, `${days}`];
    }
    case 'command':
      return authority.command;
    default:
      return authority satisfies never;
  }
}
