import { Option, type Command } from 'commander';
import { renderHtmlReport } from '../../report/html/html-report.ts';
import { formatJsonOutput } from '../../report/json-output.ts';
import { formatRunReport } from '../../report/run-report/text-report.ts';
import { formatShortRunReport } from '../../report/run-report/short-report.ts';
import { describeReportedRun } from '../output/report-paragraphs.ts';
import { buildRunReport, type RunReport } from '../../report/run-report/run-report.ts';
import { writeFileNamedOnCommandLine } from '../options/file-arguments.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { CliSession } from '../session.ts';
import { readServiceActivity, reportServiceActivity } from '../service/service-activity.ts';
import { renderJson, type JsonType } from '../json/json-type.ts';
import { reportOutput } from '../json/report.ts';
import { noRunOutput } from '../json/status.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import type { GuestIdentities } from '../../model/guests/guest-identities.ts';

interface ReportOptions {
  readonly verbose?: true;
  readonly json?: true;
  readonly html?: true;
  readonly output?: string;
}

export function addReportCommand(program: Command, session: CliSession): void {
  program
    .command('report')
    .description('show what a run did on each machine (default: the latest run)')
    .argument('[run]', 'the run to report on: its id, the start or end of its id, or "latest"')
    .option('--verbose', 'show every package, finding and step')
    .option('--json', 'print the result as JSON')
    .addOption(new Option('--html', 'print a self-contained HTML page').conflicts('json'))
    .option('-o, --output <file>', 'write the full report to this file')
    .action(async (run: string | undefined, { verbose, json, html, output }: ReportOptions) => {
      const actions = await session.connectForRecords();
      const last = run === undefined ? (await actions.readRuns()).at(-1) : undefined;
      const name = run ?? (last?.kind === 'damaged' ? last.run : last?.state.run);
      if (name === undefined) {
        if (json) await emitJson(noRunOutput, { phase: 'none' });
        else if (html || output !== undefined)
          throw new CommandRefusedError(
            'there has been no run on this node yet, so there is no report to write',
            '',
            rich`see an example run: ${cmd`proxroll demo`}`,
          );
        else session.print('There has been no run on this node yet.');
        return;
      }
      const { state, entries } = await actions.readRun(name);
      const isExecuting = state.phase === 'running' && reportServiceActivity(session, await readServiceActivity(actions));
      const report = buildRunReport(entries, await actions.readEarlierRuns(state.run), isExecuting);
      await (json ? emitJson(reportOutput, report, state) : emit(await render(report)));

      async function emitJson<T>(type: JsonType<T>, value: T, ...sources: readonly GuestIdentities[]): Promise<void> {
        if (output === undefined) session.printJson(type, value, ...sources);
        else await emit(formatJsonOutput(renderJson(type, value, ...sources)));
      }

      async function emit(text: string): Promise<void> {
        if (output === undefined) {
          session.print(text);
          return;
        }
        await writeFileNamedOnCommandLine(output, () => session.environment.writeText(output, text));
        session.printNotice(`Written: ${output}`);
      }

      async function render(report: RunReport): Promise<string> {
        if (html) return renderHtmlReport(report);
        if (output !== undefined) return formatRunReport(report, { width: 110, colour: false });
        const paragraphs = verbose ? [] : describeReportedRun(state, await actions.readOpenProblems(), await actions.readMachineRecords());
        const options = session.textOptions();
        return paragraphs.length === 0 ? formatRunReport(report, options) : formatShortRunReport(report, state, paragraphs, options);
      }
    });
}
