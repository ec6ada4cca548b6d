import type { Command } from 'commander';
import { formatGuestUpdateTable } from '../../report/plan/pending-updates.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { CliSession } from '../session.ts';
import { guestListOutput } from '../json/inventory.ts';

export function addGuestsCommand(program: Command, session: CliSession): void {
  program
    .command('guests')
    .description('list guests and their pending updates, and print the configuration lines that enable patching')
    .argument('[vmid...]', 'list only these guests')
    .option('--json', 'print the result as JSON')
    .action(async (vmids: readonly string[], { json }: { json?: true }) => {
      const invalid = vmids.find((vmid) => !/^[1-9]\d{2,8}$/.test(vmid));
      if (invalid !== undefined) throw new CommandRefusedError(`${invalid} is not a VMID`, '', 'give the number of a guest, such as 101');
      const { guests, configLines } = await (await session.connect()).guests(vmids.map(Number), { withConfigLines: !json });
      if (json) session.printJson(guestListOutput, guests);
      else session.print(formatGuestUpdateTable(guests, configLines, session.textOptions()));
    });
}
