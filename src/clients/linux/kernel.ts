/** Which kernel runs, and which one the next boot takes. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { BootLoader, KernelFacts } from '../../model/cluster/node.ts';
import { knownValue, unknownValue, type QueryResult } from '../../model/query-result.ts';
import { compareVersions } from '../../model/packages/version.ts';
import { readOnlyCommand, splitArgv, commandTimeoutsMs, type HostShell } from '../core/command.ts';
import { installedPackagesQuery } from '../apt/dpkg.ts';
import { findGrubDefaultKernel, grubMenuQuery, grubSavedEntryQuery } from './grub-default.ts';
import {
  rawQuery,
  runQueries,
  nonEmptyLines,
  textQuery,
  unparsableOutput,
  type Query,
  type QueryResults,
  type OutputOrigin,
} from '../core/query.ts';

export const runningKernelQuery: Query<string> = textQuery(readOnlyCommand(commandTimeoutsMs.file, 'uname', '-r'), (text, source) => {
  if (!/^\S+\n?$/.test(text)) throw unparsableOutput(source, 'the release', text);
  return text.trim();
});

export interface KernelPins {
  readonly pinned?: string;
  readonly pinnedForNextBoot?: string;
  /** Kernels added with `proxmox-boot-tool kernel add`; missing if there are none. */
  readonly manual?: readonly string[];
}

/** Pins of proxmox-boot-tool also count on hosts without managed EFI partitions. */
export const kernelPinsQuery: Query<KernelPins> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'proxmox-boot-tool', 'kernel', 'list'),
  parseKernelList,
);

function parseKernelList(text: string, source: OutputOrigin): KernelPins {
  if (!/^Automatically selected kernels:$/m.test(text)) throw unparsableOutput(source, 'Automatically selected kernels', text);
  const manual = listLinesBelow(text, 'Manually selected kernels:').filter((line) => line !== 'None.');
  return omitUndefined({
    manual: manual.length === 0 ? undefined : manual,
    pinned: parseLineAfter(text, 'Pinned kernel:', source),
    pinnedForNextBoot: parseLineAfter(text, 'Kernel pinned on next-boot:', source),
  });
}

/**
 * How the node boots. Without managed EFI partitions proxmox-boot-tool exits 2, and GRUB reads `/boot`: the usual case on ext4 and LVM. A configured
 * partition that is missing has no row, and is listed without kernels.
 */
export const bootLoaderQuery: Query<BootLoader> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'proxmox-boot-tool', 'status'),
  (answer, source, fail) => {
    if (answer.exitCode === 2 && /proxmox-boot-uuids does not exist/.test(answer.stderr + answer.stdout)) return { kind: 'grub' };
    if (answer.exitCode !== 0) throw fail();
    const present = nonEmptyLines(answer.stdout).flatMap((line) => {
      const [, uuid, how] = /^(\S+) is configured with: (.*)$/.exec(line) ?? [];
      if (uuid === undefined || how === undefined) return [];
      const lists = [...how.matchAll(/\(versions: ([^()]*)\)/g)].map((match) => match[1] ?? '');
      return [{ uuid, versions: [...new Set(lists.flatMap((list) => list.split(/,\s*/)).filter((version) => version !== ''))].sort() }];
    });
    // Partitions that are missing or cannot be mounted, as nodes have been seen to print them.
    const gone = nonEmptyLines(`${answer.stderr}\n${answer.stdout}`).flatMap(
      (line) => /^(?:WARN: |mount of )(?:\/dev\/disk\/by-uuid\/|UUID )?['"]?([0-9A-F]{4}-[0-9A-F]{4})\b/i.exec(line)?.[1] ?? [],
    );
    const missing = new Set(
      [...`${answer.stderr}\n${answer.stdout}`.matchAll(/by-uuid\/([^\s/]+) does not exist/g)].map(([, uuid]) => uuid),
    );
    const partitions = [
      ...present,
      ...gone
        .filter((uuid) => !present.some((row) => row.uuid === uuid))
        .map((uuid) => (missing.has(uuid) ? { uuid, versions: [], gone: true as const } : { uuid, versions: [] })),
    ];
    if (partitions.length === 0) throw unparsableOutput(source, 'an EFI partition', answer.stdout);
    // A partition may support both; then it counts how the node was booted.
    const isGrub = /^System currently booted with legacy bios/m.test(answer.stdout) || !/ is configured with: uefi\b/.test(answer.stdout);
    return { kind: 'managed', partitions, ...(isGrub && present.length > 0 ? { grub: true as const } : {}) };
  },
);

