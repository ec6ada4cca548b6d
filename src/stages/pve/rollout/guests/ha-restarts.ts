/** Reports HA VMs that were meant to migrate live but went down. The HA manager starts them again so quickly that no other check notices. */
import { tryQuery } from '../../../../clients/core/query.ts';
import type { RunState } from '../../../../engine/journal/run-state.ts';
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { isMachineStep, type Step } from '../../../../model/plan/step.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import { haStartedVmidsQuery } from '../../clients/ha-starts.ts';

/** A node that does not answer is skipped, because the final check of the guests reports it. */
export async function warnAboutHaRestarts(context: RunContext): Promise<void> {
  const cluster = context.getClusterState();
  const vmids = valueOrDefault(cluster.guests, []).flatMap(({ vmid, kind }) => (kind === 'qemu' ? [vmid] : []));
  const watched = listUninterruptedHaGuests(context.state()).filter(({ vmid }) => vmids.includes(vmid));
  if (watched.length === 0) return;
  const query = haStartedVmidsQuery(context.state().beganAtMs);
  const nodes = cluster.nodes.filter(({ online, host }) => online && host.answered).map(({ name }) => name);
  const started = await Promise.all(nodes.map((node) => tryQuery(getHostShell(context, node), query)));
  for (const { vmid, title } of watched) {
    const node = nodes.find((_, index) => started[index]?.known === true && started[index].value.includes(vmid));
    if (node === undefined) continue;
    const headline = `it went down during the run, and the HA manager started it again on ${node}`;
    if (context.state().warnings.some((warning) => warning.subject === title && warning.headline === headline)) continue;
    const advice = `find the cause in the journal of ${node}; if live migration crashes it, set guests.policy.${vmid}: shutdown`;
    await context.record({ type: 'warned', subject: title, headline, advice });
  }
}

/** Lists the guests that the plan leaves to the HA manager, and that the run has not stopped or restarted for another reason. */
function listUninterruptedHaGuests({ plan, guests: moves, steps }: RunState): readonly { readonly vmid: number; readonly title: string }[] {
  const interrupted = new Set([...moves, ...[...steps.values()].flatMap(({ step }) => listGuestsOfStep(step))].map(({ vmid }) => vmid));
  return (plan?.nodePlans ?? []).flatMap(({ guests }) =>
    guests.filter(({ vmid, method }) => method === 'ha-manager' && !interrupted.has(vmid)),
  );
}

function listGuestsOfStep(step: Step): readonly { readonly vmid: number }[] {
  if (isMachineStep(step)) return [...(step.guest === undefined ? [] : [step.guest]), ...(step.dependants ?? [])];
  return step.kind === 'canary' ? [step.canary] : [];
}
