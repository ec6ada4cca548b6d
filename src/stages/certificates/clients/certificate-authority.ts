/**
 * Runs a certificate authority (CA) command that reads a signing request from stdin and prints the certificate. The CA's key never leaves
 * the CA's machine, and only a dedicated user can read it. Output before the first certificate is ignored, because openssl 3.5 first prints
 * the result of verifying the request.
 */
import type { Argv } from '../../../ports/shell.ts';
import {
  CommandFailedError,
  summarizeCommandOutput,
  runCommandOrThrow,
  readOnlyCommand,
  type HostShell,
} from '../../../clients/core/command.ts';
import { runConfiguredCommand } from '../../../clients/core/configured-command.ts';
import { toPublicArgv } from '../../../model/secrets/public-form.ts';

/** This line separates the new certificate from the CA certificate in the output. */
const caCertificateMarker = 'proxroll: authority';

/** Changes to the home folder of the CA's user, because `runuser` keeps the caller's `HOME`. */
const enterHomeScript = 'umask 077; HOME=$(getent passwd "$(id -un)" | cut -d: -f6); export HOME; cd "$HOME" || exit 1';
const scriptPrologue = [enterHomeScript, `d=$(mktemp -d) || exit 1; trap 'rm -rf "$d"' EXIT; cat >"$d/request"`];

/**
 * Signs the request on stdin with openssl. The arguments are the CA's certificate, its key, the lifetime in days, and a passphrase file or
 * an empty string.
 */
export const opensslSignScript = [
  ...scriptPrologue,
  `printf '%s\\n' basicConstraints=critical,CA:FALSE keyUsage=critical,digitalSignature extendedKeyUsage=serverAuth \\`,
  '  subjectKeyIdentifier=hash authorityKeyIdentifier=keyid >"$d/kind"',
  // An empty passphrase keeps openssl from prompting when there is no passphrase file.
  'set -- "$1" "$2" "$3" "${4:+file:$4}"',
  'openssl x509 -req -in "$d/request" -CA "$1" -CAkey "$2" -passin "${4:-pass:}" -days "$3" -sha256 \\',
  '  -set_serial "0x$(openssl rand -hex 16)" -copy_extensions copy -extfile "$d/kind" || exit',
  `echo '${caCertificateMarker}'; cat "$1"`,
].join('\n');

/**
 * Signs the request on stdin with Smallstep's `step`. The arguments are the provisioner, its password file, and the lifetime in days. The
 * script checks which `step` is installed, because Debian ships a physics simulator of the same name.
 */
export const stepCaSignScript = [
  ...scriptPrologue,
  `step version 2>&1 | grep -qi smallstep || { echo 'step is missing, or another program than the one of smallstep' >&2; exit 1; }`,
  'step ca sign --force --provisioner "$1" --provisioner-password-file "$2" --not-after "$(($3 * 24))h" "$d/request" "$d/issued" >&2 || exit',
  `cat "$d/issued"; echo '${caCertificateMarker}'; step ca root`,
].join('\n');

/** Prints the CA certificate, whose path is the only argument. */
export const printOpensslRootCertificateScript = `${enterHomeScript}; cat "$1"`;
export const printStepCaRootCertificateScript = `${enterHomeScript}; step ca root`;

export type CertificateAuthority =
  | { readonly kind: 'openssl'; readonly user: string; readonly certificate: string; readonly key: string; readonly passwordFile?: string }
  | { readonly kind: 'step'; readonly user: string; readonly provisioner: string; readonly passwordFile: string }
  /** A custom signing command. `root` holds the CA certificate, because the command does not print that certificate. */
  | { readonly kind: 'command'; readonly command: Argv; readonly root: string };

export interface IssuedCertificate {
  /** The PEM text includes the intermediate certificates. */
  readonly certificate: string;
  readonly root: string;
}

/** The timeout is generous, because the signing tool may contact a CA over the network. */
const signTimeoutMs = 60_000;

/**
 * Has the CA sign a request and returns the CA's output. The caller still has to validate the certificate.
 *
 * @throws CommandFailedError, ShellError
 */
export async function signCertificateRequest(
  hostShell: HostShell,
  authority: CertificateAuthority,
  request: string,
  days: number,
): Promise<IssuedCertificate> {
  const argv = buildSigningArgv(authority, days);
  const command = { argv, stdin: request, deadlineMs: signTimeoutMs, effect: 'changes' } as const;
  const isConfigured = authority.kind === 'command';
  const result = await (isConfigured ? runConfiguredCommand(hostShell, command) : hostShell.shell.run(hostShell.host, command));
  if (result.exitCode !== 0) throw new CommandFailedError(hostShell.host.name, isConfigured ? toPublicArgv(argv) : argv, result);
  const [issued = '', root = ''] = result.stdout.split(`${caCertificateMarker}\n`);
  const start = issued.indexOf('-----BEGIN');
  return { certificate: start === -1 ? '' : issued.slice(start), root: authority.kind === 'command' ? authority.root : root };
}

export async function readCaCertificate(hostShell: HostShell, authority: CertificateAuthority): Promise<string> {
  if (authority.kind === 'command') return authority.root;
  const script =
    authority.kind === 'openssl' ? [printOpensslRootCertificateScript, 'root', authority.certificate] : [printStepCaRootCertificateScript];
  return runCommandOrThrow(hostShell, readOnlyCommand(signTimeoutMs, 'runuser', '-u', authority.user, '--', 'sh', '-c', ...script));
}

/**
 * Matches error output that is useless to the user: openssl's source code locations, and the confirmations and hints of Smallstep's `step`.
 */
const noiseLinePattern = /^[0-9A-F]{8,}:error:|^\u2714 |^Re-run with /;

/** These errors from Smallstep's `step` tool mention command-line flags that the administrator never typed, so they are reworded. */
const stepErrorTranslations: readonly (readonly [said: RegExp, means: string])[] = [
  // The flag is called `--issuer` or `--provisioner`, depending on the version of `step`.
  [/^invalid value '(.*)' for flag '--(?:issuer|provisioner)'$/, 'the CA has no provisioner named $1'],
  [/^flag '--ca-url' is required .*/, 'the CA user has not run "step ca bootstrap" yet'],
];

/** Picks the line of stderr that says what to fix. Colour codes are removed, because `step` prints them even without a terminal. */
export function explainSigningFailure({ answer }: Pick<CommandFailedError, 'answer'>): string {
  const lines = answer.stderr
    .replaceAll(/\u001b\[[\d;]*m/g, '')
    .split('\n')
    .filter((line) => line.trim() !== '' && !noiseLinePattern.test(line));
  const why =
    lines.find((line) => /can't open|could not|unable|unknown option|not |refused|denied|missing/i.test(line))?.trim() ??
    summarizeCommandOutput(lines.length === 0 ? answer : { ...answer, stderr: lines.join('\n') });
  return stepErrorTranslations.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), why);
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
