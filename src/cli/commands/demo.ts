import type { Command } from 'commander';
import { withAlternateScreen, createRunView } from '../live-view.ts';
import { createColourizer } from '../../report/terminal/terminal.ts';
import { parseWholeNumberOption } from '../options.ts';
import { printRunOutcome } from '../run-outcome.ts';
import type { CliSession } from '../session.ts';

export function addDemoCommand(program: Command, session: CliSession): void {
  program
    .command('demo')
    .description('watch a run on a simulated five-node cluster')
    .option('--seed <number>', 'random seed, for different timings', parseWholeNumberOption, 1)
    .option('--speed <factor>', 'speed relative to real time; 0 is as fast as possible', parseWholeNumberOption, 60)
    .option('--json', 'print the outcome as JSON')
    .action(async ({ seed, speed, json }: { seed: number; speed: number; json?: true }) => {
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
      if (!json) session.print('');
      session.exit = printRunOutcome(session, outcome, json === true);
      const command = createColourizer(environment.err.colour)('bold', 'proxroll check');
      if (!json) session.printNotice(`\nThat was a simulated cluster. Next, on a node of your own: ${command} (changes nothing)`);
    });
}
