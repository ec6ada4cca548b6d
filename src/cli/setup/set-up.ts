/** `proxroll setup` asks all of its questions before it changes anything, and then replaces its own lines in the configuration. */
import { hasSchedule } from '../../config/schedules.ts';
import type { RunTimer } from '../../ports/timer.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { checkRun } from '../commands/check.ts';
import { testReceivers } from '../commands/notify.ts';
import { listGuestsAtRisk } from '../config-suggest/suggest-config.ts';
import { describeUnreadFacts } from '../config-suggest/unread-facts.ts';
import { Exit } from '../errors/exit-codes.ts';
import { describeNextScheduledRun, giveTimerItsSchedule, openConfiguredTimer, printNextScheduledRun } from '../schedule.ts';
import type { CliSession } from '../session.ts';
import { askQuestions, type SetupFlags } from './ask-questions.ts';
import { printGuestsAtRisk, readConfigFileText } from './config-file.ts';
import { beginDraft, listNodeSchedules } from './draft.ts';
import { describeManualWork, listOverruledAnswers } from './left-out.ts';
import { findOwnedLines } from './owned-lines.ts';
import { printExplanation, printParagraphs } from './prompts.ts';
import { describeSite } from './setup-text.ts';
import { writeAnswers } from './write-answers.ts';

export async function setUp(session: CliSession, flags: SetupFlags): Promise<void> {
  const actions = await session.connect();
  const timer = await openConfiguredTimer(session);
  const survey = await actions.surveySite(await readConfigFileText(session));
  printParagraphs(session, [describeSite(survey), ...describeUnreadFacts(survey.site.cluster)]);
  const draft = beginDraft(survey, findOwnedLines(survey, await actions.readSetupRecord()));
  const outcome = await askQuestions(session, actions, draft, flags);
  await withoutUnscheduledStart(timer, hasSchedule(outcome.draft.survey.site.config), () => writeAnswers(session, actions, outcome));
  const config = await session.config();
  // The timer comes before anything that can fail or be interrupted, because the answers are in the file by now.
  if (hasSchedule(config)) {
    await giveTimerItsSchedule(session, timer);
    await timer.setEnabled(true);
  }
  await actions.rememberNamedGuests(survey.site.cluster, config);
  printGuestsAtRisk(session, listGuestsAtRisk(survey, config));
  const isTestSent = outcome.target === undefined || (await sendTestMessage(session));
  await checkForUpdates(session);
  await checkRun(session, [], {}, listNodeSchedules(config, survey).length === 0);
  await printTimer(session, timer);
  printExplanation(session, describeManualWork(outcome));
  const overruled = listOverruledAnswers(outcome, config);
  printExplanation(
    session,
    overruled.map(({ text }) => text),
  );
  if (!isTestSent || overruled.some(({ option }) => flags[option] !== undefined)) session.exit = Exit.usage;
}

/** Without a schedule, the timer would patch and reboot the nodes at its packaged time, so it is off before the last schedule goes. */
async function withoutUnscheduledStart(timer: RunTimer, keepsSchedule: boolean, write: () => Promise<void>): Promise<void> {
  if (keepsSchedule) return write();
  const { isActive } = await timer.read();
  await timer.setEnabled(false);
  try {
    await write();
  } catch (error) {
    if (isActive) await timer.setEnabled(true);
    throw error;
  }
}

async function sendTestMessage(session: CliSession): Promise<boolean> {
  session.print('\nSending a test message.');
  await testReceivers(session);
  printParagraphs(session, [rich`If it does not arrive, repeat the setup. To try again, run: ${cmd`proxroll notify test`}`]);
  return session.exit === Exit.ok;
}

async function checkForUpdates(session: CliSession): Promise<void> {
  session.print('\nChecking the machines for updates.');
  const actions = await session.connect();
  const limitation = await actions.refreshInventory();
  if (limitation !== undefined) session.printNotice(`proxroll: ${limitation}`);
  await actions.flushListeners();
}

async function printTimer(session: CliSession, timer: RunTimer): Promise<void> {
  if (!(await timer.read()).isActive) return session.print('\nNothing is scheduled, and the timer is off.');
  session.print('\nThe timer is on.');
  const actions = await session.connectForRecords();
  printNextScheduledRun(session, await describeNextScheduledRun(session, () => actions.readSchedules()));
}
