/** Queries the QEMU guest agent's package inside a VM, and manages the VM's `agent` option on its node. */
import {
  mutatingCommand,
  runCommandOrThrow,
  assertNotCliOption,
  readOnlyCommand,
  commandTimeoutsMs,
  type HostShell,
} from '../../../clients/core/command.ts';
import { getPropertyStringUnnamedValue } from '../../../clients/proxmox/guests/property-string.ts';
import {
  rawQuery,
  nonEmptyLines,
  isFileNotFound,
  textQuery,
  createUnparsableOutputError,
  type Query,
} from '../../../clients/core/query.ts';

export const guestAgentPackage = 'qemu-guest-agent';

export const guestAgentInstalledQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ls', '-d', '/usr/sbin/qemu-ga'),
  (result, source, fail) => {
    if (isFileNotFound(result)) return false;
    if (result.exitCode !== 0) throw fail();
    if (result.stdout.trim() !== '/usr/sbin/qemu-ga') throw createUnparsableOutputError(source, 'a path', result.stdout);
    return true;
  },
);

/**
 * Returns whether the QEMU guest agent is enabled in a VM's configuration.
 *
 * @param value The VM's `agent` option. If the option is absent, the agent is disabled.
 */
export function isGuestAgentEnabled(value = ''): boolean {
  return /^(1|yes|on|true)$/i.test(getPropertyStringUnnamedValue(value, 'enabled') ?? '');
}

/**
 * Returns the VM's `agent` option with the agent enabled and all other properties unchanged. For example, `0,type=isa` becomes
 * `1,type=isa`.
 */
export function buildEnabledGuestAgentOption(value = ''): string {
  return ['1', ...value.split(',').filter((part) => part.includes('=') && !part.startsWith('enabled='))].join(',');
}

/** Reads the VM's `agent` option, including pending changes, which take effect at the VM's next start. */
export function guestAgentSettingQuery(vmid: number): Query<string | undefined> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.guestTool, 'qm', 'config', `${vmid}`), (text, source) => {
    const lines = nonEmptyLines(text);
    if (!lines.some((line) => /^[a-z]\w*: /.test(line))) throw createUnparsableOutputError(source, 'a setting', text);
    return lines.flatMap((line) => /^agent: (.*)$/.exec(line)?.[1] ?? [])[0];
  });
}

/**
 * Sets the VM's `agent` option. The change takes effect only after the VM is shut down and started again, as the recorded command output
 * `qm-set-agent-running` shows.
 */
export async function setGuestAgentOption(hostShell: HostShell, vmid: number, value: string): Promise<void> {
  await runCommandOrThrow(
    hostShell,
    mutatingCommand(commandTimeoutsMs.guestTool, 'qm', 'set', `${vmid}`, '--agent', assertNotCliOption(value)),
  );
}
