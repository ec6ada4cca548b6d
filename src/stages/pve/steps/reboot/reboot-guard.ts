/**
 * Sets timers on peer nodes that raise an alert if the node running proxroll does not come back from its reboot. The timers are removed
 * once the node is back.
 */
import { CommandFailedError } from '../../../../clients/core/command.ts';
import { writeRebootAlertNotifications, startRebootAlertTimer, removeRebootAlertNotifications } from '../../clients/reboot-guard.ts';
import { runQuery } from '../../../../clients/core/query.ts';
import { proxrollUnitsQuery, stopTimer } from '../../../../clients/linux/systemd/systemd.ts';
import { rebootTimeoutAlertUnitName } from '../../../../clients/linux/systemd/unit-names.ts';
import type { TemporaryChange } from '../../../../model/run/temporary-change.ts';
import type { DisarmRebootAlertStep, ArmRebootAlertStep } from '../../../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type StepHandler } from '../../../../engine/context/step-handler.ts';
import { isTransientError } from '../../../../engine/errors/transient-errors.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

type GuardChange = Extract<TemporaryChange, { kind: 'guard' }>;

export const startRebootAlertTimersHandler: StepHandler<ArmRebootAlertStep> = {
  run: async ({ machine: node, peers }, _remembered, context) => {
    const { run, temporaryChanges } = context.state();
    const { config, buildRebootAlert: notBack } = context.runtime;
    // The alert fires only once both the reboot and the rejoin timeouts have passed, which is when the run would have paused.
    const afterS = (config.deadlines.reboot + config.deadlines.rejoin) * 60;
    await forEachPeer(peers, async (peer) => {
      if (await hasGuardTimer(peer, context)) return;
      const messages = notBack?.(context.state(), peer, afterS * 1000);
      // An interrupted attempt may have stored messages for receivers that have been removed since.
      const hadMessages = listGuards(context).some((change) => change.node === peer && change.hasMessages === true);
      const messageFlag = messages === undefined && !hadMessages ? {} : { hasMessages: true as const };
      await context.record({
        type: 'change.made',
        change: { kind: 'guard', node: peer, awaited: node, unit: rebootTimeoutAlertUnitName(run), ...messageFlag },
      });
      if (messages !== undefined) await storeAlertMessages(peer, messages, context);
      await startRebootAlertTimer(getHostShell(context, peer), {
        run,
        node,
        afterS,
        haMaintenance: temporaryChanges.some((change) => change.kind === 'ha-maintenance' && change.node === node),
        noout: temporaryChanges.some((change) => change.kind === 'noout' && change.node === node),
        nooutOsds: temporaryChanges.flatMap((change) => (change.kind === 'noout' && change.node === node ? [change.osds] : []))[0],
      });
    });
  },
  probe: async ({ peers }, _remembered, context) => {
    const hasTimer = await Promise.all(peers.map((peer) => hasGuardTimer(peer, context)));
    const missing = peers.filter((_peer, index) => hasTimer[index] !== true);
    return missing.length === 0
      ? { yes: true, detail: peers.join(', ') }
      : {
          yes: false,
          evidence: `the timer that alerts you if the node does not come back is not running on ${missing.join(', ')}`,
          again: true,
        };
  },
  pollMs: 2000,
  onTimeout: createPauseOnTimeoutHandler(
    'guard.failed',
    (node) => `could not set up the alert that other nodes send if ${node} does not come back from its reboot`,
    rich`check the nodes listed above, then: ${cmd`proxroll resume`}`,
  ),
};

export const stopRebootAlertTimersHandler: StepHandler<DisarmRebootAlertStep> = {
  run: (_step, _remembered, context) => forEachPeer(listGuards(context), (change) => removeGuard(change, context)),
  probe: (_step, _remembered, context) => {
    const left = listGuards(context);
    return Promise.resolve(
      left.length === 0
        ? { yes: true }
        : {
            yes: false,
            evidence: `the timer that reports a failed reboot is still active on ${left.map((change) => change.node).join(', ')}`,
            again: true,
          },
    );
  },
  pollMs: 2000,
  onTimeout: createPauseOnTimeoutHandler(
    'guard.failed',
    (node) => `${node} is back, but other nodes may still report it as down: their alert timers could not be stopped`,
    rich`on those nodes: ${cmd`systemctl stop 'proxroll-guard-*.timer'`}, then: ${cmd`proxroll resume`}`,
  ),
};

/** Works on all peers in parallel. One peer's failure does not stop the others, and is thrown only once they have all finished. */
async function forEachPeer<T>(peers: readonly T[], work: (peer: T) => Promise<void>): Promise<void> {
  const errors = (await Promise.allSettled(peers.map(work))).flatMap((result): unknown[] =>
    result.status === 'rejected' ? [result.reason] : [],
  );
  if (errors.length > 0) throw errors.find((error) => !isTransientError(error)) ?? errors[0];
}

async function removeGuard(change: GuardChange, context: RunContext): Promise<void> {
  const shell = getHostShell(context, change.node);
  const wasWaiting = await stopTimer(shell, change.unit);
  // The notification file is removed if the journal says that it was written, even if notifications are no longer configured.
  if (change.hasMessages === true)
    await removeRebootAlertNotifications(shell, context.state().run, context.runtime.receiverCertificates !== undefined);
  await context.record({ type: 'change.reverted', change, ...(wasWaiting ? {} : { mayHaveAlerted: true }) });
}

/**
 * Stores the notifications that the peer sends when its alert timer fires. A failure is only a warning, because the timer works without
 * them. The command's output is not reported, because it may contain a secret.
 */
async function storeAlertMessages(peer: string, messages: string, context: RunContext): Promise<void> {
  try {
    await writeRebootAlertNotifications(getHostShell(context, peer), context.state().run, messages, context.runtime.receiverCertificates);
  } catch (error) {
    if (!(error instanceof CommandFailedError)) throw error;
    await context.record({
      type: 'warned',
      subject: peer,
      headline: `could not prepare the notification that ${peer} sends if ${context.hosts.own} does not come back from its reboot`,
      advice: `check that /run is writable on ${peer}; the alert still goes to its systemd journal and to root's email`,
    });
  }
}

function listGuards(context: RunContext): readonly GuardChange[] {
  return context.state().temporaryChanges.filter((change): change is GuardChange => change.kind === 'guard');
}

async function hasGuardTimer(peer: string, context: RunContext): Promise<boolean> {
  return (await runQuery(getHostShell(context, peer), proxrollUnitsQuery)).some(
    ({ name }) => name === `${rebootTimeoutAlertUnitName(context.state().run)}.timer`,
  );
}
