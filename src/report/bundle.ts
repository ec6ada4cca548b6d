/** The files of a run for a bug report, without private data. What was removed is counted and listed, never shown. */
import type { Config } from '../config/schema.ts';
import { counted } from '../model/amounts.ts';
import { createAnonymiser, type TakenCount } from './anonymiser.ts';
import type { ArchiveFile } from './tar.ts';

export interface Bundle {
  readonly files: readonly ArchiveFile[];
  readonly taken: readonly TakenCount[];
}

export interface BundleParts {
  readonly run: string;
  /** The run's files by their name in its folder. */
  readonly files: Readonly<Record<string, string>>;
  readonly config: Config;
  readonly version: string;
  /** Takes out what is known as a secret. */
  readonly redact: (text: string) => string;
}

export function bundle({ run, files, config, version, redact }: BundleParts): Bundle {
  const anonymiser = createAnonymiser(files, config, redact);
  const kept = Object.entries(files).map(([name, text]) => ({
    path: `${run}/${anonymiser.fileName(name)}`,
    text: anonymiser.fileText(name, text),
  }));
  const settings = { path: `${run}/config.json`, text: `${JSON.stringify(anonymiser.config(), null, 2)}\n` };
  const about = { path: `${run}/version.txt`, text: `proxroll ${version}\n` };
  const taken = anonymiser.taken();
  // A journal that was changed does not verify any more; that is how it is known for a copy.
  return { files: [...kept, settings, about, { path: `${run}/taken-out.txt`, text: takenText(taken) }], taken };
}

export function takenText(taken: Bundle['taken']): string {
  if (taken.length === 0) return 'Nothing had to be taken out.\n';
  return taken
    .map(
      ({ what, times, different }) =>
        `taken out: ${what}, ${counted(different, 'different one', 'different ones')}, in ${counted(times, 'place')}\n`,
    )
    .join('');
}
