/** Removes packages that are no longer needed. It is simulated first, and they are removed by name, so that nothing else can go with them. */
import { removalSimulationQuery, unusedPackagesQuery } from '../../clients/apt/simulation.ts';
import { aptAutocleanCommand, aptRemoveArgv } from '../../clients/apt/apt-get.ts';
import { CommandFailedError, runOrThrow, type HostShell } from '../../clients/core/command.ts';
import {
  wasDpkgBusyDuringAudit,
  listAuditedPackages,
  formatDpkgAudit,
  dpkgAuditQuery,
  installedPackagesQuery,
  owningPackagesQuery,
} from '../../clients/apt/dpkg.ts';
import { runningServicesQuery } from '../../clients/linux/os-facts.ts';
import { buildKernelFacts, readKernels, listSelectedKernels } from '../../clients/linux/kernel.ts';
import { runningProgramsQuery } from '../../clients/linux/processes.ts';
import { runQuery, runQueries } from '../../clients/core/query.ts';
import { cleanupUnitName } from '../../clients/linux/unit-names.ts';
import { unattendedUpgradesProgram } from '../../clients/apt/unattended-upgrades.ts';
import type { Config } from '../../config/schema.ts';
import { pluralize } from '../../model/text/format.ts';
import { stripArchitecture } from '../../model/packages/package-set.ts';
import { PauseError } from '../../model/run/pause.ts';
import { getHostShell, type RunContext, type StepHandler, type StepProbeResult } from '../../engine/run-context.ts';
import { unwrapOrThrow } from '../../engine/steps/transient-errors.ts';
import { tolerateAptHookFailure } from './apt-outcome.ts';
import { isKernelPackage, planCleanUp, removesExactly, type KernelInventory, type KernelRetentionInput } from './kernel-retention.ts';
import { removeSystemdJob, readSystemdJobState, retryAfterPackageLock, startSystemdJob } from './systemd-job.ts';

/** Written to the journal first: exactly these are removed, and no package that becomes unused later. */
interface CleanUpSelection {
  readonly [key: string]: readonly string[];
  readonly removes: readonly string[];
  readonly keeps: readonly string[];
}

type CleanUpMode = Config['clean_up'];
type CleanUpHostKind = 'node' | 'machine';

export const createPackageCleanUpHandler = <S extends { readonly node: string; readonly kernelBefore?: string }>(
  where: CleanUpHostKind,
  whatOf: (step: S, context: RunContext) => CleanUpMode,
): StepHandler<S, CleanUpSelection> => ({
  remember: async (step, context) => {
    const on = getHostShell(context, step.node);
    const what = whatOf(step, context);
    const unneeded =
      what === 'none' || what === 'autoclean'
        ? { removes: [], keeps: [] }
        : await selectUnneededPackages(on, where, what, step.kernelBefore);
    if (context.runtime.config.unattended_upgrades === 'leave') return unneeded;
    const unwanted = await runQuery(on, owningPackagesQuery([unattendedUpgradesProgram]));
    const all = [...unneeded.removes, ...unwanted];
    if (unwanted.length === 0 || removesExactly(await runQuery(on, removalSimulationQuery(all)), all)) return { ...unneeded, removes: all };
    return { ...unneeded, keeps: [...unneeded.keeps, ...unwanted] };
  },
  run: async (step, { removes }, context) => {
    const { node } = step;
    const on = getHostShell(context, node);
    const unit = cleanupUnitName(context.state().run);
    if ((await readSystemdJobState(on, unit)).kind === 'working') return;
    if (whatOf(step, context).startsWith('auto')) await cleanAptCache(node, context);
    if (removes.length > 0) await startSystemdJob(on, unit, aptRemoveArgv(removes));
  },
  probe: async ({ node }, { removes, keeps }, context) => {
    const on = getHostShell(context, node);
    const unit = cleanupUnitName(context.state().run);
    const state = await readSystemdJobState(on, unit);
    switch (state.kind) {
      case 'working':
        return { yes: false, seen: `${unit} runs on ${node}` };
      case 'failed': {
        const isDone = await tolerateAptHookFailure(
          node,
          state.log,
          (installed) => removes.every((name) => installed[stripArchitecture(name)] === undefined),
          context,
        );
        await removeSystemdJob(on, unit, 'failed');
        if (isDone) return verifyPackagesRemoved(node, removes, keeps, where, context);
        if (state.failure.kind === 'locked') return retryAfterPackageLock('dpkg', node, state.failure.by);
        throw buildCleanUpPause(node, state.cause, where);
      }
      case 'succeeded':
      case 'absent': {
        const found = await verifyPackagesRemoved(node, removes, keeps, where, context);
        if (state.kind === 'succeeded') await removeSystemdJob(on, unit, 'succeeded');
        return found;
      }
      default:
        return state satisfies never;
    }
  },
  onTimeout: ({ node }, seen) => buildCleanUpPause(node, seen, where),
});

