/**
 * Gets the answers to `proxroll setup` from its options or from the terminal, and applies each to a draft of the configuration. Nothing is
 * changed. A question that has an answer is asked again only in a terminal and without options, with that answer as its default.
 */
import { listSelectingKeys } from '../../config/guest-patching.ts';
import { findMachineConfigByVmid } from '../../config/machine-settings.ts';
import { hasSchedule } from '../../config/schedules.ts';
import { toEntries } from '../../config/setup-entries.ts';
import { formatConfigKeyWithLocation, isSetInConfigFile } from '../../config/source.ts';
import type { Config } from '../../config/schema.ts';
import { formatList } from '../../model/text/format.ts';
import { isSelected } from '../config-suggest/guest-groups.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { CliSession } from '../session.ts';
import {
  acceptGuests,
  answerApplications,
  answerMessages,
  answerNodes,
  answerOnlyTell,
  answerProblemsOnly,
  declineGuests,
  listNodeSchedules,
  offerNewGuests,
  replaceSchedules,
  schedulesGuests,
  selectsGuests,
  withdrawGuests,
  withEntries,
  type Draft,
} from './draft.ts';
import { isTargetConfigured, messageTargetForms, parseMessageTarget, type MessageTarget } from './message-target.ts';
import { askYesOrNo, printExplanation, printParagraphs, prompt } from './prompts.ts';
import type { SetupActions, SetupAnswers } from './setup-actions.ts';
import { explainApplications, explainGuests, explainNodes, listApplicationHosts } from './setup-text.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';

export interface SetupFlags {
  readonly guests?: NonNullable<SetupAnswers['guests']>;
  readonly nodes?: 'schedule' | 'manual';
  readonly applications?: 'yes' | 'no';
  readonly messages?: string;
  readonly notify?: 'all' | 'problems';
}

export interface SetupOutcome {
  readonly draft: Draft;
  readonly answers: SetupAnswers;
  /** It is missing if the messages go where they went before. */
  readonly target: MessageTarget | undefined;
}

interface Interview {
  readonly session: CliSession;
  readonly actions: SetupActions;
  readonly flags: SetupFlags;
  readonly before: SetupAnswers;
  readonly repeatsQuestions: boolean;
  /** The configuration as it is in the file, whose line numbers an error must name. */
  readonly written: Config;
}

/** @throws CommandRefusedError after Ctrl-C, if an answer is missing without a terminal, or if the owner's lines contradict an option. */
export async function askQuestions(session: CliSession, actions: SetupActions, first: Draft, flags: SetupFlags): Promise<SetupOutcome> {
  const before = readPresentAnswers(first);
  const repeatsQuestions = session.environment.interactive && Object.keys(flags).length === 0;
  const interview: Interview = { session, actions, flags, before, repeatsQuestions, written: await session.config() };
  const { draft: enrolled, answer: guests } = await askAboutGuests(interview, first);
  const withGuests = answerOnlyTell(enrolled, guests === 'only-tell', flags.guests !== undefined || before.guests !== 'only-tell');
  const nodes = await askAboutNodes(interview, withGuests);
  const applications = await askAboutApplications(interview, withGuests, guests);
  const target = await askAboutMessages(interview, withGuests);
  let draft =
    applications === undefined
      ? withGuests
      : answerApplications(withGuests, applications, flags.applications === 'yes' || before.applications !== true);
  if (target !== undefined) draft = answerMessages(draft, target.lines);
  draft = answerProblemsOnly(draft, wantsProblemsOnly(interview, first));
  const changesNodes = nodes !== undefined && nodes !== before.nodes;
  const wantsNights = guests === 'yes' && schedulesGuests(first, before);
  const hasNewServer = draft.entries.some((entry) => entry.section[0] === 'machines' && !first.entries.includes(entry));
  if (changesNodes || guests !== before.guests || hasNewServer || !hasSchedule(draft.survey.site.config))
    draft = replaceSchedules(draft, { guests: wantsNights, nodes: nodes === true });
  if (changesNodes) draft = answerNodes(draft, nodes);
  if (changesNodes && nodes) {
    const lines = (await actions.suggestAgainstObstacles(draft.survey.existing)).flat();
    draft = withEntries(draft, [...draft.entries, ...toEntries(lines, 'nodes')]);
  }
  return {
    draft,
    target,
    answers: { guests, nodes: nodes ?? before.nodes, applications, messages: target?.description ?? before.messages },
  };
}

