import type { Command } from 'commander';
import {
  buildRunHistoryJson,
  formatRunHistory,
  compareRuns,
  formatRunComparison,
  formatOmittedRuns,
  isUneventfulRun,
  runHistoryHeading,
  type PastRun,
} from '../../report/history/run-history.ts';
import { getNodePatchHistory, formatNodePatchHistory } from '../../report/history/node-history.ts';
import { parseSinceOption, parseUntilOption } from '../options/date-range.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { Exit } from '../errors/exit-codes.ts';
import { hasJsonOption } from '../options/options.ts';
import type { CliSession } from '../session.ts';
import { readServiceActivity, reportServiceActivity } from '../service/service-activity.ts';
import { formatFullRunLog } from '../../logging/run-log.ts';
import { markIfInterrupted } from '../../engine/outcome/outcome.ts';
import {
  guestHistoryOutput,
  journalCheckOutput,
  journalOutput,
  nodeHistoryOutput,
  runComparisonOutput,
  runListOutput,
} from '../json/history.ts';
import { cmd } from '../../model/text/rich-text.ts';
import { isRunId } from '../../engine/stored-runs/counter.ts';
import { formatGuestTitle } from '../../model/guests/guest.ts';
import type { GuestFingerprint } from '../../model/records/guest-fingerprint.ts';
import { findGuestPatch, formatGuestPatches } from '../../report/history/guest-patches.ts';
import { listRecordedUpdates } from '../../report/history/machine-updates.ts';
import { buildPeriodReport, type PeriodReport, type RunUpdates } from '../../report/history/period-report.ts';
import { formatPeriodReport } from '../../report/history/period-text.ts';
import { periodReportOutput } from '../json/period-report.ts';
import { findClosestName, listMeanings, nameNode, nameStoredMachine, type NamedMachine } from '../../engine/targets/machine-names.ts';
import { requireMachine } from '../options/machine-argument.ts';
import type { GuestIdentities } from '../../model/guests/guest-identities.ts';
import { identifyRecordedGuests } from '../../model/records/machine-record.ts';

interface HistoryOptions {
  readonly since?: number;
  readonly until?: number;
  readonly all?: true;
  readonly machines?: true;
  readonly json?: true;
}

type RecordedMachine = NamedMachine & { readonly guest?: GuestFingerprint };

export function addHistoryCommand(program: Command, session: CliSession): void {
  const history = program
    .command('history')
    .description("list or compare past runs, or a guest's updates")
    .argument('[run]', 'a run (its id, the start or end of its id, or "latest"), or a node, guest or other machine')
    .option('--since <date>', 'report on each machine and list the runs from this date on: 2026-10-01, 2026-10-01T06:00', parseSinceOption)
    .option('--until <date>', 'end the period with this date', parseUntilOption)
    .option('--all', 'also list the scheduled runs that changed nothing, as --json always does')
    .option('--machines', "print only the report on each machine's updates and security fixes, also with --json")
    .option('--json', 'print the result as JSON')
    .hook('preSubcommand', (command) => assertNoPeriod(command.opts()))
    .action(async (run: string | undefined, options: HistoryOptions) => {
      if (run === undefined) return showPeriod(session, options);
      assertNoPeriod(options);
      const json = options.json === true;
      const machine = run === 'latest' || isRunId(run) ? undefined : await findRecordedMachine(session, run);
      if (machine === undefined) return showRun(session, run, json).catch((error: unknown) => suggestMachine(session, run, error));
      await (machine.guest === undefined
        ? showNode(session, machine.name, json, machine.kind === 'machine')
        : showGuest(session, machine.guest, json));
    });
  history
    .command('show')
    .description('show every event in the journal of a run')
    .argument('<run>', 'a run id, the start or end of one, or "latest"')
    .option('--json', 'print the result as JSON')
    .action((run: string, _options: { json?: true }, command: Command) => showRun(session, run, hasJsonOption(command)));
  history
    .command('diff')
    .description('compare the nodes, versions and durations of two runs')
    .argument('<run>', 'the first run: its id, the start or end of its id, or "latest"')
    .argument('<other>', 'the run to compare it with')
    .option('--json', 'print the result as JSON')
    .action(async (run: string, other: string, _options: { json?: true }, command: Command) => {
      const actions = await session.connectForRecords();
      const isServiceActive = reportServiceActivity(session, await readServiceActivity(actions));
      const read = async (name: string) => markIfInterrupted((await actions.readRun(name)).state, isServiceActive);
      const states = [await read(run), await read(other)] as const;
      const diff = compareRuns(...states);
      if (hasJsonOption(command)) session.printJson(runComparisonOutput, diff, ...states);
      else session.print(formatRunComparison(diff, session.textOptions()));
    });
  history
    .command('node')
    .description('show when and by which run a node was last patched, and its versions before and after')
    .argument('<node>', "the node's short name")
    .option('--json', 'print the result as JSON')
    .action(async (node: string, _options: { json?: true }, command: Command) => {
      const json = hasJsonOption(command);
      const machine = await findRecordedMachine(session, node);
      // Scripts expect the format of a node's history here.
      if (machine?.guest !== undefined && !json) return showGuest(session, machine.guest, false);
      await showNode(session, machine === undefined || machine.kind === 'guest' ? node : machine.name, json, machine?.kind === 'machine');
    });
  history
    .command('verify')
    .description('check the journals of all runs for corruption')
    .option('--json', 'print the result as JSON')
    .action(async (_options: { json?: true }, command: Command) => {
      const json = hasJsonOption(command);
      const runs = await (
        await session.connectForRecords()
      ).mapRuns((run) =>
        run.kind === 'read' ? { run: run.state.run, intact: true as const } : { run: run.run, intact: false as const, why: run.detail },
      );
      if (json) session.printJson(journalCheckOutput, runs);
      else for (const run of runs) session.print(run.intact ? `${run.run}  intact` : `${run.run}  damaged: ${run.why}`);
      if (runs.length === 0 && !json) session.print('There are no runs yet.');
      if (runs.some((run) => !run.intact)) session.exit = Exit.blocked;
    });
}

