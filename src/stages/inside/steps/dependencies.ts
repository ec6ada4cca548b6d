/** Reads what depends on a guest or another machine before its own turn restarts it or rolls it back. */
import { startQuery } from '../../../clients/inside.ts';
import { ask } from '../../../clients/query.ts';
import { namedMachine } from '../../../config/patched-machines.ts';
import { providesQuorumVote, type MachineIdentity } from '../../../gates/dependencies.ts';
import { assessDisruption, type Dependency } from '../../../gates/disruption.ts';
import { defined } from '../../../model/defined.ts';
import { valueOr, type Reading } from '../../../model/reading.ts';
import type { StageStep } from '../../../model/step.ts';
import { at, type Context } from '../../../run/context.ts';
import { readQuorumDependency, readStorageDependencies } from '../../pve/look/dependencies.ts';
import { notOfOthers } from '../needed.ts';
import { readDnsDependency, servesNames } from './answering.ts';
import { findMachine, notedAtLook } from './on-machine.ts';

/** Uses the addresses from the start of the machine's turn, because a broken machine cannot report them. */
function identifyMachine(step: StageStep, context: Context): MachineIdentity {
  const { config } = context.site;
  const guest = valueOr(context.seen().guests, []).find(({ vmid }) => vmid === step.guest?.vmid);
  const machine = namedMachine(config, step);
  const claimed = [...(notedAtLook(step, 'addresses', context) ?? []), ...(machine?.host === undefined ? [] : [machine.host])];
  return { name: guest?.name ?? step.node, addresses: notOfOthers(claimed, step, config), ...defined({ vmid: step.guest?.vmid }) };
}

/** Name servers are left out here: a machine that is rolled back does not work anyway. */
export async function readRollbackDependencies(step: StageStep, context: Context): Promise<readonly Reading<Dependency>[]> {
  const machine = identifyMachine(step, context);
  const votes = step.isVoting === true || providesQuorumVote(machine, context.seen());
  return [...(await readStorageDependencies([machine], context)), ...(votes ? [await readQuorumDependency(context)] : [])];
}

/** @param start identifies the boot that the restart is meant to end */
export async function readRestartDependencies(step: StageStep, start: string, context: Context): Promise<readonly Reading<Dependency>[]> {
  const isNameServer = servesNames({ ports: notedAtLook(step, 'ports', context) ?? [] });
  const dependencies = [
    ...(await readRollbackDependencies(step, context)),
    ...(isNameServer ? [await readDnsDependency(notedAtLook(step, 'addresses', context) ?? [], context)] : []),
  ];
  if (assessDisruption(dependencies).kind === 'proceed') return dependencies;
  // Nothing goes down if its node or an earlier attempt has restarted it already.
  await findMachine(step, context);
  return (await ask(at(context, step.node), startQuery)) === start ? dependencies : [];
}
