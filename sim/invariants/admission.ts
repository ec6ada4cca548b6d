/**
 * Checks that nothing changes before the run is admitted. The approved and the executed plan are compared field by field,
 * independently of the product's digest.
 */
import type { RunEvent } from '../../src/model/run/event.ts';
import { clusterHoldPath, isHoldActive } from '../../src/model/holds-and-freezes/holds-and-freezes.ts';
import {
  type MachinePlan,
  type NodePlan,
  type Plan,
  listPlannedTurns,
  findPlannedTurn,
  getTurnMachine,
} from '../../src/model/plan/plan.ts';
import { findUnapprovedChange } from './approved-plan.ts';
import { findDroppedProtection } from './approved-protections.ts';
import { findOmittedApprovedVersion } from './approved-versions.ts';
import { getConfigAt, isAdmittedAsTimerRun, listApprovalsOfRun, type RunHistory } from './history.ts';

export function checkAdmittedBeforeChanges(history: RunHistory): string | undefined {
  return (
    findStepBeforeAdmission(history) ??
    findUnapprovedChange(history) ??
    findOmittedApprovedVersion(history) ??
    findDroppedProtection(history)
  );
}

function findStepBeforeAdmission(history: RunHistory): string | undefined {
  const { journal, onDisk, admission, config, world } = history;
  // Admission does not apply to steps outside a run.
  if (!onDisk.text.includes('"type":"run.began"')) return undefined;
  const holdText = world.spec.nodes[onDisk.by]?.files?.[clusterHoldPath];
  let plan: Plan | undefined;
  let { isTimer } = admission;
  for (const [index, { by, event, atMs, wallMs }] of journal.entries()) {
    if (by !== onDisk.by) continue;
    if (event.type === 'run.began') {
      plan = undefined;
      // Only an operator starts a rollback.
      isTimer = isAdmittedAsTimerRun(history, atMs) && (event.rollback ?? event.guestRollback) === undefined;
      if (isTimer && holdText !== undefined && isHoldActive(holdText, wallMs)) return 'the timer started a run during a cluster hold';
    }
    if (event.type === 'plan.made') plan = event.plan;
    if (event.type !== 'step.started' || event.step.endsWith('/refresh')) continue;
    // The plan may exist only on disk, if the process was killed while writing it or an earlier release started the run.
    plan ??= findPlanOnDisk(onDisk.text);
    if (plan === undefined) return `${event.step} started before the run had a plan`;
    if (!isTimer || (history.timerStarts === undefined ? config : getConfigAt(history, atMs)).timer !== 'approved-plans') continue;
    const approved = listApprovalsOfRun(history, index)
      .filter(({ journalLength }) => journalLength <= index)
      .at(-1)?.plan;
    if (approved === undefined) return `${event.step} started in a timer run although no plan was approved`;
    const unapproved = findUnapprovedWork(approved, plan, config.on_repository_change !== 'continue');
    if (unapproved !== undefined) return `${event.step} started in a timer run whose plan has ${unapproved}, unlike the approved one`;
  }
  return undefined;
}

function findPlanOnDisk(journalText: string): Plan | undefined {
  const line = journalText
    .split('\n')
    .filter((text) => text.includes('"type":"plan.made"') && text.endsWith('}'))
    .at(-1);
  const event = line === undefined ? undefined : (JSON.parse(line) as { readonly event: RunEvent }).event;
  return event?.type === 'plan.made' ? event.plan : undefined;
}

/** Finds a machine or a package that the approved plan lacks. What the run then interrupts is checked in the world. */
function findUnapprovedWork(approved: Plan, plan: Plan, withPackages: boolean): string | undefined {
  const listPackages = ({ set }: NodePlan | MachinePlan) =>
    set === undefined
      ? []
      : [...set.changes.map(({ name, to }) => `${name} ${to}`), ...set.removals.map((name) => `the removal of ${name}`)];
  for (const turn of listPlannedTurns(plan)) {
    const old = findPlannedTurn(approved, getTurnMachine(turn));
    if (old === undefined) return getTurnMachine(turn);
    const extra = withPackages ? listPackages(turn).find((text) => !listPackages(old).includes(text)) : undefined;
    if (extra !== undefined) return `${extra} on ${getTurnMachine(turn)}`;
  }
  return undefined;
}
