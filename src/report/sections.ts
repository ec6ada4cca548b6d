/** The parts of a report after its head, once for the text and for the page. */
import { bytesText, counted, durationText } from '../model/amounts.ts';
import { byName } from '../model/by-name.ts';
import { elsewhereText, oldQemuText, silentText } from '../model/guests-after.ts';
import { isSettled } from '../model/plan.ts';
import { restartWords } from '../model/step.ts';
import { minutesText, timeOfDay } from './clock-time.ts';
import { alike, bySeverity } from './findings.ts';
import { interruptionText, legText, whereText } from './guest-ways.ts';
import { capital } from './paragraph.ts';
import { machineWord, settledText, stepText } from './result.ts';
import type { NodeReport, PackageReport, RunReport } from './run-report.ts';
import type { StepSpan } from './run-spans.ts';
import { partText } from './time-spent.ts';

export type Tone = 'good' | 'warn' | 'bad' | 'soft';

/** Text that the page marks: as a coloured word, as code, or as a line of its own. */
export interface Marked {
  readonly text: string;
  readonly as: Tone | 'code' | 'line';
}

export type Cell = string | readonly (string | Marked)[];

export interface Table {
  readonly caption: string;
  /** `figures` are aligned at the right, `long` texts need room. */
  readonly columns: readonly { readonly title: string; readonly kind?: 'figures' | 'long' }[];
  readonly rows: readonly (readonly Cell[])[];
  /** Sentences rather than facts: the text has a paragraph for each row. */
  readonly isProse?: true;
  /** Above the table; the page can fold it away under this line. */
  readonly summary?: string;
  readonly isFolded?: boolean;
  readonly below?: string;
}

export interface Section {
  readonly id: string;
  readonly title: string;
  readonly tables: readonly Table[];
  readonly note?: string;
  /** On the page, in place of tables. */
  readonly empty?: string;
}

export interface Undone {
  readonly subject: string;
  readonly why: string;
}

/** What was not done, and why: what remains on a machine, what the run did not get to, and what the plan left out. */
export function undone({ nodes, left }: RunReport): readonly Undone[] {
  return [
    ...nodes.flatMap(({ node, endedAtMs, result: { word, what, remaining } }) =>
      (endedAtMs === undefined ? [what === '' ? word : `${word}, ${what}`] : remaining).map((why) => ({ subject: node, why })),
    ),
    ...left.filter(({ why }) => !isSettled(why)),
  ];
}

function ifAny(table: Table): readonly Table[] {
  return table.rows.length === 0 ? [] : [table];
}

/** First what a person may have to act on. */
export function urgentSections(report: RunReport): readonly Section[] {
  const { elsewhere = [], oldQemu = [], silent = [], unresponsive = [], unseen } = report.after ?? {};
  const guests = [
    ...elsewhere.map((guest) => ({ subject: guest.title, why: elsewhereText(guest) })),
    ...oldQemu.map((guest) => ({ subject: guest.title, why: oldQemuText(guest) })),
    ...silent.map(({ node, why }) => ({ subject: node, why: silentText(why) })),
    ...unresponsive.map(({ subject, problem }) => ({ subject, why: problem })),
    ...(unseen === undefined ? [] : [{ subject: 'not seen', why: unseen }]),
  ];
  const section = (id: string, title: string, caption: string, rows: readonly Undone[]): Section => ({
    id,
    title,
    tables: ifAny({
      caption,
      columns: [{ title: 'Machine' }, { title: 'Why', kind: 'long' }],
      rows: rows.map(({ subject, why }) => [subject, why]),
    }),
  });
  return [
    section('undone', 'Not done', 'What was not done, and why', undone(report)),
    section('guests-after', 'Guests that are not as planned, or not on the new QEMU', 'Which guests, and why', guests),
  ];
}

export function sections(report: RunReport): readonly Section[] {
  return [
    nodesSection(report),
    { id: 'packages', title: 'Packages', tables: packageGroups(report.nodes).map(packagesTable) },
    rebootsSection(report),
    guestsSection(report),
    findingsSection(report),
    changesSection(report),
    timeSection(report),
  ];
}

function nodesSection(report: RunReport): Section {
  const { nodes, learnedFrom } = report;
  const settled = settledText(report);
  const isExpected = nodes.some(({ planned }) => planned?.expectedMs !== undefined);
  const rows = nodes.map((node): readonly Cell[] => [
    node.node,
    [{ text: node.result.word, as: toneOf(node) }],
    plannedText(node),
    [...(node.result.what === '' ? [] : [node.result.what]), ...node.result.remaining].join('; ') || '–',
    ...(isExpected ? [node.planned?.expectedMs === undefined ? '–' : minutesText(node.planned.expectedMs)] : []),
    node.tookMs === undefined ? '–' : durationText(node.tookMs),
  ]);
  const note = [
    ...(settled === '' ? [] : [`${capital(settled)}.`]),
    ...(isExpected ? [`The expected times were learned from ${counted(learnedFrom, 'earlier run')}.`] : []),
  ].join(' ');
  const columns = [
    { title: capital(machineWord(nodes)) },
    { title: 'Result' },
    { title: 'Planned', kind: 'long' },
    { title: 'What happened', kind: 'long' },
    ...(isExpected ? [{ title: 'Expected', kind: 'figures' } as const] : []),
    { title: 'Took', kind: 'figures' },
  ] as const;
  return {
    id: 'nodes',
    title: 'Plan and what happened',
    tables: ifAny({ caption: 'Plan and what happened, by machine', columns, rows }),
    ...(note === '' ? { empty: 'Nothing was planned.' } : { note }),
  };
}

