import type { Command } from 'commander';
import { listMeanings, nameStoredMachine } from '../../engine/targets/machine-names.ts';
import type { ListedSave } from '../../inventory/saves/list-saves.ts';
import { adviseOnSaves } from '../../model/copies/saves.ts';
import { formatBytes, formatShortList, pluralize } from '../../model/text/format.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { formatZonedDateTime } from '../../model/time/time-zone.ts';
import { wrapWithIndent } from '../../report/terminal/text-layout.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { Exit } from '../errors/exit-codes.ts';
import type { CliActions } from '../interfaces.ts';
import { savesOutput } from '../json/saves.ts';
import type { CliSession } from '../session.ts';

interface SavesOptions {
  readonly delete?: true;
  readonly yes?: true;
  readonly json?: true;
}

export function addSavesCommand(program: Command, session: CliSession): void {
  program
    .command('saves')
    .description('list or delete what rollbacks have saved')
    .argument('[guest]', 'a guest (name or VMID), whose saves are shown with the commands that read their data')
    .option('--delete', "delete all of the guest's saves for good; proxroll never does that by itself")
    .option('-y, --yes', 'do not ask for confirmation')
    .option('--json', 'print the result as JSON')
    .action(async (word: string | undefined, options: SavesOptions) => {
      if (options.delete && word === undefined)
        throw new CommandRefusedError('--delete needs a guest', '', rich`to list the saves: ${cmd`proxroll saves`}`);
      const actions = await session.connect();
      const vmid = word === undefined ? undefined : await resolveGuest(word, session, actions);
      const saves = await actions.listSaves(vmid);
      if (options.json) session.printJson(savesOutput, { saves, ...(options.delete && saves.length === 0 ? { deletions: [] } : {}) });
      if (saves.length === 0) return session.print(word === undefined ? 'No guest has a save.' : `Guest ${vmid} has no save.`);
      if (vmid !== undefined && options.delete) return deleteSaves(vmid, saves, options, session, actions);
      if (options.json) return;
      const { width } = session.textOptions();
      const format = (text: RichText): readonly string[] => wrapWithIndent('  ', text, width);
      const lines = saves.flatMap((save) => [
        describeSave(save),
        ...(word === undefined ? [] : [save.retrieval, save.cleanUp].flatMap(format)),
      ]);
      const advice =
        vmid === undefined
          ? rich`To read the data of a guest's saves, see: ${cmd`proxroll saves GUEST`}`
          : adviseOnSaves({ vmid, count: saves.length });
      session.print([...lines, '', ...wrapWithIndent('', advice, width)].join('\n'));
    });
}

/** The records also know a destroyed guest whose saves remain. */
async function resolveGuest(word: string, session: CliSession, actions: CliActions): Promise<number> {
  const config = await session.readConfigFile();
  const guests = (await actions.readMachineRecords()).flatMap(({ title, guest }) =>
    guest ? nameStoredMachine({ ...guest, machine: title }, config) : [],
  );
  const meanings = listMeanings(word, guests);
  const [vmid, ...others] = new Set(meanings.flatMap((one) => one.vmid ?? []));
  if (vmid !== undefined && others.length === 0) return vmid;
  if (vmid === undefined)
    throw new CommandRefusedError(`proxroll knows no guest ${word}`, '', rich`to list the saves: ${cmd`proxroll saves`}`);
  throw new CommandRefusedError(`${word} is the name of several guests`, meanings.map(({ title }) => title).join(', '), 'give the VMID');
}

function describeSave({ machine, kind, name, atMs, bytes, leftOut, unknown, lostSnapshot }: ListedSave): string {
  const details = [
    ...(bytes === undefined ? [] : [formatBytes(bytes)]),
    ...(leftOut.length === 0 ? [] : [`without ${formatShortList(leftOut)}`]),
    ...(lostSnapshot === undefined ? [] : [`unreadable, because snapshot ${lostSnapshot} has been deleted`]),
    ...(unknown === undefined ? [] : [`not looked up, because ${unknown}`]),
  ];
  return [`${machine}, saved ${formatZonedDateTime(atMs)} in ${kind === 'zfs' ? 'ZFS dataset' : kind} ${name}`, ...details].join(', ');
}

async function deleteSaves(
  vmid: number,
  saves: readonly ListedSave[],
  { yes, json }: SavesOptions,
  session: CliSession,
  actions: CliActions,
): Promise<void> {
  if (!yes) {
    if (!session.environment.interactive || json)
      throw new CommandRefusedError(
        'nothing was deleted, because that needs a confirmation',
        'a save is the only copy of what its rollback has discarded',
        rich`run it in a terminal, or: ${cmd`proxroll saves ${vmid} --delete --yes`}`,
      );
    session.print(saves.map(describeSave).join('\n'));
    if (!(await session.confirm(`Delete ${pluralize(saves.length, 'save')}, and permanently lose the data that only a save has?`)))
      return session.printNotice('Nothing was deleted.');
  }
  const deletions = await actions.deleteSaves(
    vmid,
    saves.map(({ name }) => name),
  );
  if (deletions === 'busy')
    throw new CommandRefusedError(
      'nothing was deleted, because proxroll is at work',
      '',
      rich`try again when it has finished: ${cmd`proxroll status --follow`}`,
      Exit.busy,
    );
  const isDeleted = (save: ListedSave): boolean => deletions.some(({ name, failure }) => name === save.name && failure === undefined);
  if (json) session.printJson(savesOutput, { saves: saves.filter((save) => !isDeleted(save)), deletions });
  const { width } = session.textOptions();
  for (const { name, failure } of deletions)
    if (failure === undefined) session.print(`Deleted ${name}.`);
    else session.print([`${name} of guest ${vmid} stays: ${failure.reason}`, ...wrapWithIndent('  ', failure.remedy, width)].join('\n'));
  if (deletions.some(({ failure }) => failure !== undefined)) session.exit = Exit.incomplete;
}
