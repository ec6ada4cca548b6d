import type { Command } from 'commander';
import { formatGuestUpdateTable } from '../../report/plan/pending-updates.ts';
import type { CliSession } from '../session.ts';
import { guestListOutput } from '../json/inventory.ts';

export function addGuestsCommand(program: Command, session: CliSession): void {
  program
    .command('guests')
    .description('list guests and their pending updates, and print the configuration lines that enable patching')
    .argument('[machine...]', 'list only these guests')
    .option('--json', 'print the result as JSON')
    .action(async (names: readonly string[], { json }: { json?: true }) => {
      const { guests, configLines } = await (await session.connect()).guests(names, { withConfigLines: !json });
      if (json) session.printJson(guestListOutput, guests);
      else session.print(formatGuestUpdateTable(guests, configLines, session.textOptions()));
    });
}
