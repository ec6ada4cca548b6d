/** Checks the result of a step that installs software against the rejections. Pins do not bind other programs, or a later rejection. */
import { installedSourcesQuery } from '../../clients/apt/installed-sources.ts';
import type { HostShell } from '../../clients/core/command.ts';
import { runQueries, runQuery, type Query } from '../../clients/core/query.ts';
import { holdFilesQuery } from '../../clients/linux/host.ts';
import { withAddedPackages } from '../../engine/turns/machine-changes.ts';
import { listRejectedInstallNotes } from '../../engine/turns/remaining-work.ts';
import { getHostShell, type RunContext } from '../../engine/context/run-context.ts';
import { unwrapQueryResultOrThrow } from '../../engine/errors/transient-errors.ts';
import { emptyPackageSet, type PackageChange, type WithheldVersion } from '../../model/packages/package-set.ts';
import {
  buildRejectionBaseline,
  formatInstalledVersion,
  listRejectedInstalls,
  listRejectionPins,
  type InstalledVersion,
  type RejectionBaseline,
} from '../../model/rejected-versions/rejected-installs.ts';
import { findProtectedProduct } from '../../model/packages/never-downgraded.ts';
import { getKernelSeriesPackage } from '../../model/rejected-versions/rejection.ts';
import type { UpgradeStep } from '../../model/plan/step.ts';
import { formatRollbackCommand } from '../../model/run/rollback.ts';
import { formatShortList } from '../../model/text/format.ts';
import { assertMachineNotOnHold } from './machine-hold.ts';
import { readWithheldVersions } from './pending-packages.ts';
import { findMachinePlan } from '../../engine/turns/turn-updates.ts';
import { rich } from '../../model/text/rich-text.ts';

export interface RejectionCheck {
  readonly shell: HostShell;
  /** The versions that are withheld from the machine now. If none is rejected, the machine is not asked. */
  readonly pins: readonly WithheldVersion[] | undefined;
  /** Lists the installed packages. The default is dpkg's list. */
  readonly installedQuery?: Query<readonly InstalledVersion[]> | undefined;
}

export async function readRejectionBaseline({
  shell,
  pins,
  installedQuery = installedSourcesQuery,
}: RejectionCheck): Promise<RejectionBaseline> {
  const rejections = listRejectionPins(pins);
  return rejections.length === 0 ? {} : buildRejectionBaseline(rejections, await runQuery(shell, installedQuery));
}

/**
 * Makes the last checks of a step that installs software without proxroll's apt call, and reads its baseline.
 *
 * @throws PauseError if the machine is on hold, or the list of rejections is damaged.
 */
export async function prepareInstallation(
  node: string,
  installedQuery: RejectionCheck['installedQuery'],
  context: RunContext,
): Promise<RejectionBaseline> {
  const shell = getHostShell(context, node);
  const [{ hold }, pins] = await Promise.all([
    runQueries(shell, { hold: holdFilesQuery(context.runtime.config.hold_paths) }),
    readWithheldVersions(findMachinePlan(node, context.state())?.set ?? emptyPackageSet, shell),
  ]);
  assertMachineNotOnHold(node, hold, context);
  return readRejectionBaseline({ shell, pins: unwrapQueryResultOrThrow(pins), installedQuery });
}

export async function readRejectedInstalls(
  { shell, pins, installedQuery = installedSourcesQuery }: RejectionCheck,
  baselines: readonly RejectionBaseline[],
  planned: readonly PackageChange[] = [],
): Promise<readonly InstalledVersion[]> {
  const rejections = listRejectionPins(pins);
  if (rejections.length === 0) return [];
  const installed = await runQuery(shell, installedQuery);
  return [...new Set(baselines.flatMap((baseline) => listRejectedInstalls(baseline, rejections, planned, installed)))];
}

/**
 * Warns if a finished upgrade has left a rejected version, which makes the machine's turn end as failed. The turn goes on, because
 * stopping it would not take the version back, and would leave the machine unverified.
 */
export async function reportRejectedInstalls(
  { id, machine, set }: Pick<UpgradeStep, 'id' | 'machine' | 'set'>,
  check: Omit<RejectionCheck, 'shell'>,
  baseline: RejectionBaseline,
  context: RunContext,
): Promise<void> {
  const state = context.state();
  if (set.isDowngrade === true || listRejectedInstallNotes(machine, state).length > 0) return;
  const planned = withAddedPackages(set, machine, state).changes;
  // The baseline of a repeated upgrade already contains what the interrupted attempts have installed.
  const baselines: readonly RejectionBaseline[] = [...(state.steps.get(id)?.interruptedAttempts ?? []), baseline];
  const found = await readRejectedInstalls({ ...check, shell: getHostShell(context, machine) }, baselines, planned);
  const [first] = found;
  if (first === undefined) return;
  const isNode = state.plan?.nodePlans.some((nodePlan) => nodePlan.node === machine) === true;
  const request = getKernelSeriesPackage(first.name) === undefined ? { node: machine, package: first.name } : { node: machine };
  const nodeAdvice =
    findProtectedProduct(first.name) === undefined ? rich`to roll it back: ${formatRollbackCommand(request)}` : 'wait for a fixed version';
  await context.record({
    type: 'warned',
    subject: machine,
    headline: `got ${describeRejectedInstalls(found)} during its upgrade`,
    isPredicate: true,
    advice: isNode ? nodeAdvice : manualDowngradeAdvice,
    isRejectedInstall: true,
  });
}

/**
 * Does the same for an interrupted upgrade that is not repeated, because its machine is skipped or nothing is pending any more.
 *
 * @throws PauseError if the list of rejections is damaged.
 */
export async function reportRejectedPartialInstalls(id: string, context: RunContext): Promise<void> {
  const state = context.state().steps.get(id);
  const baseline = state?.status === 'in-flight' ? state.remembered : state?.interruptedAttempts?.at(-1);
  if (state?.step.kind !== 'upgrade' || baseline === undefined) return;
  const pins = unwrapQueryResultOrThrow(await readWithheldVersions(emptyPackageSet, getHostShell(context, state.step.machine)));
  await reportRejectedInstalls(state.step, { pins }, baseline, context);
}

export const manualDowngradeAdvice = 'install the previous version on the machine, or wait for a fixed one';

export function describeRejectedInstalls(found: readonly InstalledVersion[]): string {
  return `the rejected ${formatShortList(found.map(formatInstalledVersion))}`;
}
