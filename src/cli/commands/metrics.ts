import { InvalidArgumentError, type Command } from 'commander';
import { Exit } from '../errors/exit-codes.ts';
import type { CliSession } from '../session.ts';

interface MetricsOptions {
  readonly textfile?: true;
  readonly listen?: string;
}

export function addMetricsCommand(program: Command, session: CliSession): void {
  program
    .command('metrics')
    .description('inspect the nodes and print metrics for Prometheus')
    .option('--textfile', "write the metrics for node_exporter's textfile collector instead")
    .option(
      '--listen <address:port>',
      'serve the metrics on this address until stopped; the nodes are inspected at most every five minutes',
      parseListenOption,
    )
    .action(async ({ textfile, listen }: MetricsOptions) => {
      const actions = await session.connect();
      if (listen !== undefined)
        return actions.listen(listen, (address) => session.printNotice(`Serving metrics at http://${address}/metrics`));
      if (textfile !== true) return session.print(await actions.metrics());
      const file = await actions.writeMetrics();
      if (file !== undefined) return session.print(file);
      session.printNotice(
        'proxroll: no metrics were written, because the textfile folder does not exist; check metrics.textfile_folder: proxroll config show --all',
      );
      session.exit = Exit.usage;
    });
}

function parseListenOption(text: string): string {
  if (!/^(\[[0-9a-f:.]+\]|[A-Za-z0-9.-]+):\d{1,5}$/i.test(text))
    throw new InvalidArgumentError('It must be an address and a port, such as 127.0.0.1:9900.');
  return text;
}
