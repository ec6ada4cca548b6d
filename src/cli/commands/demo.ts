import { Option, type Command } from 'commander';
import type { RunState } from '../../engine/journal/run-state.ts';
import { wasRolledBack } from '../../engine/turns/machine-changes.ts';
import { pluralize } from '../../model/text/format.ts';
import { formatGuestDowntimes } from '../../report/run-report/guest-downtime.ts';
import { buildMachineStatusRows } from '../../report/status/machine-rows.ts';
import { computeRunProgress } from '../../report/status/progress.ts';
import { capitalizeSentence, wrapText } from '../../report/terminal/text-layout.ts';
import { Exit } from '../errors/exit-codes.ts';
import { withAlternateScreen, createRunView } from '../output/live-view.ts';
import { createColourizer } from '../../report/terminal/terminal.ts';
import { parseWholeNumberOption } from '../options/options.ts';
import { printRunOutcome } from '../output/run-outcome.ts';
import type { DemoOptions } from '../interfaces.ts';
import type { CliSession } from '../session.ts';

/** The default simulation speeds. The web demo is slower than the terminal demo, so that the user has time to press its buttons. */
const defaultSpeeds = { terminal: 60, web: 15 };

export function addDemoCommand(program: Command, session: CliSession): void {
  program
    .command('demo')
    .description('watch a run on a simulated five-node cluster')
    .option('--seed <number>', 'random seed, for different timings', parseWholeNumberOption, 1)
    .option(
      '--speed <factor>',
      `speed relative to real time; 0 is as fast as possible (default: ${defaultSpeeds.terminal}, or ${defaultSpeeds.web} with --web)`,
      parseWholeNumberOption,
    )
    .addOption(
      new Option('--web', 'try the web UI on a simulated cluster; it listens on 127.0.0.1 until you press Ctrl-C').conflicts('json'),
    )
    .option('--json', 'print the outcome as JSON')
    .action(
      async ({
        seed,
        json,
        web,
        speed = defaultSpeeds[web ? 'web' : 'terminal'],
      }: {
        seed: number;
        speed?: number;
        json?: true;
        web?: true;
      }) => {
        if (web) return serveWebDemo(session, { seed, speed });
        const { environment } = session;
        const view = withAlternateScreen(environment.err, createRunView(environment.err, session.globals.debug));
        const interrupted = new AbortController();
        const removeListener = environment.onInterrupt(() => interrupted.abort());
        const interruption = new Promise<undefined>((resolve) => interrupted.signal.addEventListener('abort', () => resolve(undefined)));
        const outcome = await Promise.race([environment.demo({ seed, speed }, view), interruption]).finally(() => {
          removeListener();
          view.end();
        });
        if (outcome === undefined) return;
        // Anything but the planned rollback gets the usual result.
        if (json || outcome.kind !== 'finished' || listRolledBack(outcome.state).length === 0) {
          if (!json) session.print('');
          const exit = printRunOutcome(session, outcome, json === true);
          // The broken update is part of the demo, so it does not fail the command.
          session.exit = exit === Exit.incomplete ? Exit.ok : exit;
          return;
        }
        const { width } = session.textOptions();
        session.print(['', ...summarizeDemo(outcome.state).flatMap((sentence) => wrapText(sentence, width))].join('\n'));
        const command = createColourizer(environment.err.colour)('bold', 'proxroll setup');
        session.printNotice('\nThat was a simulated cluster, with an update that was meant to break "shop".');
        session.printNotice(`To set up a node of your own, run this there. It asks before any change:\n  ${command}`);
      },
    );
}

function listRolledBack(state: RunState): readonly string[] {
  return state.nodesDone.flatMap(({ machine }) => (wasRolledBack(machine, state) ? machine : []));
}

/** The usual result would advise commands for a cluster that is gone. */
function summarizeDemo(state: RunState): readonly string[] {
  const nodes = state.nodesDone.filter(({ stage }) => stage === undefined);
  const { guestsMoved } = computeRunProgress(state, buildMachineStatusRows(state), state.lastAtMs, []);
  const rebooted = nodes.filter((turn) => turn.rebooted);
  return [
    `${pluralize(nodes.length, 'node')} were patched, and ${rebooted.length} of them rebooted, one at a time.`,
    `proxroll moved ${pluralize(guestsMoved, 'guest')} to other nodes for that.`,
    ...formatGuestDowntimes(state).map((line) => `${capitalizeSentence(line)}.`),
    ...listRolledBack(state).map((machine) => `An update broke ${machine}, so it was saved and rolled back. It works again.`),
  ];
}

async function serveWebDemo(session: CliSession, options: DemoOptions): Promise<void> {
  const { environment } = session;
  const server = await environment.page.serveDemo(options);
  session.print(`Open ${server.url} in your browser.`);
  session.printNotice('The cluster is simulated, and nothing on this machine is changed. Press Ctrl-C to stop.');
  await new Promise<void>((resolve) => {
    const removeListener = environment.onInterrupt(() => {
      removeListener();
      resolve();
    });
  });
  await server.close();
}
