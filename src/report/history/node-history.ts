/** When a node was patched, by which run, and from what to what. */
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

/** One run's work on one node. */
export interface NodePatchRecord {
  readonly run: string;
  /** When its packages were seen installed, or it was back from a reboot that needed none. */
  readonly atMs: number;
  readonly packages: readonly PackageChange[];
  readonly removed: readonly string[];
  readonly rebooted: boolean;
  readonly kernelBefore?: string;
  readonly kernelAfter?: string;
  readonly pveVersionBefore?: string;
  /** Missing where its turn was not ended. */
  readonly tookMs?: number;
  readonly left: readonly string[];
}

/** @returns what was done to the node, newest first; runs that did nothing to it are not in it */
export function getNodePatchHistory(runs: readonly RunState[], node: string): readonly NodePatchRecord[] {
  return runs.flatMap((state) => getNodePatchRecord(state, node) ?? []).sort((a, b) => b.atMs - a.atMs);
}

/** @returns nothing where its packages were not seen installed and it was not seen back from a reboot */
export function getNodePatchRecord(state: RunState, node: string): NodePatchRecord | undefined {
  const row = buildMachineStatusRows(state).find((other) => other.node === node);
  if (row?.stage !== undefined) return getMachinePatchRecord(state, row);
  const upgrade = state.steps.get(buildNodeStepId(node, 'upgrade'));
  const reboot = state.steps.get(buildNodeStepId(node, 'reboot'));
  const set = upgrade?.status === 'done' && upgrade.step.kind === 'upgrade' ? upgrade.step.set : undefined;
  const last = set === undefined ? reboot : upgrade;
  if (last?.status !== 'done') return undefined;
  const before = state.waves.find(({ wave }) => wave === `before:${node}`)?.before;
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

/** A machine that is no node is told by its turn alone. */
function getMachinePatchRecord({ run, plan }: RunState, { node, status, done, tookMs }: MachineStatusRow): NodePatchRecord | undefined {
  if (status !== 'done' || done === undefined) return undefined;
  const set = plan?.machines?.find((track) => track.node === node)?.set;
  const { atMs, rebooted, left } = done;
  return { run, atMs, packages: set?.changes ?? [], removed: set?.removals ?? [], rebooted, ...omitUndefined({ tookMs }), left };
}

/** @param known whether any run knows the node by name @returns text that ends in a line break */
export function formatNodePatchHistory(
  node: string,
  works: readonly NodePatchRecord[],
  known: boolean,
  { width, colour }: TextOutputOptions,
): string {
  const [last, ...earlier] = works;
  if (last === undefined)
    return known
      ? `No run that is kept has patched ${node}. What was done to it by hand is not known here.\n`
      : `No run that is kept knows a node ${node}.\n`;
  const kernels = last.kernelAfter === undefined ? [] : [`kernel ${last.kernelBefore ?? 'unknown'} → ${last.kernelAfter}`];
  const rows = last.packages.map((change) => ({
    cells: [change.name, change.from ?? 'new', change.to, isSecurityUpdate(change) ? 'security' : ''],
  }));
  const columns = [{ title: 'package' }, { title: 'before' }, { title: 'after' }, { title: '' }];
  return [
    ...wrapWithIndent(
      '',
      `${node} was last patched ${formatDateTime(last.atMs)} by run ${last.run}: ${formatNodePatchRecord(last)}`,
      width,
    ).map((line) => createColourizer(colour)('bold', line)),
    ...kernels.map((line) => `  ${line}`),
    ...(rows.length === 0 ? [] : formatTable(columns, rows, width - 2).map((line) => `  ${line}`)),
    ...(last.removed.length === 0 ? [] : wrapWithIndent('  removed: ', last.removed.join(', '), width)),
    ...last.left.flatMap((left) => wrapWithIndent('  left: ', left, width)),
    ...(earlier.length === 0 ? [] : ['', 'before that']),
    ...earlier.flatMap((work) =>
      wrapWithIndent(`  ${formatDateTime(work.atMs)}  `, `run ${work.run}: ${formatNodePatchRecord(work)}`, width),
    ),
    '',
  ].join('\n');
}

/** `11 packages, 2 of them security, rebooted, 5 min 26 s`. */
export function formatNodePatchRecord({ packages, rebooted, tookMs }: NodePatchRecord): string {
  const security = packages.filter(isSecurityUpdate).length;
  return [
    pluralize(packages.length, 'package'),
    ...(security === 0 ? [] : [`${security} of them security`]),
    rebooted ? 'rebooted' : 'not rebooted',
    ...(tookMs === undefined ? [] : [formatDuration(tookMs)]),
  ].join(', ');
}
