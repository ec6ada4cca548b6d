/** `proxroll setup` asks all of its questions before it changes anything, and then only appends to the configuration. */
import { cmd, rich } from '../../model/text/rich-text.ts';
import type { RunTimer } from '../../ports/timer.ts';
import type { ConfigFileText } from '../config-suggest/addition.ts';
import { findEarlierSuggestions } from '../config-suggest/earlier-suggestions.ts';
import { hasSchedule } from '../../config/schedules.ts';
import { hasNodeSchedule, reopenDeclinedGuests } from '../config-suggest/setup-choices.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { Exit } from '../errors/exit-codes.ts';
import { describeNextScheduledRun, giveTimerItsSchedule, openConfiguredTimer, printNextScheduledRun } from '../schedule.ts';
import type { CliSession } from '../session.ts';
import { askQuestions, printParagraphs, type SetupAnswers, type SetupFlags } from './ask-questions.ts';
import { printGuestsAtRisk, readConfigFileText } from './config-file.ts';
import { describeManualWork, describeSite, listNodeNames } from './setup-text.ts';
import { checkRun } from '../commands/check.ts';
import { testReceivers } from '../commands/notify.ts';

export async function setUp(session: CliSession, flags: SetupFlags): Promise<void> {
  const actions = await session.connect();
  const timer = await openConfiguredTimer(session);
  const found = await actions.surveySite(await readConfigFileText(session));
  const survey = flags.guests === 'yes' ? reopenDeclinedGuests(found) : found;
  printParagraphs(session, [describeSite(survey)]);
  const answers = await askQuestions(session, survey, flags);
  const { addition, notes, guestsAtRisk } = await actions.suggestConfig(survey, answers);
  await writeSettings(session, survey.existing, addition, answers);
  const [config, existing] = [await session.config(), await readConfigFileText(session)];
  await actions.rememberNamedGuests(survey.site.cluster, config);
  printParagraphs(session, notes);
  printGuestsAtRisk(session, guestsAtRisk);
  const isTestSent = answers.receivers === undefined || (await sendTestMessage(session));
  session.print('\nChecking the nodes.');
  await checkRun(session, [], {}, !hasNodeSchedule(config, listNodeNames(survey)));
  session.print('');
  await switchTimer(session, timer, answers);
  const earlier = findEarlierSuggestions(existing.text, config);
  printParagraphs(session, describeManualWork({ ...survey, site: { ...survey.site, config }, existing, earlier }));
  if (!isTestSent) session.exit = Exit.usage;
}

async function writeSettings(
  session: CliSession,
  { file, text }: ConfigFileText,
  addition: string,
  { secret }: SetupAnswers,
): Promise<void> {
  const { environment } = session;
  if (addition === '') return session.print(`There is nothing to add to ${file}.`);
  if ((await readConfigFileText(session)).text !== text)
    throw new CommandRefusedError(`nothing was changed, because ${file} was edited meanwhile`, '', cmd`proxroll setup`);
  if (secret !== undefined) await environment.writeBytes(secret.file, new TextEncoder().encode(`${secret.text}\n`));
  await environment.appendText(file, addition);
  const settings = addition.split('\n').filter((line) => !/^\s*(#|$)/.test(line));
  const heading = settings.length === 0 ? `Noted your answers in ${file}.` : `Added to ${file}, with comments:`;
  session.printUnredacted(`\n${[heading, ...settings].join('\n    ')}\n`);
}

async function sendTestMessage(session: CliSession): Promise<boolean> {
  session.print('\nSending a test message.');
  await testReceivers(session);
  printParagraphs(session, [rich`If it does not arrive, edit "receivers" in that file, and run: ${cmd`proxroll notify test`}`]);
  return session.exit === Exit.ok;
}

/** Without a schedule, the timer would patch and reboot the nodes at its packaged time. A blocker does not keep it off, because it skips what is blocked. */
async function switchTimer(session: CliSession, timer: RunTimer, { nodes }: SetupAnswers): Promise<void> {
  if (hasSchedule(await session.config())) {
    await giveTimerItsSchedule(session, timer);
    await timer.setEnabled(true);
  } else if (nodes === false) await timer.setEnabled(false);
  if (!(await timer.read()).isActive) return session.print('Nothing is scheduled, and the timer is off.');
  session.print('The timer is on.');
  const actions = await session.connectForRecords();
  printNextScheduledRun(session, await describeNextScheduledRun(session, () => actions.readSchedules()));
}
