/** Which steps undo temporary changes outside of a node's turn. */
import { isChangeForNonNodeMachine, type TemporaryGuestChange, type TemporaryChange } from '../../../model/run/temporary-change.ts';
import { getPauseTraits, type PauseCode } from '../../../model/run/pause.ts';
import { isMachineStep, getShortStepKind, type Step, type StepKind } from '../../../model/plan/step.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';

/**
 * After a pause that somebody asked for, temporary changes stay, but nothing is left waiting: guests that are down for a node that does not go
 * away, its guards, which would raise an alarm, and what is offline to make room for a machine.
 */
export function planRevertStepsAtPause(state: RunState, code: PauseCode, isEnding: boolean): readonly Step[] {
  const loans = listChangesToRevertAtPause(state);
  const vmids = loans.flatMap((loan) => ('vmid' in loan ? [loan.vmid] : []));
  const managed = new Set(loans.flatMap((loan) => (loan.kind === 'ha-stopped' ? [loan.home] : [])));
  const isDown = (loan: TemporaryChange) => 'vmid' in loan || (loan.kind === 'ha-maintenance' && managed.has(loan.node));
  const waits = (loan: TemporaryChange) => loan.kind === 'guard' || loan.kind === 'closed' || (!isEnding && isDown(loan));
  return planRevertSteps(code === 'asked' && isTurnInProgress(state) ? loans.filter(waits) : loans).map((step) =>
    step.kind === 'return' ? { ...step, vmids } : step,
  );
}

function isTurnInProgress({ waves, nodesDone }: RunState): boolean {
  const over = new Set(nodesDone.map(({ node }) => node));
  return waves.some(({ wave }) => /^(before|after|turn):/.test(wave) && !over.has(wave.slice(wave.indexOf(':') + 1)));
}

export function planRevertStepsForNode(node: string, loans: readonly TemporaryChange[]): readonly Step[] {
  return planRevertSteps(
    loans.filter((loan) => (('node' in loan ? loan.node : loan.home) === node || isStoppedFor(loan, node)) && !isBalancer(loan)),
  );
}

function isStoppedFor(loan: TemporaryChange, machine: string): boolean {
  return loan.kind === 'guest-stopped' && loan.sake === machine;
}

/** What could not be undone in its node's turn. A pause may have left a guest on its way whose node needs no turn any more: it is followed to its end as well. */
export function planRemainingRevertSteps(state: RunState): readonly Step[] {
  const { loans, guests } = state;
  const ours = loans.filter((loan) => !isBalancer(loan) && !isRevertedByOwnTurn(loan, state));
  const vmids = ours.flatMap((loan) => ('vmid' in loan ? [loan.vmid] : []));
  const isAll = loans.every((loan) => isBalancer(loan) || ours.includes(loan));
  const returns = planRevertSteps(ours).map((step) => (step.kind === 'return' && !isAll ? { ...step, vmids } : step));
  const onTheWay = new Set(guests.flatMap(({ end, from }) => (end === 'under-way' ? [from] : [])));
  const followed = [...onTheWay]
    .filter((node) => !returns.some((step) => step.kind === 'return' && step.node === node))
    .map((node): Step => ({
      id: buildRevertStepId(node, 'return'),
      kind: 'return',
      node,
      why: 'a guest that was to leave it has not arrived',
    }));
  return [...returns, ...followed];
}

/** A machine that is down or offline because it is being patched itself is brought back by its own turn. */
function isRevertedByOwnTurn(loan: TemporaryChange, { steps, waves, nodesDone }: RunState): boolean {
  if (isChangeForNonNodeMachine(loan)) return true;
  if (loan.kind !== 'guest-stopped') return false;
  const { title, vmid } = loan;
  const isTakenBack = waves.some(({ wave }) => wave === `undo:${title}`) && !nodesDone.some(({ node }) => node === title);
  return (
    isTakenBack || [...steps.values()].some(({ status, step }) => status === 'in-flight' && 'guest' in step && step.guest?.vmid === vmid)
  );
}

/**
 * What a pause undoes at once: always balancers and guards. HA maintenance and noout only while the node's packages have not begun to change; later
 * they protect a node that is half patched or away. Guests that were stopped for it start again unless it is in the middle of its upgrade or
 * reboot. Those that run stay where they are until a person has decided.
 */
function listChangesToRevertAtPause(state: RunState): readonly TemporaryChange[] {
  const { loans, steps, nodesDone } = state;
  const changing = new Set(
    [...steps.values()].flatMap(({ step, status }) => (changesMachine(step) && status !== 'waiting' ? [step.node] : [])),
  );
  for (const { node } of nodesDone) changing.delete(node);
  const up = listStableNodes(state);
  // While a node is in maintenance, the HA manager does not start the services there that it gets back.
  const managed = new Set(loans.flatMap((loan) => (loan.kind === 'ha-stopped' && up.has(loan.home) ? [loan.home] : [])));
  return loans.filter(
    (loan) =>
      (loan.kind === 'ha-maintenance' && managed.has(loan.node)) ||
      ('vmid' in loan && isStoppedByRun(loan, state) && up.has(getAwaitedMachine(loan))) ||
      isBalancer(loan) ||
      loan.kind === 'guard' ||
      ((loan.kind === 'ha-maintenance' || loan.kind === 'noout' || loan.kind === 'closed') && !changing.has(loan.node)) ||
      ('vmid' in loan && isStoppedByRun(loan, state) && !changing.has(getAwaitedMachine(loan))),
  );
}

