/** Finds out which kernel is running and which one will run after the next boot. */
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { BootLoader, KernelFacts } from '../../../model/cluster/node.ts';
import { knownValue, unknownValue, type QueryResult } from '../../../model/query-result.ts';
import { compareVersions } from '../../../model/packages/version.ts';
import { readOnlyCommand, splitCommandLineAtSpaces, commandTimeoutsMs, type HostShell } from '../../core/command.ts';
import { installedPackagesQuery } from '../../apt/dpkg.ts';
import { findGrubDefaultKernel, grubMenuQuery, grubSavedEntryQuery } from './grub-default.ts';
import {
  matchOutputOrThrow,
  rawQuery,
  runQueries,
  nonEmptyLines,
  textQuery,
  createUnparsableOutputError,
  type Query,
  type QueryResults,
  type CommandOutputOrigin,
} from '../../core/query.ts';

export const runningKernelQuery: Query<string> = textQuery(readOnlyCommand(commandTimeoutsMs.file, 'uname', '-r'), (text, source) => {
  if (!/^\S+\n?$/.test(text)) throw createUnparsableOutputError(source, 'the release', text);
  return text.trim();
});

export interface KernelPins {
  readonly pinned?: string;
  readonly pinnedForNextBoot?: string;
  /** These kernels were added with `proxmox-boot-tool kernel add`. The field is missing if there are none. */
  readonly manual?: readonly string[];
}

/** Reads the kernels pinned with proxmox-boot-tool. Pins apply even on hosts where that tool manages no EFI partition. */
export const kernelPinsQuery: Query<KernelPins> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'proxmox-boot-tool', 'kernel', 'list'),
  parseKernelList,
);

/** Reads when `proxmox-boot-tool kernel pin` was last run. It fails if there is no such pin. */
export const kernelPinTimeQuery: Query<number> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%Y', '/etc/kernel/proxmox-boot-pin'),
  (text, source) => Number(matchOutputOrThrow(text, /^(\d{1,11})\s*$/, 'a time', source)[0]) * 1000,
);

function parseKernelList(text: string, source: CommandOutputOrigin): KernelPins {
  if (!/^Automatically selected kernels:$/m.test(text)) throw createUnparsableOutputError(source, 'Automatically selected kernels', text);
  const manual = listLinesBelow(text, 'Manually selected kernels:').filter((line) => line !== 'None.');
  return omitUndefined({
    manual: manual.length === 0 ? undefined : manual,
    pinned: parseLineAfter(text, 'Pinned kernel:', source),
    pinnedForNextBoot: parseLineAfter(text, 'Kernel pinned on next-boot:', source),
  });
}

/**
 * Detects how the node boots. If proxmox-boot-tool manages no EFI partitions, it exits with 2 and GRUB reads `/boot` directly, which is
 * usual on ext4 and LVM. A partition that is configured but missing is returned without kernels.
 */
export const bootLoaderQuery: Query<BootLoader> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'proxmox-boot-tool', 'status'),
  (result, source, fail) => {
    if (result.exitCode === 2 && /proxmox-boot-uuids does not exist/.test(result.stderr + result.stdout)) return { kind: 'grub' };
    if (result.exitCode !== 0) throw fail();
    const present = nonEmptyLines(result.stdout).flatMap((line) => {
      const [, uuid, description] = /^(\S+) is configured with: (.*)$/.exec(line) ?? [];
      if (uuid === undefined || description === undefined) return [];
      const lists = [...description.matchAll(/\(versions: ([^()]*)\)/g)].map((match) => match[1] ?? '');
      return [{ uuid, versions: [...new Set(lists.flatMap((list) => list.split(/,\s*/)).filter((version) => version !== ''))].sort() }];
    });
    // proxmox-boot-tool prints a warning for each EFI partition that is missing or cannot be mounted. The pattern follows output seen on
    // real nodes.
    const gone = nonEmptyLines(`${result.stderr}\n${result.stdout}`).flatMap(
      (line) => /^(?:WARN: |mount of )(?:\/dev\/disk\/by-uuid\/|UUID )?['"]?([0-9A-F]{4}-[0-9A-F]{4})\b/i.exec(line)?.[1] ?? [],
    );
    const missing = new Set(
      [...`${result.stderr}\n${result.stdout}`.matchAll(/by-uuid\/([^\s/]+) does not exist/g)].map(([, uuid]) => uuid),
    );
    const partitions = [
      ...present,
      ...gone
        .filter((uuid) => !present.some((row) => row.uuid === uuid))
        .map((uuid) => (missing.has(uuid) ? { uuid, versions: [], gone: true as const } : { uuid, versions: [] })),
    ];
    if (partitions.length === 0) throw createUnparsableOutputError(source, 'an EFI partition', result.stdout);
    // A partition may be set up for both GRUB and UEFI boot. In that case, the boot loader is determined by how the node was actually
    // booted.
    const isGrub = /^System currently booted with legacy bios/m.test(result.stdout) || !/ is configured with: uefi\b/.test(result.stdout);
    return { kind: 'managed', partitions, ...(isGrub && present.length > 0 ? { grub: true as const } : {}) };
  },
);

/**
 * Lists the kernels in `/boot` that have an initrd, newest first.
 *
 * @throws UnparsableOutputError if there is none.
 */
export const bootableKernelsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(
    commandTimeoutsMs.file,
    ...splitCommandLineAtSpaces('find /boot -maxdepth 1 ( -name vmlinuz-* -o -name initrd.img-* ) -printf %f\\n'),
  ),
  (text, source) => {
    const files = new Set(nonEmptyLines(text));
    const images = [...files].flatMap((file) => /^vmlinuz-(.+)$/.exec(file)?.[1] ?? []);
    const kernels = images.filter((release) => files.has(`initrd.img-${release}`));
    if (kernels.length === 0) throw createUnparsableOutputError(source, 'kernels with an initrd', text);
    // The kernels are sorted by dpkg's version rules, which give the same order as the `sort -V` that the boot loaders use.
    return kernels.sort((a, b) => compareVersions(b, a));
  },
);

