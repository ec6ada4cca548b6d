/** Finds the configured certificate authority (CA) and has it sign requests on its own machine. */
import {
  CommandFailedError,
  runCommandOrThrow,
  readOnlyCommand,
  UnparsableOutputError,
  commandTimeoutsMs,
  type HostShell,
} from '../../clients/core/command.ts';
import {
  readCaCertificate,
  signCertificateRequest,
  type CertificateAuthority,
  type IssuedCertificate,
} from './clients/certificate-authority.ts';
import type { CertificateAuthorityConfig } from '../../config/sections/certificates.ts';
import { ShellError, type Argv } from '../../ports/shell.ts';
import { resolveCertificateHost, getLocalNodeShell, type CertificateHostLookupContext } from './resolve-host.ts';
import { CertificateTargetError } from './targets/target.ts';

export async function signWithConfiguredCa(
  settings: CertificateAuthorityConfig,
  request: string,
  lookup: CertificateHostLookupContext,
): Promise<IssuedCertificate> {
  const { hostShell, authority } = await resolveCa(settings, lookup);
  return signCertificateRequest(hostShell, authority, request, settings.days);
}

/** Returns the CA certificate that clients trust, or `undefined` if the CA cannot be reached. Many CAs are only switched on for signing. */
export async function readCaCertificateIfReachable(
  settings: CertificateAuthorityConfig,
  lookup: CertificateHostLookupContext,
): Promise<string | undefined> {
  try {
    const { hostShell, authority } = await resolveCa(settings, lookup);
    return await readCaCertificate(hostShell, authority);
  } catch (error) {
    if (
      error instanceof CertificateTargetError ||
      error instanceof CommandFailedError ||
      error instanceof UnparsableOutputError ||
      error instanceof ShellError
    )
      return undefined;
    throw error;
  }
}

async function resolveCa(
  settings: CertificateAuthorityConfig,
  lookup: CertificateHostLookupContext,
): Promise<{ readonly hostShell: HostShell; readonly authority: CertificateAuthority }> {
  const { on: reference, user, certificate, key, provisioner, password_file: passwordFile, command, root = '' } = settings;
  if (reference === undefined) {
    const localShell = getLocalNodeShell(lookup);
    return {
      hostShell: localShell,
      authority: {
        kind: 'command',
        command: command as unknown as Argv,
        root: await runCommandOrThrow(localShell, readOnlyCommand(commandTimeoutsMs.file, 'cat', root)),
      },
    };
  }
  const hostShell = { shell: lookup.ports.shell, host: await resolveCertificateHost(reference, lookup) };
  if (provisioner !== undefined) return { hostShell, authority: { kind: 'step', user, provisioner, passwordFile: passwordFile ?? '' } };
  return { hostShell, authority: { kind: 'openssl', user, certificate, key, ...(passwordFile === undefined ? {} : { passwordFile }) } };
}
