/**
 * Recognises the lines that the setup of 0.10.0 has appended to the configuration. It kept no record of them, so a line counts as unedited
 * if it has a form which that setup wrote, and a time and a storage which it would choose today. The same serves a file whose record is
 * lost, as after a move to another node.
 */
import { parseEntryLine, scanLines, type ScannedLine, type SetupEntry, type SetupTopic } from '../config/setup-entries.ts';
import { recordPrefix, setupEnding, setupHeadingPrefix, suggestionHeading } from '../config/suggested-lines.ts';
import { dataServers } from '../model/database-detection/data-servers.ts';

/** What setup would choose for this site today. */
interface PresentChoices {
  readonly hour: number;
  readonly windowHours: number;
  readonly storages: readonly string[];
}

interface FoundSetup {
  /** The indexes of its lines, with its comments, sections and empty lines. */
  readonly ownLines: readonly number[];
  readonly record: {
    readonly answers: {
      guests?: 'yes' | 'only-tell' | 'no' | undefined;
      nodes?: boolean | undefined;
      applications?: boolean | undefined;
      messages?: string | undefined;
    };
    readonly offered: readonly string[];
    readonly entries: readonly SetupEntry[];
  };
  /** The same entries, before those of one guest were joined. */
  readonly asWritten: readonly SetupEntry[];
}

const commentStarts = [
  'These need a decision of yours',
  'For this long, "proxroll rollback GUEST"',
  'whose disks are thin and on LVM-thin',
  'A node also reboots if a security fix',
  'Guests that cannot move to another node',
  'A backup server is patched while idle',
  'Guests get their ',
  'This run patches everything',
  'To approve its plan first',
  'Runs start when your maintenance windows open',
  'Your load balancer is turned off',
].map((start) => `# ${start}`);

/** These were wrapped, so only their last line ends with a full stop. */
const wrappedCommentPattern =
  /^# (These times avoid your backup jobs|Runs wait for your backup jobs|Included, but not inspected for a database|Left out; "proxroll updates NAME" says why): |^# Needed because /;

/** These are outdated, or belong to no entry, so they are not written again. */
const droppedCommentPattern =
  /^# (if-possible: a guest that|  A rollback discards|  What it has written since|keep: the rollback is left|backup: used without a snapshot|Left out; |To update these applications too|\S+: \{ (name: \S+, )?upgrade: command, )/;

const sectionLines = ['guests:', 'patch:', 'machines:', 'schedules:', 'receivers:'];

