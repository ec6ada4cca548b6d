/** What the operator knows about routers that the nodes cannot see. */
import type { World } from '../world/world.ts';
import type { AdviceAction, Situation } from './action.ts';
import { listNamedVmids } from './advice.ts';

/** Lists the guests that the advice suspects of being a router, and that really are hidden routers. */
export function listSuspectedRouters(advice: string, { spec }: Pick<World, 'spec'>): readonly number[] {
  const [, suspects = ''] = /^if (.+?) carries the cluster's traffic as a router/.exec(advice) ?? [];
  return listNamedVmids(suspects).filter((vmid) => spec.routes?.some(({ through, hidden }) => hidden === true && through === vmid));
}

/** Lets the suspected routers migrate. Only a VM on shared storage keeps routing while it moves. */
export function listRouterPolicyEdits(advice: string, { context: { world } }: Situation): readonly AdviceAction[] {
  return listSuspectedRouters(advice, world)
    .filter((vmid) => {
      const guest = world.spec.guests?.[vmid];
      return guest !== undefined && guest.kind !== 'lxc' && guest.storage === undefined;
    })
    .map((vmid) => ({ kind: 'set', path: ['guests', 'policy', String(vmid)], value: 'migrate' }));
}
