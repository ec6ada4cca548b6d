import { InvalidArgumentError, Option, type Command } from 'commander';
import { parseCveId } from '../../model/cves/cve-id.ts';
import { type Inventory, getRowMachine } from '../../model/inventory/inventory.ts';
import { searchInventoryForCve } from '../../model/inventory/search.ts';
import { assessInventory, isProblemOfRow, type AssessedRow } from '../../model/inventory/status.ts';
import { summarizeRows } from '../../model/inventory/machine-summary.ts';
import { formatUpdatesCsv } from '../../report/updates/csv.ts';
import { formatCveSearch } from '../../report/updates/cve-search.ts';
import { formatMachineUpdates } from '../../report/updates/details.ts';
import { buildInventoryJson, buildUnknownInventoryJson } from '../../report/updates/json.ts';
import { formatInventoryOverview, formatInventorySummary } from '../../report/updates/overview.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { CliSession } from '../session.ts';
import { cveSearchOutput, inventoryOutput } from '../json/inventory.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import { formatProblemDetails } from '../../report/updates/problem-details.ts';
import { formatProblemList } from '../../report/status/problem-list.ts';
import { hasAcceptableProblem, getRecordMachine, identifyRecordedGuests } from '../../model/records/machine-record.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { readTimerOutlook } from '../service/timer-outlook.ts';
import { explainUnknownName, listMeanings, nameStoredMachine } from '../../engine/targets/machine-names.ts';
import { applyOutlook, type PatchOutlook } from '../../model/inventory/patch-outlook.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import type { CliActions } from '../interfaces.ts';
import { createNameError } from '../options/machine-argument.ts';

interface UpdatesOptions {
  readonly cve?: string;
  readonly refresh?: true;
  readonly accept?: true;
  readonly afterRun?: true;
  readonly json?: true;
  readonly csv?: true;
}

export function addUpdatesCommand(program: Command, session: CliSession): void {
  program
    .command('updates')
    .description('show the pending updates of every node, guest and machine, worst first')
    .argument('[machine]', 'say why this node, guest or other machine is or is not patched, and list its problems and packages')
    .option('--cve <id>', 'show on which machines the fix for this CVE is pending, installed or running', parseCveOption)
    .option('--refresh', 'refresh the package lists and inspect the machines first')
    .addOption(
      new Option(
        '--accept',
        'accept a machine that needs repair or may be broken as it is, and let go of the copy from before its update',
      ).conflicts(['cve', 'refresh', 'json']),
    )
    .option('--json', 'print the result as JSON')
    .addOption(new Option('--csv', 'print a table for a spreadsheet, with one row for each machine').conflicts(['json', 'cve', 'accept']))
    .addOption(new Option('--after-run', 'only update the inventory and the metrics, as proxroll-inventory.service does').hideHelp())
    .action(async (name: string | undefined, { cve, refresh, accept, afterRun, json, csv }: UpdatesOptions) => {
      if (afterRun) return (await session.connect()).inspectAfterRun();
      if (accept) return acceptMachine(name, session);
      const actions = await (refresh ? session.connect() : session.connectForRecords());
      if (refresh) {
        // The daily service has no terminal. The reminder comes first, so that it is sent even if the cluster cannot be read.
        if (!session.environment.interactive) await actions.remindOfDrainedNode();
        session.printNotice('Checking the machines for updates …');
        const limitation = await actions.refreshInventory(name);
        if (limitation !== undefined) session.printNotice(`proxroll: ${limitation}`);
        await actions.flushListeners();
      }
      const nowMs = session.environment.clock.now();
      const options = session.textOptions();
      const all = { inventory: await actions.readInventory(), problems: await actions.readOpenProblems(), outlooks: [] };
      const isText = !json && !csv && cve === undefined;
      const { inventory: stored, problems, outlooks } = name === undefined ? all : await selectMachine(name, all, isText, session, actions);
      if (isText && problems.length > 0) {
        session.print(
          name === undefined
            ? `${formatProblemList(problems, nowMs, options).join('\n\n')}\n\n`
            : `${formatProblemDetails(problems, nowMs, options)}\n\n`,
        );
        // A certificate or a network device has no row.
        if (name !== undefined && stored.known && stored.value.rows.length === 0) return;
      }
      if (!stored.known && csv)
        throw new CommandRefusedError('the updates are unknown, so there is no table', stored.why, cmd`proxroll updates --refresh --csv`);
      if (!stored.known)
        return json
          ? session.printJson(inventoryOutput, buildUnknownInventoryJson(stored.why))
          : session.print(formatInventorySummary(stored, nowMs, options));

      const inventory = stored.value;
      const assessment = assessInventory(inventory, nowMs, problems);
      if (cve !== undefined) {
        const search = searchInventoryForCve(assessment.rows, cve);
        return json
          ? session.printJson(cveSearchOutput, search, identifyRecordedGuests(await actions.readMachineRecords()))
          : session.print(formatCveSearch(search, options));
      }
      const timer = await readTimerOutlook(actions, nowMs);
      if (csv && inventory.guestListError !== undefined) session.printNotice(`proxroll: ${inventory.guestListError}`);
      if (csv) return session.print(formatUpdatesCsv(summarizeRows(assessment.rows, timer, nowMs)));
      if (json) return session.printJson(inventoryOutput, buildInventoryJson(inventory, assessment, timer, nowMs, name !== undefined));
      if (name === undefined) return session.print(formatInventoryOverview(inventory, assessment, timer, nowMs, options));
      const findOutlook = ({ row }: AssessedRow) => outlooks.find((outlook) => outlook.row.title === row.title);
      session.print(
        assessment.rows.map((row) => formatMachineUpdates(row, nowMs, options, { outlook: findOutlook(row), timer })).join('\n'),
      );
    });
}