export function findUnrecordedSetup(text: string, choices: PresentChoices): FoundSetup | undefined {
  const [ownLines, entries, keys] = [[] as number[], [] as SetupEntry[], [] as string[]];
  const forms = listForms(choices);
  const lines = scanLines(text.split('\n').slice(0, text.endsWith('\n') ? -1 : undefined));
  let [isInside, isWrapped, comments] = [false, false, [] as string[]];
  for (const [index, line] of lines.entries()) {
    const isHeading = line.text.startsWith(setupHeadingPrefix);
    isInside = isHeading || (isInside && line.text !== suggestionHeading);
    if (!isInside) continue;
    const isRecord = line.text.startsWith(recordPrefix);
    if (isRecord) keys.push(...(line.text.slice(recordPrefix.length).match(/[^\s,]+/g) ?? []));
    isWrapped = line.kind === 'comment' && (isWrapped || wrappedCommentPattern.test(line.text));
    const isDropped =
      droppedCommentPattern.test(line.text) || (isWrapped && !wrappedCommentPattern.test(line.text) && comments.length === 0);
    const isComment = isWrapped || isDropped || commentStarts.some((start) => line.text.startsWith(start));
    isWrapped &&= !line.text.endsWith('.');
    if (isComment && !isDropped) comments.push(line.text);
    const topic = forms.find(([, section, pattern]) => section === line.section.join('.') && pattern.test(line.text))?.[0];
    const entry = topic && isPlausible(line, topic, comments, choices) ? parseEntryLine(line, topic, comments) : undefined;
    if (line.kind === 'entry') comments = [];
    if (entry !== undefined) entries.push(entry);
    isInside = line.text !== setupEnding;
    if (isHeading || isRecord || isComment || !isInside || entry !== undefined || sectionLines.includes(line.text)) {
      if (lines[index - 1]?.kind === 'blank') ownLines.push(index - 1);
      ownLines.push(index);
    }
  }
  if (ownLines.length === 0) return undefined;
  const offered = keys.filter((key) => !/^(\(|application-)/.test(key));
  return { ownLines, record: { answers: readAnswers(entries, keys), offered, entries: joinGuestEntries(entries) }, asWritten: entries };
}

function listForms({ hour, windowHours }: PresentChoices): readonly (readonly [SetupTopic, string, RegExp])[] {
  const [night, opens, closes] = [hour, hour + 1, hour + 1 + windowHours].map((one) => `${one % 24}`.padStart(2, '0'));
  const guest = String.raw`\S+: \{ (name: \S+, )?`;
  const windowStarts = String.raw`schedule: \["[^\]]+"\]`;
  const forms: readonly (readonly [SetupTopic, string, string])[] = [
    ['nodes', '', String.raw`restart_for_fixes: all|deactivate_(proxlb|rebalance): true|guests\.policy\.\d+: [a-z-]+`],
    ['nodes', 'guests', String.raw`policy: \{ all: migrate-or-shutdown \}`],
    ['guests', '', 'keep_snapshot_days: 3'],
    [
      'guests',
      'guests.patch',
      String.raw`(type:ct|type:vm|pool:\S+): \{ snapshot: if-possible(, backup: \S+)? \} # includes future guests`,
    ],
    ['guests', 'guests.patch', String.raw`${guest}snapshot: if-possible(, backup: \S+)? \}( # no snapshot is possible)?`],
    ['guests', 'guests.patch', String.raw`${guest}snapshot: keep(, backup: \S+)? \} # (may have a database|${dataServers.join('|')})`],
    ['guests', 'guests.patch', String.raw`${guest}snapshot: false(, backup: false)? \} # (unprotected:|as before;) .*`],
    ['guests', 'guests.patch', String.raw`tag:frozen: never|\S+: false # (ct|vm) \d+.*: it (runs|routes|serves) .*`],
    ['guests', 'machines', String.raw`pbs-\d+: \{ kind: pbs, vmid: \d+, name: \S+ \}`],
    ['applications', 'guests.patch', String.raw`${guest}update: 'recipe:community-scripts' \} # runs downloaded scripts as root`],
    [
      'applications',
      'guests.patch',
      String.raw`${guest}update: 'recipe:(docker-compose [^']+|pihole)'(, checks: \['dns:///example.org'\])? \}`,
    ],
    [
      'schedules',
      'schedules',
      String.raw`nightly: \{ schedule: \[daily ${night}:00\], stages: \[guests(, machines)?\](, upgrade: security)? \}`,
    ],
    [
      'schedules',
      'schedules',
      String.raw`backup-servers: \{ schedule: \[daily ${night}:30\], targets: \[[\d, ]+\](, upgrade: security)? \}`,
    ],
    ['schedules', 'schedules', String.raw`weekly(-nodes)?: \{ schedule: \[sun ${opens}:00\], windows: \[sun ${opens}:00-${closes}:00\] \}`],
    [
      'schedules',
      'schedules',
      String.raw`monthly(-nodes)?: \{ schedule: \[first sunday ${opens}:00\], windows: \[sun ${opens}:00-${closes}:00\] \}`,
    ],
    [
      'schedules',
      'schedules',
      String.raw`in-window: \{ ${windowStarts} \}|nightly: \{ ${windowStarts}, stages: \[guests(, machines)?\] \}`,
    ],
    ['schedules', 'schedules', String.raw`backup-servers: \{ ${windowStarts}, targets: \[[\d, ]+\] \}`],
    [
      'messages',
      'receivers',
      String.raw`mail: \{ kind: mail, to: \["[^"]+"\] \}|chat: \{ kind: discord, url: \{ file: /etc/proxroll/discord.secret \} \}`,
    ],
    ['messages', 'receivers', String.raw`phone: \{ kind: ntfy, server: "[^"]+", topic: \{ file: /etc/proxroll/ntfy.secret \} \}`],
  ];
  return forms.map(([topic, section, form]) => [topic, section, new RegExp(`^(?:${form})$`)]);
}

/** An owner may append the same line for the nodes by hand, but not setup's comment above it. */
function isPlausible({ text }: ScannedLine, topic: SetupTopic, comments: readonly string[], { storages }: PresentChoices): boolean {
  if (topic === 'nodes' || text.startsWith('keep_snapshot_days')) return comments.length > 0;
  const storage = /\bbackup: "?([^\s"]+)"? \}/.exec(text)?.[1];
  return storage === undefined || storage === 'false' || storages.includes(storage);
}

function readAnswers(entries: readonly SetupEntry[], keys: readonly string[]): FoundSetup['record']['answers'] {
  const has = (topic: SetupTopic): boolean => entries.some((entry) => entry.topic === topic);
  const target = entries.find(({ topic }) => topic === 'messages')?.key;
  const hasDeclinedGuests = keys.includes('(guests)') || keys.includes('(nights)');
  return {
    guests: hasDeclinedGuests && !has('guests') && !entries.some(({ key }) => key === 'nightly') ? 'no' : 'yes',
    // A schedule for the nodes says yes by itself.
    nodes: keys.includes('(nodes)') ? false : undefined,
    // Its yes was for the applications of that day, and only a new answer may cover the others.
    applications: !has('applications') && keys.some((key) => key.startsWith('application-')) ? false : undefined,
    messages: target === undefined ? (keys.includes('(messages)') ? 'root' : undefined) : `the receiver ${target}`,
  };
}

/** A guest that had an entry under its name got a second one under its VMID for its application. */
function joinGuestEntries(entries: readonly SetupEntry[]): readonly SetupEntry[] {
  return entries.map((entry) => {
    const [first = '', ...settings] = entry.topic === 'applications' ? entry.value : [];
    const named = entries.find(({ key, value }) => `name: ${key}` === first && typeof value !== 'string');
    return named === undefined ? entry : { ...entry, key: named.key, value: settings };
  });
}