/** The results of all these queries are needed to determine which kernel boots next, so always run them together. */
export const kernelQueries = {
  runningKernel: runningKernelQuery,
  bootableKernels: bootableKernelsQuery,
  kernelPins: kernelPinsQuery,
  bootLoader: bootLoaderQuery,
  grubDefault: grubMenuQuery,
  savedEntry: grubSavedEntryQuery,
};

export type KernelQueryResults = QueryResults<typeof kernelQueries>;

/**
 * Reads everything that determines which kernel a host boots. Machines outside the cluster, such as a Proxmox Backup Server, may also use
 * proxmox-boot-tool. A machine without that tool is assumed to boot with GRUB.
 *
 * @throws ShellError if the host does not respond.
 */
export async function readBootKernelConfiguration(hostShell: HostShell, kind: 'node' | 'machine'): Promise<KernelQueryResults> {
  if (kind === 'node') return runQueries(hostShell, kernelQueries);
  const { kernelPins, bootLoader, ...common } = kernelQueries;
  const { installed, ...results } = await runQueries(hostShell, { ...common, installed: installedPackagesQuery });
  if (!installed.known) return { ...results, kernelPins: installed, bootLoader: installed };
  const hasBootTool = ['proxmox-kernel-helper', 'pve-kernel-helper'].some((name) => installed.value[name] !== undefined);
  if (hasBootTool) return { ...results, ...(await runQueries(hostShell, { kernelPins, bootLoader })) };
  return { ...results, kernelPins: knownValue({}), bootLoader: knownValue({ kind: 'grub' }) };
}

export function buildKernelFacts(results: KernelQueryResults): QueryResult<KernelFacts> {
  const { runningKernel, kernelPins, bootableKernels, bootLoader, grubDefault, savedEntry } = results;
  return resolveNextBootKernel(
    runningKernel,
    kernelPins,
    bootableKernels,
    bootLoader,
    findGrubDefaultKernel(grubDefault, savedEntry, bootLoader),
  );
}

/**
 * Lists every kernel that an administrator has selected with proxmox-boot-tool or in GRUB, including those that will not be used at the
 * next boot.
 */
export function listAdminSelectedKernels({
  kernelPins,
  bootLoader,
  grubDefault,
  savedEntry,
}: KernelQueryResults): QueryResult<readonly string[]> {
  if (!kernelPins.known) return kernelPins;
  const inGrub = findGrubDefaultKernel(grubDefault, savedEntry, bootLoader);
  if (!inGrub.known) return inGrub;
  const { pinned, pinnedForNextBoot, manual = [] } = kernelPins.value;
  return knownValue([pinned, pinnedForNextBoot, inGrub.value, ...manual].flatMap((kernel) => kernel ?? []));
}

/**
 * Determines which kernel boots next. In order of precedence, that is the next-boot pin, the permanent pin, GRUB's default entry, or the
 * newest kernel with an initrd. The result is unknown if an input is unknown or the pinned kernel cannot boot.
 *
 * @param bootable The bootable kernels, newest first.
 * @param inGrub The kernel of GRUB's default entry. It is ignored unless the node boots with GRUB.
 */
export function resolveNextBootKernel(
  running: QueryResult<string>,
  pins: QueryResult<KernelPins>,
  bootable: QueryResult<readonly string[]>,
  loader?: QueryResult<BootLoader>,
  inGrub: QueryResult<string | undefined> = knownValue(undefined),
): QueryResult<KernelFacts> {
  if (!running.known) return running;
  if (!pins.known) return pins;
  if (!bootable.known) return bootable;
  const installed = bootable.value;
  const isGrub = loader?.known === true && (loader.value.kind === 'grub' || loader.value.grub === true);
  if (isGrub && !inGrub.known) return inGrub;
  const pin = pins.value.pinnedForNextBoot ?? pins.value.pinned ?? (isGrub && inGrub.known ? inGrub.value : undefined);
  // On a Proxmox host, a `-pve` kernel is preferred to a Debian kernel left over from the installation. Custom builds have a further suffix
  // after `-pve`.
  const expected = pin ?? installed.find((release) => /-pve(?:-|$)/.test(release)) ?? installed[0];
  if (expected === undefined) return unknownValue('there is no kernel with an initrd in /boot');
  if (!installed.includes(expected))
    return unknownValue(`kernel ${expected} is pinned, but that kernel or its initrd is missing from /boot`);
  return knownValue({
    running: running.value,
    expected,
    pinned: pin !== undefined,
    installed,
    ...(loader?.known === true ? { loader: loader.value } : {}),
  });
}

/** Returns the lines between the heading and the next empty line. */
function listLinesBelow(text: string, heading: string): readonly string[] {
  const lines = [...text.split('\n').map((line) => line.trim()), ''];
  const start = lines.indexOf(heading);
  return start === -1 ? [] : lines.slice(start + 1, lines.indexOf('', start));
}

function parseLineAfter(text: string, heading: string, source: CommandOutputOrigin): string | undefined {
  const lines = text.split('\n').map((line) => line.trim());
  const index = lines.indexOf(heading);
  if (index === -1) return undefined;
  const value = lines[index + 1] ?? '';
  if (/^none\.?$/i.test(value)) return undefined;
  if (!/^\S+$/.test(value)) throw createUnparsableOutputError(source, heading.replace(':', ''), value);
  return value;
}