async function selectUnneededPackages(
  on: HostShell,
  where: CleanUpHostKind,
  scope: KernelRetentionInput['scope'],
  kernelBefore: string | undefined,
): Promise<CleanUpSelection> {
  const { removals } = await runQuery(on, unusedPackagesQuery());
  const kernels = removals.some(isKernelPackage) ? await readInventory(on, where) : undefined;
  const packagesInUse = scope === 'kernels' ? [] : await listPackagesInUse(on);
  const { removes, keeps } = await planCleanUp(
    removals,
    { scope, kernels, kernelBefore, packagesInUse },
    { autoremove: (kept) => runQuery(on, unusedPackagesQuery(kept)), remove: (names) => runQuery(on, removalSimulationQuery(names)) },
  );
  return { removes, keeps };
}

/** @returns `undefined` if a fact is unknown, as in a container, which has no kernel of its own. */
async function readInventory(on: HostShell, where: CleanUpHostKind): Promise<KernelInventory | undefined> {
  const readings = await readKernels(on, where);
  const [facts, selected] = [buildKernelFacts(readings), listSelectedKernels(readings)];
  return facts.known && selected.known ? { ...facts.value, selected: selected.value } : undefined;
}

/** A lock or a full disk does not stop the run: the archives are removed another time. */
async function cleanAptCache(node: string, context: RunContext): Promise<void> {
  try {
    await runOrThrow(getHostShell(context, node), aptAutocleanCommand());
  } catch (error) {
    if (!(error instanceof CommandFailedError)) throw error;
    await context.record({ type: 'warned', subject: node, what: `earlier downloads were left where they are: ${error.message}`, next: '' });
  }
}

async function verifyPackagesRemoved(
  node: string,
  removes: readonly string[],
  keeps: readonly string[],
  where: CleanUpHostKind,
  context: RunContext,
): Promise<StepProbeResult> {
  const { audit, installed } = await runQueries(getHostShell(context, node), { audit: dpkgAuditQuery, installed: installedPackagesQuery });
  if (!audit.known) return { yes: false, seen: audit.why };
  if (!installed.known) return { yes: false, seen: installed.why };
  const left = removes.filter((name) => installed.value[name.replace(/:.*/s, '')] !== undefined);
  if (left.length > 0) return { yes: false, seen: `still installed: ${left.join(', ')}`, again: true };
  if (removes.length > 0 && wasDpkgBusyDuringAudit(audit.value))
    return { yes: false, seen: `dpkg on ${node} is locked by somebody who is at ${listAuditedPackages(audit.value).join(', ')}` };
  if (removes.length > 0 && audit.value !== '') throw buildCleanUpPause(node, formatDpkgAudit(audit.value), where);
  const kept = keeps.length === 0 ? [] : [`kept ${keeps.join(', ')}`];
  const detail = [
    ...(removes.length === 0 ? [] : [`${pluralize(removes.length, 'package')} removed: ${removes.join(', ')}`]),
    ...kept,
  ].join('; ');
  return detail === '' ? { yes: true } : { yes: true, detail };
}

function buildCleanUpPause(node: string, seen: string, where: CleanUpHostKind): PauseError {
  const byHand = 'dpkg --audit; apt-get autoremove';
  return new PauseError('clean-up.failed', {
    what: `${node} is patched, but packages that it no longer needs could not be removed`,
    seen,
    next:
      where === 'node'
        ? `on ${node}: ${byHand}; then: proxroll resume; or set clean_up: none`
        : `in it: ${byHand}; or set guests: { clean_up: none }`,
  });
}

/** Packages with a program or a service that runs: of a unit that somebody has written, no package says what it needs. */
async function listPackagesInUse(on: HostShell): Promise<readonly string[]> {
  const { programs, services } = await runQueries(on, { programs: runningProgramsQuery, services: runningServicesQuery });
  const files = unwrapOrThrow(programs).flatMap((path) => (path.startsWith('/usr/') ? [path, path.slice('/usr'.length)] : [path]));
  const units = unwrapOrThrow(services).map((name) => name.replace(/@.*(?=\.)/s, '@'));
  return runQuery(
    on,
    owningPackagesQuery([
      ...files,
      ...units.flatMap((name) => [`*/systemd/system/${name}`, `/etc/init.d/${name.replace(/\.service$/, '')}`]),
    ]),
  );
}
