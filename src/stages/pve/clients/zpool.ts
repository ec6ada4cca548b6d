/** ZFS pools of one node. */
import type { ZfsHealth, ZfsPoolFacts } from '../../../model/cluster/node.ts';
import { redactLikelySecrets } from '../../../model/text/redact.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { rawQuery, unparsableOutput, type Query } from '../../../clients/core/query.ts';

/**
 * `absent` without pools, without the kernel module and without the program. Source: `man zpool-status`, check_status in libzfs_status.c.
 * @throws CommandFailedError, UnparsableOutputError
 */
export const zpoolStatusQuery: Query<ZfsHealth> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.zpool, 'zpool', 'status', '-x'),
  (answer, source, fail) => {
    if (answer.exitCode === 127) return { kind: 'absent' };
    const text = answer.stdout.trim();
    if (answer.exitCode !== 0) {
      if (text === '' && /ZFS modules (are not|cannot be) loaded/.test(answer.stderr)) return { kind: 'absent' };
      throw fail();
    }
    if (text === 'all pools are healthy') return { kind: 'healthy' };
    // zpool says this on stderr in some versions.
    if (/^no pools available/.test(text === '' ? answer.stderr : text)) return { kind: 'absent' };
    if (text === '') throw unparsableOutput(source, 'the state of the pools', text);
    const pools = redactLikelySecrets(answer.stdout)
      .split(/^(?= *pool: )/m)
      .filter((part) => /^ *pool: /.test(part))
      .map(parsePool)
      .filter((pool) => !hasOnlyHarmlessNotice(pool));
    if (pools.length === 0 && /^ *pool: /m.test(text)) return { kind: 'healthy' };
    return { kind: 'unhealthy', text: redactLikelySecrets(text), pools };
  },
);

/** ZFS reports only one reason, and an old hostid or a resilver goes before a lost disk. So the state, the devices and the errors decide. */
function parsePool(text: string): ZfsPoolFacts {
  const fields = parseFields(text);
  const field = (name: string) => fields.get(name) ?? '';
  const devices = parseDevices(text);
  const ailing = devices.filter(({ isWell }) => !isWell);
  // A mirror is degraded because of a disk in it, so the disk is named.
  const disks = ailing.filter(({ isGroup }) => !isGroup);
  const named = (disks.length > 0 ? disks : ailing).map(({ words }) => words);
  const state = field('state');
  const resilvers = /^resilver\b.* in progress/.test(field('scan'));
  const isWhole =
    state === 'ONLINE' && ailing.every(({ isSpare }) => isSpare) && devices.length > 0 && field('errors') === 'No known data errors';
  return {
    name: field('pool'),
    state,
    condition: resilvers && /^(ONLINE|DEGRADED)$/.test(state) ? 'healing' : isWhole ? 'whole' : 'sick',
    status: field('status'),
    action: field('action'),
    seen: resilvers ? field('scan') : [...named, ...(/^No known/.test(field('errors')) ? [] : [field('errors')])].join(', '),
  };
}

/** `status: …` with its continued lines, which begin with a tab, or with blanks under `scan`. */
function parseFields(text: string): ReadonlyMap<string, string> {
  const found = text.matchAll(/^ *([a-z]+): (.*(?:\n(?:\t| {4,})\S.*)*)/gm);
  return new Map([...found].map(([, name = '', value = '']) => [name, value.replace(/\s+/g, ' ').trim()]));
}

interface PoolDevice {
  /** Its name and state, and its errors where it has any. */
  readonly words: string;
  readonly isWell: boolean;
  readonly isGroup: boolean;
  /** It holds no data of its own: a read cache, or a spare disk. */
  readonly isSpare: boolean;
}

/** Rows of the table below `config:`. A heading such as `cache` has no state. */
function parseDevices(text: string): readonly PoolDevice[] {
  const [, table = ''] = /^config:([\s\S]*?)(?=^errors: |(?![\s\S]))/m.exec(text) ?? [];
  const lines = table.split('\n').filter((line) => line.trim() !== '');
  const depth = (line: string | undefined) => /^\s*/.exec(line ?? '')?.[0].length ?? 0;
  let heading = '';
  return lines.flatMap((line, at): PoolDevice[] => {
    const [name, state, ...rest] = line.trim().split(/\s+/);
    if (name === undefined || name === 'NAME') return [];
    if (state === undefined) {
      heading = name;
      return [];
    }
    const counts = rest.slice(0, 3);
    const hasErrors = counts.some((count) => /^\d/.test(count) && count !== '0');
    return [
      {
        words: `${name} ${state}${hasErrors ? ` (${counts[0] ?? 0} read, ${counts[1] ?? 0} write and ${counts[2] ?? 0} checksum errors)` : ''}`,
        isWell: !hasErrors && /^(ONLINE|AVAIL)$/.test(state),
        isGroup: depth(lines[at + 1]) > depth(line),
        isSpare: heading === 'cache' || heading === 'spares',
      },
    ];
  });
}

/** Slower than it could be, or without features of a newer ZFS: somebody made it so, and `zpool upgrade` can keep GRUB from reading it. */
function hasOnlyHarmlessNotice({ condition, status }: ZfsPoolFacts): boolean {
  return (
    condition === 'whole' &&
    /^(One or more devices are configured to use a non-native block size|Some supported (and requested )?features are not enabled|The pool is formatted using a legacy on-disk format)/.test(
      status,
    )
  );
}
