/**
 * These steps shut down the guests whose disks are stored on the machine being patched, if their policies allow it. The guests are started
 * again once the machine has passed verification.
 */
import { guestLocationsQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery } from '../../../clients/core/query.ts';
import type { MachineDependency } from '../../../gates/disruption/disruption.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler } from '../../../engine/context/step-handler.ts';
import { revertTemporaryChanges } from '../../../engine/steps/revert-changes.ts';
import { waitForRestartedGuestsOrPause, recordGuestHealthBaselines } from '../../../engine/health/recovery-gate.ts';
import { readDependenciesOfStoppedGuests } from '../../pve/discovery/dependencies.ts';
import { defineMachineStep } from '../../os-patching/machine/define-step.ts';
import { readGuestsStoredOnMachine } from '../../os-patching/dependencies/dependencies.ts';
import { confirmStepAllowed } from '../../../engine/disruptions/step-permission.ts';
import type { PowerGoal } from '../../pve/guest-decisions/power.ts';
import { requestPowerGoal, verifyPowerGoal } from '../../pve/migration/round.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

type GuestStoppedChange = Extract<TemporaryChange, { kind: 'guest-stopped' }>;

async function buildShutdownGoal({ machine: server, dependants = [] }: MachineStep, context: RunContext): Promise<PowerGoal> {
  const nodesByVmid = new Map((await runQuery(getLocalShell(context), guestLocationsQuery)).map(({ vmid, node }) => [vmid, node]));
  const guests = dependants.flatMap(({ vmid, kind, title }) => {
    const node = nodesByVmid.get(vmid);
    return node === undefined ? [] : [{ vmid, kind, title, node }];
  });
  return { goal: 'stopped-for-server', guests, server };
}

function listDependantFacts({ dependants = [] }: MachineStep, context: RunContext): readonly GuestFacts[] {
  return valueOrDefault(context.getClusterState().guests, []).filter((guest) => dependants.some(({ vmid }) => vmid === guest.vmid));
}

/** A guest that was started after the plan was made keeps the server online, so shutting down the others would be in vain. */
function readUnplannedDependants(step: MachineStep, context: RunContext): Promise<readonly QueryResult<MachineDependency>[]> {
  const planned = (step.dependants ?? []).map(({ vmid }) => vmid);
  return readGuestsStoredOnMachine(step, context, planned);
}

function listStoppedGuests({ machine }: MachineStep, context: RunContext): readonly GuestStoppedChange[] {
  return context
    .state()
    .temporaryChanges.flatMap((change) => (change.kind === 'guest-stopped' && change.onBehalfOf === machine ? [change] : []));
}

export const shutDownDependentGuestsHandler = defineMachineStep(
  {
    deadlineKeys: ['guest'],
    attempts: 'other',
    awaited: 'the guests that need this machine for their storage to shut down',
    usuallyS: 30,
    work: 'moving guests away',
  },
  {
    dependencies: async (step, _memo, context) => [
      ...(await readDependenciesOfStoppedGuests(listDependantFacts(step, context), context)),
      ...(await readUnplannedDependants(step, context)),
    ],
    run: async (step, _memo, context) => {
      await recordGuestHealthBaselines(step.machine, listDependantFacts(step, context), context);
      await requestPowerGoal(await buildShutdownGoal(step, context), context, () => confirmStepAllowed(step, context));
    },
    probe: async (step, _memo, context) =>
      verifyPowerGoal(
        await buildShutdownGoal(step, context),
        context,
        ({ guest, job }) =>
          new PauseError('check.blocked', {
            headline: `${guest.title} did not shut down, so ${step.machine} was not patched`,
            evidence: job.cause,
            advice: (retry) => rich`shut the guest down manually on ${guest.node}; then: ${retry}`,
          }),
      ),
    onTimeout: createPauseOnTimeoutHandler(
      'check.blocked',
      (node, inTime) => `guests that need ${node} for their storage did not shut down${inTime}`,
      (_node, retry) => rich`shut those guests down manually; then: ${retry}`,
    ),
  },
);

/**
 * Starts the guests that were shut down while this machine was patched. If a guest fails to start, it stays in the list of temporary
 * changes that the command `proxroll changes` prints.
 */
export const startDependentGuestsHandler = defineMachineStep(
  {
    deadlineKeys: ['guest'],
    attempts: 'other',
    awaited: 'the guests that need this machine for their storage to start',
    usuallyS: 30,
    work: 'moving guests back',
    restoresNode: true,
  },
  {
    run: async (step, _memo, context) => {
      await revertTemporaryChanges(listStoppedGuests(step, context), context);
      const failedVmids = listStoppedGuests(step, context).map(({ vmid }) => vmid);
      await waitForRestartedGuestsOrPause(step.machine, context, [], failedVmids);
    },
    probe: (step, _memo, context) => {
      const down = listStoppedGuests(step, context).map(({ title }) => title);
      return Promise.resolve({ yes: true, ...(down.length === 0 ? {} : { detail: `${down.join(', ')} is still down` }) });
    },
    onTimeout: createPauseOnTimeoutHandler(
      'rejoin.deadline',
      (node) => `guests that need ${node} for their storage have not started`,
      rich`start those guests manually; to list them, run: ${cmd`proxroll changes`}`,
    ),
  },
);
