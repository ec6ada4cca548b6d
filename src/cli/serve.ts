/** The service: runs in this process and writes a line with a priority for each event. */
import { counted } from '../model/amounts.ts';
import { defined } from '../model/defined.ts';
import { blocks } from '../model/finding.ts';
import { holdLine } from '../model/hold.ts';
import { isSettled, type Plan } from '../model/plan.ts';
import { findingLines } from '../report/findings.ts';
import { formatWait } from '../report/last-start.ts';
import { statusLine, statusText } from '../report/status.ts';
import { prioritised, transcriptLines, type Level } from '../report/transcript.ts';
import type { RunState } from '../run/state.ts';
import type { Outcome } from './actions.ts';
import { Exit, type ExitCode } from './exit-codes.ts';
import { exitOf } from './outcome.ts';
import type { Session } from './session.ts';

export async function serve(session: Session, nodes: readonly string[], plan?: string): Promise<ExitCode> {
  const write = (level: Level, text: string) => session.say(prioritised({ level, text }));
  const actions = await session.actions();
  actions.tellStatus('looking at the cluster');
  const outcome = await actions.startOrResume({
    nodes,
    trigger: session.entrance.startedByTimer ? { kind: 'timer' } : { kind: 'operator', ...defined({ plan }) },
    dryRun: false,
    onWait: (findings, remainingMs) => {
      const text = formatWait(findings, remainingMs);
      write('warning', text);
      actions.tellStatus(text);
    },
    onFindings: (findings) =>
      findingLines(findings.filter(({ severity }) => severity !== 'info')).forEach(({ level, text }) => write(level, text)),
    onEvent: (entry, state) => {
      for (const { level, text } of transcriptLines(entry.event, state, session.globals.debug)) write(level, text);
      actions.tellStatus(statusLine(state));
    },
    onReport: (written) =>
      written.kind === 'written'
        ? write('info', `report written: /var/lib/proxroll/${written.path}; as text: proxroll report`)
        : write('warning', `the report could not be written (${written.why}); make it again with: proxroll report`),
  });
  const last = lastWord(outcome);
  last.text.split('\n').forEach((line) => (line.trim() === '' ? undefined : write(last.level, line)));
  actions.tellStatus('state' in outcome && outcome.kind !== 'leaving' ? statusLine(outcome.state) : (last.text.split('\n')[0] ?? ''));
  await actions.settled();
  // Somebody has asked for that while the pause was being told.
  if (outcome.kind === 'paused' && (await actions.isCancelled())) return serve(session, nodes, plan);
  // A pause that a person has asked for is no failure of the unit.
  const exit = outcome.kind === 'paused' && outcome.state.paused?.code === 'asked' ? Exit.ok : exitOf(outcome);
  if (exit !== Exit.ok) write('info', exitText(exit));
  return exit;
}

/** The next line in the journal is systemd's, with words of its own for these numbers: `status=4/NOPERMISSION`. */
function exitText(exit: ExitCode): string {
  const word = Object.entries(Exit).find(([, code]) => code === exit)?.[0] ?? '';
  return `exit code ${exit} means ${word} here, whatever systemd calls it`;
}

function lastWord(outcome: Outcome): { readonly level: Level; readonly text: string } {
  switch (outcome.kind) {
    case 'finished':
    case 'paused':
      // Why it is paused was told as an error already; the summary is for reading on.
      return { level: 'info', text: summary(outcome.state) };
    case 'abandoned':
      return { level: outcome.state.loans.length === 0 ? 'info' : 'err', text: summary(outcome.state) };
    case 'leaving':
      return { level: 'info', text: `${outcome.state.node} reboots now; the run goes on when it is back` };
    case 'nothing-to-do':
      return { level: 'info', text: `nothing to do: ${leftText(outcome.plan)}` };
    case 'blocked':
      return {
        level: 'err',
        text: `nothing was started: ${counted(outcome.findings.filter(blocks).length, 'finding')} against it, see above or: proxroll check`,
      };
    case 'busy':
      return { level: 'err', text: `nothing was started: ${outcome.holder} holds the cluster` };
    case 'held':
      return { level: 'warning', text: holdLine(outcome.hold) };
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

function leftText({ left }: Plan): string {
  const others = left.filter(({ why }) => !isSettled(why));
  return others.length === 0 ? 'no node has anything pending' : others.map(({ subject, why }) => `${subject}: ${why}`).join('; ');
}

function summary(state: RunState): string {
  return statusText(state, state.lastAtMs, { width: 120, colour: false });
}
