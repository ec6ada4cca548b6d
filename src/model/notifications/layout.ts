/** Lays out a message's paragraphs: all of them for a mail, and as many as fit for a push. */
import { formatScheduleOption } from '../schedules/run-schedule.ts';
import { separateDestructiveCommands } from '../text/advice-parts.ts';
import { continuesAction, type AdviceStep } from '../text/advice-steps.ts';
import { isDestructiveCommand } from '../text/destructive-commands.ts';
import { formatList, pluralize } from '../text/format.ts';
import type { TextPart } from '../text/rich-text.ts';
import { toSingleLine } from '../text/untrusted-text.ts';
import { formatNotificationSubject, hasReport, type NotificationMessage } from './message.ts';
import { needsAttention, sortParagraphs, type Paragraph, type Statement } from './paragraph.ts';

/** This includes the title. Only the first thing to do in an urgent push may exceed it. */
const maxPushWords = 60;
/** A sentence that quotes a program's output can have any length. */
const maxSentenceWords = 25;
/** A longer command for many machines would leave no room for what is wrong with them. */
const maxClosingWords = 14;
const maxNamesInSubject = 2;

export interface MailBlock {
  /** It is empty if the subject has said it. */
  readonly lead: string;
  readonly isEmphasized: boolean;
  readonly parts: readonly TextPart[];
}

export function getHeadline({ plain = [], outcome }: Pick<NotificationMessage, 'plain' | 'outcome'>): string {
  const [first] = sortParagraphs(plain);
  const isGoodNews = first?.level === 'success' && first.namesOpenProblem !== true;
  return `${limitWords(first?.headline ?? outcome)}${isGoodNews ? formatOpenProblemNote(plain) : ''}`;
}

/** Without a name, a reader would take the problem for one of the machine that the good news is about. */
function formatOpenProblemNote(paragraphs: readonly Paragraph[]): string {
  const known = paragraphs.filter(({ level }) => level === 'known');
  if (known.length === 0) return '';
  if (known.some(({ machines = [] }) => machines.length === 0)) return ', but an earlier problem is still open';
  const names = [
    ...new Map(known.flatMap(({ machines = [], names }) => machines.map((title, at) => [title, names?.[at] ?? title]))).values(),
  ];
  const subject = names.length > maxNamesInSubject ? pluralize(names.length, 'machine') : formatList(names);
  return `, but ${subject} still ${names.length === 1 ? 'has a problem' : 'have problems'}`;
}

function limitWords(sentence: string): string {
  const words = toSingleLine(sentence).split(' ');
  return `${words.slice(0, maxSentenceWords).join(' ')}${words.length > maxSentenceWords ? '…' : ''}`;
}

export function listMailBlocks(message: NotificationMessage): readonly MailBlock[] {
  const toBlock = ({ headline, details = [], advice = [] }: Statement, isEmphasized: boolean): MailBlock => ({
    lead:
      headline === '' || [headline, `${headline}${formatOpenProblemNote(message.plain ?? [])}`].includes(getHeadline(message))
        ? ''
        : toSingleLine(`${headline}.`),
    isEmphasized,
    parts: toParts(details, advice),
  });
  return sortParagraphs(message.plain ?? [])
    .flatMap((paragraph) => [
      toBlock({ ...paragraph, headline: paragraph.fullHeadline ?? paragraph.headline }, needsAttention(paragraph)),
      ...(paragraph.members ?? []).map((member) => toBlock(member, false)),
    ])
    .filter(({ lead, parts }) => lead !== '' || parts.length > 0);
}

export function formatMailBlock({ lead, parts }: MailBlock): string {
  return formatParts(lead === '' ? parts : [{ kind: 'prose', text: lead }, ...parts]);
}

/** Joins adjacent sentences, and gives each command a line of its own. */
export function formatParts(parts: readonly TextPart[]): string {
  return parts
    .map(({ kind, text }, index) => {
      const separator = index === 0 ? '' : kind === 'prose' && parts[index - 1]?.kind === 'prose' ? ' ' : '\n';
      return `${separator}${kind === 'command' ? '    ' : ''}${text}`;
    })
    .join('');
}

/** Returns what follows a headline, with adjacent sentences joined. */
export function listStatementParts({ details = [], advice = [] }: Statement): readonly TextPart[] {
  const joined: TextPart[] = [];
  for (const part of toParts(details, advice)) {
    const last = joined.at(-1);
    if (part.kind === 'prose' && last?.kind === 'prose') joined[joined.length - 1] = { ...last, text: `${last.text} ${part.text}` };
    else joined.push(part);
  }
  return joined;
}

function toParts(sentences: readonly string[], advice: readonly AdviceStep[]): readonly TextPart[] {
  const steps: readonly AdviceStep[] = [...sentences.map((text) => ({ text })), ...advice];
  return separateDestructiveCommands(
    steps.flatMap(({ text, command }): TextPart[] => [
      ...(text === '' ? [] : [{ kind: 'prose', text: `${toSingleLine(text)}${command === undefined ? '' : ':'}` } as const]),
      ...(command === undefined ? [] : [{ kind: 'command', text: toSingleLine(command) } as const]),
    ]),
  );
}

/** Returns the command that shows what the message leaves out. */
export function getDetailsCommand(message: NotificationMessage): string {
  const { kind, run, schedule } = message;
  if (hasReport(message)) return `proxroll report ${run ?? ''}`;
  return kind === 'planned' ? `proxroll plan${formatScheduleOption(schedule)}` : 'proxroll status';
}

