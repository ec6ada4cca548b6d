/** Finds the configured certificate authority (CA) and has it sign requests on its own machine. */
import {
  CommandFailedError,
  runOrThrow,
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
import { resolveCertificateHost, getOwnNodeShell, type HostLookupContext } from './resolve-host.ts';
import { CertificateTargetError } from './targets/target.ts';

export async function signWithConfiguredCa(
  said: CertificateAuthorityConfig,
  request: string,
  around: HostLookupContext,
): Promise<IssuedCertificate> {
  const { on, authority } = await resolveCa(said, around);
  return signCertificateRequest(on, authority, request, said.days);
}

/** Returns the CA certificate that clients trust, or `undefined` if the CA cannot be reached. Many CAs are only switched on for signing. */
export async function readCaCertificateIfReachable(
  said: CertificateAuthorityConfig,
  around: HostLookupContext,
): Promise<string | undefined> {
  try {
    const { on, authority } = await resolveCa(said, around);
    return await readCaCertificate(on, authority);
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
  said: CertificateAuthorityConfig,
  around: HostLookupContext,
): Promise<{ readonly on: HostShell; readonly authority: CertificateAuthority }> {
  const { on: place, user, certificate, key, provisioner, password_file: passwordFile, command, root = '' } = said;
  if (place === undefined) {
    const own = getOwnNodeShell(around);
    return {
      on: own,
      authority: {
        kind: 'command',
        command: command as unknown as Argv,
        root: await runOrThrow(own, readOnlyCommand(commandTimeoutsMs.file, 'cat', root)),
      },
    };
  }
  const on = { shell: around.ports.shell, host: await resolveCertificateHost(place, around) };
  if (provisioner !== undefined) return { on, authority: { kind: 'step', user, provisioner, passwordFile: passwordFile ?? '' } };
  return { on, authority: { kind: 'openssl', user, certificate, key, ...(passwordFile === undefined ? {} : { passwordFile }) } };
}