function toneOf(node: NodeReport): Tone {
  if (node.status === 'paused' || node.failed === true || (node.status === 'left' && node.endedAtMs === undefined)) return 'bad';
  return node.status !== 'done' || node.result.remaining.length > 0 ? 'warn' : 'good';
}

export function plannedText({ planned, gets }: Pick<NodeReport, 'planned' | 'gets'>): string {
  if (gets !== undefined) return gets.join(', ');
  if (planned === undefined) return '–';
  const { packages, rebootReasons, rebootBy, guests, guestsGoingDown } = planned;
  const toMove = guests - guestsGoingDown;
  return [
    counted(packages, 'package'),
    rebootReasons.length === 0 ? 'no reboot' : rebootBy === undefined ? 'reboot' : restartWords[rebootBy],
    ...(toMove === 0 ? [] : [`${counted(toMove, 'guest')} to move`]),
    ...(guestsGoingDown === 0 ? [] : [`${toMove === 0 ? counted(guestsGoingDown, 'guest') : guestsGoingDown} to shut down`]),
  ].join(', ');
}

/** Longer lists are folded. */
const openRows = 40;

type Group = readonly [NodeReport, ...NodeReport[]];

/** Machines that got the very same set are told together. */
function packageGroups(nodes: readonly NodeReport[]): readonly Group[] {
  const groups = new Map<string, [NodeReport, ...NodeReport[]]>();
  for (const node of nodes.filter((one) => one.packages.length > 0 || one.removed.length > 0 || one.keptBack.length > 0)) {
    const key = JSON.stringify([node.packagesAre, node.packages, node.removed, node.keptBack]);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [node]);
    else group.push(node);
  }
  return [...groups.values()];
}

function packagesTable(group: Group): Table {
  const [{ packages, packagesAre, removed, keptBack }] = group;
  const names = group.map(({ node }) => node).join(', ');
  const security = packages.filter((change) => change.security).length;
  return {
    caption: `Packages ${packagesAre} on ${names}`,
    summary: `${names}: ${counted(packages.length, 'package')} ${packagesAre}${security === 0 ? '' : `, ${security} of them security`}`,
    isFolded: packagesAre !== 'installed' || packages.length > openRows,
    columns: [{ title: 'Package' }, { title: 'Version' }, { title: 'From' }],
    rows: [...packages].sort((a, b) => Number(b.security) - Number(a.security) || byName(a.name, b.name)).map(packageRow),
    below: [
      ...(removed.length === 0 ? [] : [`Removed: ${removed.join(', ')}.`]),
      ...(keptBack.length === 0 ? [] : [`Kept back by apt: ${keptBack.join(', ')}.`]),
    ].join(' '),
  };
}

function packageRow({ name, from, to, origin, security }: PackageReport): readonly Cell[] {
  return [
    security ? [name, { text: 'security', as: 'warn' }] : name,
    [{ text: from === undefined ? `new, ${to}` : `${from} → ${to}`, as: 'code' }],
    origin,
  ];
}

function rebootsSection({ nodes }: RunReport): Section {
  const rows = nodes.flatMap(({ node, reboot, kernelBefore, kernelAfter }): readonly (readonly Cell[])[] => {
    if (reboot === undefined) return [];
    const kernel = kernelAfter === undefined ? '–' : `${kernelBefore ?? 'unknown'} → ${kernelAfter}`;
    return [
      [
        node,
        reboot.why,
        [{ text: kernel, as: 'code' }],
        timeOfDay(reboot.atMs),
        reboot.awayMs === undefined ? 'not back' : durationText(reboot.awayMs),
      ],
    ];
  });
  const columns = [
    { title: capital(machineWord(nodes)) },
    { title: 'Why', kind: 'long' },
    { title: 'Kernel' },
    { title: 'At' },
    { title: 'Back after', kind: 'figures' },
  ] as const;
  return {
    id: 'reboots',
    title: 'Reboots',
    tables: ifAny({ caption: 'Reboots and their reasons', columns, rows }),
    empty: 'No reboots.',
  };
}

