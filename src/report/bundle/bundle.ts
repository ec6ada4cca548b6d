/** The files of a run for a bug report, without private data. What was removed is counted and listed, never shown. */
import type { Config } from '../../config/schema.ts';
import { pluralize } from '../../model/text/format.ts';
import { createAnonymiser, type RedactionCount } from './anonymiser.ts';
import type { ArchiveFile } from './tar.ts';

export interface SupportBundle {
  readonly files: readonly ArchiveFile[];
  readonly taken: readonly RedactionCount[];
}

export interface SupportBundleInput {
  readonly run: string;
  /** The run's files by their name in its folder. */
  readonly files: Readonly<Record<string, string>>;
  readonly config: Config;
  readonly version: string;
  /** Takes out what is known as a secret. */
  readonly redact: (text: string) => string;
}

export function buildSupportBundle({ run, files, config, version, redact }: SupportBundleInput): SupportBundle {
  const anonymiser = createAnonymiser(files, config, redact);
  const kept = Object.entries(files).map(([name, text]) => ({
    path: `${run}/${anonymiser.anonymiseFileName(name)}`,
    text: anonymiser.anonymiseFile(name, text),
  }));
  const settings = { path: `${run}/config.json`, text: `${JSON.stringify(anonymiser.getAnonymisedConfig(), null, 2)}\n` };
  const about = { path: `${run}/version.txt`, text: `proxroll ${version}\n` };
  const taken = anonymiser.getRedactionCounts();
  // A journal that was changed does not verify any more; that is how it is known for a copy.
  return { files: [...kept, settings, about, { path: `${run}/taken-out.txt`, text: formatRedactionCounts(taken) }], taken };
}

export function formatRedactionCounts(taken: SupportBundle['taken']): string {
  if (taken.length === 0) return 'Nothing had to be taken out.\n';
  return taken
    .map(
      ({ what, times, different }) =>
        `taken out: ${what}, ${pluralize(different, 'different one', 'different ones')}, in ${pluralize(times, 'place')}\n`,
    )
    .join('');
}
