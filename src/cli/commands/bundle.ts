import type { Command } from 'commander';
import { buildSupportBundle, formatRedactionCounts } from '../../report/bundle/bundle.ts';
import { createTarArchive } from '../../report/bundle/tar.ts';
import { writeFileArgument } from '../file-arguments.ts';
import type { CliSession } from '../session.ts';

export function addBundleCommand(program: Command, session: CliSession): void {
  program
    .command('bundle')
    .description('pack a run for a bug report, without names, addresses and secrets')
    .argument('<run>', 'its id, the beginning or end of it, or latest')
    .option('-o, --output <file>', 'write it to this file; proxroll-RUN.tar.gz here when missing')
    .action(async (name: string, { output }: { output?: string }) => {
      const { gzipSync } = await import('node:zlib');
      const { environment } = session;
      const actions = await session.connectForRecords();
      const run = await actions.findRun(name);
      const { files, taken } = buildSupportBundle({
        run,
        files: omitGeneratedReports(await actions.readRunFiles(run)),
        config: await session.config(),
        version: environment.version,
        redact: (text) => actions.redact(text),
      });
      const file = output ?? `proxroll-${run}.tar.gz`;
      await writeFileArgument(file, () => environment.writeBytes(file, gzipSync(createTarArchive(files, environment.clock.now()))));
      session.print(`Written: ${file}, with ${files.map(({ path }) => path.slice(run.length + 1)).join(', ')}`);
      session.print(formatRedactionCounts(taken));
      session.printNotice(
        'Look at it before you give it away: tar -xzf, then read. It may still contain private data that proxroll cannot recognise.',
      );
    });
}

/** The HTML and JSON reports are generated from the journal, so they would add nothing to the bundle. */
function omitGeneratedReports(files: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(files).filter(([name]) => name !== 'report.html' && name !== 'report.json'));
}