/** The file counts more than the record, because the owner may have deleted the lines of an answer. */
function readPresentAnswers({ start, survey, entries }: Draft): SetupAnswers {
  const { guests, nodes, applications, messages } = start.owned.record?.answers ?? {};
  const { config } = survey.site;
  const has = (topic: string): boolean => entries.some((entry) => entry.topic === topic);
  return {
    guests: guests === undefined || selectsGuests(config) ? guests : 'no',
    nodes: listNodeSchedules(config, survey).length > 0 || (nodes === undefined ? undefined : false),
    applications: applications && (has('applications') || guests !== 'yes'),
    messages: messages === undefined || has('messages') ? messages : 'root',
  };
}

async function askAboutGuests(
  interview: Interview,
  draft: Draft,
): Promise<{ readonly draft: Draft; readonly answer: SetupAnswers['guests'] }> {
  const { session, flags, before, repeatsQuestions } = interview;
  const offer = offerNewGuests(draft, flags.guests !== undefined || before.guests === 'no');
  const accepted = acceptGuests(draft, offer);
  const hasNights = schedulesGuests(draft, before);
  if (!selectsGuests(accepted.survey.site.config)) return { draft, answer: flags.guests ?? before.guests };
  // The owner's own lines decide, unless setup has an entry or a schedule to write or to withdraw.
  const isDecided = !hasNights && selectsGuests(draft.ownersConfig) && !draft.entries.some(({ topic }) => topic === 'guests');
  const select = ({ survey }: Draft): readonly GuestFacts[] =>
    survey.profiles.flatMap(({ guest }) =>
      isSelected(guest, survey.site.config) || findMachineConfigByVmid(survey.site.config, guest.vmid) ? guest : [],
    );
  const explain = async (guests: readonly GuestFacts[], heading: string, explained: Draft): Promise<void> => {
    const { survey } = answerOnlyTell(explained, false, false);
    const waysBack = await interview.actions.predictWaysBack(guests, survey.site.cluster, survey.site.config);
    printExplanation(session, explainGuests(heading, waysBack, survey.site.config));
  };
  let answer = flags.guests ?? before.guests ?? (isDecided ? 'yes' : undefined);
  const isRepeat = answer !== undefined && answer !== 'no' && flags.guests === undefined;
  if (answer === undefined || (repeatsQuestions && !isDecided)) {
    await explain(select(isRepeat ? draft : accepted), 'These guests can be patched', isRepeat ? draft : accepted);
    const when = draft.ownersConfig.windows.length > 0 ? ' in your maintenance windows' : ' every night';
    if (await askYesOrNo(session, `Patch the guests${hasNights ? when : ''}?`, (answer ?? 'yes') === 'yes')) answer = 'yes';
    else
      answer = (await askYesOrNo(session, 'Check them every day, and only tell you about their updates?', answer !== 'no'))
        ? 'only-tell'
        : 'no';
  } else if (flags.guests === 'yes') await explain(select(accepted), 'These guests can be patched', accepted);
  if (answer === 'no') return { draft: flags.guests === undefined && before.guests === 'no' ? draft : withdrawGuests(draft), answer };
  if (!isRepeat || offer.added.length === 0) return { draft: isRepeat && isDecided ? draft : accepted, answer };
  if (!repeatsQuestions) return { draft, answer };
  await explain(offer.added, 'These guests are new', accepted);
  return {
    draft: (await askYesOrNo(session, answer === 'yes' ? 'Patch them too?' : 'Check them too?', true))
      ? accepted
      : declineGuests(draft, offer),
    answer,
  };
}

/** Returns `undefined` if the owner's own schedule decides. */
async function askAboutNodes(interview: Interview, { survey, ownersConfig }: Draft): Promise<boolean | undefined> {
  const { session, flags, before, repeatsQuestions } = interview;
  const isSingle = survey.site.cluster.nodes.length === 1;
  const keys = listNodeSchedules(ownersConfig, survey).map((name) => formatConfigKeyWithLocation(interview.written, ['schedules', name]));
  if (keys.length > 0) {
    const fact = `your own ${formatList(keys)} patches the ${isSingle ? 'server' : 'nodes'}`;
    if (flags.nodes === 'manual') throw createOverruledError(fact, 'delete that line, or add "stages: [guests]" to it');
    if (repeatsQuestions)
      printExplanation(session, [
        `Setup does not ask about the ${isSingle ? 'server' : 'nodes'}, because ${formatList(keys)} is your own.`,
      ]);
    return undefined;
  }
  if (flags.nodes === 'manual') return false;
  if (flags.nodes === undefined && before.nodes !== undefined && !repeatsQuestions) return before.nodes;
  printExplanation(session, explainNodes({ ...survey.site, config: ownersConfig }));
  return (
    flags.nodes === 'schedule' || askYesOrNo(session, `Patch and reboot the ${isSingle ? 'server' : 'nodes'} on a schedule?`, before.nodes)
  );
}