function assertNoPeriod({ since, until, all, machines }: HistoryOptions): void {
  if ((since ?? until ?? all ?? machines) !== undefined)
    throw new CommandRefusedError(
      '--since, --until, --all and --machines apply only to the whole history',
      '',
      cmd`proxroll history --since 2026-10-01`,
    );
}

/** Scripts rely on `--since --json` printing a list of runs, so they get the report only with `--machines`. */
async function showPeriod(session: CliSession, options: HistoryOptions): Promise<void> {
  const { since, until = Infinity, machines, json } = options;
  if (since !== undefined && since > until) throw new CommandRefusedError('--since is later than --until', '', 'swap the two dates');
  if (!machines && (json || since === undefined)) return listRuns(session, options);
  const report = await readPeriodReport(session, options);
  if (json) {
    const records = await (await session.connectForRecords()).readMachineRecords();
    return session.printJson(periodReportOutput, report, identifyRecordedGuests(records));
  }
  session.print(`${formatPeriodReport(report, session.textOptions())}${machines ? '' : '\n'}`);
  if (!machines) await listRuns(session, options);
}

async function readPeriodReport(session: CliSession, { since, until = Infinity }: HistoryOptions): Promise<PeriodReport> {
  const actions = await session.connectForRecords();
  const runs = await actions.mapRuns((run): RunUpdates =>
    run.kind === 'read' ? { beganAtMs: run.state.beganAtMs, updates: listRecordedUpdates(run.state) } : { damagedRun: run.run },
  );
  const history = {
    runs,
    deletedUntilMs: await actions.readRunsDeletedUntilMs(),
    inventory: await actions.readInventory(),
    dismissals: await actions.readDismissalRecords(),
  };
  return buildPeriodReport(history, since, Math.max(since ?? -Infinity, Math.min(until, session.environment.clock.now())));
}

interface ListedRun<T> extends GuestIdentities {
  readonly beganAtMs?: number;
  readonly isUneventful?: boolean;
  readonly row: T;
}

