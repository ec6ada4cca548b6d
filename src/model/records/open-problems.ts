/** Derives the list of open problems that `status`, the web UI, the metrics and the messages all show. */
import { omitUndefined } from '../omit-undefined.ts';
import { listFaultCauseIds, type DismissalNote } from './dismissal.ts';
import { listUnpassedTurns, problemKinds, type MachineRecord, type ProblemKind } from './machine-record.ts';
import { formatAdviceLine, toAdviceSteps, type AdviceStep } from '../text/advice-steps.ts';
import { pluralize } from '../text/format.ts';
import { formatZonedDateTime } from '../time/time-zone.ts';
import { describeCopy, isSavedState, type GuestCopy } from './guest-copy.ts';
import { listHeldCopies } from '../copies/held-copies.ts';
import type { Fault, TurnBrief, UnfinishedWork, UnverifiedTurn } from './turn-facts.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';
import { formatGuestRollbackCommand } from '../run/guest-rollback.ts';
import { listRollbackCopies, listRollbackSnapshots } from './rollback-snapshots.ts';
import { buildRestoreFault } from './unfinished-rollback.ts';

export interface MachineProblem {
  readonly machine: string;
  readonly vmid?: number;
  /** The name of a guest. */
  readonly name?: string;
  readonly kind: ProblemKind;
  readonly summary: string;
  /** What the last refresh still found wrong with a damaged machine. */
  readonly evidence?: string;
  readonly steps: readonly AdviceStep[];
  /** The steps as one line, for JSON. */
  readonly remedy?: RichText;
  /** True for the possible damage of a failed upgrade, until somebody has inspected the machine. */
  readonly isUnconfirmed?: true;
  /** True if the damage is no more than dpkg's unfinished work. */
  readonly isOnlyHalfInstalled?: true;
  /** True if the machine is excluded from patching, so that it is neither inspected nor reminded of. */
  readonly isUnwatched?: true;
  /** Set if a person has stopped its reminders. */
  readonly dismissal?: DismissalNote;
  /** The full or unhealthy storage that is the cause, as `NODE/STORAGE`. */
  readonly faultyPool?: string;
  readonly sinceMs: number;
  readonly run?: string;
  /** Without these, the problem is worded from its kind and its summary. */
  readonly facts?: ProblemFacts;
}

export interface ProblemFacts extends Partial<TurnBrief> {
  readonly code?: string;
  readonly blocker?: string;
  /** True if it is the problem of a hook. */
  readonly isHook?: true;
  /** What a dismissal has to name to cover the problem. */
  readonly causeIds?: readonly string[];
  /** True if a choice keeps the fix away. Such a problem is listed only while it is dismissed. */
  readonly isChoice?: true;
  /** True if the problem is dismissed, but another cause also keeps fixes from its machine. */
  readonly hasOtherCause?: true;
  /** True if nothing keeps the next run from patching the node that was skipped. */
  readonly isObstacleGone?: true;
  /** Set for damage that no step has reported. */
  readonly state?: 'stopped' | 'autostart-off' | 'failed-later';
  /** The first of the symptoms that the last refresh still found. */
  readonly presentSymptom?: string;
  /** A symptom of the damage that the machine had before the turn that the problem describes. */
  readonly earlierDamage?: string;
  /** True if the machine is not known to work, because of this problem or another. */
  readonly isUnverified?: true;
  /** True if the save of its rollback still exists, and lacks nothing. */
  readonly isSaved?: true;
  /** The copy from before the problem. `snapshot` is its name, unless it is a backup that can only become a new guest. */
  readonly wayBack?: { readonly atMs: number; readonly snapshot?: string };
  readonly missingFix?: MissingFix;
}

/** The oldest exposure that a problem explains. */
export interface MissingFix {
  readonly sinceMs: number;
  readonly isCertain: boolean;
  /** With `problem`, nothing but the problem itself keeps runs from installing the fix. */
  readonly obstacle: 'problem' | 'rejection' | 'other';
  readonly steps: readonly AdviceStep[];
}

