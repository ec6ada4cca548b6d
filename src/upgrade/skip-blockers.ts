/**
 * Releases up to 0.10.0 stored only the words of a skip, and identified its dismissal by those before the first colon, without numbers. Each
 * pattern therefore looks only at that part.
 */
import { z } from 'zod';
import { parseJsonText } from '../engine/state-files/json-file.ts';
import type { SkipBlocker } from '../model/run/cause.ts';

const patterns: readonly (readonly [SkipBlocker, RegExp])[] = [
  [
    'unreadable',
    /^(cannot (connect|identify|locate|read|check|tell whether it|tell which)|does not answer|HA manages it|its node \S* may be down|its updates are unknown)/,
  ],
  ['login', /^(lacks the sudo rule|refuses the SSH login|the credentials for)/],
  ['disk-space', /% full|too little space for another kernel/],
  ['backup-space', /free, and the guest's backup needs|, and its free space is unknown|free and must keep|is short of space/],
  [
    'backup-storage',
    /for its backup$|does not accept backups|^its backup storage|no further protected backup|^cannot plan its backup|serves its own backup storage/,
  ],
  ['snapshot', /cannot take its snapshot|would freeze it|^further copies would pile up/],
  ['half-installed', /^some packages are only partly installed/],
  ['release-change', /^the upgrade would switch to a different release/],
  ['removals', /^the upgrade would remove/],
  ['quorum', /lose quorum|HA fencing would|^the quorum device depends/],
  [
    'dependency',
    /which must keep running|shut down only for an entry|which is locked|which in turn|may serve|would lose disk access|^the disks of .* are stored at/,
  ],
  ['state', /^(its HA state is error|the guest is \w+, and only running)/],
  ['pool-space', /free, and (patching this guest|a snapshot of this guest)/],
  ['time', /^(its scheduled run was postponed|it has missed a scheduled start)/],
  ['restart', /^(a restart is due|a reboot is due|upgraded, but not rebooted)/],
  ['authority', /^the CA /],
  ['scrape', /^Prometheus /],
  ['other-failures', /^too many machines have failed/],
  [
    'withheld',
    /left out|skipped|^more updates may be pending|^it has no automatic rollback|pinned|rejected|new kernel series|waits for (the lead node|a damaged guest)|not approved|no longer available|failed on other machines|must match the node's driver|from a broken repository/,
  ],
  [
    'settings',
    /expects the name|guests\.patch|, so it needs \{|^it has upgrade$|does not run systemd|was detected as|placeholder|is a node of this cluster|^no guest in this cluster/,
  ],
];

/** Other words are mostly those of a command that has failed. */
export function findOldSkipBlocker(why: string): SkipBlocker {
  const words = why.replace(/^not started, because /, '').replace(/[:;(].*/s, '');
  return patterns.find(([, pattern]) => pattern.test(words))?.[0] ?? 'unreadable';
}

const dismissalsSchema = z.looseObject({ dismissals: z.array(z.looseObject({ causeId: z.string() })) });

/** The other ids of this kind have codes in that place, which contain no space. Returns `undefined` if no id has words. */
export function convertDismissals(text: string): object | undefined {
  const file = parseJsonText(text, dismissalsSchema);
  const convertId = (id: string): string =>
    id.replace(
      /^(unpatched\/[\d.]+\/)(.* .*?)(\/[\w.-]+\/[\w.-]+)?$/s,
      (_all, start: string, words: string, pool = '') => `${start}${findOldSkipBlocker(words)}${pool}`,
    );
  if (file === undefined || file.dismissals.every(({ causeId }) => convertId(causeId) === causeId)) return undefined;
  return { ...file, dismissals: file.dismissals.map((dismissal) => ({ ...dismissal, causeId: convertId(dismissal.causeId) })) };
}