/** A run with a damaged journal is listed for every period, because nobody can tell when it began. */
async function listRuns(session: CliSession, { since = -Infinity, until = Infinity, all, json }: HistoryOptions): Promise<void> {
  const actions = await session.connectForRecords();
  const isServiceActive = reportServiceActivity(session, await readServiceActivity(actions));
  const read = <T>(cacheName: string, format: (runs: readonly PastRun[]) => T): Promise<readonly ListedRun<T>[]> =>
    actions.mapRuns((run): ListedRun<T> => {
      if (run.kind === 'damaged') return { row: format([run]) };
      const state = markIfInterrupted(run.state, isServiceActive);
      return {
        beganAtMs: state.beganAtMs,
        isUneventful: isUneventfulRun(state),
        identities: state.identities,
        row: format([{ ...run, state }]),
      };
    }, cacheName);
  const isInPeriod = ({ beganAtMs = since }: ListedRun<unknown>): boolean => beganAtMs >= since && beganAtMs <= until;
  if (json) {
    const runs = (await read('history-json', buildRunHistoryJson)).filter(isInPeriod);
    return session.printJson(
      runListOutput,
      runs.flatMap(({ row }) => row),
      ...runs,
    );
  }
  const stored = await read('history-text', formatRunHistory);
  const runs = stored.filter(isInPeriod);
  if (runs.length === 0) return session.print(stored.length === 0 ? formatRunHistory([]) : 'No stored run began in this period.');
  const isOmitted = ({ isUneventful }: ListedRun<string>): boolean => isUneventful === true && !all;
  const lines = runs.flatMap((run) => (isOmitted(run) ? [] : run.row));
  const omitted = formatOmittedRuns(runs.filter(isOmitted).flatMap(({ beganAtMs }) => beganAtMs ?? []));
  session.print(`${lines.length === 0 ? '' : runHistoryHeading}${lines.join('')}${omitted}`);
}

/** The records know every guest that a run or a refresh has seen, so this works while the cluster is down. */
async function listRecordedMachines(session: CliSession): Promise<readonly RecordedMachine[]> {
  const [config, actions] = [await session.readConfigFile(), await session.connectForRecords()];
  const guests = (await actions.readMachineRecords()).flatMap(({ title, guest, isGone }) =>
    isGone === true || guest === undefined ? [] : { ...nameStoredMachine({ ...guest, machine: title }, config), guest },
  );
  const others = Object.entries(config.machines).flatMap(([key, entry]) =>
    entry.kind === 'unifi' || entry.vmid !== undefined ? [] : nameStoredMachine({ machine: key }, config),
  );
  return [...(await actions.listNodeNames()).map(nameNode), ...guests, ...others];
}

/** Rethrows the error. If the word is no run but resembles a machine, the advice names that machine. */
async function suggestMachine(session: CliSession, word: string, error: unknown): Promise<never> {
  if (!(error instanceof CommandRefusedError) || error.code !== 'unknown-run' || word === 'latest' || isRunId(word)) throw error;
  const closest = findClosestName(word, await listRecordedMachines(session));
  if (closest === undefined) throw error;
  throw new CommandRefusedError(`there is no run or machine ${word}`, '', `did you mean ${closest}?`, error.exit, error.code);
}

/** Returns `undefined` for an unknown word, which may still be a part of a run's id, or a node that has left the cluster. */
async function findRecordedMachine(session: CliSession, word: string): Promise<RecordedMachine | undefined> {
  const machines = await listRecordedMachines(session);
  return listMeanings(word, machines).length === 0 ? undefined : requireMachine(word, { machines });
}

async function showNode(session: CliSession, node: string, json: boolean, isConfigured: boolean): Promise<void> {
  const actions = await session.connectForRecords();
  const found = await actions.mapRuns((run) => {
    const states = run.kind === 'read' ? [run.state] : [];
    const isKnown = states.some(({ steps }) => [...steps.values()].some(({ step }) => step.machine === node));
    return { works: getNodePatchHistory(states, node), isKnown };
  });
  const entries = found.flatMap((run) => run.works).reverse();
  if (json) return session.printJson(nodeHistoryOutput, entries);
  session.print(formatNodePatchHistory(node, entries, isConfigured || found.some(({ isKnown }) => isKnown), session.textOptions()));
}

async function showGuest(session: CliSession, guest: GuestFingerprint, json: boolean): Promise<void> {
  const actions = await session.connectForRecords();
  const found = await actions.mapRuns((run) => {
    if (run.kind === 'read') return findGuestPatch(run.state, guest) ?? [];
    session.printNotice(`Run ${run.run} is skipped, because its journal is damaged.`);
    return [];
  });
  const patches = found.flat().reverse();
  if (json) session.printJson(guestHistoryOutput, patches);
  else session.print(formatGuestPatches(formatGuestTitle({ ...guest, name: guest.name ?? '' }), patches, session.textOptions()));
}

async function showRun(session: CliSession, run: string, json: boolean): Promise<void> {
  const { entries, state } = await (await session.connectForRecords()).readRun(run);
  if (json)
    session.printJson(
      journalOutput,
      entries.map(({ clock: _clock, ...entry }) => entry),
      state,
    );
  else session.print(formatFullRunLog(entries, session.globals.debug));
}
