/** Collects the facts for the rollback gate from the journal, and words its refusals. */
import { settingsOf } from '../../../config/patched-machines.ts';
import { decideRollback, rollbackWindowMs, type RollbackDecision, type RollbackRefusal } from '../../../gates/rollback.ts';
import { durationText } from '../../../model/amounts.ts';
import { serviceId, toolOf } from '../../../model/guest.ts';
import { Pause } from '../../../model/pause.ts';
import { stepWord, type StageStep } from '../../../model/step.ts';
import { besideStep, type Context } from '../../../run/context.ts';
import { snapshotName } from '../tools/guest-snapshots.ts';
import { onItsNode } from './on-machine.ts';
import { deleteSnapshotCommand, isUnderHa, snapshotOf } from './snapshot.ts';

/** Counts from the first attempt of the snapshot step, which may have been interrupted after the snapshot was taken. */
export function getSnapshotAgeMs(step: StageStep, context: Context): number | undefined {
  const taken = context.state().steps.get(besideStep(step, 'snapshot'));
  return taken?.status === 'done' ? context.site.ports.clock.now() - (taken.firstAtMs ?? taken.startedAtMs) : undefined;
}

export function askRollbackGate(step: StageStep, context: Context, cause: { readonly isCausedByUpgrade: boolean }): RollbackDecision {
  return decideRollback({
    ...cause,
    setting: settingsOf(context.site.config, step).snapshot,
    isHaManaged: isUnderHa(step, context),
    isSnapshotOfThisRun: snapshotOf(step, context) === snapshotName(context.state().run),
    snapshotAgeMs: getSnapshotAgeMs(step, context),
  });
}

const refusalTexts: Readonly<Record<RollbackRefusal, string>> = {
  'not-enabled': 'its setting is not snapshot: true',
  'ha-managed': 'the HA manager controls it',
  'foreign-snapshot': 'its snapshot is from an earlier run',
  'other-cause': 'the upgrade did not cause the failure',
  'age-unknown': 'the age of its snapshot is unknown',
  'too-old': `more than ${durationText(rollbackWindowMs)} of its data would be lost`,
};

/**
 * Asks the gate again before a step of a planned rollback acts, because the run may have been interrupted since. The cause of the failure
 * was judged when the rollback was planned.
 *
 * @throws Pause
 */
export function assertRollbackAllowed(step: StageStep, context: Context): void {
  const decision = askRollbackGate(step, context, { isCausedByUpgrade: true });
  if (decision.allowed) return;
  throw new Pause('check.blocked', {
    what: `${step.node} is not rolled back automatically`,
    seen: refusalTexts[decision.reason],
    next: 'repair it, or roll it back yourself',
  });
}

/** Describes the snapshot that a failed guest keeps: its age, and the commands to roll back to it and to delete it. */
export function describeKeptSnapshot(step: StageStep, context: Context): readonly string[] {
  const name = snapshotOf(step, context);
  if (name === undefined || stepWord(step.kind) === 'drop-snapshot') return [];
  // The run was resumed, and the guest has gone meanwhile.
  if (context.hosts.get(step.node).through === undefined) return [];
  const { on, guest } = onItsNode(step, context);
  const commands = [`${toolOf(guest.kind)} rollback ${guest.vmid} ${name}`, `${toolOf(guest.kind)} start ${guest.vmid}`];
  // Otherwise HA would start it during the rollback.
  const ha = (state: string) => (isUnderHa(step, context) ? [`ha-manager set ${serviceId(guest)} --state ${state}`] : []);
  const back = `on ${on.host.name}: ${[...ha('ignored'), ...commands, ...ha('started')].join('; ')}`;
  return [
    `its snapshot ${name} is kept (${describeAge(step, name, context)}); back to it, without what was written since: ${back}`,
    `to delete it: ${deleteSnapshotCommand(guest, name)}`,
  ];
}

function describeAge(step: StageStep, name: string, context: Context): string {
  // Releases up to 0.3.0 reused the snapshot of an earlier run.
  if (name !== snapshotName(context.state().run)) return 'from an earlier run';
  const ageMs = getSnapshotAgeMs(step, context) ?? -1;
  if (ageMs < 0) return 'age unknown: the clock was set back';
  return `${durationText(ageMs)} old${ageMs > rollbackWindowMs ? ', too old for an automatic rollback' : ''}`;
}
