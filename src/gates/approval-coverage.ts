/**
 * Decides whether an approval covers a plan. An approval covers versions and disruptions: the plan may do less than the approved one, in
 * another order and with other live migrations, but it may not install, restart, stop or patch anything further.
 */
import type { Config } from '../config/schema.ts';
import { translateLegacyNodePlans } from '../model/plan/legacy-node-plans.ts';
import { listChangedPlanDetails } from '../model/plan/plan-facts.ts';
import type { MachinePlan, Plan } from '../model/plan/plan.ts';
import { listPlannedInterruptions } from '../model/plan/planned-interruptions.ts';
import { limitPossibleRestarts } from '../model/plan/possible-restarts.ts';
import { getStepKindWithoutStage } from '../model/plan/step.ts';
import { addHookCommandHashes } from '../model/run/hook-secrets.ts';
import { listDroppedDrains, listPlanWidenings } from './plan-revision.ts';
import { wholeRunSubject } from '../model/run/hook.ts';

export type ApprovalSettings = Pick<Config, 'on_repository_change'> & Partial<Pick<Config, 'drain'>>;

type PlanWithHooks = Plan & Required<Pick<Plan, 'hooks'>>;

/** Describes everything that the plan does beyond the approved one. The approval covers the plan if the list is empty. */
export function listUnapprovedWork(approved: Plan, plan: Plan, config: ApprovalSettings): readonly string[] {
  const acceptsOtherUpdates = config.on_repository_change === 'continue';
  // Release 0.4.0 saved the commands of hooks with secrets that are masked now.
  const withHashes = (one: Plan): PlanWithHooks => ({ ...one, hooks: one.hooks?.map(addHookCommandHashes) ?? [] });
  const admitted = withHashes(translateLegacyNodePlans(approved, plan));
  const revised = withHashes(limitPossibleRestarts(plan, approved));
  const widenings = listPlanWidenings({ admitted, revised });
  const work = [
    ...widenings.filter(({ kind }) => kind === 'scope'),
    ...listDroppedDrains(approved, revised, config),
    ...(revised.machines ?? []).flatMap((turn) => compareMachineTurn(admitted.machines ?? [], turn)),
    ...listDroppedHooks(admitted, revised),
    ...listChangedPlanDetails(admitted, revised, acceptsOtherUpdates).map(({ about, what }) => ({ subject: about, what })),
    ...widenings.filter(({ kind }) => kind === 'packages' && !acceptsOtherUpdates),
  ];
  return work.map(({ subject, what }) => `${subject}: ${what}`);
}

function compareMachineTurn(
  approved: readonly MachinePlan[],
  turn: MachinePlan,
): readonly { readonly subject: string; readonly what: string }[] {
  const old = approved.find(({ node }) => node === turn.node);
  return old === undefined ? [] : listMachineChanges(old, turn).map((what) => ({ subject: turn.node, what }));
}

/** A hook may protect its machines, so it is only dropped together with them. */
function listDroppedHooks({ hooks }: PlanWithHooks, plan: PlanWithHooks): readonly { readonly subject: string; readonly what: string }[] {
  const turns = [...plan.nodePlans, ...(plan.machines ?? [])].map(({ node }) => node);
  const affected = new Set([wholeRunSubject.title, ...turns, ...listPlannedInterruptions(plan).map(({ title }) => title)]);
  return hooks
    .filter(({ name, subjects }) => !plan.hooks.some((hook) => hook.name === name) && subjects.some((title) => affected.has(title)))
    .map(({ name }) => ({ subject: `hook ${name}`, what: 'no longer runs' }));
}

/** Restarts are compared as disruptions, packages by their versions, backups by their storage, and no approval covers the clean-up. */
const stepsComparedElsewhere: readonly string[] = [
  'restart',
  'fetch',
  'upgrade',
  'dnf-upgrade',
  'apk-upgrade',
  'update-app',
  'vzdump',
  'drop-backup',
  'clean-up',
];

function listMachineChanges(old: MachinePlan, turn: MachinePlan): readonly string[] {
  const listKinds = ({ steps }: MachinePlan): readonly string[] => steps.map(({ kind }) => getStepKindWithoutStage(kind));
  const [before, after] = [listKinds(old), listKinds(turn)];
  const added = after.filter((kind) => !before.includes(kind) && !stepsComparedElsewhere.includes(kind));
  return added.length === 0 ? [] : [`has further steps: ${added.join(', ')}`];
}