const problemLabels: Readonly<Record<ProblemKind, string>> = {
  damage: 'needs repair',
  worse: 'got worse',
  failure: 'update failed',
  doubt: 'may be broken',
  unpatched: 'not patched',
  'possibly-worse': 'may have got worse',
  repository: 'broken repository',
  copy: 'copy not deleted',
  overdue: 'security fix overdue',
  receiver: 'notifications not delivered',
};

/** A dismissal stops the reminders of damage, but no view may call a damaged machine fine. */
export function needsOwner({ kind, isUnwatched, dismissal }: MachineProblem): boolean {
  return isUnwatched !== true && (dismissal === undefined || kind === 'damage' || kind === 'worse');
}

export function worksAfterRollback({ kind, facts }: MachineProblem): boolean {
  return kind === 'failure' && facts?.rollback !== undefined && facts.isUnverified !== true;
}

/**
 * Returns true if later runs deal with the update, because a rollback has repaired the guest or the node's obstacle is gone. The problem then
 * only informs the owner.
 */
export function needsNothing(problem: MachineProblem): boolean {
  const { setback, missingFix, isObstacleGone, application } = problem.facts ?? {};
  if (application?.isVersionKnown === false) return false;
  return (worksAfterRollback(problem) || isObstacleGone === true) && setback === undefined && missingFix === undefined;
}

export function getProblemLabel({ kind, facts }: Pick<MachineProblem, 'kind' | 'facts'>): string {
  return facts?.isTakenBack === true ? 'rolled back on request' : problemLabels[kind];
}

export function formatProblemLabel(problem: MachineProblem): string {
  const { isUnwatched, dismissal, facts } = problem;
  const label = facts?.isChoice === true ? 'lacks security fixes' : getProblemLabel(problem);
  return `${label}${isUnwatched === true ? ', no longer watched' : ''}${dismissal === undefined ? '' : ', dismissed'}`;
}

export function formatDoubtAdvice(target: string): RichText {
  return rich`check that it works; to accept it as it is: ${cmd`proxroll dismiss ${target}`}`;
}

/** The most serious kind comes first, and within a kind the oldest problem. */
export function listOpenProblems(records: readonly MachineRecord[]): readonly MachineProblem[] {
  return records
    .flatMap((record) => problemKinds.flatMap((kind) => toProblem(record, kind, listFaults(record, kind))))
    .sort((a, b) => problemKinds.indexOf(a.kind) - problemKinds.indexOf(b.kind) || a.sinceMs - b.sinceMs);
}

type AnyFault = Fault & Partial<UnverifiedTurn> & Pick<UnfinishedWork, 'obstacle'>;

function listFaults(record: MachineRecord, kind: ProblemKind): readonly AnyFault[] {
  const { unfinished = [], worsening, repositoryFault, outage, ignoredShutdown, copies = [], isGone, guest, unfinishedRollback } = record;
  const listWork = (wanted: string): readonly UnfinishedWork[] => unfinished.filter(({ result }) => result === wanted).reverse();
  if (isGone === true) return [];
  switch (kind) {
    case 'damage':
      return [
        ...(unfinishedRollback?.restore === undefined || guest === undefined ? [] : [buildRestoreFault(unfinishedRollback, guest)]),
        ...(ignoredShutdown?.outage === undefined ? [] : [ignoredShutdown.outage]),
        ...listUnpassedTurns(record).filter(({ verdict }) => verdict !== 'doubtful'),
        ...listWork('damaged'),
        ...(record.autostartOff === undefined ? [] : [record.autostartOff]),
      ];
    case 'doubt':
      return listUnpassedTurns(record).filter(({ verdict }) => verdict === 'doubtful');
    case 'failure':
      return listWork('failed').map((work) => blameRepository(work, record));
    case 'unpatched':
      // The outage explains the skip of a run better than apt's error does.
      return outage === undefined
        ? listWork('skipped')
        : [{ ...listWork('skipped')[0], ...outage, brief: undefined }, ...listWork('skipped')];
    case 'overdue':
    case 'receiver':
      return [];
    case 'repository':
      return repositoryFault === undefined ? [] : [repositoryFault];
    case 'copy':
      return copies.flatMap(({ problem, atMs, problemSinceMs: sinceMs = atMs }) =>
        problem === undefined ? [] : { cause: problem.summary, advice: toAdviceSteps(problem.nextStep), sinceMs },
      );
    default:
      return worsening?.holdsKernel === (kind === 'worse') ? [worsening] : [];
  }
}

