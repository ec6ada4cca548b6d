/**
 * Applies the OpenMediaVault settings that an upgrade has marked as changed. Changes that an administrator left pending are not applied.
 */
import { omvApplyModulesArgv, omvNetworkModules, omvPendingModulesQuery } from '../clients/openmediavault.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { openMediaVaultApplyUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler } from '../../../engine/context/step-handler.ts';
import { removeSystemdJob, readSystemdJobState, startSystemdJob, buildJobStillRunningResult } from '../../debian/systemd-job.ts';
import { getListRecordedBeforePatching, defineMachineStep } from '../../os-patching/machine/define-step.ts';
import { posixQuoteAll } from '../../../model/text/posix-quote.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

interface PendingModules {
  /** The OpenMediaVault modules whose settings the upgrade changed. */
  readonly ours: readonly string[];
  /** The modules that already had unapplied changes before the upgrade. */
  readonly theirs: readonly string[];
  /** The network modules with unapplied changes. proxroll leaves them for the administrator to apply. */
  readonly network: readonly string[];
}

async function readPendingModules(step: MachineStep, context: RunContext): Promise<PendingModules> {
  const before = getListRecordedBeforePatching(step, 'settings', context);
  const all = await runQuery(getHostShell(context, step.machine), omvPendingModulesQuery);
  const applicable = all.filter((module) => !omvNetworkModules.includes(module));
  // If the pending modules were not recorded before the upgrade, every module is assumed to contain an administrator's changes.
  const theirs = applicable.filter((module) => before?.includes(module) ?? true);
  return {
    ours: applicable.filter((module) => !theirs.includes(module)),
    theirs,
    network: all.filter((module) => omvNetworkModules.includes(module)),
  };
}

export const applyOmvSettingsHandler = defineMachineStep(
  {
    deadlineKeys: ['upgrade'],
    attempts: 'other',
    awaited: 'the OpenMediaVault settings to be applied',
    usuallyS: 60,
    work: 'installing packages',
    restoresNode: true,
    runsDetached: true,
  },
  {
    run: async (step, _memo, context) => {
      const { ours } = await readPendingModules(step, context);
      if (ours.length > 0)
        await startSystemdJob(
          getHostShell(context, step.machine),
          openMediaVaultApplyUnitName(context.state().run),
          omvApplyModulesArgv(ours),
        );
    },
    probe: async (step, _memo, context) => {
      const [hostShell, unit] = [getHostShell(context, step.machine), openMediaVaultApplyUnitName(context.state().run)];
      const job = await readSystemdJobState(hostShell, unit);
      if (job.kind === 'working') return buildJobStillRunningResult(unit, step.machine);
      if (job.kind !== 'absent') await removeSystemdJob(hostShell, unit, job.kind);
      const { ours, theirs, network } = await readPendingModules(step, context);
      if (job.kind === 'failed')
        throw new PauseError('upgrade.incomplete', {
          headline: `the OpenMediaVault settings for ${ours.join(', ')} could not be applied on ${step.machine}`,
          evidence: job.cause,
          advice: (retry) => rich`on ${step.machine}: ${cmd`omv-salt deploy run ${posixQuoteAll(ours)}`}; then: ${retry}`,
        });
      if (ours.length > 0)
        return { yes: false, evidence: `the OpenMediaVault settings for ${ours.join(', ')} have not been applied yet`, again: true };
      if (theirs.length > 0)
        await context.record({
          type: 'warned',
          subject: step.machine,
          headline: `the OpenMediaVault settings for ${theirs.join(', ')} were not applied, because they already had pending changes before the upgrade`,
          advice: 'review and apply the pending changes in the OpenMediaVault web interface',
        });
      if (network.length > 0)
        await context.record({
          type: 'warned',
          subject: step.machine,
          headline: `OpenMediaVault has pending network changes (${network.join(', ')}); they were not applied, because they could make the machine unreachable`,
          advice:
            'check that Network > Interfaces in its web interface lists every interface with its address, then apply the pending changes while you have console access',
        });
      return { yes: true };
    },
    onTimeout: createPauseOnTimeoutHandler(
      'upgrade.deadline',
      (node, inTime) => `the settings of ${node} were not applied${inTime}`,
      (_node, retry) => rich`check the machine for a stuck omv-salt job; then: ${retry}`,
    ),
  },
);
