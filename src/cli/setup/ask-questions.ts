/** Gets the answers to the open questions of `proxroll setup`, from its flags or from the terminal. Nothing is changed. */
import { listSelectingKeys } from '../../config/guest-patching.ts';
import { isSetInConfigFile } from '../../config/source.ts';
import { cmd, type RichText } from '../../model/text/rich-text.ts';
import { wrapText } from '../../report/terminal/text-layout.ts';
import {
  answerKeys,
  hasDeclinedAllGuests,
  hasNodeSchedule,
  hasDeclinedAnyGuest,
  lacksGuestSchedule,
  wasAnswered,
  type ApplicationChoice,
  type SetupChoices,
} from '../config-suggest/setup-choices.ts';
import type { SiteSurvey } from '../config-suggest/site-survey.ts';
import { listNewApplications, offerGuests } from '../config-suggest/suggest-config.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { CliSession } from '../session.ts';
import { isTargetConfigured, messageTargetForms, parseMessageTarget, type MessageTarget } from './message-target.ts';
import { explainApplications, explainGuests, explainNodes, listNodeNames } from './setup-text.ts';

export interface SetupFlags {
  readonly guests?: 'yes' | 'no';
  readonly nodes?: 'schedule' | 'manual';
  readonly applications?: 'yes' | 'no';
  readonly messages?: string;
}

export interface SetupAnswers extends SetupChoices {
  readonly secret?: MessageTarget['secret'];
}

/** @throws CommandRefusedError after Ctrl-C, if an answer is missing without a terminal, or if a flag contradicts the configuration. */
export async function askQuestions(session: CliSession, survey: SiteSurvey, flags: SetupFlags): Promise<SetupAnswers> {
  const guests = await askAboutGuests(session, survey, flags);
  const nodes = await askAboutNodes(session, survey, flags);
  const applications = await askAboutApplications(session, survey, flags, guests === true);
  const target = await askAboutMessages(session, survey, flags);
  return { guests, nodes, applications, receivers: target?.lines, secret: target?.secret };
}

async function askAboutGuests(session: CliSession, survey: SiteSurvey, flags: SetupFlags): Promise<boolean | undefined> {
  const [offer, { config }] = [offerGuests(survey, true), survey.site];
  const patchesGuests = listSelectingKeys(config).length > 0;
  const lacksSchedule = patchesGuests && lacksGuestSchedule(survey) && (survey.earlier.kind === 'none' || flags.guests === 'yes');
  if (offer.added.length === 0 && !lacksSchedule) {
    if (flags.guests === 'no' && patchesGuests && !hasDeclinedAnyGuest(survey))
      throw createDecidedError(survey, 'patches guests', 'guests.patch');
    return undefined;
  }
  if (flags.guests === 'yes') printExplanation(session, explainGuests(offer, survey));
  if (flags.guests !== undefined) return flags.guests === 'yes';
  if (hasDeclinedAllGuests(survey)) return undefined;
  const when = config.windows.length > 0 ? 'in your maintenance windows' : 'every night';
  const question = lacksGuestSchedule(survey) ? `Patch the guests ${when}?` : 'Patch them too?';
  return askYesOrNo(session, explainGuests(offer, survey), question, true);
}

async function askAboutNodes(session: CliSession, survey: SiteSurvey, flags: SetupFlags): Promise<boolean | undefined> {
  const nodes = listNodeNames(survey);
  if (hasNodeSchedule(survey.site.config, nodes)) {
    if (flags.nodes === 'manual') throw createDecidedError(survey, 'has a schedule for the nodes', 'that schedule');
    return undefined;
  }
  if (flags.nodes === 'schedule') printExplanation(session, explainNodes(survey));
  if (flags.nodes !== undefined) return flags.nodes === 'schedule';
  if (wasAnswered(answerKeys.nodes, survey)) return undefined;
  return askYesOrNo(session, explainNodes(survey), `Patch and reboot the ${nodes.length === 1 ? 'server' : 'nodes'} on a schedule?`);
}