/** A failure with the words of its broken repository repeats that problem, so readers get only one of them. */
function blameRepository(work: UnfinishedWork, { repositoryFault }: MachineRecord): UnfinishedWork {
  if (work.isRepositoryFault !== true || repositoryFault === undefined) return work;
  const { cause, advice } = repositoryFault;
  return { ...work, cause, advice, brief: { headline: cause, isUnchanged: true } };
}

/** A machine has one problem of each kind. As a way back, it offers only a copy that stays for as long as the problem does. */
function toProblem(record: MachineRecord, kind: ProblemKind, faults: readonly AnyFault[]): readonly MachineProblem[] {
  const further = kind === 'damage' ? findFurtherDamage(faults) : undefined;
  const first = further ?? faults[0];
  if (first === undefined) return [];
  const others = faults.filter((fault) => fault !== first);
  // Until a refresh has inspected the further damage, the present symptoms are only those of the earlier one.
  const inspected = further !== undefined && further.evidence === undefined ? [] : [first, ...others];
  const present = [...new Set(inspected.flatMap(({ symptoms, evidence }) => symptoms ?? evidence ?? []))];
  const held = listHeldCopies(record).filter(({ name = '' }) => faults.some(({ copies }) => copies?.includes(name)));
  const saved = kind === 'damage' || kind === 'failure' ? record.copies?.filter(isSavedState).at(-1) : undefined;
  const retrieval = saved?.isMissing === true ? [] : (saved?.advice ?? []);
  const steps = [...first.advice, ...held.reverse().flatMap((copy) => listCopyAdvice(copy, record)), ...retrieval];
  const details = omitUndefined({
    vmid: record.guest?.vmid,
    name: record.guest?.name,
    run: first.run || undefined,
    faultyPool: first.faultyPool,
    facts: {
      ...collectFacts(record, first, held),
      ...omitUndefined({ earlierDamage: further && findEarlierSymptom(further, others), presentSymptom: present[0] }),
      causeIds: faults.flatMap((fault) => listFaultCauseIds(kind, fault, record)),
    },
    remedy: formatAdviceLine(steps) || undefined,
    evidence: present.join('; ') || undefined,
    isUnconfirmed: faults.every(({ verdict }) => verdict === 'unknown') || undefined,
    isOnlyHalfInstalled: faults.every(({ isOnlyHalfInstalled }) => isOnlyHalfInstalled === true) || undefined,
    isUnwatched: faults.every(({ isUnwatched }) => isUnwatched === true) || undefined,
  } as const);
  const summary =
    kind === 'copy' && others.length > 0 ? `${first.cause} (and ${pluralize(others.length, 'similar problem')})` : first.cause;
  return [{ machine: record.title, kind, summary, steps, sinceMs: Math.min(...faults.map(({ sinceMs }) => sinceMs)), ...details }];
}

/**
 * Finds the newest turn that has broken something else on a damaged machine. It leads the problem, because the owner knows the rest. An
 * upgrade that fails every night, or a rollback that has not helped, only repeats the first damage.
 */
function findFurtherDamage(faults: readonly AnyFault[]): AnyFault | undefined {
  if (faults[0]?.verdict !== 'broken') return undefined;
  const isFurther = ({ verdict, code, cause, brief }: AnyFault, index: number): boolean =>
    verdict === 'broken' &&
    code !== 'upgrade.failed' &&
    brief?.rollback === undefined &&
    faults.findIndex((one) => one.cause === cause) === index;
  return faults.filter((fault, index) => index > 0 && isFurther(fault, index)).at(-1);
}

