import type { Command } from 'commander';
import { needsOperator, requiresApproval } from '../../gates/admission.ts';
import { isBlockingFinding } from '../../model/run/finding.ts';
import { formatHoldStatus } from '../../model/cluster/hold.ts';
import { isEmptyPlan } from '../../model/plan/plan.ts';
import { formatDateTime } from '../../report/terminal/time-format.ts';
import { buildTestMessage } from '../../notifications/run-messages.ts';
import { capitalizeSentence } from '../../report/terminal/text-layout.ts';
import { advanceNoticeMs } from '../../engine/planning/advance-notice.ts';
import { getConfiguredWindowStatus } from '../../engine/safety/time-left.ts';
import { previewApproval } from './approve.ts';
import { Exit } from '../exit-codes.ts';
import { CommandRefusedError } from '../errors.ts';
import type { CliSession } from '../session.ts';
import { findBlockingRun } from '../unfinished-run.ts';

/** How one receiver took the test message. */
interface TestResult {
  readonly receiver: string;
  readonly kind: string;
  readonly delivered: boolean;
  readonly why?: string;
}

export function addNotifyCommand(program: Command, session: CliSession): void {
  const notify = program.command('notify').description('test the notifications, or send the plan of the next run');
  notify
    .command('plan')
    .description('send the plan of the next run, if proxroll.timer starts it within a day and it was not sent yet')
    .action(async () => {
      session.print(`${capitalizeSentence(await announceNextRun(session))}.`);
    });
  notify
    .command('test')
    .description('send a test message to all receivers, or to those named, and show what each answered')
    .argument('[receiver...]', 'names from `receivers` of the configuration')
    .option('--json', 'print it as JSON')
    .action(async (names: readonly string[], { json }: { json?: true }) => {
      const config = await session.config();
      const known = Object.keys(config.receivers);
      const strangers = names.filter((name) => !known.includes(name));
      if (known.length === 0)
        throw new CommandRefusedError(
          'the configuration has no receivers, so no message was sent',
          '',
          'name one under `receivers`; docs/notifications.md has the keys of each kind',
        );
      if (strangers.length > 0)
        throw new CommandRefusedError(
          `there is no receiver ${strangers.join(', ')}`,
          `known are ${known.join(', ')}`,
          'name one of these, or none to tell all of them',
        );
      const { environment: entrance } = session;
      const telling = await entrance.loadReceivers(config);
      const message = buildTestMessage(telling.host, entrance.clock.now());
      const results = await Promise.all(
        known
          .filter((name) => names.length === 0 || names.includes(name))
          .map(async (name): Promise<TestResult> => {
            const about = { receiver: name, kind: config.receivers[name]?.kind ?? '' };
            const receiver = telling.receivers.find((candidate) => candidate.name === name);
            const wrong = telling.problems
              .filter(({ path: [group, one] }) => group === 'receivers' && one === name)
              .map(({ what }) => what);
            if (receiver === undefined) return { ...about, delivered: false, why: wrong.join('; ') };
            const delivery = await telling.deliver(receiver, message);
            return delivery.kind === 'delivered' ? { ...about, delivered: true } : { ...about, delivered: false, why: delivery.why };
          }),
      );
      if (json) session.printJson(results);
      else
        for (const { receiver, kind, delivered, why = '' } of results)
          session.print(`${receiver} (${kind}): ${delivered ? 'took the message' : `not told: ${why}`}`);
      session.exit = results.every(({ delivered }) => delivered) ? Exit.ok : Exit.usage;
    });
}

/** Tells people the plan of the next run, a day before the timer starts it. @returns what was told, or why nothing was */
async function announceNextRun(session: CliSession): Promise<string> {
  const config = await session.config();
  if (!config.announce_runs) return 'nothing is told before a run: announce_runs is false';
  // Which window is open now says nothing about tomorrow.
  const actions = await session.environment.connect(session.globals, { ...config, windows: [] }, 'records');
  const next = await actions.getNextTimerStart();
  if (next === undefined) return 'the timer starts no run: proxroll.timer is off';
  const { startsMs, isTold } = next;
  const leftMs = startsMs - session.environment.clock.now();
  const start = `the timer starts the next run on ${formatDateTime(startsMs)}`;
  if (leftMs > advanceNoticeMs) return `${start}; its plan is told a day before`;
  if (isTold) return `${start}; that was dealt with already`;
  const hold = await actions.readClusterHold(startsMs);
  if (hold !== undefined) return formatHoldStatus(hold);
  const standing = await findBlockingRun(actions);
  if (standing?.exit === Exit.busy) return `${start}; its plan is told after the present run`;
  // Otherwise the timer continues it, with the plan that it has.
  const isNew = standing === undefined || standing.state === undefined || needsOperator(standing.state);
  const { findings, plan, snapshot } = await actions.plan({
    nodes: [],
    ...(standing === undefined ? { onRefresh: () => undefined } : {}),
  });
  const passing = findings.filter((finding) => isBlockingFinding(finding) && finding.passes === true);
  if (passing.length > 0 && leftMs > advanceNoticeMs / 2) return `${start}; its plan is told later, because now ${passing[0]?.what ?? ''}`;
  if (isEmptyPlan(plan)) {
    await actions.announceRun(startsMs);
    return `${start}; there is nothing to do`;
  }
  const closed = getConfiguredWindowStatus(config, startsMs).kind === 'closed';
  const against = [
    ...(isNew && standing !== undefined ? [standing.finding] : []),
    ...(closed ? [noOpenWindowFinding] : []),
    ...findings.filter((finding) => !passing.includes(finding)),
  ];
  const approval = isNew && requiresApproval({ kind: 'timer' }, config) ? { approval: await previewApproval(actions, config, plan) } : {};
  const run = { startsMs, plan, findings: against, ...approval, earlier: await actions.readEarlierRuns('') };
  await actions.announceRun(startsMs, { run, snapshot });
  await actions.flushListeners();
  return `${start}; its plan was told`;
}

const noOpenWindowFinding = {
  check: 'window',
  severity: 'blocker',
  subject: 'cluster',
  what: 'no maintenance window is open when the timer starts it',
  seen: '',
  next: 'change windows in the configuration, or the time: systemctl edit proxroll.timer',
} as const;
