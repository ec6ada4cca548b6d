import type { Command } from 'commander';
import { needsOperator, requiresApproval } from '../gates/admission.ts';
import { blocks } from '../model/finding.ts';
import { holdLine } from '../model/hold.ts';
import { isIdle } from '../model/plan.ts';
import { dateTime } from '../report/clock-time.ts';
import { testMessage } from '../report/event-messages.ts';
import { capital } from '../report/paragraph.ts';
import { aheadMs } from '../run/next-start.ts';
import { windowOf } from '../run/time-left.ts';
import { approvalOf } from './approve.ts';
import { Exit } from './exit-codes.ts';
import { Refused } from './refused.ts';
import type { Session } from './session.ts';
import { standingRun } from './standing-run.ts';

/** How one receiver took the test message. */
interface TestResult {
  readonly receiver: string;
  readonly kind: string;
  readonly delivered: boolean;
  readonly why?: string;
}

export function addNotify(program: Command, session: Session): void {
  const notify = program.command('notify').description('test the notifications, or send the plan of the next run');
  notify
    .command('plan')
    .description('send the plan of the next run, if proxroll.timer starts it within a day and it was not sent yet')
    .action(async () => {
      session.say(`${capital(await tellAhead(session))}.`);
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
        throw new Refused(
          'the configuration has no receivers, so no message was sent',
          '',
          'name one under `receivers`; docs/notifications.md has the keys of each kind',
        );
      if (strangers.length > 0)
        throw new Refused(
          `there is no receiver ${strangers.join(', ')}`,
          `known are ${known.join(', ')}`,
          'name one of these, or none to tell all of them',
        );
      const { entrance } = session;
      const telling = await entrance.receivers(config);
      const message = testMessage(telling.host, entrance.clock.now());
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
      if (json) session.json(results);
      else
        for (const { receiver, kind, delivered, why = '' } of results)
          session.say(`${receiver} (${kind}): ${delivered ? 'took the message' : `not told: ${why}`}`);
      session.exit = results.every(({ delivered }) => delivered) ? Exit.ok : Exit.usage;
    });
}

/** Tells people the plan of the next run, a day before the timer starts it. @returns what was told, or why nothing was */
async function tellAhead(session: Session): Promise<string> {
  const config = await session.config();
  if (!config.announce_runs) return 'nothing is told before a run: announce_runs is false';
  // Which window is open now says nothing about tomorrow.
  const actions = await session.entrance.connect(session.globals, { ...config, windows: [] }, 'records');
  const next = await actions.nextStart();
  if (next === undefined) return 'the timer starts no run: proxroll.timer is off';
  const { startsMs, isTold } = next;
  const leftMs = startsMs - session.entrance.clock.now();
  const start = `the timer starts the next run on ${dateTime(startsMs)}`;
  if (leftMs > aheadMs) return `${start}; its plan is told a day before`;
  if (isTold) return `${start}; that was dealt with already`;
  const hold = await actions.clusterHold(startsMs);
  if (hold !== undefined) return holdLine(hold);
  const standing = await standingRun(actions);
  if (standing?.exit === Exit.busy) return `${start}; its plan is told after the present run`;
  // Otherwise the timer continues it, with the plan that it has.
  const isNew = standing === undefined || standing.state === undefined || needsOperator(standing.state);
  const { findings, plan, snapshot } = await actions.plan({
    nodes: [],
    ...(standing === undefined ? { onRefresh: () => undefined } : {}),
  });
  const passing = findings.filter((finding) => blocks(finding) && finding.passes === true);
  if (passing.length > 0 && leftMs > aheadMs / 2) return `${start}; its plan is told later, because now ${passing[0]?.what ?? ''}`;
  if (isIdle(plan)) {
    await actions.tellAhead(startsMs);
    return `${start}; there is nothing to do`;
  }
  const closed = windowOf(config, startsMs).kind === 'closed';
  const against = [
    ...(isNew && standing !== undefined ? [standing.finding] : []),
    ...(closed ? [outsideOfWindows] : []),
    ...findings.filter((finding) => !passing.includes(finding)),
  ];
  const approval = isNew && requiresApproval({ kind: 'timer' }, config) ? { approval: await approvalOf(actions, config, plan) } : {};
  const run = { startsMs, plan, findings: against, ...approval, earlier: await actions.readEarlier('') };
  await actions.tellAhead(startsMs, { run, snapshot });
  await actions.settled();
  return `${start}; its plan was told`;
}

const outsideOfWindows = {
  check: 'window',
  severity: 'blocker',
  subject: 'cluster',
  what: 'no maintenance window is open when the timer starts it',
  seen: '',
  next: 'change windows in the configuration, or the time: systemctl edit proxroll.timer',
} as const;
