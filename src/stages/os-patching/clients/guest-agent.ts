/** The guest agent of a VM: its program inside, and the device that its node gives it. */
import {
  mutatingCommand,
  runOrThrow,
  assertNotOption,
  readOnlyCommand,
  commandTimeoutsMs,
  type HostShell,
} from '../../../clients/core/command.ts';
import { getDefaultProperty } from '../../../clients/proxmox/guests/property-string.ts';
import { rawQuery, nonEmptyLines, isFileNotFound, textQuery, unparsableOutput, type Query } from '../../../clients/core/query.ts';

export const guestAgentPackage = 'qemu-guest-agent';

/** Whether its program is installed. */
export const guestAgentInstalledQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ls', '-d', '/usr/sbin/qemu-ga'),
  (answer, source, fail) => {
    if (isFileNotFound(answer)) return false;
    if (answer.exitCode !== 0) throw fail();
    if (answer.stdout.trim() !== '/usr/sbin/qemu-ga') throw unparsableOutput(source, 'a path', answer.stdout);
    return true;
  },
);

/** @param value of `agent` in the configuration of the VM; by default there is none */
export function isGuestAgentEnabled(value = ''): boolean {
  return /^(1|yes|on|true)$/i.test(getDefaultProperty(value, 'enabled') ?? '');
}

/** All else stays as it is: `0,type=isa` becomes `1,type=isa`. */
export function withGuestAgentEnabled(value = ''): string {
  return ['1', ...value.split(',').filter((part) => part.includes('=') && !part.startsWith('enabled='))].join(',');
}

/** With changes that take effect at the next start. */
export function guestAgentSettingQuery(vmid: number): Query<string | undefined> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.guestTool, 'qm', 'config', `${vmid}`), (text, source) => {
    const lines = nonEmptyLines(text);
    if (!lines.some((line) => /^[a-z]\w*: /.test(line))) throw unparsableOutput(source, 'a setting', text);
    return lines.flatMap((line) => /^agent: (.*)$/.exec(line)?.[1] ?? [])[0];
  });
}

/** Takes effect when the VM is shut down and started. Recorded as `qm-set-agent-running`. */
export async function setGuestAgentOption(on: HostShell, vmid: number, value: string): Promise<void> {
  await runOrThrow(on, mutatingCommand(commandTimeoutsMs.guestTool, 'qm', 'set', `${vmid}`, '--agent', assertNotOption(value)));
}
