/** Builds what `backupJobsQuery` reads. */

type Options = Readonly<Record<string, string>>;

/** @param jobs - The options of each job in jobs.cfg, by its ID. */
export function formatJobsOutput(jobs: Readonly<Record<string, Options>>, cronLines: readonly string[] = []): string {
  const sections = Object.entries(jobs).flatMap(([id, options]) => [
    `vzdump: ${id}`,
    ...Object.entries(options).map(([key, value]) => `\t${key} ${value}`),
    '',
  ]);
  return ['.vmlist:{}', ...sections.map((line) => `jobs.cfg:${line}`), ...cronLines.map((line) => `vzdump.cron:${line}`)]
    .map((line) => `/etc/pve/${line}\n`)
    .join('');
}
