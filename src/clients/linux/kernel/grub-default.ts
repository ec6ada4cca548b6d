/**
 * Finds the kernel that GRUB_DEFAULT in `/etc/default/grub` selects. This was the usual way to pin a kernel before proxmox-boot-tool could
 * do it. Source: GRUB's manual ("default"), and `/etc/grub.d/00_header` and `10_linux` of GRUB 2.06.
 */
import type { BootLoader } from '../../../model/cluster/node.ts';
import { knownValue, type QueryResult } from '../../../model/query-result.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../core/command.ts';
import { rawQuery, nonEmptyLines, isFileNotFound, textQuery, createUnparsableOutputError, type Query } from '../../core/query.ts';

export interface GrubMenu {
  /** The default entry is given as a position, a title or an id. An entry in a submenu has the form `SUBMENU>ENTRY`. */
  readonly default: string;
  readonly entries: readonly { readonly title: string; readonly id: string; readonly inSubmenu: boolean }[];
}

/** Reads the default entry and the menu entries from grub.cfg. The result is `none` if the host has no such file. */
export const grubMenuQuery: Query<GrubMenu | 'none'> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/boot/grub/grub.cfg'),
  (result, source, fail) => {
    if (isFileNotFound(result)) return 'none';
    if (result.exitCode !== 0) throw fail();
    if (!/^[ \t]*(?:set default=|menuentry )/m.test(result.stdout)) throw createUnparsableOutputError(source, 'an entry', result.stdout);
    // A separate `set default` line handles the one-time entry of `grub-reboot`, and is ignored here.
    const defaults = [...result.stdout.matchAll(/^[ \t]*set default="(.*)"$/gm)].flatMap(([, defaultEntry = '']) =>
      defaultEntry === nextEntry ? [] : [defaultEntry],
    );
    const entries = [...result.stdout.matchAll(/^([ \t]*)menuentry '((?:[^'\n]|'(?! ))*)' .*\$menuentry_id_option '([^'\n]+)'/gm)];
    return {
      default: defaults.at(-1) ?? '0',
      entries: entries.map(([, indent, title = '', id = '']) => ({ title, id, inSubmenu: indent !== '' })),
    };
  },
);

/** Returns the entry that `grub-set-default` has saved, which applies with GRUB_DEFAULT=saved. */
export const grubSavedEntryQuery: Query<string | 'none'> = grubEnvVariableQuery('saved_entry');

export function grubEnvVariableQuery(name: 'saved_entry' | 'next_entry'): Query<string | 'none'> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.file, 'grub-editenv', '/boot/grub/grubenv', 'list'), (text, source) => {
    for (const line of nonEmptyLines(text)) if (!/^\w+=/.test(line)) throw createUnparsableOutputError(source, 'a variable', line);
    return new RegExp(`^${name}=(.+)$`, 'm').exec(text)?.[1] ?? 'none';
  });
}

const nextEntry = '${next_entry}';
const savedEntry = '${saved_entry}';

/**
 * Returns the kernel that GRUB's default entry boots. Each EFI partition managed by proxmox-boot-tool has its own menu, which is generated
 * with the same settings from the kernels on that partition. Such a partition also has its own grubenv file, which `grub-set-default` does
 * not change. Source: zz-proxmox-boot in proxmox-kernel-helper.
 *
 * @returns `undefined` if GRUB boots its first entry, which is the newest kernel. That happens if no entry is selected or the selected
 * entry no longer exists.
 */
export function findGrubDefaultKernel(
  menu: QueryResult<GrubMenu | 'none'>,
  saved: QueryResult<string>,
  loader: QueryResult<BootLoader> = knownValue({ kind: 'grub' }),
): QueryResult<string | undefined> {
  const partitions =
    loader.known && loader.value.kind === 'managed' ? loader.value.partitions.filter(({ gone }) => gone !== true) : undefined;
  // An unreadable GRUB menu in /boot is ignored if proxmox-boot-tool manages the EFI partitions, because that menu is not used then. The
  // menu can be broken on such hosts, because grub-probe may fail on a ZFS root pool.
  if (!menu.known) return partitions === undefined ? menu : knownValue(undefined);
  if (menu.value === 'none') return knownValue(undefined);
  const { default: defaultEntry } = menu.value;
  const isOnAllPartitions = (kernel: string | undefined) =>
    kernel === undefined || (partitions ?? []).every(({ versions }) => versions.includes(kernel));
  const entries = menu.value.entries.filter(({ id }) => isOnAllPartitions(parseEntryKernel(id)));
  if (defaultEntry === savedEntry && partitions !== undefined) return knownValue(undefined);
  if (defaultEntry === savedEntry && !saved.known) return saved;
  const path = (defaultEntry === savedEntry && saved.known ? saved.value : defaultEntry).split('>');
  const last = path.at(-1) ?? '';
  if (last === '0') return knownValue(undefined);
  const level = entries.filter(({ inSubmenu }) => inSubmenu === path.length > 1);
  const entry = /^\d+$/.test(last) ? level[Number(last)] : level.find(({ title, id }) => title === last || id === last);
  return knownValue(parseEntryKernel(entry?.id ?? ''));
}

function parseEntryKernel(id: string): string | undefined {
  return /^gnulinux-(.+)-(?:advanced|recovery)-/.exec(id)?.[1];
}
