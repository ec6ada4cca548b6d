/** Applies a `prune-backups` setting such as `keep-last=2,keep-weekly=4` to the backups of one guest. Periods are in UTC. */

/** The number of backups to keep for each `keep-` option. An empty retention keeps all of them. */
export type Retention = ReadonlyMap<string, number>;

const dayMs = 86_400_000;

/** The options in the order in which Proxmox VE applies them. Each names the period that a time falls into. */
const periodByOption: Readonly<Record<string, (atMs: number) => number | string>> = {
  'keep-last': (atMs) => atMs,
  'keep-hourly': (atMs) => Math.floor(atMs / 3_600_000),
  'keep-daily': (atMs) => Math.floor(atMs / dayMs),
  // Weeks begin on Monday, and the epoch was a Thursday.
  'keep-weekly': (atMs) => Math.floor((atMs / dayMs + 3) / 7),
  'keep-monthly': (atMs) => new Date(atMs).toISOString().slice(0, 7),
  'keep-yearly': (atMs) => new Date(atMs).getUTCFullYear(),
};

export function parseRetention(text: string | undefined): Retention {
  const counts = (text ?? '').split(',').map((part) => [part.split('=')[0] ?? '', Number(part.split('=')[1])] as const);
  const positive = new Map(counts.filter(([, count]) => count > 0));
  return positive.has('keep-all') ? new Map() : positive;
}

/** Each option keeps the newest backup of as many periods as it names, apart from periods that an earlier option has covered. */
export function selectPrunedBackups<T extends { readonly atMs: number }>(backups: readonly T[], retention: Retention): readonly T[] {
  if (retention.size === 0) return [];
  const newestFirst = [...backups].sort((a, b) => b.atMs - a.atMs);
  const kept = new Set<T>();
  const superseded = new Set<T>();
  for (const [option, getPeriod] of Object.entries(periodByOption)) {
    const covered = new Set([...kept].map(({ atMs }) => getPeriod(atMs)));
    const open = newestFirst.filter((backup) => !kept.has(backup) && !superseded.has(backup) && !covered.has(getPeriod(backup.atMs)));
    for (const period of [...new Set(open.map(({ atMs }) => getPeriod(atMs)))].slice(0, retention.get(option) ?? 0))
      open.filter(({ atMs }) => getPeriod(atMs) === period).forEach((backup, rank) => (rank === 0 ? kept : superseded).add(backup));
  }
  return newestFirst.filter((backup) => !kept.has(backup));
}
