import type { Command } from 'commander';
import { buildSupportBundle, formatRedactionCounts } from '../../report/bundle/bundle.ts';
import { createTarArchive } from '../../report/bundle/tar.ts';
import { writeFileNamedOnCommandLine } from '../file-arguments.ts';
import type { CliSession } from '../session.ts';

export function addSupportBundleCliCommand(program: Command, session: CliSession): void {
  program
    .command('bundle')
    .description('archive a run for a bug report, with names, addresses and secrets removed')
    .argument('<run>', 'a run id, the start or end of one, or "latest"')
    .option('-o, --output <file>', 'write the archive to this file (default: ./proxroll-RUN.tar.gz)')
    .action(async (name: string, { output }: { output?: string }) => {
      const { gzipSync } = await import('node:zlib');
      const { environment } = session;
      const actions = await session.connectForRecords();
      const run = await actions.findRun(name);
      const { files, taken } = buildSupportBundle({
        run,
        files: omitDerivedFiles(await actions.readRunFiles(run)),
        config: await session.config(),
        version: environment.version,
        redact: (text) => actions.redact(text),
      });
      const file = output ?? `proxroll-${run}.tar.gz`;
      await writeFileNamedOnCommandLine(file, () =>
        environment.writeBytes(file, gzipSync(createTarArchive(files, environment.clock.now()))),
      );
      session.print(`Written: ${file}, with ${files.map(({ path }) => path.slice(run.length + 1)).join(', ')}`);
      session.print(formatRedactionCounts(taken));
      session.printNotice(
        'Unpack and review the archive before you share it. It names your nodes and packages, and has versions, VMIDs and times.',
      );
    });
}

/** The HTML and JSON reports are generated from the journal, and `doing.json` only feeds a progress bar. They would add nothing. */
function omitDerivedFiles(files: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(files).filter(([name]) => !['report.html', 'report.json', 'doing.json'].includes(name)));
}
