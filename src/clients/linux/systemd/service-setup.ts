/** Runs the commands with which `proxroll service` does the work of the Debian package's maintainer scripts. */
import { systemUserFile } from '../../../model/installation/service-files.ts';
import {
  assertNotCliOption,
  commandTimeoutsMs,
  mutatingCommand,
  readOnlyCommand,
  runCommandOrThrow,
  type HostShell,
} from '../../core/command.ts';
import { createUnparsableOutputError, rawQuery, textQuery, tryQuery, type Query } from '../../core/query.ts';
import { parseUnitProperties } from './systemd.ts';

const dpkgStatusPattern = /^(not-installed|config-files|half-installed|unpacked|half-configured|triggers-(awaited|pending)|installed)$/;

/** A package that is only unpacked or half-installed counts as installed, because dpkg already owns its files. */
export const isProxrollPackageInstalledQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'dpkg-query', '--show', '--showformat=${db:Status-Status}', 'proxroll'),
  ({ exitCode, stdout, stderr }, source) => {
    // dpkg-query exits with 1 if it has never heard of the package.
    if (exitCode === 1) return false;
    if (exitCode !== 0 || !dpkgStatusPattern.test(stdout))
      throw createUnparsableOutputError(source, 'the status of the package', stderr || stdout);
    return stdout !== 'not-installed' && stdout !== 'config-files';
  },
);

export const isProxrollServiceMissingQuery: Query<boolean> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'show', 'proxroll.service', '--property=LoadState'),
  (text, source) => {
    const state = parseUnitProperties(text).LoadState;
    if (state === undefined) throw createUnparsableOutputError(source, 'LoadState', text);
    return state === 'not-found';
  },
);

export async function createWebUiUser(hostShell: HostShell): Promise<void> {
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.systemd, 'systemd-sysusers', systemUserFile));
}

/** Returns the reason if the program could not write its code cache. */
export async function writeCodeCache(hostShell: HostShell, nodeJsPath: string, programPath: string): Promise<string | undefined> {
  const command = mutatingCommand(commandTimeoutsMs.systemdStop, nodeJsPath, assertNotCliOption(programPath), '--write-code-cache');
  const result = await tryQuery(hostShell, textQuery(command, String));
  return result.known ? undefined : result.why;
}

/** Enables the same two units as the Debian package: the resumption of a run after a reboot, and the daily check for updates. */
export async function enableDefaultUnits(hostShell: HostShell): Promise<void> {
  await controlUnits(hostShell, 'enable', ['proxroll-resume.service', 'proxroll-updates.timer']);
  await controlUnits(hostShell, 'start', ['proxroll-updates.timer']);
}

export async function controlUnits(
  hostShell: HostShell,
  action: 'enable' | 'disable' | 'start' | 'stop' | 'reset-failed',
  units: readonly string[],
): Promise<void> {
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.systemdStop, 'systemctl', action, '--quiet', '--', ...units));
}
