/** Reports when a node was patched, by which run, and which versions changed. */
import { pluralize, formatDuration } from '../../model/text/format.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isSecurityUpdate, type PackageChange } from '../../model/packages/package-set.ts';
import { buildNodeStepId } from '../../model/plan/step.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { buildMachineStatusRows, type MachineStatusRow } from '../status/machine-rows.ts';
import { wrapWithIndent } from '../terminal/text-layout.ts';
import { formatTable } from '../terminal/table.ts';
import { createColourizer } from '../terminal/terminal.ts';
import { getInstalledPackages, listRebootedMachines } from '../../engine/turns/machine-changes.ts';
import { readTurn } from '../../engine/turns/turn-state.ts';
import type { RichText } from '../../model/text/rich-text.ts';

/** Records what one run changed on one node. */
export interface NodePatchRecord {
  readonly run: string;
  /** The time when the upgrade finished or, if there was no upgrade, when the reboot finished. */
  readonly atMs: number;
  readonly packages: readonly PackageChange[];
  readonly removed: readonly string[];
  readonly rebooted: boolean;
  readonly kernelBefore?: string;
  readonly kernelAfter?: string;
  readonly pveVersionBefore?: string;
  /** How long the run worked on the node. It is missing if the run did not finish with the node. */
  readonly tookMs?: number;
  readonly left: readonly RichText[];
}

/** Lists the changes to a node, newest first. Runs that did not change it are omitted. */
export function getNodePatchHistory(runs: readonly RunState[], node: string): readonly NodePatchRecord[] {
  return runs.flatMap((state) => getNodePatchRecord(state, node) ?? []).sort((a, b) => b.atMs - a.atMs);
}

/** Returns `undefined` if the run finished neither an upgrade nor a reboot on the node. */
export function getNodePatchRecord(state: RunState, node: string): NodePatchRecord | undefined {
  const row = buildMachineStatusRows(state).find((other) => other.machine === node);
  if (row?.stage !== undefined) return getMachinePatchRecord(state, row);
  const upgrade = state.steps.get(buildNodeStepId(node, 'upgrade'));
  const reboot = state.steps.get(buildNodeStepId(node, 'reboot'));
  const set = upgrade?.status === 'done' && upgrade.step.kind === 'upgrade' ? getInstalledPackages(node, state).set : undefined;
  const last = set === undefined ? reboot : upgrade;
  if (last?.status !== 'done') return undefined;
  const before = readTurn(state, node).baseline;
  return {
    run: state.run,
    atMs: last.endedAtMs,
    packages: set?.changes ?? [],
    removed: set?.removals ?? [],
    rebooted: reboot?.status === 'done',
    ...omitUndefined({
      kernelBefore: before?.kernel,
      kernelAfter: reboot?.status === 'done' ? reboot.kernel : undefined,
      pveVersionBefore: before?.pveVersion,
      tookMs: row?.tookMs,
    }),
    left: row?.done?.left ?? [],
  };
}

/** Builds the patch record of a machine that is not a Proxmox VE node. A turn that did not succeed counts if it has left packages installed. */
function getMachinePatchRecord(state: RunState, { machine, status, done, tookMs }: MachineStatusRow): NodePatchRecord | undefined {
  const { changes: packages, removals: removed } = getInstalledPackages(machine, state).set;
  if (status !== 'done' && packages.length === 0) return undefined;
  const { atMs = state.lastAtMs, left = state.unfinished?.find((other) => other.machine === machine)?.left ?? [] } = done ?? {};
  const rebooted = done?.rebooted === true || listRebootedMachines(state).includes(machine);
  return { run: state.run, atMs, packages, removed, rebooted, ...omitUndefined({ tookMs }), left };
}

/**
 * Formats the patch history of a node. The text ends with a newline.
 *
 * @param isKnownNode - Whether any stored run mentions a node with this name.
 */
export function formatNodePatchHistory(
  node: string,
  records: readonly NodePatchRecord[],
  isKnownNode: boolean,
  { width, colour }: TextOutputOptions,
): string {
  const [last, ...older] = records;
  if (last === undefined)
    return isKnownNode
      ? `No stored run has patched ${node}. Manual upgrades are not recorded.\n`
      : `No stored run mentions a node named ${node}.\n`;
  const formatChanges = (record: NodePatchRecord): readonly string[] => [
    ...(record.kernelAfter === undefined ? [] : [`  kernel ${record.kernelBefore ?? 'unknown'} → ${record.kernelAfter}`]),
    ...formatPackageChanges(record, width),
  ];
  return [
    ...wrapWithIndent(
      '',
      `${node} was last patched ${formatDateTime(last.atMs)} by run ${last.run}: ${formatNodePatchRecord(last)}`,
      width,
    ).map((line) => createColourizer(colour)('bold', line)),
    ...formatChanges(last),
    ...last.left.flatMap((left) => wrapWithIndent('  remaining: ', left, width)),
    ...older.flatMap((record) => [
      '',
      ...wrapWithIndent(`${formatDateTime(record.atMs)}  `, `run ${record.run}: ${formatNodePatchRecord(record)}`, width),
      ...formatChanges(record),
    ]),
    '',
  ].join('\n');
}

export function formatPackageChanges(
  { packages, removed }: Pick<NodePatchRecord, 'packages' | 'removed'>,
  width: number,
): readonly string[] {
  const rows = packages.map((change) => ({
    cells: [change.name, change.from ?? 'new', change.to, isSecurityUpdate(change) ? 'security' : ''],
  }));
  const columns = [{ title: 'package' }, { title: 'before' }, { title: 'after' }, { title: '' }];
  return [
    ...(rows.length === 0 ? [] : formatTable(columns, rows, width - 2).map((line) => `  ${line}`)),
    ...(removed.length === 0 ? [] : wrapWithIndent('  removed: ', removed.join(', '), width)),
  ];
}

/** Formats a summary such as `11 packages, 2 of them security, rebooted, 5 min 26 s`. */
export function formatNodePatchRecord({ packages, rebooted, tookMs }: NodePatchRecord): string {
  const security = packages.filter(isSecurityUpdate).length;
  return [
    pluralize(packages.length, 'package'),
    ...(security === 0 ? [] : [`${security} of them security`]),
    rebooted ? 'rebooted' : 'not rebooted',
    ...(tookMs === undefined ? [] : [formatDuration(tookMs)]),
  ].join(', ');
}
