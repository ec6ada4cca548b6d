/**
 * The kernel that GRUB_DEFAULT in `/etc/default/grub` chooses, as was done before proxmox-boot-tool could pin. Source: GRUB's manual ("default"),
 * `/etc/grub.d/00_header` and `10_linux` of 2.06.
 */
import type { BootLoader } from '../../model/cluster/node.ts';
import { knownValue, type QueryResult } from '../../model/query-result.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../core/command.ts';
import { rawQuery, nonEmptyLines, isFileNotFound, textQuery, unparsableOutput, type Query } from '../core/query.ts';

export interface GrubMenu {
  /** A position, a title or an id, below a submenu with `>` before it. */
  readonly default: string;
  readonly entries: readonly { readonly title: string; readonly id: string; readonly inSubmenu: boolean }[];
}

/** `none` where GRUB has no list. @throws CommandFailedError, UnparsableOutputError */
export const grubMenuQuery: Query<GrubMenu | 'none'> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/boot/grub/grub.cfg'),
  (answer, source, fail) => {
    if (isFileNotFound(answer)) return 'none';
    if (answer.exitCode !== 0) throw fail();
    if (!/^[ \t]*(?:set default=|menuentry )/m.test(answer.stdout)) throw unparsableOutput(source, 'an entry', answer.stdout);
    // The entry for one boot has a line of its own.
    const defaults = [...answer.stdout.matchAll(/^[ \t]*set default="(.*)"$/gm)].flatMap(([, word = '']) =>
      word === nextEntry ? [] : [word],
    );
    const entries = [...answer.stdout.matchAll(/^([ \t]*)menuentry '((?:[^'\n]|'(?! ))*)' .*\$menuentry_id_option '([^'\n]+)'/gm)];
    return {
      default: defaults.at(-1) ?? '0',
      entries: entries.map(([, indent, title = '', id = '']) => ({ title, id, inSubmenu: indent !== '' })),
    };
  },
);

/** What `grub-set-default` has kept, for GRUB_DEFAULT=saved. @throws CommandFailedError, UnparsableOutputError */
export const grubSavedEntryQuery: Query<string | 'none'> = grubVariableQuery('saved_entry');

export function grubVariableQuery(name: 'saved_entry' | 'next_entry'): Query<string | 'none'> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.file, 'grub-editenv', '/boot/grub/grubenv', 'list'), (text, source) => {
    for (const line of nonEmptyLines(text)) if (!/^\w+=/.test(line)) throw unparsableOutput(source, 'a variable', line);
    return new RegExp(`^${name}=(.+)$`, 'm').exec(text)?.[1] ?? 'none';
  });
}

const nextEntry = '${next_entry}';
const savedEntry = '${saved_entry}';

/**
 * EFI partitions that proxmox-boot-tool keeps have a list of their own, made by the same settings from the kernels that lie there, and a grubenv of
 * their own, which `grub-set-default` does not write (zz-proxmox-boot of proxmox-kernel-helper).
 * @returns nothing where GRUB takes the first entry, which is the newest kernel: as it does without a choice, or where the chosen entry is gone
 */
export function findGrubDefaultKernel(
  menu: QueryResult<GrubMenu | 'none'>,
  saved: QueryResult<string>,
  loader: QueryResult<BootLoader> = knownValue({ kind: 'grub' }),
): QueryResult<string | undefined> {
  const there = loader.known && loader.value.kind === 'managed' ? loader.value.partitions.filter(({ gone }) => gone !== true) : undefined;
  // The list in /boot is not used then, and grub-probe may fail on its pool.
  if (!menu.known) return there === undefined ? menu : knownValue(undefined);
  if (menu.value === 'none') return knownValue(undefined);
  const { default: word } = menu.value;
  const isThere = (kernel: string | undefined) => kernel === undefined || (there ?? []).every(({ versions }) => versions.includes(kernel));
  const entries = menu.value.entries.filter(({ id }) => isThere(parseEntryKernel(id)));
  if (word === savedEntry && there !== undefined) return knownValue(undefined);
  if (word === savedEntry && !saved.known) return saved;
  const path = (word === savedEntry && saved.known ? saved.value : word).split('>');
  const last = path.at(-1) ?? '';
  if (last === '0') return knownValue(undefined);
  const level = entries.filter(({ inSubmenu }) => inSubmenu === path.length > 1);
  const entry = /^\d+$/.test(last) ? level[Number(last)] : level.find(({ title, id }) => title === last || id === last);
  return knownValue(parseEntryKernel(entry?.id ?? ''));
}

function parseEntryKernel(id: string): string | undefined {
  return /^gnulinux-(.+)-(?:advanced|recovery)-/.exec(id)?.[1];
}