/** Puts the paragraphs in the place of the fields. A message without any stays as it is. */
export function toReadableNotification(message: NotificationMessage, form: 'mail' | 'push'): NotificationMessage {
  if (message.plain === undefined) return message;
  const { run: _run, ...titled } = { ...message, outcome: getHeadline(message), facts: [] };
  if (form === 'mail') return { ...titled, text: listMailBlocks(message).map(formatMailBlock).join('\n\n') };
  return { ...titled, text: formatPushBody(message, maxPushWords - countWords(formatNotificationSubject(titled))) || `${titled.outcome}.` };
}

/** The order in which pieces get their room. A consequence is the last of several details, such as the data that a rollback has cost. */
const ranks = {
  headline: 1,
  firstAdvice: 2,
  consequence: 3,
  furtherAdvice: 4,
  success: 5,
  detail: 6,
  advice: 7,
  minorHeadline: 8,
  minorRest: 9,
} as const;

/** A push has all of a piece or nothing of it. */
interface Piece {
  readonly paragraph: Paragraph;
  readonly role: 'headline' | 'detail' | 'advice' | 'further-advice';
  readonly parts: readonly TextPart[];
  readonly rank: number;
}

function formatPushBody(message: NotificationMessage, maxWords: number): string {
  const paragraphs = sortParagraphs(message.plain ?? []).filter(({ level }) => level !== 'closing');
  const last = toParts([], message.plain?.find(({ level }) => level === 'closing')?.advice ?? []);
  const closing = countWords(formatParts(last)) <= maxClosingWords ? last : [];
  const pieces = paragraphs.flatMap(listPieces);
  const format = (chosen: readonly Piece[]): string => {
    const omitted = pieces.filter((piece) => !chosen.includes(piece));
    const isComplete = omitted.length === 0 && !hasReport(message) && paragraphs.every(({ fullHeadline }) => fullHeadline === undefined);
    const count = omitted.filter(({ role, paragraph }) => role === 'headline' && needsAttention(paragraph)).length;
    return [
      ...paragraphs.map((own) => pieces.flatMap((piece) => (piece.paragraph === own && chosen.includes(piece) ? piece.parts : []))),
      // There is room for only one last command, unless something that needs attention is left out.
      isComplete || (count === 0 && closing.length > 0) ? [] : referToDetails(message, count),
      closing,
    ]
      .flatMap((parts) => formatParts(parts) || [])
      .join('\n');
  };
  if (countWords(format(pieces)) <= maxWords) return format(pieces);
  const urgent = pieces.find(({ role, paragraph }) => role === 'advice' && paragraph.level === 'urgent')?.paragraph;
  const chosen = pieces.filter(({ role, paragraph }) => paragraph === urgent && (role === 'headline' || role === 'advice'));
  for (const piece of pieces.filter((one) => !chosen.includes(one)).sort((a, b) => a.rank - b.rank)) {
    const { role, paragraph } = piece;
    const has = (wanted: Piece['role']): boolean => chosen.some((other) => other.paragraph === paragraph && other.role === wanted);
    const isIntroduced = role === 'further-advice' ? has('advice') : role === 'headline' || paragraph === paragraphs[0] || has('headline');
    if (isIntroduced && countWords(format([...chosen, piece])) <= maxWords) chosen.push(piece);
  }
  return format(chosen);
}

/** The headline of the first paragraph is the title. */
function listPieces(paragraph: Paragraph, index: number): readonly Piece[] {
  const { level, headline, details = [], advice = [] } = paragraph;
  const isMain = index === 0 || needsAttention(paragraph);
  const isLeading = index === 0 || level === 'urgent';
  const adviceRank = isLeading ? ranks.firstAdvice : isMain ? ranks.advice : ranks.minorRest;
  const end = isLeading ? findEndOfFirstAction(advice) : advice.length;
  const pieces: readonly Omit<Piece, 'paragraph'>[] = [
    {
      role: 'headline',
      parts: toParts(index === 0 ? [] : [limitWords(`${headline}.`)], []),
      rank: isMain ? ranks.headline : level === 'success' ? ranks.success : ranks.minorHeadline,
    },
    ...details.map((text, position) => ({
      role: 'detail' as const,
      parts: toParts([limitWords(text)], []),
      rank: !isMain ? ranks.minorRest : position > 0 && position === details.length - 1 ? ranks.consequence : ranks.detail,
    })),
    { role: 'advice', parts: toParts([], advice.slice(0, end)), rank: adviceRank },
    { role: 'further-advice', parts: toParts([], advice.slice(end)), rank: ranks.furtherAdvice },
  ];
  return pieces.flatMap((piece) => (piece.parts.length === 0 ? [] : { ...piece, paragraph }));
}

/** The commands of one action stay together, and one that discards data stays with its warnings and alternatives. */
function findEndOfFirstAction(advice: readonly AdviceStep[]): number {
  const end = advice.findIndex((step, index) => !continuesAction(step) && advice[index - 1]?.command !== undefined);
  return end === -1 || advice.slice(0, end).some(({ command = '' }) => isDestructiveCommand(command)) ? advice.length : end;
}

function referToDetails(message: NotificationMessage, omittedCount: number): readonly TextPart[] {
  const what = omittedCount === 0 ? 'details' : `${pluralize(omittedCount, 'more thing')} to check`;
  if (message.reportUrl !== undefined) return toParts([`For ${what}, see ${message.reportUrl}`], []);
  return toParts([], [{ text: `For ${what}, run`, command: getDetailsCommand(message) }]);
}

function countWords(text: string): number {
  return text.match(/\S+/g)?.length ?? 0;
}
