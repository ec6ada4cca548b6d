/** Uses needrestart to find services that still use replaced libraries, and to check whether newer microcode is pending. */
import type { HostFacts, NeedrestartFacts } from '../../../../model/cluster/node.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../../../clients/core/command.ts';
import { nonEmptyLines, textQuery, createUnparsableOutputError, type Query } from '../../../../clients/core/query.ts';

/**
 * In batch mode needrestart restarts nothing. Its kernel status is ignored, because it does not know which kernel Proxmox VE will boot.
 * Source: needrestart's README.batch.md.
 *
 * @throws CommandFailedError, UnparsableOutputError
 */
export const needrestartQuery: Query<NeedrestartFacts> = textQuery(
  readOnlyCommand(commandTimeoutsMs.aptSimulate, 'needrestart', '-b'),
  (text, source) => {
    const lines = nonEmptyLines(text);
    if (!lines.some((line) => line.startsWith('NEEDRESTART-VER: '))) throw createUnparsableOutputError(source, 'NEEDRESTART-VER', text);
    const getValues = (key: string) =>
      lines.flatMap((line) => (line.startsWith(`NEEDRESTART-${key}: `) ? [line.slice(key.length + 14)] : []));
    const [state] = getValues('UCSTA');
    return {
      services: [...new Set([...getValues('SVC'), ...getValues('CONT')])].sort(),
      // The state 0 means "unknown or failed". The line is absent if needrestart skips the check, as it does in a VM.
      microcode: state === '1' ? 'current' : state === '2' ? 'pending' : 'unknown',
    };
  },
);

const coreLibraryPattern = /^(libc6|systemd|dbus|dbus-broker)$/;
const microcodePattern = /^(intel|amd64)-microcode$/;

export function isCoreLibraryPackage(name: string): boolean {
  return coreLibraryPattern.test(name);
}

/** Returns whether needrestart can tell if an update of this package has taken effect without a reboot. */
export function isCoveredByNeedrestart(name: string): boolean {
  return coreLibraryPattern.test(name) || microcodePattern.test(name);
}

/** Returns whether all users of an updated library have restarted, or the CPU already runs the newest microcode. */
export function isUpdateActiveWithoutReboot(name: string, { restarts }: HostFacts): boolean {
  if (restarts?.known !== true) return false;
  if (coreLibraryPattern.test(name)) return restarts.value.services.length === 0;
  return microcodePattern.test(name) && restarts.value.microcode === 'current';
}