/** Kernels in `/boot` with an initrd, newest first. @throws UnparsableOutputError if there is none */
export const bootableKernelsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, ...splitArgv('find /boot -maxdepth 1 ( -name vmlinuz-* -o -name initrd.img-* ) -printf %f\\n')),
  (text, source) => {
    const files = new Set(nonEmptyLines(text));
    const images = [...files].flatMap((file) => /^vmlinuz-(.+)$/.exec(file)?.[1] ?? []);
    const kernels = images.filter((release) => files.has(`initrd.img-${release}`));
    if (kernels.length === 0) throw unparsableOutput(source, 'kernels with an initrd', text);
    // dpkg orders kernel releases like `sort -V`, which the boot loaders use.
    return kernels.sort((a, b) => compareVersions(b, a));
  },
);

/** Everything that decides which kernel boots. Whoever needs that answer asks all of these. */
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
 * Other machines than nodes may have proxmox-boot-tool too, as a backup server does. Without it they are taken to boot by GRUB.
 *
 * @throws ShellError
 */
export async function readKernels(at: HostShell, kind: 'node' | 'machine'): Promise<KernelQueryResults> {
  if (kind === 'node') return runQueries(at, kernelQueries);
  const { kernelPins, bootLoader, ...common } = kernelQueries;
  const { installed, ...readings } = await runQueries(at, { ...common, installed: installedPackagesQuery });
  if (!installed.known) return { ...readings, kernelPins: installed, bootLoader: installed };
  const hasBootTool = ['proxmox-kernel-helper', 'pve-kernel-helper'].some((name) => installed.value[name] !== undefined);
  if (hasBootTool) return { ...readings, ...(await runQueries(at, { kernelPins, bootLoader })) };
  return { ...readings, kernelPins: knownValue({}), bootLoader: knownValue({ kind: 'grub' }) };
}

export function buildKernelFacts(readings: KernelQueryResults): QueryResult<KernelFacts> {
  const { runningKernel, kernelPins, bootableKernels, bootLoader, grubDefault, savedEntry } = readings;
  return resolveNextBootKernel(
    runningKernel,
    kernelPins,
    bootableKernels,
    bootLoader,
    findGrubDefaultKernel(grubDefault, savedEntry, bootLoader),
  );
}

/** Every kernel that somebody has chosen, also where another choice wins at the next boot. */
export function listSelectedKernels({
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
 * The kernel of the next boot: the pin for the next boot, else the pin, else GRUB's setting, else the newest with an initrd. Unknown if one of these
 * is, or if the pinned kernel cannot boot. @param bootable newest first @param inGrub only used if GRUB starts the node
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
  // A Proxmox host does not boot a Debian kernel that is left from its installation if it has one of its own. Custom builds have a suffix.
  const expected = pin ?? installed.find((release) => /-pve(?:-|$)/.test(release)) ?? installed[0];
  if (expected === undefined) return unknownValue('there is no kernel with an initrd in /boot');
  if (!installed.includes(expected)) return unknownValue(`kernel ${expected} is pinned, but /boot has no such kernel with an initrd`);
  return knownValue({
    running: running.value,
    expected,
    pinned: pin !== undefined,
    installed,
    ...(loader?.known === true ? { loader: loader.value } : {}),
  });
}

/** A list ends at an empty line. */
function listLinesBelow(text: string, heading: string): readonly string[] {
  const lines = [...text.split('\n').map((line) => line.trim()), ''];
  const start = lines.indexOf(heading);
  return start === -1 ? [] : lines.slice(start + 1, lines.indexOf('', start));
}

function parseLineAfter(text: string, heading: string, source: OutputOrigin): string | undefined {
  const lines = text.split('\n').map((line) => line.trim());
  const at = lines.indexOf(heading);
  if (at === -1) return undefined;
  const value = lines[at + 1] ?? '';
  if (/^none\.?$/i.test(value)) return undefined;
  if (!/^\S+$/.test(value)) throw unparsableOutput(source, heading.replace(':', ''), value);
  return value;
}
