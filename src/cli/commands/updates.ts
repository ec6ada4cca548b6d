import { InvalidArgumentError, Option, type Command } from 'commander';
import { parseCveId } from '../../model/cves/cve-id.ts';
import type { Inventory } from '../../model/inventory/inventory.ts';
import { matchesMachineName, searchInventoryForCve } from '../../model/inventory/search.ts';
import { assessInventory, isProblemOfRow } from '../../model/inventory/status.ts';
import { formatCveSearch } from '../../report/updates/cve-search.ts';
import { formatMachineUpdates } from '../../report/updates/details.ts';
import { buildInventoryJson, buildUnknownInventoryJson } from '../../report/updates/json.ts';
import { formatInventoryOverview, formatInventorySummary } from '../../report/updates/overview.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { CliSession } from '../session.ts';
import { cveSearchOutput, inventoryOutput } from '../json/inventory.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import { formatOpenProblems } from '../../report/status/open-problems.ts';
import { formatProblemList } from '../../report/status/problem-list.ts';
import { hasAcceptableProblem } from '../../model/records/machine-record.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { readTimerOutlook } from '../service/timer-outlook.ts';

interface UpdatesOptions {
  readonly cve?: string;
  readonly refresh?: true;
  readonly accept?: true;
  readonly afterRun?: true;
  readonly json?: true;
}

export function addUpdatesCommand(program: Command, session: CliSession): void {
  program
    .command('updates')
    .description('show the pending updates of every node, guest and machine, worst first')
    .argument('[name]', 'list the open problems and packages of this node, guest (name or VMID) or machine')
    .option('--cve <id>', 'show on which machines the fix for this CVE is pending, installed or running', parseCveOption)
    .option('--refresh', 'refresh the package lists and inspect the machines first')
    .addOption(
      new Option(
        '--accept',
        'accept the named machine as it is after a bad or doubtful update, and stop holding the copy from before',
      ).conflicts(['cve', 'refresh', 'json']),
    )
    .option('--json', 'print the result as JSON')
    .addOption(new Option('--after-run', 'only update the inventory and the metrics, as proxroll-inventory.service does').hideHelp())
    .action(async (name: string | undefined, { cve, refresh, accept, afterRun, json }: UpdatesOptions) => {
      if (afterRun) return (await session.connect()).inspectAfterRun();
      if (accept) return acceptMachine(name, session);
      const actions = await (refresh ? session.connect() : session.connectForRecords());
      if (refresh) {
        // The daily service has no terminal. The reminder comes first, so that it is sent even if the cluster cannot be read.
        if (!session.environment.interactive) await actions.remindOfDrainedNode();
        session.printNotice('Checking the machines for updates …');
        const limitation = await actions.refreshInventory();
        if (limitation !== undefined) session.printNotice(`proxroll: ${limitation}`);
        await actions.flushListeners();
      }
      const stored = await actions.readInventory();
      const nowMs = session.environment.clock.now();
      const options = session.textOptions();
      const rows = stored.known ? stored.value.rows.filter((row) => name === undefined || matchesMachineName(row, name)) : [];
      const problems = (await actions.readOpenProblems()).filter(
        (problem) => name === undefined || matchesProblemName(problem, name) || rows.some((row) => isProblemOfRow(problem, row)),
      );
      if (!json && cve === undefined && problems.length > 0) {
        session.print(
          name === undefined
            ? `${formatProblemList(problems, nowMs, options).join('\n\n')}\n\n`
            : formatOpenProblems(problems, nowMs, options),
        );
        // A certificate or a network device has no row.
        if (stored.known && rows.length === 0) return;
      }
      if (!stored.known)
        return json
          ? session.printJson(inventoryOutput, buildUnknownInventoryJson(stored.why))
          : session.print(formatInventorySummary(stored, nowMs, options));

      const inventory = name === undefined ? stored.value : selectMachines(stored.value, name);
      const assessment = assessInventory(inventory, nowMs, problems);
      if (cve !== undefined) {
        const search = searchInventoryForCve(assessment.rows, cve);
        return json ? session.printJson(cveSearchOutput, search) : session.print(formatCveSearch(search, options));
      }
      const timer = await readTimerOutlook(actions, nowMs);
      if (json) return session.printJson(inventoryOutput, buildInventoryJson(inventory, assessment, timer, nowMs, name !== undefined));
      if (name === undefined) return session.print(formatInventoryOverview(inventory, assessment, timer, nowMs, options));
      session.print(assessment.rows.map((row) => formatMachineUpdates(row, nowMs, options)).join('\n'));
    });
}

async function acceptMachine(name: string | undefined, session: CliSession): Promise<void> {
  const actions = await session.connect();
  const candidates = (await actions.readMachineRecords()).filter(hasAcceptableProblem);
  const [record, ...others] = candidates.filter(
    ({ title, guest }) => name !== undefined && [title, guest?.name, guest?.vmid.toString()].includes(name),
  );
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

function matchesProblemName({ machine, vmid }: MachineProblem, name: string): boolean {
  return machine === name || vmid?.toString() === name || machine.endsWith(` (${name})`) || machine.endsWith(` ${name}`);
}

/** Keeps the rows with this name. There may be several, because the names of guests need not be unique. */
function selectMachines(inventory: Inventory, name: string): Inventory {
  const rows = inventory.rows.filter((row) => matchesMachineName(row, name));
  if (rows.length > 0) return { ...inventory, rows };
  throw new CommandRefusedError(
    `the last check for updates found no node, guest or machine named ${name}`,
    '',
    rich`list them with: ${cmd`proxroll updates`}; if the machine is new, add --refresh`,
  );
}

function parseCveOption(text: string): string {
  const cve = parseCveId(text);
  if (cve === undefined) throw new InvalidArgumentError('It must be a CVE id, such as CVE-2024-3094.');
  return cve;
}
