import type { Command } from 'commander';
import { buildSupportBundle, formatRedactionCounts, type SupportBundle } from '../../report/bundle/bundle.ts';
import { createTarArchive } from '../../report/bundle/tar.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { writeFileNamedOnCommandLine } from '../options/file-arguments.ts';
import type { CliActions } from '../interfaces.ts';
import type { CliSession } from '../session.ts';

export function addSupportBundleCliCommand(program: Command, session: CliSession): void {
  program
    .command('bundle')
    .description('write an archive for a bug report, without secrets, addresses or guest names; node names stay')
    .argument('[run]', 'a run id, the start or end of one, or "latest" (default: a new check of the nodes, and the latest run)')
    .option('-o, --output <file>', 'write the archive to this file (default: ./proxroll-RUN.tar.gz or ./proxroll-check.tar.gz)')
    .action(async (name: string | undefined, { output }: { output?: string }) => {
      const { gzipSync } = await import('node:zlib');
      const { environment } = session;
      const actions = await session.connectForBugReport();
      const run = await findRunToBundle(actions, name);
      const context = { config: await session.config(), version: environment.version, redact: (text: string) => actions.redact(text) };
      const parts = new Map<string, SupportBundle>();
      if (name === undefined || run === undefined) {
        const { buildCheckBundle } = await import('../../report/bundle/check/check-bundle.ts');
        const recording = await actions.recordCheck();
        if (recording.error !== undefined) session.printNotice(`The check was recorded up to this error: ${recording.error.message}`);
        parts.set('check', buildCheckBundle(recording, context));
      }
      if (run !== undefined)
        parts.set(run, buildSupportBundle({ ...context, run, files: omitDerivedFiles(await actions.readRunFiles(run)) }));
      const file = output ?? `proxroll-${parts.has('check') ? 'check' : run}.tar.gz`;
      const archive = createTarArchive(
        [...parts.values()].flatMap(({ files }) => files),
        environment.clock.now(),
      );
      await writeFileNamedOnCommandLine(file, () => environment.writeBytes(file, gzipSync(archive)));
      for (const [index, [folder, { files, taken }]] of [...parts].entries()) {
        const names = files.map(({ path }) => path.slice(folder.length + 1)).join(', ');
        session.print(index === 0 ? `Written: ${file}, with ${names}` : `It also has run ${folder}, with ${names}`);
        session.print(formatRedactionCounts(taken));
      }
      session.printNotice(
        'Unpack and review the archive before you share it. It names your nodes and packages, and has versions, VMIDs and times.',
      );
    });
}

/** Returns `undefined` if the latest run is wanted and there has been none. */
async function findRunToBundle(actions: CliActions, name = 'latest'): Promise<string | undefined> {
  try {
    return await actions.findRun(name);
  } catch (error) {
    if (name === 'latest' && error instanceof CommandRefusedError && error.code === 'unknown-run') return undefined;
    throw error;
  }
}

/** The HTML and JSON reports are generated from the journal, and `doing.json` only feeds a progress bar. They would add nothing. */
function omitDerivedFiles(files: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(files).filter(([name]) => !['report.html', 'report.json', 'doing.json'].includes(name)));
}
