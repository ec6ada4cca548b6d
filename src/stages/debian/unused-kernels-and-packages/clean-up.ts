/** Removes packages that are no longer needed. The removal is simulated first and then done by name, so that nothing else is removed. */
import { removalSimulationQuery, unusedPackagesQuery } from '../../../clients/apt/simulation.ts';
import { aptAutocleanCommand, aptRemoveArgv } from '../../../clients/apt/apt-get.ts';
import { CommandFailedError, runCommandOrThrow, type HostShell } from '../../../clients/core/command.ts';
import {
  wasDpkgBusyDuringAudit,
  listPackagesInDpkgAudit,
  formatDpkgAudit,
  dpkgAuditQuery,
  installedPackagesQuery,
  packagesOwningFilesQuery,
} from '../../../clients/apt/dpkg.ts';
import { runningServicesQuery } from '../../../clients/linux/os-facts.ts';
import { buildKernelFacts, readBootKernelConfiguration, listAdminSelectedKernels } from '../../../clients/linux/kernel/kernel.ts';
import { runningExecutablesQuery } from '../../../clients/linux/processes.ts';
import { runQuery, runQueries } from '../../../clients/core/query.ts';
import { packageCleanupUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import { unattendedUpgradesProgram } from '../../../clients/apt/unattended-upgrades.ts';
import type { Config } from '../../../config/schema.ts';
import { pluralize } from '../../../model/text/format.ts';
import { stripArchitecture } from '../../../model/packages/package-set.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import type { StepHandler, StepProbeResult } from '../../../engine/context/step-handler.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { tolerateAptHookFailure } from '../apt-outcome.ts';
import {
  isKernelPackage,
  planPackageCleanUp,
  removesOnlyGivenPackages,
  type KernelInventory,
  type KernelRetentionCriteria,
} from './kernel-retention.ts';
import { removeSystemdJob, readSystemdJobState, buildPackageLockRetryResult, startSystemdJob } from '../systemd-job.ts';
import { readRejections } from '../../../clients/proxmox/cluster/rejections.ts';
import { getRejectionScope, isKernelRejected } from '../../../model/rejected-versions/rejection.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/**
 * The packages to remove and to keep. The selection is journaled before the removal starts, and does not grow if other packages become
 * unused later.
 */
interface CleanUpSelection {
  readonly [key: string]: readonly string[];
  readonly removes: readonly string[];
  readonly keeps: readonly string[];
}

type CleanUpMode = Config['clean_up'];
type CleanUpHostKind = 'node' | 'machine';

export const createPackageCleanUpHandler = <S extends { readonly machine: string; readonly kernelBefore?: string }>(
  hostKind: CleanUpHostKind,
  getMode: (step: S, context: RunContext) => CleanUpMode,
  listWaysBack: (step: S, context: RunContext) => readonly string[] = () => [],
): StepHandler<S, CleanUpSelection> => ({
  remember: async (step, context) => {
    const shell = getHostShell(context, step.machine);
    const what = getMode(step, context);
    const unneeded =
      what === 'none' || what === 'autoclean'
        ? { removes: [], keeps: [] }
        : await selectUnneededPackages(shell, hostKind, what, step.kernelBefore, listWaysBack(step, context));
    if (context.runtime.config.unattended_upgrades === 'leave') return unneeded;
    const unwanted = await runQuery(shell, packagesOwningFilesQuery([unattendedUpgradesProgram]));
    const all = [...unneeded.removes, ...unwanted];
    if (unwanted.length === 0 || removesOnlyGivenPackages(await runQuery(shell, removalSimulationQuery(all)), all))
      return { ...unneeded, removes: all };
    return { ...unneeded, keeps: [...unneeded.keeps, ...unwanted] };
  },
  run: async (step, { removes }, context) => {
    const { machine } = step;
    const shell = getHostShell(context, machine);
    const unit = packageCleanupUnitName(context.state().run);
    if ((await readSystemdJobState(shell, unit)).kind === 'working') return;
    if (getMode(step, context).startsWith('auto')) await cleanAptCache(machine, context);
    if (removes.length > 0) await startSystemdJob(shell, unit, aptRemoveArgv(removes));
  },
  probe: async ({ machine }, { removes, keeps }, context) => {
    const shell = getHostShell(context, machine);
    const unit = packageCleanupUnitName(context.state().run);
    const state = await readSystemdJobState(shell, unit);
    switch (state.kind) {
      case 'working':
        return { yes: false, evidence: `${unit} is still running on ${machine}` };
      case 'failed': {
        const isDone = await tolerateAptHookFailure(
          machine,
          state.log,
          (installed) => removes.every((name) => installed[stripArchitecture(name)] === undefined),
          context,
        );
        await removeSystemdJob(shell, unit, 'failed');
        if (isDone) return verifyPackagesRemoved(machine, removes, keeps, hostKind, context);
        if (state.failure.kind === 'locked') return buildPackageLockRetryResult('dpkg', machine, state.failure.by);
        throw buildCleanUpPause(machine, state.cause, hostKind);
      }
      case 'succeeded':
      case 'absent': {
        const found = await verifyPackagesRemoved(machine, removes, keeps, hostKind, context);
        if (state.kind === 'succeeded') await removeSystemdJob(shell, unit, 'succeeded');
        return found;
      }
      default:
        return state satisfies never;
    }
  },
  onTimeout: ({ machine }, evidence) => buildCleanUpPause(machine, evidence, hostKind),
});

async function selectUnneededPackages(
  shell: HostShell,
  hostKind: CleanUpHostKind,
  scope: KernelRetentionCriteria['scope'],
  kernelBefore: string | undefined,
  waysBack: readonly string[],
): Promise<CleanUpSelection> {
  const { removals } = await runQuery(shell, unusedPackagesQuery());
  const kernels = removals.some(isKernelPackage) ? await readInventory(shell, hostKind) : undefined;
  const packagesInUse = scope === 'kernels' ? [] : await listPackagesInUse(shell);
  const { removes, keeps } = await planPackageCleanUp(
    removals,
    { scope, kernels, kernelBefore, waysBack, packagesInUse },
    { autoremove: (kept) => runQuery(shell, unusedPackagesQuery(kept)), remove: (names) => runQuery(shell, removalSimulationQuery(names)) },
  );
  return { removes, keeps };
}

/**
 * Reads which kernels are running, installed, selected and rejected. Returns `undefined` if any of this is unknown, as in a container, which has no
 * kernel of its own.
 */
async function readInventory(shell: HostShell, hostKind: CleanUpHostKind): Promise<KernelInventory | undefined> {
  const [readings, rejections] = await Promise.all([readBootKernelConfiguration(shell, hostKind), readRejections(shell.shell)]);
  const [facts, selected] = [buildKernelFacts(readings), listAdminSelectedKernels(readings)];
  if (!facts.known || !selected.known || !rejections.known) return undefined;
  const rejected = facts.value.installed.filter((kernel) => isKernelRejected(rejections.value, getRejectionScope(shell.host), kernel));
  return { ...facts.value, selected: selected.value, rejected };
}

/** Runs `apt-get autoclean`. A failure, such as a locked apt or a full disk, is only a warning, because a later run can clean the cache. */
async function cleanAptCache(node: string, context: RunContext): Promise<void> {
  try {
    await runCommandOrThrow(getHostShell(context, node), aptAutocleanCommand());
  } catch (error) {
    if (!(error instanceof CommandFailedError)) throw error;
    await context.record({
      type: 'warned',
      subject: node,
      headline: `could not clean apt's download cache: ${error.message}`,
      isPredicate: true,
      advice: '',
    });
  }
}

async function verifyPackagesRemoved(
  node: string,
  removes: readonly string[],
  keeps: readonly string[],
  hostKind: CleanUpHostKind,
  context: RunContext,
): Promise<StepProbeResult> {
  const { audit, installed } = await runQueries(getHostShell(context, node), { audit: dpkgAuditQuery, installed: installedPackagesQuery });
  if (!audit.known) return { yes: false, evidence: audit.why };
  if (!installed.known) return { yes: false, evidence: installed.why };
  const left = removes.filter((name) => installed.value[name.replace(/:.*/s, '')] !== undefined);
  if (left.length > 0) return { yes: false, evidence: `still installed: ${left.join(', ')}`, again: true };
  if (removes.length > 0 && wasDpkgBusyDuringAudit(audit.value))
    return {
      yes: false,
      evidence: `dpkg on ${node} is locked by another process that is working on ${listPackagesInDpkgAudit(audit.value).join(', ')}`,
    };
  if (removes.length > 0 && audit.value !== '') throw buildCleanUpPause(node, formatDpkgAudit(audit.value), hostKind);
  const kept = keeps.length === 0 ? [] : [`kept ${keeps.join(', ')}`];
  const detail = [
    ...(removes.length === 0 ? [] : [`${pluralize(removes.length, 'package')} removed: ${removes.join(', ')}`]),
    ...kept,
  ].join('; ');
  return detail === '' ? { yes: true } : { yes: true, detail };
}

function buildCleanUpPause(node: string, evidence: string, hostKind: CleanUpHostKind): PauseError {
  const byHand = rich`${cmd`dpkg --audit`}; ${cmd`apt-get autoremove`}`;
  return new PauseError('clean-up.failed', {
    headline: `${node} is patched, but its unused packages could not be removed`,
    evidence,
    advice:
      hostKind === 'node'
        ? rich`on ${node}: ${byHand}; then: ${cmd`proxroll resume`}; or set clean_up: none`
        : rich`on that machine: ${byHand}; or set guests: { clean_up: none }`,
  });
}

/**
 * Lists the packages that own a running program or service. apt may consider them unused, because it does not know what a hand-written
 * systemd unit depends on.
 */
async function listPackagesInUse(shell: HostShell): Promise<readonly string[]> {
  const { programs, services } = await runQueries(shell, { programs: runningExecutablesQuery, services: runningServicesQuery });
  const files = unwrapQueryResultOrThrow(programs).flatMap((path) =>
    path.startsWith('/usr/') ? [path, path.slice('/usr'.length)] : [path],
  );
  const units = unwrapQueryResultOrThrow(services).map((name) => name.replace(/@.*(?=\.)/s, '@'));
  return runQuery(
    shell,
    packagesOwningFilesQuery([
      ...files,
      ...units.flatMap((name) => [`*/systemd/system/${name}`, `/etc/init.d/${name.replace(/\.service$/, '')}`]),
    ]),
  );
}
