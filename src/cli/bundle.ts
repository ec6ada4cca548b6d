import type { Command } from 'commander';
import { bundle, takenText } from '../report/bundle.ts';
import { tar } from '../report/tar.ts';
import { writeNamed } from './named-files.ts';
import type { Session } from './session.ts';

export function addBundle(program: Command, session: Session): void {
  program
    .command('bundle')
    .description('pack a run for a bug report, without names, addresses and secrets')
    .argument('<run>', 'its id, the beginning or end of it, or latest')
    .option('-o, --output <file>', 'write it to this file; proxroll-RUN.tar.gz here when missing')
    .action(async (name: string, { output }: { output?: string }) => {
      const { gzipSync } = await import('node:zlib');
      const { entrance } = session;
      const actions = await session.records();
      const run = await actions.findRun(name);
      const { files, taken } = bundle({
        run,
        files: texts(await actions.readFolder(run)),
        config: await session.config(),
        version: entrance.version,
        redact: (text) => actions.redact(text),
      });
      const file = output ?? `proxroll-${run}.tar.gz`;
      await writeNamed(file, () => entrance.writeBytes(file, gzipSync(tar(files, entrance.clock.now()))));
      session.say(`Written: ${file}, with ${files.map(({ path }) => path.slice(run.length + 1)).join(', ')}`);
      session.say(takenText(taken));
      session.remark(
        'Look at it before you give it away: tar -xzf, then read. It may still contain private data that proxroll cannot recognise.',
      );
    });
}

/** The page and the data of the report are made from the journal and would only say it again. */
function texts(files: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(files).filter(([name]) => name !== 'report.html' && name !== 'report.json'));
}