/** Nodes that are neither half patched nor on their way down: guests that were stopped for them can run there. */
function listStableNodes(state: RunState): ReadonlySet<string> {
  const steps = [...state.steps.values()].filter(({ step }) => !isMachineStep(step));
  const busy = steps.filter(
    ({ step, status }) => /^(upgrade|reboot)$/.test(step.kind) && status === 'in-flight' && !wasRebootRefused(step, state),
  );
  return new Set(steps.map(({ step }) => step.node).filter((node) => busy.every(({ step }) => step.node !== node)));
}

/** The last checks refused the reboot, or the node did. */
function wasRebootRefused({ id, kind }: Step, { paused }: RunState): boolean {
  if (kind !== 'reboot' || paused?.step !== id) return false;
  return paused.code === 'reboot.refused' || getPauseTraits(paused.code).gate === true;
}

/** The machine that has to be back before the guest starts again. */
function getAwaitedMachine(loan: TemporaryGuestChange): string {
  return (loan.kind === 'guest-stopped' ? loan.sake : undefined) ?? loan.home;
}

/** Whether this run stopped it, or is about to, so that only this run starts it again. A guest that ignored its shutdown may go down yet, and stays noted. */
function isStoppedByRun({ kind, vmid }: TemporaryGuestChange, { guests }: RunState): boolean {
  if (kind === 'ha-stopped') return true;
  const last = guests.filter((trip) => trip.vmid === vmid).at(-1);
  if (last?.down === true) return true;
  if (kind === 'guest-stopped') return last?.end !== 'stayed';
  return kind === 'guest-moved' && (last?.how === 'halt' || last?.how === 'offline-migration') && last.end !== 'stayed';
}

/** Stopped before the first node and started after the last. */
function isBalancer({ kind }: TemporaryChange): boolean {
  return kind === 'proxlb' || kind === 'rebalance';
}

/** Steps that change a machine. */
const mutatingNodeStepKinds: readonly StepKind[] = ['upgrade', 'protect', 'reboot'];
const mutatingStageStepPattern = /(^|-)(upgrade|restart)$/;

function changesMachine(step: Step): boolean {
  return isMachineStep(step) ? mutatingStageStepPattern.test(getShortStepKind(step.kind)) : mutatingNodeStepKinds.includes(step.kind);
}

/** An id of its own, so that the same step of the node's turn is asked for again when that turn continues. */
function buildRevertStepId(node: string, kind: StepKind): string {
  return `put-back/${node}/${kind}`;
}

/** Guests last: they need their node out of maintenance. */
export function planRevertSteps(loans: readonly TemporaryChange[]): readonly Step[] {
  const why = 'undoing a temporary change';
  const nodes = (kind: TemporaryChange['kind']) => [
    ...new Set(loans.filter((loan) => loan.kind === kind).map((loan) => ('node' in loan ? loan.node : loan.home))),
  ];
  const guests = ['guest-moved', 'guest-stopped', 'guest-left', 'ha-stopped', 'ha-moved'] as const;
  // A node whose storage other guests wait for comes first.
  const servesStorage = (node: string) => Number(loans.some((loan) => isStoppedFor(loan, node)));
  const homes = [...new Set(guests.flatMap(nodes))].sort((one, other) => servesStorage(other) - servesStorage(one));
  const awaited = [...new Set(loans.flatMap((loan) => (loan.kind === 'guard' ? [loan.awaited] : [])))];
  return [
    ...awaited.map((node): Step => ({
      id: buildRevertStepId(node, 'guard-off'),
      kind: 'guard-off',
      node,
      why: 'no reboot is watched any more',
    })),
    ...nodes('kernel-trial').map((node): Step => ({ id: buildRevertStepId(node, 'keep-kernel'), kind: 'keep-kernel', node, why })),
    ...nodes('noout').map((node): Step => ({ id: buildRevertStepId(node, 'protect-off'), kind: 'protect-off', node, why })),
    ...nodes('ha-maintenance').map((node): Step => ({
      id: buildRevertStepId(node, 'maintenance-off'),
      kind: 'maintenance-off',
      node,
      why,
    })),
    ...homes.map((node): Step => ({ id: buildRevertStepId(node, 'return'), kind: 'return', node, why })),
    ...loans.flatMap((loan) => (loan.kind === 'closed' ? [loan.back] : [])),
    ...nodes('proxlb').map((node): Step => ({ id: buildRevertStepId(node, 'balancer-on'), kind: 'balancer-on', node, why })),
    ...nodes('rebalance').map((node): Step => {
      return { id: buildRevertStepId('cluster', 'balancer-on'), kind: 'balancer-on', balancer: 'ha-manager', node, why };
    }),
  ];
}
