/** What `proxroll setup` and `proxroll config suggest` both read and print. */
import { defaultConfigFile } from '../../config/source.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import type { ConfigFileText } from '../config-suggest/addition.ts';
import type { CliSession } from '../session.ts';

export async function readConfigFileText({ globals, environment }: CliSession): Promise<ConfigFileText> {
  const file = globals.configFile ?? defaultConfigFile;
  const text = await environment.readText(file).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return '';
    throw error;
  });
  return { file, text };
}

export function printGuestsAtRisk(session: CliSession, guests: readonly GuestFacts[]): void {
  if (guests.length === 0) return;
  session.printNotice(
    [
      '\nWarning: an automatic rollback would take the data of these servers back, without their clients noticing:',
      ...guests.map((guest) => `  ${formatGuestTitle(guest)}`),
      'To prevent that, set "snapshot: keep" in their entries under guests.patch.',
    ].join('\n'),
  );
}