function guestsSection({ guests, totals }: RunReport): Section {
  const rows = guests.map((guest): readonly Cell[] => [
    guest.title,
    guest.memoryBytes === undefined ? '–' : bytesText(guest.memoryBytes),
    guest.legs.map((leg) => ({ text: legText(leg), as: 'line' })),
    whereText(guest),
    interruptionText(guest) ?? 'no',
  ]);
  const columns = [
    { title: 'Guest' },
    { title: 'Memory', kind: 'figures' },
    { title: 'Moves and restarts' },
    { title: 'Now' },
    { title: 'Interrupted', kind: 'figures' },
  ] as const;
  const summary = `${counted(guests.length, 'guest')} moved or stopped, ${totals.guestsInterrupted === 0 ? 'none' : totals.guestsInterrupted} interrupted`;
  return {
    id: 'guests',
    title: 'Guests',
    tables: ifAny({ caption: 'What happened to each guest', summary, isFolded: rows.length > openRows, columns, rows }),
    empty: 'No guest was moved or stopped.',
  };
}

function findingsSection({ findings, warnings }: RunReport): Section {
  const tones = { blocker: 'bad', unknown: 'bad', warning: 'warn', info: 'soft' } as const;
  const rows = [
    ...alike(bySeverity(findings)).map((group): readonly Cell[] => {
      const [{ severity, what, seen, next }] = group;
      const found = [what, seen].filter((text) => text !== '').join('; ');
      return [group.map(({ subject }) => subject).join(', '), [{ text: severity, as: tones[severity] }], found, next];
    }),
    ...warnings.map(({ subject, what, next }): readonly Cell[] => [subject, [{ text: 'warning', as: 'warn' }], what, next]),
  ];
  const columns = [{ title: 'About' }, { title: 'Severity' }, { title: 'What was found', kind: 'long' }, { title: 'What to do' }] as const;
  return {
    id: 'findings',
    title: 'Findings',
    tables: ifAny({ caption: 'Findings and warnings', isProse: true, columns, rows }),
    empty: 'No findings.',
  };
}

function changesSection({ loans }: RunReport): Section {
  const left = loans.filter(({ returnedAtMs }) => returnedAtMs === undefined).length;
  const rows = loans.map(({ what, takenAtMs, returnedAtMs, detail, byHand }): readonly Cell[] => [
    what,
    timeOfDay(takenAtMs),
    returnedAtMs === undefined
      ? [{ text: 'still in place', as: 'bad' }, '– undo by hand:', { text: byHand ?? '', as: 'code' }]
      : `${timeOfDay(returnedAtMs)}${detail === undefined ? '' : `, ${detail}`}`,
  ]);
  const summary =
    left === 0
      ? `All ${counted(loans.length, 'temporary change')} undone`
      : `${left} of ${counted(loans.length, 'temporary change')} still in place`;
  const columns = [{ title: 'Change' }, { title: 'Made' }, { title: 'Undone' }];
  return {
    id: 'changes',
    title: 'Temporary changes',
    tables: ifAny({ caption: 'When each change was made and undone', summary, isFolded: left === 0 && rows.length > 12, columns, rows }),
    empty: 'No temporary changes.',
  };
}

function timeSection({ shares, lost, beganAtMs, lastAtMs }: RunReport): Section {
  const whole = Math.max(1, lastAtMs - beganAtMs);
  const spent: Table = {
    caption: 'Where the time went',
    columns: [{ title: 'Spent on' }, { title: 'Part', kind: 'figures' }, { title: 'Time', kind: 'figures' }],
    rows: shares.map(({ what, ms }) => [what, partText(ms, whole), durationText(ms)]),
  };
  const losses: Table = {
    caption: 'Time lost, and why',
    summary: 'Time lost',
    columns: [{ title: 'What' }, { title: 'Why', kind: 'long' }, { title: 'Time', kind: 'figures' }],
    rows: lost.map(({ what, why, ms }) => [what, why, durationText(ms)]),
  };
  return { id: 'time', title: 'Time', tables: [spent, ...ifAny(losses)] };
}

/** Every step in its order. */
export function stepsTable({ nodes, shared, phase }: RunReport): Table {
  const spans = [...shared, ...nodes.flatMap((node) => node.spans)].sort((a, b) => a.startedAtMs - b.startedAtMs);
  const took = ({ endedAtMs, leftAtMs, tookMs }: StepSpan) =>
    endedAtMs !== undefined ? durationText(tookMs) : phase === 'running' && leftAtMs === undefined ? 'running' : 'not done';
  return {
    caption: 'Steps',
    columns: [{ title: 'Step' }, { title: 'Began' }, { title: 'Took', kind: 'figures' }, { title: 'Why, and result', kind: 'long' }],
    rows: spans.map((span) => [
      `${span.node} ${stepText(span.kind)}`,
      timeOfDay(span.startedAtMs),
      took(span),
      [
        span.why,
        span.detail ?? '',
        span.foundDone ? 'found already done' : '',
        ...span.retries.map(({ detail }) => `tried again: ${detail}`),
      ]
        .filter((text) => text !== '')
        .join('; '),
    ]),
  };
}
