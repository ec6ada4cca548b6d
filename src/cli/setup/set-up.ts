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
import { getGuestSettings } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { formatShortList } from '../../model/text/format.ts';
import { isSelected } from '../config-suggest/guest-groups.ts';
import type { SiteSurvey } from '../config-suggest/site-survey.ts';
import { CommandRefusedError } from '../errors/errors.ts';

export async function setUp(session: CliSession, flags: SetupFlags): Promise<void> {
  const actions = await session.connect();
  const timer = await openConfiguredTimer(session);
  const survey = await actions.surveySite(await readConfigFileText(session));
  printParagraphs(session, [describeSite(survey), ...describeUnreadFacts(survey.site.cluster)]);
  const draft = beginDraft(survey, findOwnedLines(survey, await actions.readSetupRecord()));
  const outcome = await askQuestions(session, actions, draft, flags);
  if (outcome.answers.guests === 'no') assertNoGuestGainsUpdates(survey, outcome.draft.survey.site.config);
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

/** A "no" removes setup's `upgrade: none`, which may be all that keeps a guest with an entry of the owner's from being patched. */
function assertNoGuestGainsUpdates({ profiles, site }: SiteSurvey, config: Config): void {
  const isPatched = (guest: GuestFacts, under: Config): boolean =>
    isSelected(guest, under) && getGuestSettings(under, guest).upgrade !== 'none';
  const titles = profiles.flatMap(({ guest }) =>
    isPatched(guest, config) && !isPatched(guest, site.config) ? formatGuestTitle(guest) : [],
  );
  if (titles.length > 0)
    throw new CommandRefusedError(
      `nothing was changed: this answer would begin to patch ${formatShortList(titles)}`,
      'your own entries under guests.patch select them, and only the answer only-tell keeps them from being patched',
      'delete those entries or add upgrade: none to them, then repeat the command',
    );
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
  session.print('\nSending a test notification.');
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