function findEarlierSymptom(further: AnyFault, earlier: readonly AnyFault[]): string | undefined {
  const listSymptoms = ({ symptoms, evidence, brief, cause }: AnyFault): readonly string[] =>
    [symptoms ?? evidence ?? brief?.symptoms ?? brief?.evidence ?? cause].flat();
  return earlier.flatMap(listSymptoms).find((symptom) => !listSymptoms(further).includes(symptom));
}

function collectFacts(record: MachineRecord, fault: AnyFault, held: readonly GuestCopy[]): ProblemFacts {
  const own = held.filter(({ name = '', isMissing }) => isMissing !== true && fault.copies?.includes(name));
  const snapshot = listRollbackSnapshots(record)
    .filter((copy) => own.includes(copy))
    .at(-1);
  const saved = record.copies?.find((one) => isSavedState(one) && one.run === fault.run && one.isMissing !== true);
  const copy = snapshot ?? own.find(({ backup }) => backup !== undefined);
  return {
    ...fault.brief,
    ...omitUndefined({
      code: fault.code,
      blocker: fault.blocker,
      isHook: record.isHook,
      isObstacleGone: fault.obstacle?.isGone,
      state: findState(record, fault),
      isUnverified: listUnpassedTurns(record).length > 0 || record.ignoredShutdown?.outage !== undefined || undefined,
      isSaved: (saved !== undefined && (saved.backup?.leftOut.length ?? 0) === 0) || undefined,
      wayBack: copy && { atMs: copy.atMs, ...omitUndefined({ snapshot: findRollbackName(copy, record) }) },
    } as const),
  };
}

/** The turn that has kept a backup has found out whether `proxroll rollback` can restore it, and has advised that command if so. */
function findRollbackName({ name, backup, advice }: GuestCopy, { guest }: MachineRecord): string | undefined {
  if (name === undefined || backup === undefined || advice === undefined) return name;
  const command = String(formatGuestRollbackCommand({ guest: `${guest?.vmid}`, snapshot: name }));
  return advice.some((step) => step.command === command) ? name : undefined;
}

function findState({ ignoredShutdown, autostartOff }: MachineRecord, fault: AnyFault): ProblemFacts['state'] {
  if (fault === ignoredShutdown?.outage) return 'stopped';
  if (fault === autostartOff) return 'autostart-off';
  return fault.isLate && 'failed-later';
}

function listCopyAdvice(copy: GuestCopy, record: MachineRecord): readonly AdviceStep[] {
  if (copy.isMissing === true) return [{ text: `${describeCopy(copy)} is gone or corrupt, and a newer one may hold the damage` }];
  if (copy.advice !== undefined) return copy.advice;
  const text = `${describeCopy(copy)} is from before that`;
  const snapshot = listRollbackCopies(record).find((one) => one === copy)?.name;
  if (snapshot === undefined || record.guest === undefined) return [{ text }];
  const command = formatGuestRollbackCommand({ guest: `${record.guest.vmid}`, snapshot });
  return toAdviceSteps(rich`${text}; to save the guest and roll it back to ${formatZonedDateTime(copy.atMs)}: ${command}`);
}

/** An upgrade that fails and leaves damage opens two problems with the same text. A reader needs only the first. */
export function omitRepeatedProblems(problems: readonly MachineProblem[]): readonly MachineProblem[] {
  return problems.filter((problem) => problem === problems.find((first) => isRepetition(problem, first)));
}

function isRepetition(problem: MachineProblem, first: MachineProblem): boolean {
  if (problem.machine !== first.machine) return false;
  return problem.summary === first.summary || (problem.kind === 'failure' && first.kind === 'damage' && isRecurrence(problem, first));
}

/** A failure that recurs has the same first cause. It is news only if a rollback or a further failure has followed. */
function isRecurrence({ facts: failure = {} }: MachineProblem, { facts: damage = {} }: MachineProblem): boolean {
  if (failure.headline === undefined || damage.headline === undefined) return false;
  const hasSameCause = failure.headline === damage.headline && failure.evidence === damage.evidence;
  const hasOwnRollback = failure.rollback !== undefined && failure.rollback.toMs !== damage.rollback?.toMs;
  return hasSameCause && !hasOwnRollback && (failure.setback === undefined || failure.setback === damage.setback);
}
