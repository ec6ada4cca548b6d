/**
 * Trying a kernel once: the running one is pinned as the default, and the boot loader is told to take another for one boot. That is read back,
 * since firmware may refuse to write.
 */
import type { KernelTrial, TrialLoader } from '../../../model/node.ts';
import type { Command } from '../../../ports/shell.ts';
import { reads, changes, mustRun, noOption, deadlines, type At } from '../../../clients/at.ts';
import { grubVariableQuery } from '../../../clients/grub-default.ts';
import { loaderVariable } from './boot-once.ts';
import { answerQuery, textQuery, unparsable, ask, saysMissing, type Source, type Query } from '../../../clients/query.ts';

/** Copies kernels and what is pinned to every EFI partition. */
function refreshCommand(): Command {
  return changes(deadlines.loader, 'proxmox-boot-tool', 'refresh');
}

/** @param entry empty to take back what was set */
function oneShotCommand(entry: string): Command {
  return changes(deadlines.file, 'bootctl', 'set-oneshot', noOption(entry));
}

/** As proxmox-boot-tool names it. */
export function loaderEntry(kernel: string): string {
  return `proxmox-${kernel}.conf`;
}

/** The entry that systemd-boot will take once. @throws CommandFailed, Unparsable */
export const oneShotQuery: Query<string | 'none'> = answerQuery(
  reads(deadlines.file, 'od', '-An', '-v', '-tx1', loaderVariable('LoaderEntryOneShot')),
  (answer, source, fail) => {
    if (saysMissing(answer)) return 'none';
    if (answer.exitCode !== 0) throw fail();
    const words = answer.stdout.trim().split(/\s+/);
    if (words.length < 6 || words.some((word) => !/^[0-9a-f]{2}$/.test(word))) throw unparsable(source, 'the bytes', answer.stdout);
    // Four bytes of attributes, then a text in UTF-16 that ends with a zero.
    const text = Buffer.from(words.slice(4).join(''), 'hex')
      .toString('utf16le')
      .replace(/(?<!\0)\0+$/, '');
    return text === '' ? 'none' : text;
  },
);

/** The entry that GRUB will take once. @throws CommandFailed, Unparsable */
export const nextEntryQuery: Query<string | 'none'> = grubVariableQuery('next_entry');

/** GRUB's list, as `update-grub` writes it. @throws CommandFailed, Unparsable */
export const grubMenuQuery: Query<ReadonlyMap<string, string>> = textQuery(
  reads(deadlines.file, 'cat', '/boot/grub/grub.cfg'),
  grubEntries,
);

/**
 * @returns the entry of every kernel, by release, as `grub-reboot` wants it
 * @throws Unparsable for a list that does not take an entry for one boot, or has no kernels
 */
export function grubEntries(text: string, source: Source): ReadonlyMap<string, string> {
  if (!/^[ \t]*save_env next_entry$/m.test(text)) throw unparsable(source, 'save_env next_entry', '');
  const [, submenu] = /^submenu .*\$menuentry_id_option '(gnulinux-advanced-[^'>]+)'/m.exec(text) ?? [];
  const entries = [...text.matchAll(/^[ \t]+menuentry .*\$menuentry_id_option '(gnulinux-[^'>\n]+)'/gm)].flatMap(([, id = '']) => {
    const [, kernel] = /^gnulinux-(.+)-advanced-./.exec(id) ?? [];
    return kernel === undefined ? [] : [[kernel, id] as const];
  });
  if (submenu === undefined || entries.length === 0) throw unparsable(source, 'the kernels below the advanced options', '');
  return new Map(entries.map(([kernel, id]) => [kernel, `${submenu}>${id}`]));
}

/** Whether the loader will take it at the next boot. @throws CommandFailed, Unparsable, ShellFailure */
export async function isSet(at: At, { by, kernel }: KernelTrial): Promise<boolean> {
  if (by === 'systemd-boot') return (await ask(at, oneShotQuery)) === loaderEntry(kernel);
  const next = await ask(at, nextEntryQuery);
  return next !== 'none' && (await ask(at, grubMenuQuery)).get(kernel) === next;
}

/** Without EFI partitions of proxmox-boot-tool a pin writes GRUB's list anew, with them only `refresh` does (its manual). The default first: if this is interrupted, the node boots the kernel that it runs. May be done twice. @throws CommandFailed, Unparsable, ShellFailure */
export async function setTrial(at: At, { by, kernel, before }: KernelTrial): Promise<void> {
  await mustRun(at, changes(deadlines.loader, 'proxmox-boot-tool', 'kernel', 'pin', noOption(before)));
  if (by === 'systemd-boot') {
    await mustRun(at, refreshCommand());
    await mustRun(at, oneShotCommand(loaderEntry(kernel)));
    return;
  }
  const entry = (await ask(at, grubMenuQuery)).get(kernel);
  if (entry === undefined) throw unparsable({ host: at.host.name, command: 'cat /boot/grub/grub.cfg' }, `kernel ${kernel}`, '');
  await mustRun(at, changes(deadlines.dpkg, 'grub-reboot', noOption(entry)));
}

/** Unsets the entry for one boot, if it is still there. @throws CommandFailed, Unparsable, ShellFailure */
export async function forgetOnce(at: At, by: TrialLoader): Promise<void> {
  if (by === 'systemd-boot') {
    if ((await ask(at, oneShotQuery)) !== 'none') await mustRun(at, oneShotCommand(''));
  } else if ((await ask(at, nextEntryQuery)) !== 'none')
    await mustRun(at, changes(deadlines.file, 'grub-editenv', '/boot/grub/grubenv', 'unset', 'next_entry'));
}

/** Makes the newest kernel the default again. May be done twice. @throws CommandFailed, ShellFailure */
export async function endPin(at: At, by: TrialLoader): Promise<void> {
  await mustRun(at, changes(deadlines.loader, 'proxmox-boot-tool', 'kernel', 'unpin'));
  if (by === 'systemd-boot') await mustRun(at, refreshCommand());
}
