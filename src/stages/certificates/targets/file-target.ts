/** Deploys a certificate as files, for any server that has a reload command, such as nginx, HAProxy or Postfix. */
import { describeArgv } from '../../../model/secrets/public-form.ts';
import { certificateFileQuery, restorePreviousKeyPair, installPendingKeyPair } from '../clients/key-files.ts';
import { globalIpAddressesQuery } from '../../../clients/linux/os-facts.ts';
import {
  commandTimeoutsMs,
  mutatingCommand,
  summarizeCommandOutput,
  readOnlyCommand,
  type HostShell,
} from '../../../clients/core/command.ts';
import { runConfiguredCommand } from '../../../clients/core/configured-command.ts';
import { runQuery } from '../../../clients/core/query.ts';
import {
  explainPathNotWritableByService,
  type CertificateConfig,
  type CertificateFilesConfig,
} from '../../../config/sections/certificates.ts';
import type { Argv, ShellCommand } from '../../../ports/shell.ts';
import { resolveCertificateHost, type CertificateHostLookupContext } from '../resolve-host.ts';
import { CertificateTargetError, type CertificateTarget } from './target.ts';

export async function openFileCertificateTarget(
  { names }: CertificateConfig,
  settings: CertificateFilesConfig,
  lookup: CertificateHostLookupContext,
): Promise<CertificateTarget> {
  const hostShell = { shell: lookup.ports.shell, host: await resolveCertificateHost(settings.on, lookup) };
  const unwritable = hostShell.host.own
    ? (explainPathNotWritableByService(settings.certificate) ?? explainPathNotWritableByService(settings.key))
    : undefined;
  if (unwritable !== undefined)
    throw new CertificateTargetError(unwritable, 'store the certificate in a folder under /etc, and point the server to it');
  const address = await resolveHostAddress(hostShell);
  const files = {
    certificate: settings.certificate,
    key: settings.key,
    ...(settings.owner === undefined ? {} : { owner: settings.owner }),
  };
  const run = async (key: 'test' | 'reload', command: ShellCommand): Promise<void> => {
    const result = await runConfiguredCommand(hostShell, command);
    if (result.exitCode === 0) return;
    throw new CertificateTargetError(
      `the ${key} command (${describeArgv(command.argv)}) failed on ${hostShell.host.name}: ${summarizeCommandOutput(result)}`,
      `fix the error on that machine, then test the fix by running its ${key} command`,
    );
  };
  const test = settings.test as Argv | undefined;
  const reload = settings.reload as unknown as Argv;
  return {
    hostShell,
    files,
    certificate: await runQuery(hostShell, certificateFileQuery(files, 'now')),
    server: { host: address, port: settings.port },
    // A wildcard is not the name of a real host, so it cannot be probed.
    names: names.filter((name) => !name.startsWith('*')),
    unconfiguredNames: [],
    installNext: () => installPendingKeyPair(hostShell, files),
    restorePrevious: () => restorePreviousKeyPair(hostShell, files),
    reload: async () => {
      if (test !== undefined) await run('test', readOnlyCommand(commandTimeoutsMs.systemd, ...test));
      await run('reload', mutatingCommand(commandTimeoutsMs.systemd, ...reload));
    },
  };
}

export async function resolveHostAddress(hostShell: HostShell): Promise<string> {
  const { address, ssh, name } = hostShell.host;
  const resolved = address ?? ssh?.address ?? (await runQuery(hostShell, globalIpAddressesQuery))[0];
  if (resolved === undefined) throw new CertificateTargetError(`${name} has no IP address`, 'check its network configuration');
  return resolved;
}