async function askAboutApplications(
  session: CliSession,
  survey: SiteSurvey,
  flags: SetupFlags,
  addsGuests: boolean,
): Promise<ApplicationChoice | undefined> {
  if (flags.applications === 'no') return 'none';
  const offer = offerGuests(survey, addsGuests);
  if (flags.applications === 'yes') {
    printExplanation(session, explainApplications(offer.applications, offer, survey));
    return 'all';
  }
  const found = listNewApplications(offer, survey);
  if (found.length === 0 || !session.environment.interactive) return undefined;
  return (await askYesOrNo(session, explainApplications(found, offer, survey), 'Also update these applications?', false)) ? 'new' : 'none';
}

async function askAboutMessages(session: CliSession, survey: SiteSurvey, { messages }: SetupFlags): Promise<MessageTarget | undefined> {
  if (isSetInConfigFile(survey.site.config, ['receivers'])) {
    const target = messages === undefined ? undefined : await readMessagesFlag(session, messages);
    if (target === undefined || (await isTargetConfigured(target, survey.site.config, session.environment))) return undefined;
    throw createDecidedError(survey, 'sends messages elsewhere', 'receivers');
  }
  if (messages !== undefined) return readMessagesFlag(session, messages);
  if (wasAnswered(answerKeys.messages, survey)) return undefined;
  if (!session.environment.interactive) return { lines: [] };
  printExplanation(session, [`Messages can go to ${messageTargetForms}.`, "Proxmox VE forwards root's mail to its notification targets."]);
  for (;;) {
    const target = parseMessageTarget(await prompt(session, 'Where do messages go? [root] '));
    if (target !== undefined) return target;
    printParagraphs(session, [`Please enter ${messageTargetForms}. Replace TOPIC with a name that nobody can guess.`]);
  }
}

/** Other users can read a command line, so a secret comes from a file. */
async function readMessagesFlag({ environment }: CliSession, flag: string): Promise<MessageTarget> {
  const isFile = flag.startsWith('/');
  const target = parseMessageTarget(isFile ? await environment.readText(flag) : flag);
  if (target !== undefined && (isFile || target.secret === undefined)) return target;
  throw new CommandRefusedError(
    '--messages takes root, a mail address, or the full path of a file',
    '',
    'put the address of your own ntfy topic or Discord webhook into a file, because it is a secret, and name that file',
  );
}

function createDecidedError({ existing }: SiteSurvey, fact: string, setting: string): CommandRefusedError {
  return new CommandRefusedError(`nothing was changed, because ${existing.file} already ${fact}`, '', `edit ${setting} in that file`);
}

export function printParagraphs(session: CliSession, paragraphs: readonly RichText[]): void {
  for (const paragraph of paragraphs) session.print(wrapText(paragraph, session.textOptions().width).join('\n'));
}

function printExplanation(session: CliSession, paragraphs: readonly RichText[]): void {
  if (paragraphs.length > 0) session.print('');
  printParagraphs(session, paragraphs);
}

async function askYesOrNo(session: CliSession, explanation: readonly RichText[], question: string, preset?: boolean): Promise<boolean> {
  if (!session.environment.interactive)
    throw new CommandRefusedError(
      `nothing was changed, because there is no terminal for the question "${question}"`,
      '',
      cmd`proxroll setup --guests yes --nodes manual`,
    );
  printExplanation(session, explanation);
  const choices = preset === undefined ? 'y/n' : preset ? 'Y/n' : 'y/N';
  for (;;) {
    const answer = (await prompt(session, `${question} [${choices}] `)).trim();
    if (/^(y|yes|n|no)$/i.test(answer)) return /^y/i.test(answer);
    if (answer === '' && preset !== undefined) return preset;
    session.print('Please answer y or n.');
  }
}

async function prompt({ environment }: CliSession, question: string): Promise<string> {
  const answer = await environment.prompt(question);
  if (answer === undefined) throw new CommandRefusedError('the setup was cancelled, and nothing was changed', '', cmd`proxroll setup`);
  return answer;
}