async function askAboutApplications(
  interview: Interview,
  { survey, entries }: Draft,
  guests: SetupAnswers['guests'],
): Promise<boolean | undefined> {
  const { session, flags, before, repeatsQuestions } = interview;
  if (flags.applications === 'no') return false;
  if (guests === 'only-tell' && flags.applications === undefined) return before.applications;
  // A later yes to the guests must ask again, because it may be about other guests.
  if (guests === 'no' && flags.applications === undefined) return undefined;
  if (listSelectingKeys(survey.site.config).length === 0) return undefined;
  const hasLines = entries.some(({ topic }) => topic === 'applications');
  const isOpen = session.environment.interactive && before.applications === undefined && !hasLines;
  if (flags.applications === undefined && !repeatsQuestions && !isOpen) return before.applications;
  const hosts = listApplicationHosts(survey);
  const waysBack = await interview.actions.predictWaysBack(
    [...new Set(hosts.map(({ guest }) => guest))],
    survey.site.cluster,
    survey.site.config,
  );
  printExplanation(session, explainApplications(hosts, waysBack));
  return flags.applications === 'yes' || askYesOrNo(session, 'Also update the applications?', before.applications ?? hasLines);
}

async function askAboutMessages(interview: Interview, { survey, ownersConfig }: Draft): Promise<MessageTarget | undefined> {
  const { session, flags, before, repeatsQuestions } = interview;
  const named = flags.messages === undefined ? undefined : await readMessagesFlag(session, flags.messages);
  const { config } = survey.site;
  if (named !== undefined && isSetInConfigFile(config, ['receivers']) && (await isTargetConfigured(named, config, session.environment)))
    return undefined;
  if (isSetInConfigFile(ownersConfig, ['receivers']) && (before.messages ?? 'root') === 'root') {
    if (named === undefined) return undefined;
    throw createOverruledError(
      `your own ${formatConfigKeyWithLocation(interview.written, ['receivers'])} send notifications elsewhere`,
      'edit those lines',
    );
  }
  if (named !== undefined) return named.lines.length === 0 && before.messages === 'root' ? undefined : named;
  if (before.messages !== undefined) {
    if (!repeatsQuestions) return undefined;
    session.print('');
    if (await askYesOrNo(session, `Keep sending notifications to ${before.messages}?`, true)) return undefined;
  }
  if (!session.environment.interactive) return parseMessageTarget('root');
  printExplanation(session, [
    `Notifications can go to ${messageTargetForms}.`,
    "Proxmox VE forwards root's email to its notification targets.",
  ]);
  for (;;) {
    const target = parseMessageTarget(await prompt(session, 'Where do notifications go? [root] '));
    if (target !== undefined) return target;
    printParagraphs(session, [`Please enter ${messageTargetForms}. Replace TOPIC with a name that nobody can guess.`]);
  }
}

function wantsProblemsOnly({ flags, written }: Interview, { entries, ownersConfig }: Draft): boolean {
  if (flags.notify !== undefined && isSetInConfigFile(ownersConfig, ['receivers']))
    throw createOverruledError(
      `your own ${formatConfigKeyWithLocation(written, ['receivers'])} decide what is sent`,
      'for problems only, add "severity: warning" to a notification target',
    );
  return flags.notify === undefined ? entries.some(({ topic }) => topic === 'problems-only') : flags.notify === 'problems';
}

/** Other users can read a command line, so a secret comes from a file. */
async function readMessagesFlag({ environment }: CliSession, flag: string): Promise<MessageTarget> {
  const isFile = flag.startsWith('/');
  const target = parseMessageTarget(isFile ? await environment.readText(flag) : flag);
  if (target !== undefined && (isFile || target.secret === undefined)) return target;
  throw new CommandRefusedError(
    '--messages takes root, an email address, or the full path of a file',
    '',
    'put the address of your own ntfy topic or Discord webhook into a file, because it is a secret, and name that file',
  );
}

function createOverruledError(fact: string, remedy: string): CommandRefusedError {
  return new CommandRefusedError(`nothing was changed, because ${fact}`, 'setup changes no line that you have written or edited', remedy);
}
