/** What still runs with replaced libraries, and whether newer microcode is pending, where needrestart is installed. */
import type { HostFacts, NeedrestartFacts } from '../../../../model/cluster/node.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../../../clients/core/command.ts';
import { nonEmptyLines, textQuery, unparsableOutput, type Query } from '../../../../clients/core/query.ts';

/**
 * In batch mode it restarts nothing. What it says about kernels is ignored: it does not know which one Proxmox VE boots. Source: its
 * README.batch.md.
 * @throws CommandFailedError, UnparsableOutputError
 */
export const needrestartQuery: Query<NeedrestartFacts> = textQuery(
  readOnlyCommand(commandTimeoutsMs.aptSimulate, 'needrestart', '-b'),
  (text, source) => {
    const lines = nonEmptyLines(text);
    if (!lines.some((line) => line.startsWith('NEEDRESTART-VER: '))) throw unparsableOutput(source, 'NEEDRESTART-VER', text);
    const said = (key: string) => lines.flatMap((line) => (line.startsWith(`NEEDRESTART-${key}: `) ? [line.slice(key.length + 14)] : []));
    const [state] = said('UCSTA');
    return {
      services: [...new Set([...said('SVC'), ...said('CONT')])].sort(),
      // 0 is "unknown or failed", and missing where it does not look, as in a VM.
      microcode: state === '1' ? 'current' : state === '2' ? 'pending' : 'unknown',
    };
  },
);

const coreLibraryPattern = /^(libc6|systemd|dbus|dbus-broker)$/;
const microcodePattern = /^(intel|amd64)-microcode$/;

export function isCoreLibraryPackage(name: string): boolean {
  return coreLibraryPattern.test(name);
}

/** Whether needrestart can tell that the new version of this package is in use without a boot. */
export function isCoveredByNeedrestart(name: string): boolean {
  return coreLibraryPattern.test(name) || microcodePattern.test(name);
}

/** Whether everything that used the old version was restarted, or the processor has nothing newer to load. */
export function isUpdateInEffect(name: string, { restarts }: HostFacts): boolean {
  if (restarts?.known !== true) return false;
  if (coreLibraryPattern.test(name)) return restarts.value.services.length === 0;
  return microcodePattern.test(name) && restarts.value.microcode === 'current';
}
