/** Deploys a certificate as files, for any server that has a reload command, such as nginx, HAProxy or Postfix. */
import { certificateFileQuery, restorePreviousKeyPair, installNextKeyPair } from '../clients/key-files.ts';
import { globalIpAddressesQuery } from '../../../clients/linux/os-facts.ts';
import {
  commandTimeoutsMs,
  mutatingCommand,
  summarizeCommandOutput,
  readOnlyCommand,
  type HostShell,
} from '../../../clients/core/command.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { explainUnwritablePath, type CertificateConfig, type CertificateFilesConfig } from '../../../config/sections/certificates.ts';
import type { Argv, ShellCommand } from '../../../ports/shell.ts';
import { resolveCertificateHost, type HostLookupContext } from '../resolve-host.ts';
import { CertificateTargetError, type CertificateTarget } from './target.ts';

export async function openFileCertificateTarget(
  { names }: CertificateConfig,
  said: CertificateFilesConfig,
  around: HostLookupContext,
): Promise<CertificateTarget> {
  const on = { shell: around.ports.shell, host: await resolveCertificateHost(said.on, around) };
  const unwritable = on.host.own ? (explainUnwritablePath(said.certificate) ?? explainUnwritablePath(said.key)) : undefined;
  if (unwritable !== undefined)
    throw new CertificateTargetError(unwritable, 'keep it in a folder below /etc, and have its server read it there');
  const address = await resolveHostAddress(on);
  const files = { certificate: said.certificate, key: said.key, ...(said.owner === undefined ? {} : { owner: said.owner }) };
  const run = async (command: ShellCommand): Promise<void> => {
    const answer = await on.shell.run(on.host, command);
    if (answer.exitCode === 0) return;
    const line = command.argv.join(' ');
    throw new CertificateTargetError(
      `${line} failed on ${on.host.name}: ${summarizeCommandOutput(answer)}`,
      `fix that there, then try it by hand: ${line}`,
    );
  };
  const test = said.test as Argv | undefined;
  const reload = said.reload as unknown as Argv;
  return {
    on,
    files,
    certificate: await runQuery(on, certificateFileQuery(files, 'now')),
    server: { host: address, port: said.port },
    // A wildcard is not the name of a real host, so it cannot be probed.
    names: names.filter((name) => !name.startsWith('*')),
    unconfiguredNames: [],
    installNext: () => installNextKeyPair(on, files),
    restorePrevious: () => restorePreviousKeyPair(on, files),
    reload: async () => {
      if (test !== undefined) await run(readOnlyCommand(commandTimeoutsMs.systemd, ...test));
      await run(mutatingCommand(commandTimeoutsMs.systemd, ...reload));
    },
  };
}

export async function resolveHostAddress(on: HostShell): Promise<string> {
  const { address, ssh, name } = on.host;
  const found = address ?? ssh?.address ?? (await runQuery(on, globalIpAddressesQuery))[0];
  if (found === undefined) throw new CertificateTargetError(`${name} has no address`, 'check its network');
  return found;
}
