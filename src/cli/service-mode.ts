/** The service: runs in this process and writes a line with a priority for each event. */
import { pluralize } from '../model/text/format.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { isBlockingFinding } from '../model/run/finding.ts';
import { formatHoldStatus } from '../model/cluster/hold.ts';
import { isUpToDate, type Plan } from '../model/plan/plan.ts';
import { formatTimerWait } from '../report/status/last-start.ts';
import { formatSystemdStatusLine, formatRunStatus } from '../report/status/status.ts';
import { addJournaldPriority, formatRunLogLines, type RunLogLevel, formatFindingLogLines } from '../logging/run-log.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import type { RunCommandOutcome } from './interfaces.ts';
import { Exit, type ExitCode } from './exit-codes.ts';
import { getOutcomeExitCode } from './run-outcome.ts';
import type { CliSession } from './session.ts';

export async function runAsSystemdService(session: CliSession, nodes: readonly string[], plan?: string): Promise<ExitCode> {
  const write = (level: RunLogLevel, text: string) => session.print(addJournaldPriority({ level, text }));
  const actions = await session.connect();
  actions.setServiceStatus('looking at the cluster');
  const outcome = await actions.startOrResume({
    nodes,
    trigger: session.environment.startedByTimer ? { kind: 'timer' } : { kind: 'operator', ...omitUndefined({ plan }) },
    dryRun: false,
    onWait: (findings, remainingMs) => {
      const text = formatTimerWait(findings, remainingMs);
      write('warning', text);
      actions.setServiceStatus(text);
    },
    onFindings: (findings) =>
      formatFindingLogLines(findings.filter(({ severity }) => severity !== 'info')).forEach(({ level, text }) => write(level, text)),
    onEvent: (entry, state) => {
      for (const { level, text } of formatRunLogLines(entry.event, state, session.globals.debug)) write(level, text);
      actions.setServiceStatus(formatSystemdStatusLine(state));
    },
    onReport: (written) =>
      written.kind === 'written'
        ? write('info', `report written: /var/lib/proxroll/${written.path}; as text: proxroll report`)
        : write('warning', `the report could not be written (${written.why}); make it again with: proxroll report`),
  });
  const last = buildFinalLogMessage(outcome);
  last.text.split('\n').forEach((line) => (line.trim() === '' ? undefined : write(last.level, line)));
  actions.setServiceStatus(
    'state' in outcome && outcome.kind !== 'leaving' ? formatSystemdStatusLine(outcome.state) : (last.text.split('\n')[0] ?? ''),
  );
  await actions.flushListeners();
  // Somebody has asked for that while the pause was being told.
  if (outcome.kind === 'paused' && (await actions.isCancelled())) return runAsSystemdService(session, nodes, plan);
  // A pause that a person has asked for is no failure of the unit.
  const exit = outcome.kind === 'paused' && outcome.state.paused?.code === 'asked' ? Exit.ok : getOutcomeExitCode(outcome);
  if (exit !== Exit.ok) write('info', formatExitCodeNote(exit));
  return exit;
}

/** The next line in the journal is systemd's, with words of its own for these numbers: `status=4/NOPERMISSION`. */
function formatExitCodeNote(exit: ExitCode): string {
  const word = Object.entries(Exit).find(([, code]) => code === exit)?.[0] ?? '';
  return `exit code ${exit} means ${word} here, whatever systemd calls it`;
}

function buildFinalLogMessage(outcome: RunCommandOutcome): { readonly level: RunLogLevel; readonly text: string } {
  switch (outcome.kind) {
    case 'finished':
    case 'paused':
      // Why it is paused was told as an error already; the summary is for reading on.
      return { level: 'info', text: formatRunSummary(outcome.state) };
    case 'abandoned':
      return { level: outcome.state.loans.length === 0 ? 'info' : 'err', text: formatRunSummary(outcome.state) };
    case 'leaving':
      return { level: 'info', text: `${outcome.state.node} reboots now; the run goes on when it is back` };
    case 'nothing-to-do':
      return { level: 'info', text: `nothing to do: ${formatSkippedMachines(outcome.plan)}` };
    case 'blocked':
      return {
        level: 'err',
        text: `nothing was started: ${pluralize(outcome.findings.filter(isBlockingFinding).length, 'finding')} against it, see above or: proxroll check`,
      };
    case 'busy':
      return { level: 'err', text: `nothing was started: ${outcome.holder} holds the cluster` };
    case 'held':
      return { level: 'warning', text: formatHoldStatus(outcome.hold) };
    case 'needs-operator': {
      const { run, paused } = outcome.state;
      return {
        level: 'err',
        text: `nothing was started by the timer: run ${run} waits for you (${paused?.what ?? 'no reason is known'}); continue: proxroll resume; or cancel it: proxroll cancel`,
      };
    }
    case 'wait-cancelled':
      return { level: 'warning', text: 'nothing was started: the wait was cancelled' };
    case 'dry-run':
      return { level: 'info', text: `dry run, refused: ${outcome.refused}` };
    default:
      return outcome satisfies never;
  }
}

function formatSkippedMachines({ left }: Plan): string {
  const others = left.filter(({ why }) => !isUpToDate(why));
  return others.length === 0 ? 'no node has anything pending' : others.map(({ subject, why }) => `${subject}: ${why}`).join('; ');
}

function formatRunSummary(state: RunState): string {
  return formatRunStatus(state, state.lastAtMs, { width: 120, colour: false });
}