async function acceptMachine(name: string | undefined, session: CliSession): Promise<void> {
  const actions = await session.connect();
  const candidates = (await actions.readMachineRecords()).filter(hasAcceptableProblem);
  const config = await session.readConfigFile();
  const named = candidates.map((record) => nameStoredMachine(getRecordMachine(record), config));
  const [record, ...others] =
    name === undefined ? [] : listMeanings(name, named).flatMap(({ title }) => candidates.find((one) => one.title === title) ?? []);
  if (record === undefined || others.length > 0)
    throw new CommandRefusedError(
      '--accept needs the name or VMID of one machine that needs repair or may be broken',
      candidates.length === 0 ? 'there is none' : `these are: ${candidates.map(({ title }) => title).join(', ')}`,
      rich`see the open problems with: ${cmd`proxroll status`}`,
    );
  if (!(await actions.acceptMachine(record.title)))
    throw new CommandRefusedError(`${record.title} was not accepted`, 'a run or a refresh is in progress', 'try again when it has ended');
  session.print(`${record.title} is accepted as it is.`);
  if ((record.copies ?? []).length === 0) return;
  session.print('Its next update deletes the copy that proxroll made, but with snapshot: keep, a snapshot stays.');
  session.print('To delete it yourself, see: proxroll changes');
}

interface Selection {
  readonly inventory: QueryResult<Inventory>;
  readonly problems: readonly MachineProblem[];
  readonly outlooks: readonly PatchOutlook[];
}

/**
 * Keeps the rows and problems with this name. There may be several, because the names of guests need not be unique. While the cluster
 * cannot be read, the stored files answer alone.
 *
 * @param explains - Without it, the cluster is only asked about a machine that the stored files do not know.
 */
async function selectMachine(
  word: string,
  all: Selection,
  explains: boolean,
  session: CliSession,
  actions: CliActions,
): Promise<Selection> {
  const config = await session.readConfigFile();
  const stored = valueOrDefault(all.inventory, undefined);
  const storedRows = stored?.rows ?? [];
  const machines = [...storedRows.map(getRowMachine), ...all.problems].map((machine) => nameStoredMachine(machine, config));
  const titles = listMeanings(word, machines).map(({ title }) => title);
  const present = explains || titles.length === 0 ? await actions.explainPatching(word) : undefined;
  if (present?.known === false)
    session.printNotice(`The cluster cannot be read, so this is from the last check for updates: ${present.why}`);
  const { list = { machines }, outlooks = [] } = present?.known === true ? present.value : {};
  const rows =
    outlooks.length > 0 ? outlooks.map((one) => applyOutlook(one, storedRows)) : storedRows.filter(({ title }) => titles.includes(title));
  // A certificate or a network device has a title such as `certificate web`.
  const isMeant = ({ machine }: MachineProblem): boolean =>
    titles.includes(machine) || machine.endsWith(` ${word}`) || machine.endsWith(` (${word})`);
  const problems = all.problems.filter((problem) => isMeant(problem) || rows.some((row) => isProblemOfRow(problem, row)));
  if (rows.length > 0) {
    const { refreshedAtMs, history } = stored ?? { refreshedAtMs: session.environment.clock.now(), history: [] };
    return { inventory: knownValue({ ...stored, refreshedAtMs, history, rows }), problems, outlooks };
  }
  if (problems.length > 0 && explains)
    return { inventory: stored === undefined ? all.inventory : knownValue({ ...stored, rows }), problems, outlooks };
  // Without an inventory, the command says how to make one.
  if (stored === undefined && (present?.known !== true || !explains)) return { ...all, problems };
  const [unlisted] = listMeanings(word, list.machines);
  if (unlisted === undefined) throw createNameError(explainUnknownName(word, list));
  throw new CommandRefusedError(
    `proxroll does not list the updates of ${unlisted.title}`,
    unlisted.isTemplate === true ? 'it is a template, and only running guests are patched' : '',
    rich`to list the machines: ${cmd`proxroll updates`}`,
  );
}

function parseCveOption(text: string): string {
  const cve = parseCveId(text);
  if (cve === undefined) throw new InvalidArgumentError('It must be a CVE id, such as CVE-2024-3094.');
  return cve;
}
