/** Timers on other nodes that raise an alarm if the node proxroll runs on does not come back from its reboot. They are removed as soon as it is back. */
import { CommandFailedError } from '../../../clients/core/command.ts';
import { writeGuardNotifications, startRebootGuard, removeGuardNotifications } from '../clients/reboot-guard.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { proxrollUnitsQuery, stopUnit } from '../../../clients/linux/systemd.ts';
import { guardUnitName } from '../../../clients/linux/unit-names.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import type { DisarmRebootAlertStep, ArmRebootAlertStep } from '../../../model/plan/step.ts';
import { getHostShell, pauseOnTimeout, type RunContext, type StepHandler } from '../../../engine/run-context.ts';
import { isTransientError } from '../../../engine/steps/transient-errors.ts';

type GuardChange = Extract<TemporaryChange, { kind: 'guard' }>;

export const rebootGuardOnHandler: StepHandler<ArmRebootAlertStep> = {
  run: async ({ node, peers }, _remembered, context) => {
    const { run, loans } = context.state();
    const { config, buildRebootAlert: notBack } = context.runtime;
    // Later than the run itself would pause.
    const afterS = (config.deadlines.reboot + config.deadlines.rejoin) * 60;
    for (const peer of peers) {
      if (await hasGuardTimer(peer, context)) continue;
      const messages = notBack?.(context.state(), peer, afterS * 1000);
      const told = messages === undefined ? {} : { told: true as const };
      await context.record({ type: 'loan.taken', loan: { kind: 'guard', node: peer, awaited: node, unit: guardUnitName(run), ...told } });
      if (messages !== undefined) await storeAlertMessages(peer, messages, context);
      await startRebootGuard(getHostShell(context, peer), {
        run,
        node,
        afterS,
        haMaintenance: loans.some((loan) => loan.kind === 'ha-maintenance' && loan.node === node),
        noout: loans.some((loan) => loan.kind === 'noout' && loan.node === node),
      });
    }
  },
  probe: async ({ peers }, _remembered, context) => {
    const missing: string[] = [];
    for (const peer of peers) if (!(await hasGuardTimer(peer, context))) missing.push(peer);
    return missing.length === 0
      ? { yes: true, detail: peers.join(', ') }
      : { yes: false, seen: `no timer on ${missing.join(', ')}`, again: true };
  },
  pollMs: 2000,
  onTimeout: pauseOnTimeout(
    'guard.failed',
    (node) => `no peer could be set to wait for ${node}`,
    'look at that peer, then: proxroll resume',
  ),
};

export const rebootGuardOffHandler: StepHandler<DisarmRebootAlertStep> = {
  run: async (_step, _remembered, context) => {
    // A peer that does not answer must not keep the others from being told.
    const errors: unknown[] = [];
    for (const loan of listGuards(context)) {
      try {
        await removeGuard(loan, context);
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length > 0) throw errors.find((error) => !isTransientError(error)) ?? errors[0];
  },
  probe: (_step, _remembered, context) => {
    const left = listGuards(context);
    return Promise.resolve(
      left.length === 0 ? { yes: true } : { yes: false, seen: `still waiting: ${left.map((loan) => loan.node).join(', ')}`, again: true },
    );
  },
  pollMs: 2000,
  onTimeout: pauseOnTimeout(
    'guard.failed',
    (node) => `peers still wait for ${node} although it is back`,
    "on them: systemctl stop 'proxroll-guard-*.timer', then: proxroll resume",
  ),
};

async function removeGuard(loan: GuardChange, context: RunContext): Promise<void> {
  const on = getHostShell(context, loan.node);
  await stopUnit(on, `${loan.unit}.timer`);
  // Receivers may have been removed from the configuration since, and early journals do not say whether there were any.
  if (loan.told === true || context.runtime.buildRebootAlert !== undefined) await removeGuardNotifications(on, context.state().run);
  await context.record({ type: 'loan.returned', loan });
}

/** Without the messages the timer is still set. What the command printed may be a secret, so it is not told. */
async function storeAlertMessages(peer: string, messages: string, context: RunContext): Promise<void> {
  try {
    await writeGuardNotifications(getHostShell(context, peer), context.state().run, messages);
  } catch (error) {
    if (!(error instanceof CommandFailedError)) throw error;
    await context.record({
      type: 'warned',
      subject: peer,
      what: `${peer} could not be given the message for the case that ${context.hosts.own} does not come back`,
      next: `look at /run on ${peer}; its journal and its root's mail will say so all the same`,
    });
  }
}

function listGuards(context: RunContext): readonly GuardChange[] {
  return context.state().loans.filter((loan): loan is GuardChange => loan.kind === 'guard');
}

async function hasGuardTimer(peer: string, context: RunContext): Promise<boolean> {
  return (await runQuery(getHostShell(context, peer), proxrollUnitsQuery)).includes(`${guardUnitName(context.state().run)}.timer`);
}
