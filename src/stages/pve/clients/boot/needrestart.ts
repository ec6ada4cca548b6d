/** Uses needrestart to find services that still use replaced libraries, and to check whether newer microcode is pending. */
import type { HostFacts, NeedrestartFacts } from '../../../../model/cluster/node.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../../../clients/core/command.ts';
import { nonEmptyLines, textQuery, createUnparsableOutputError, type Query } from '../../../../clients/core/query.ts';

/**
 * Runs needrestart in batch mode, which only reports and never restarts anything. The kernel status in its output is ignored, because
 * needrestart does not know which kernel Proxmox VE will boot. Source: needrestart's README.batch.md.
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
      // needrestart reports the microcode state 0 for "unknown or failed". It reports no state at all if it skips the check, as it does in
      // a VM.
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

/**
 * Returns whether an update of the package is already in effect without a reboot. For a library, every service that uses it must have
 * restarted. For microcode, the CPU must already run the newest version.
 */
export function isUpdateActiveWithoutReboot(name: string, { restarts }: HostFacts): boolean {
  if (restarts?.known !== true) return false;
  if (coreLibraryPattern.test(name)) return restarts.value.services.length === 0;
  return microcodePattern.test(name) && restarts.value.microcode === 'current';
}
