/** Tests which kernel GRUB selects, for every way of naming an entry that its manual allows. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findGrubDefaultKernel, grubMenuQuery } from '../../../../src/clients/linux/kernel/grub-default.ts';
import { parseQueryCommandResult } from '../../../../src/clients/core/query.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';

const advanced = 'Advanced options for Proxmox VE GNU/Linux';
const menu = (word: string) => `
if [ "\${next_entry}" ] ; then
   set default="\${next_entry}"
   set next_entry=
   save_env next_entry
else
   set default="${word}"
fi
menuentry 'Proxmox VE GNU/Linux' --class os $menuentry_id_option 'gnulinux-simple-1a2b' {
submenu '${advanced}' $menuentry_id_option 'gnulinux-advanced-1a2b' {
\tmenuentry 'Proxmox VE GNU/Linux, with Linux 6.17.2-1-pve' --class os $menuentry_id_option 'gnulinux-6.17.2-1-pve-advanced-1a2b' {
\tmenuentry 'Proxmox VE GNU/Linux, with Linux 6.17.2-1-pve (recovery mode)' --class os $menuentry_id_option 'gnulinux-6.17.2-1-pve-recovery-1a2b' {
\tmenuentry 'Proxmox VE GNU/Linux, with Linux 6.14.8-2-pve' --class os $menuentry_id_option 'gnulinux-6.14.8-2-pve-advanced-1a2b' {
}
menuentry 'Memory test' $menuentry_id_option 'memtest' {
`;

function chosen(word: string, saved = '') {
  return findGrubDefaultKernel(
    parseQueryCommandResult(grubMenuQuery, { exitCode: 0, stdout: menu(word), stderr: '', tookMs: 0 }, 'pve1'),
    knownValue(saved),
  );
}

const cases: readonly [obligation: string, word: string, kernel: string | undefined, saved?: string][] = [
  ['nobody has chosen', '0', undefined],
  ['an id is followed', 'gnulinux-advanced-1a2b>gnulinux-6.14.8-2-pve-advanced-1a2b', '6.14.8-2-pve'],
  ['a title is followed', `${advanced}>Proxmox VE GNU/Linux, with Linux 6.14.8-2-pve`, '6.14.8-2-pve'],
  ['a position is followed', '1>2', '6.14.8-2-pve'],
  ['the first position is whichever is the newest', '1>0', undefined],
  ['a kernel that is gone leaves the newest', `${advanced}>Proxmox VE GNU/Linux, with Linux 5.15.39-1-pve`, undefined],
  ['what was saved is followed', '${saved_entry}', '6.14.8-2-pve', '1>2'],
  ['nothing was saved', '${saved_entry}', undefined],
];
for (const [obligation, word, kernel, saved] of cases) test(obligation, () => assert.deepEqual(chosen(word, saved), knownValue(kernel)));

/** Simulates EFI partitions that proxmox-boot-tool manages with GRUB, holding these kernels. */
const onPartitions = (word: string, ...versions: readonly (readonly string[])[]) =>
  findGrubDefaultKernel(
    parseQueryCommandResult(grubMenuQuery, { exitCode: 0, stdout: menu(word), stderr: '', tookMs: 0 }, 'pve1'),
    knownValue('1>2'),
    knownValue({ kind: 'managed', grub: true, partitions: versions.map((there, at) => ({ uuid: `5C1A-93F${at}`, versions: there })) }),
  );
const both = ['6.14.8-2-pve', '6.17.2-1-pve'];
test('applies the selected entry on EFI partitions that contain the kernel', () => {
  const id = 'gnulinux-advanced-1a2b>gnulinux-6.14.8-2-pve-advanced-1a2b';
  assert.deepEqual(onPartitions(id, both, both), knownValue('6.14.8-2-pve'));
  assert.deepEqual(onPartitions(id, ['6.17.2-1-pve']), knownValue(undefined));
});
test('resolves a menu position against the kernels on the EFI partitions', () =>
  assert.deepEqual(
    [onPartitions('1>2', both), onPartitions('1>1', ['6.14.8-2-pve'])],
    [knownValue('6.14.8-2-pve'), knownValue(undefined)],
  ));
test('ignores an invalid menu in /boot when the node boots from EFI partitions', () =>
  assert.deepEqual(
    findGrubDefaultKernel(unknownValue('x'), knownValue(''), knownValue({ kind: 'managed', grub: true, partitions: [] })),
    knownValue(undefined),
  ));
test('grub-set-default does not reach the EFI partitions', () =>
  assert.deepEqual(onPartitions('${saved_entry}', both), knownValue(undefined)));

test('treats a missing GRUB menu as no selection and an unreadable one as unknown', () => {
  assert.deepEqual(findGrubDefaultKernel(knownValue('none'), unknownValue('x')), knownValue(undefined));
  assert.deepEqual(findGrubDefaultKernel(unknownValue('x'), knownValue('')), unknownValue('x'));
});
