/** Collects the files of a run for a bug report, with private data removed. The removed values are counted but never shown. */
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
  /** The contents of the run's files, keyed by file name. */
  readonly files: Readonly<Record<string, string>>;
  readonly config: Config;
  readonly version: string;
  /** Replaces the configured secrets in a text. */
  readonly redact: (text: string) => string;
}

export function buildSupportBundle({ run, files, config, version, redact }: SupportBundleInput): SupportBundle {
  const anonymiser = createAnonymiser(files, config, redact);
  const runFiles = Object.entries(files).map(([name, text]) => ({
    path: `${run}/${anonymiser.anonymiseFileName(name)}`,
    text: anonymiser.anonymiseFile(name, text),
  }));
  const configFile = { path: `${run}/config.json`, text: `${JSON.stringify(anonymiser.getAnonymisedConfig(), null, 2)}\n` };
  const versionFile = { path: `${run}/version.txt`, text: `proxroll ${version}\n` };
  const counts = anonymiser.getRedactionCounts();
  // Anonymising invalidates the journal's checksums, so the copy in the bundle cannot be mistaken for the original.
  return {
    files: [...runFiles, configFile, versionFile, { path: `${run}/taken-out.txt`, text: formatRedactionCounts(counts) }],
    taken: counts,
  };
}

export function formatRedactionCounts(counts: SupportBundle['taken']): string {
  if (counts.length === 0) return 'No private data was found.\n';
  return counts
    .map(({ what, times, different }) => `removed: ${what}, ${pluralize(different, 'distinct value')} in ${pluralize(times, 'place')}\n`)
    .join('');
}
