import { isDeepStrictEqual } from 'node:util';
import type { Command } from 'commander';
import { defaultReceivers } from '../../config/sections/receivers.ts';
import { pausedRunNeedsOperator, triggerRequiresPlanApproval } from '../../gates/admission.ts';
import { isBlockingFinding } from '../../model/run/finding.ts';
import { formatHoldStatus } from '../../model/cluster/hold.ts';
import { isEmptyPlan } from '../../model/plan/plan.ts';
import { formatDateTime } from '../../report/terminal/time-format.ts';
import { buildTestNotification } from '../../notifications/run-messages.ts';
import { capitalizeSentence } from '../../report/terminal/text-layout.ts';
import { runAnnouncementLeadTimeMs } from '../../engine/planning/advance-notice.ts';
import { getConfiguredWindowStatus } from '../../engine/safety/time-left.ts';
import { getPlanApprovalStatus } from './approve.ts';
import { Exit } from '../exit-codes.ts';
import { CommandRefusedError } from '../errors.ts';
import type { CliSession } from '../session.ts';
import { findBlockingRun } from '../unfinished-run.ts';
import { findDrainedNode } from '../../engine/journal/drained-node.ts';
import { formatSuspendedRunsNotice } from '../../report/status/drain-status.ts';
import { notificationTestOutput, type NotificationTestResult } from '../json/setup.ts';
import { isLimitedByApproval } from '../../model/plan/left-by-approval.ts';

export function addNotifyCommand(program: Command, session: CliSession): void {
  const notify = program.command('notify').description('test the notifications, or send the plan of the next run');
  notify
    .command('plan')
    .description('send the plan of the next scheduled run, if that run starts within a day and has not been announced yet')
    .action(async () => {
      session.print(`${capitalizeSentence(await announceNextRun(session))}.`);
    });
  notify
    .command('test')
    .description('send a test message to all receivers, or to those named, and show the result for each')
    .argument('[receiver...]', 'receiver names from the configuration')
    .option('--json', 'print the result as JSON')
    .action(async (requested: readonly string[], { json }: { json?: true }) => {
      const config = await session.config();
      const known = Object.keys(config.receivers);
      // Version 0.3.0 had a second default receiver, `root-reboots`, whose mails now go to `root`.
      const usesDefaults = isDeepStrictEqual(config.receivers, defaultReceivers);
      const names = requested.map((name) => (usesDefaults && name === 'root-reboots' ? 'root' : name));
      const unknownNames = names.filter((name) => !known.includes(name));
      if (known.length === 0)
        throw new CommandRefusedError(
          'the configuration has no receivers, so no message was sent',
          '',
          'add one under `receivers`; see docs/notifications.md for the settings',
        );
      if (unknownNames.length > 0)
        throw new CommandRefusedError(
          `there is no receiver ${unknownNames.join(', ')}`,
          `configured receivers: ${known.join(', ')}`,
          'name one of the configured receivers, or omit the name to test all of them',
        );
      const { environment } = session;
      const loaded = await environment.loadReceivers(config);
      const message = buildTestNotification(loaded.host, environment.clock.now());
      const results = await Promise.all(
        known
          .filter((name) => names.length === 0 || names.includes(name))
          .map(async (name): Promise<NotificationTestResult> => {
            const identity = { receiver: name, kind: config.receivers[name]?.kind ?? '' };
            const receiver = loaded.receivers.find((candidate) => candidate.name === name);
            const problems = loaded.problems
              .filter(({ path: [group, one] }) => group === 'receivers' && one === name)
              .map(({ what }) => what);
            if (receiver === undefined) return { ...identity, delivered: false, why: problems.join('; ') };
            const delivery = await loaded.deliver(receiver, message);
            return delivery.kind === 'delivered' ? { ...identity, delivered: true } : { ...identity, delivered: false, why: delivery.why };
          }),
      );
      if (json) session.printJson(notificationTestOutput, results);
      else
        for (const { receiver, kind, delivered, why = '' } of results)
          session.print(`${receiver} (${kind}): ${delivered ? 'message sent' : `failed: ${why}`}`);
      session.exit = results.every(({ delivered }) => delivered) ? Exit.ok : Exit.usage;
    });
}

