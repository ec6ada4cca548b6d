/** Reads what a plan announces from the three places in which a user sees it. */
import type { NotificationMessage } from '../../../src/model/notifications/message.ts';
import type { SimulatedProgram } from '../../cli/simulated-program.ts';
import { answering } from '../../web/page-fixture.ts';
import type { ProtectionAnnouncement } from './backups.ts';

export interface Announcement {
  readonly view: string;
  /** The passages that announce a restart, a shutdown or a reboot, including the possible ones. */
  readonly interrupted: string;
  /** The passages that announce a restart as possible. */
  readonly possible: string;
  /** The start dialog has none, because it names only interruptions. */
  readonly protection?: ProtectionAnnouncement;
}

const guestList = String.raw`(?:(?:vm|ct) \d+ \([^)]*\)(?:, )?)+`;
const labelledGuests = new RegExp(
  `(?:with a (?:short )?restart|restarted|stopped (?:during|for) the \\w+|may go down with the node): ${guestList}`,
  'g',
);
/** The second form is that of release 0.5.0, on which the property can be checked too. */
const possibleRestart = /may restart \(|is restarted if/;
const certainRestart = /(?:^|\s)(?:reboot: |restart \()|^restart\b|, with a restart(?!:)/;

/** Each entry of a plan begins with the machine's name, and continues on lines that are indented further. */
export function parsePlanText(text: string): Announcement {
  const rows = [...text.replaceAll(/\n {3,}/g, ' ').matchAll(/^ {2}(\S.*?) {2,}(.*)$/gm)].map(([, name = '', facts = '']) => ({
    name,
    facts,
  }));
  // A row such as "all 4" has the facts that the next four machines share.
  const entries = rows.flatMap(({ name, facts }, index) => {
    const shared = rows.slice(0, index).filter((row, at) => index - at <= Number(/^all (\d+)$/.exec(row.name)?.[1] ?? 0));
    return /^all \d+$/.test(name) ? [] : { name, facts: [...shared.map((row) => row.facts), facts].join(' ') };
  });
  const listNames = (pattern: RegExp) => entries.flatMap(({ name, facts }) => (pattern.test(facts) ? name : []));
  const guests = entries.flatMap(({ facts }) => facts.match(labelledGuests) ?? []);
  const possible = listNames(possibleRestart);
  return {
    view: 'the plan',
    interrupted: [...listNames(certainRestart), ...possible, ...guests].join('\n'),
    possible: possible.join('\n'),
    protection: {
      view: 'the plan',
      hasDetails: true,
      describe: (title) => entries.flatMap(({ name, facts }) => (name.startsWith(`${title} `) ? facts : [])).join('\n'),
    },
  };
}

export async function sendAdvanceNotice(program: SimulatedProgram): Promise<Announcement> {
  let notice: NotificationMessage | undefined;
  program.onTold = (_receiver, message) => (notice = message);
  // A run is otherwise announced only once.
  for (const path of program.disk.files.keys()) if (path.endsWith('told-ahead')) program.disk.files.delete(path);
  program.nextStartMs = Math.ceil(program.clock.now()) + 3_600_000;
  await program.calls(['notify', 'plan']);
  const facts = notice?.facts.filter(({ name }) => name === 'reboots' || name === 'guests down') ?? [];
  const view = 'the advance notice';
  const allFacts = notice?.facts ?? [];
  const describe = (title: string) => allFacts.flatMap(({ name, value }) => (String(value).includes(`${title} `) ? name : [])).join('\n');
  // A freeze is no restart, so it must not pass as the announcement of one.
  const passages = facts.flatMap(({ value }) => String(value).split('; ')).filter((text) => !text.includes('frozen'));
  return { ...toAnnouncement(view, passages), protection: { view, hasDetails: false, describe } };
}

/** Returns `undefined` if the web UI does not offer to start the latest plan. */
export async function openStartDialog(program: SimulatedProgram): Promise<Announcement | undefined> {
  const page = await answering([], { isServiceActive: false });
  try {
    for (const [path, text] of program.disk.files) if (path.startsWith('plans/')) await page.store.write(path, text);
    page.skip(program.clock.now() - page.now());
    const [dialog] = /id="confirm-start[^]*?<form/.exec((await page.get('/plan')).body) ?? [];
    const sentences = [...(dialog ?? '').matchAll(/<p>(.*?)<\/p>/g)].flatMap(([, sentence = '']) => sentence.split('; '));
    return dialog === undefined ? undefined : toAnnouncement('the start dialog', sentences);
  } finally {
    page.close();
  }
}

function toAnnouncement(view: string, passages: readonly string[]): Announcement {
  return { view, interrupted: passages.join('\n'), possible: passages.filter((text) => text.includes('may restart')).join('\n') };
}
