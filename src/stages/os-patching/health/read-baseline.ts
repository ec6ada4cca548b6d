/** Adds to what a machine says about itself what only others can see: its checks, and the storages that it serves. */
import { listApplicationOutcomes } from '../../../engine/turns/remaining-work.ts';
import { unattendedUpgradesService } from '../../../clients/apt/unattended-upgrades.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { findServedResourceRegressions, readServedResources } from '../../../engine/health/served-resources.ts';
import { judgeNameResolution } from '../../../engine/health/system-health.ts';
import { findMachinePlan } from '../../../engine/turns/turn-updates.ts';
import { listContainerEngineUpdates } from './engine-updates.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { compareHealth, type HealthComparison, type MissingItemMessages } from './compare-health.ts';
import { omitSilentFileServers } from './file-servers.ts';
import { identifyMachine } from './identify-machine.ts';
import { observeBaseline, observeMachine, type MachineObservation } from './observe-machine.ts';
import { formatServedResources, parseServedResources, type MachineHealthBaseline } from './recorded-baseline.ts';
import { readBaselineReplies } from './server-replies.ts';
import { listEditedChecks, listPassingServiceChecks, omitEditedChecks } from './service-probes.ts';
import { UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import { waitUntil, type PollResult } from '../../../engine/waiting/wait.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { addUdpBaseline, observeUdpPorts } from './udp-ports.ts';
import { rich } from '../../../model/text/rich-text.ts';

/** Additional lists, such as a backup server's datastores, that a stage compares before and after patching. */
export interface StageSpecificHealthChecks {
  read(step: MachineStep, context: RunContext): Promise<MachineHealthBaseline>;
  readonly missing: MissingItemMessages;
}

export const noExtraChecks: StageSpecificHealthChecks = { read: () => Promise.resolve({}), missing: {} };

export async function readBaseline(
  step: MachineStep,
  context: RunContext,
  extra: StageSpecificHealthChecks,
): Promise<MachineHealthBaseline> {
  const lists = await omitSilentFileServers(await retryUnreadableBaseline(step, context), step, context);
  const { addresses = [], ports = [] } = lists;
  return {
    ...lists,
    ...(await readBaselineReplies(step, lists, context)),
    answers: await listPassingServiceChecks(step, { addresses, ports }, true, context),
    ...formatServedResources(await readServedResources(identifyMachine(step, addresses, context), context)),
    ...(await extra.read(step, context)),
  };
}

/** The step's own deadline allows for a long backup, which would let one unreadable machine hold up the others for hours. */
const baselineTimeoutMs = 3 * 60_000;

function retryUnreadableBaseline({ machine }: MachineStep, context: RunContext): Promise<MachineHealthBaseline> {
  const removed = context.runtime.config.unattended_upgrades === 'remove' ? [unattendedUpgradesService] : [];
  const poll = async (): Promise<PollResult<MachineHealthBaseline>> => {
    try {
      const hostShell = getHostShell(context, machine);
      return { value: await addUdpBaseline(hostShell, await observeBaseline(hostShell, removed)) };
    } catch (error) {
      if (!(error instanceof UnreadableStateError)) throw error;
      const onTimeout = (): never => {
        throw new PauseError('check.blocked', {
          headline: `${machine} was not patched, because what runs in it cannot be read`,
          evidence: error.message,
          advice: (retry) => rich`make that command work on the machine, then: ${retry}`,
        });
      };
      return { waitingFor: `the services of ${machine} to be readable`, onTimeout };
    }
  };
  return waitUntil({ purpose: 'precondition', timeoutMs: baselineTimeoutMs, pollMs: 2000, maxPollMs: 10_000, poll }, context);
}

/** At `first-start`, somebody else has restarted the machine, so nothing that was started by hand is expected back. */
export type Moment = 'turn' | 'refresh' | 'first-start';

export interface HealthReading {
  readonly observation: MachineObservation;
  readonly comparison: HealthComparison;
}

/**
 * Lost name resolution never justifies a rollback, because a container gets its name servers from its node at each start. Nor does a storage
 * that only some nodes have lost, or a check that was edited or removed during the run.
 */
export async function readHealth(
  step: MachineStep,
  stored: MachineHealthBaseline,
  moment: Moment,
  context: RunContext,
  extra: StageSpecificHealthChecks,
): Promise<HealthReading> {
  const before = omitEditedChecks(stored, step, context);
  const observe = async (): Promise<MachineObservation> => {
    const inside = await observeMachine(getHostShell(context, step.machine), before);
    const { addresses = [], ports = [] } = inside.lists;
    const answers = await listPassingServiceChecks(step, { addresses, ports }, false, context);
    const udp = await observeUdpPorts(getHostShell(context, step.machine), before);
    return { ...inside, lists: { ...inside.lists, ...udp, answers, ...(await extra.read(step, context)) } };
  };
  const [observation, lost] = await Promise.all([observe(), findServedResourceRegressions(parseServedResources(before), context)]);
  const set = findMachinePlan(step.machine, context.state())?.set;
  const isEngineUpdated = set !== undefined && listContainerEngineUpdates(set).length > 0;
  const stopped = listApplicationOutcomes(step.machine, context.state()).flatMap(({ stoppedServices = [] }) => stoppedServices);
  const own = compareHealth(before, observation, extra.missing, isEngineUpdated, moment === 'first-start', stopped);
  const edited = moment === 'turn' ? listEditedChecks(step, context) : [];
  const listLost = (isServerFault: boolean): readonly string[] =>
    lost.flatMap((entry) => (entry.isServerFault === isServerFault ? entry.text : []));
  const beyondRollback = [
    ...own.beyondRollback,
    ...edited.filter((name) => observation.lists['answers']?.includes(name) !== true).map((name) => `${name} does not respond`),
    ...listLost(false),
    ...(own.losses.some(({ kind }) => kind === 'address')
      ? []
      : await judgeNameResolution(before['resolves']?.[0], observation, moment !== 'turn', context)),
  ];
  return { observation, comparison: { ...own, regressions: [...own.regressions, ...listLost(true)], beyondRollback } };
}