/**
 * Sends a notification with the plan of the next run, if the timer starts that run within a day. Returns a sentence that says whether the
 * plan was sent, and why.
 */
async function announceNextRun(session: CliSession): Promise<string> {
  const config = await session.config();
  if (!config.announce_runs) return 'no plan was sent, because announce_runs is false';
  const actions = await session.connectForRecords();
  const next = await actions.getNextTimerStart();
  if (next === undefined) return 'no plan was sent, because proxroll.timer is off';
  const { startsMs, isAnnounced } = next;
  const remainingMs = startsMs - session.environment.clock.now();
  const start = `the timer starts the next run on ${formatDateTime(startsMs)}`;
  if (remainingMs > runAnnouncementLeadTimeMs) return `${start}; its plan will be sent a day before`;
  if (isAnnounced) return `${start}; its plan has already been sent, or there was nothing to send`;
  const hold = await actions.readClusterHold(startsMs);
  if (hold !== undefined) return formatHoldStatus(hold);
  const blockingRun = await findBlockingRun(actions);
  const drained = blockingRun?.state && findDrainedNode(blockingRun.state);
  if (drained !== undefined) return `no plan was sent, because ${formatSuspendedRunsNotice(drained.node)}`;
  if (blockingRun?.exit === Exit.busy) return `${start}; its plan will be sent once the current run has ended`;
  // The timer resumes an unfinished run with its existing plan, unless that run is waiting for the operator.
  const isNew = blockingRun === undefined || blockingRun.state === undefined || pausedRunNeedsOperator(blockingRun.state);
  const { findings, plan, cluster } = await actions.plan({
    nodes: [],
    targets: isNew ? await actions.readApprovedTargets() : blockingRun.state.targets?.requested,
    trigger: { kind: 'timer' },
    asApproved: isNew,
    aheadMs: Math.max(0, remainingMs),
    ...(blockingRun === undefined ? { onRefresh: () => undefined } : {}),
  });
  const transientBlockers = findings.filter((finding) => isBlockingFinding(finding) && finding.passes === true);
  if (transientBlockers.length > 0 && remainingMs > runAnnouncementLeadTimeMs / 2)
    return `${start}; its plan will be sent later, because a temporary problem currently blocks the run: ${transientBlockers[0]?.headline ?? ''}`;
  if (isEmptyPlan(plan) && !isLimitedByApproval(plan) && !findings.some(({ check }) => check === 'kernel-series')) {
    await actions.announceRun(startsMs);
    return `${start}; there is nothing to do`;
  }
  const closed = getConfiguredWindowStatus(config, startsMs).kind === 'closed';
  const obstacles = [
    ...(isNew && blockingRun !== undefined ? [blockingRun.finding] : []),
    ...(closed ? [noOpenWindowFinding] : []),
    ...findings.filter((finding) => !transientBlockers.includes(finding)),
  ];
  const approval =
    isNew && triggerRequiresPlanApproval({ kind: 'timer' }, config) ? { approval: await getPlanApprovalStatus(actions, config, plan) } : {};
  const run = { startsMs, plan, findings: obstacles, ...approval, earlier: await actions.readEarlierRuns('') };
  await actions.announceRun(startsMs, { run, cluster });
  await actions.flushListeners();
  return `${start}; its plan was sent`;
}

const noOpenWindowFinding = {
  check: 'window',
  severity: 'blocker',
  subject: 'cluster',
  headline: 'no maintenance window is open when the timer starts the run',
  evidence: '',
  advice: 'change schedule or windows in the configuration, then: proxroll config check',
} as const;
