/**
 * These steps install the QEMU guest agent in a VM and enable the agent's virtual device, which appears at the VM's next restart. The VM is
 * patched even if one of these steps fails. A partial setup is harmless, because Proxmox VE falls back to its normal shutdown method when
 * the agent does not respond (`_do_vm_stop` in QemuServer.pm).
 */
import { aptInstallArgv } from '../../../clients/apt/apt-get.ts';
import { CommandFailedError } from '../../../clients/core/command.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { upgradeUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import { propertiesByStepKind } from '../../../model/plan/step-traits.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler } from '../../../engine/context/step-handler.ts';
import {
  removeSystemdJob,
  readSystemdJobState,
  buildPackageLockRetryResult,
  startSystemdJob,
  buildJobStillRunningResult,
} from '../../debian/systemd-job.ts';
import {
  guestAgentPackage,
  guestAgentInstalledQuery,
  guestAgentSettingQuery,
  isGuestAgentEnabled,
  setGuestAgentOption,
  buildEnabledGuestAgentOption,
} from '../clients/guest-agent.ts';
import { getShellOnNodeHostingGuest, defineMachineStep } from '../machine/define-step.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';

async function continueWithoutAgent({ machine }: MachineStep, why: string, advice: RichText, context: RunContext) {
  await context.record({
    type: 'warned',
    subject: machine,
    headline: `the guest agent could not be set up: ${why}`,
    advice,
    isAgentGivenUp: true,
  });
  return { yes: true, detail: 'none' } as const;
}

function hasGivenUpOnAgent({ machine }: MachineStep, context: RunContext): boolean {
  return context.state().warnings.some(({ subject, isAgentGivenUp }) => subject === machine && isAgentGivenUp === true);
}

function isAgentInstalled({ machine }: MachineStep, context: RunContext): Promise<boolean> {
  return runQuery(getHostShell(context, machine), guestAgentInstalledQuery);
}

const stepTraits = { ...propertiesByStepKind.upgrade, awaited: 'the guest agent to be set up', usuallyS: 20 };

export const installGuestAgentHandler = defineMachineStep(stepTraits, {
  run: async ({ machine }, _memo, context) => {
    const hostShell = getHostShell(context, machine);
    if (!(await runQuery(hostShell, guestAgentInstalledQuery)))
      await startSystemdJob(hostShell, upgradeUnitName(context.state().run), aptInstallArgv(guestAgentPackage));
  },
  probe: async (step, _memo, context) => {
    const [hostShell, unit] = [getHostShell(context, step.machine), upgradeUnitName(context.state().run)];
    const job = await readSystemdJobState(hostShell, unit);
    if (job.kind === 'working') return buildJobStillRunningResult(unit, step.machine);
    if (job.kind !== 'absent') await removeSystemdJob(hostShell, unit, job.kind);
    if (await runQuery(hostShell, guestAgentInstalledQuery)) return { yes: true };
    if (job.kind !== 'failed') return { yes: false, evidence: `${guestAgentPackage} is not installed`, again: true };
    if (job.failure.kind === 'locked') return buildPackageLockRetryResult('dpkg', step.machine, job.failure.by);
    return continueWithoutAgent(step, job.cause, rich`in the VM: ${cmd`apt install ${guestAgentPackage}`}`, context);
  },
  onTimeout: createPauseOnTimeoutHandler(
    'upgrade.deadline',
    (node, inTime) => `${guestAgentPackage} was not installed in ${node}${inTime}`,
    'check what apt is doing in the VM',
  ),
});

export const enableGuestAgentHandler = defineMachineStep(
  { ...stepTraits, usuallyS: 5 },
  {
    run: async (step, _memo, context) => {
      const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
      const option = await runQuery(hostShell, guestAgentSettingQuery(guest.vmid));
      if (isGuestAgentEnabled(option) || !(await isAgentInstalled(step, context))) return;
      try {
        await setGuestAgentOption(hostShell, guest.vmid, buildEnabledGuestAgentOption(option));
      } catch (error) {
        if (!(error instanceof CommandFailedError)) throw error;
        await continueWithoutAgent(
          step,
          error.message,
          rich`on ${hostShell.host.name}: ${cmd`qm set ${guest.vmid} --agent ${posixQuote(buildEnabledGuestAgentOption(option))}`}`,
          context,
        );
      }
    },
    probe: async (step, _memo, context) => {
      const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
      const option = await runQuery(hostShell, guestAgentSettingQuery(guest.vmid));
      if (isGuestAgentEnabled(option)) return { yes: true, detail: `agent: ${option ?? ''}` };
      if (hasGivenUpOnAgent(step, context) || !(await isAgentInstalled(step, context))) return { yes: true, detail: 'none' };
      return { yes: false, evidence: "the guest agent is not enabled in the VM's options", again: true };
    },
    onTimeout: createPauseOnTimeoutHandler(
      'upgrade.deadline',
      (node, inTime) => `the VM configuration of ${node} could not be read${inTime}`,
      'check the node that runs this VM',
    ),
  },
);
