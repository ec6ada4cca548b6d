/** Words a machine's problem for somebody who has just woken up. `status`, the web UI and the messages all show this text. */
import { needsNothing, worksAfterRollback, type MachineProblem, type ProblemFacts } from '../../model/records/open-problems.ts';
import { formatGuestRollbackCommand } from '../../model/run/guest-rollback.ts';
import { continuesAction, type AdviceStep } from '../../model/text/advice-steps.ts';
import { isDestructiveCommand } from '../../model/text/destructive-commands.ts';
import { formatList } from '../../model/text/format.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { toInstructions, toSentence } from '../../model/text/sentences.ts';
import { formatPastDate, formatPastPeriod, formatPastTime } from './past-times.ts';
import { getShortName } from '../../model/guests/guest-identities.ts';

/** A machine that `waits` may well work, but only a person can end its problem. With `none`, nobody has to hurry. */
export type Urgency = 'down' | 'waits' | 'none';

/** What is said of one machine, and of several. */
export type Predicates = readonly [singular: string, plural: string];

export interface ProblemText {
  /** A clause that names the machine, without a full stop. */
  readonly headline: string;
  /** What the headline says of the machine. */
  readonly predicates: Predicates;
  /** The details in lower case, for a view that says them of several machines. */
  readonly clauses: readonly string[];
  /** The cause, and any consequence, as sentences. They may quote the machine. */
  readonly details: readonly string[];
  /** The best way forward. A text before a command has no closing punctuation. */
  readonly advice: readonly AdviceStep[];
  readonly urgency: Urgency;
}

const maxEvidenceLength = 160;
const maxEvidenceClauses = 2;
const lastingMs = 3 * 86_400_000;

export function describeProblem(problem: MachineProblem, nowMs: number): ProblemText {
  const [condition, urgency] = judgeCondition(problem, grammar[0]);
  const { kind, isUnwatched, facts = {} } = problem;
  const isSkippedReboot = kind === 'unpatched' && facts.rebootObstacle !== undefined;
  const causes = isSkippedReboot ? listObstacleEvidence(facts) : listCauses(problem);
  const clauses = [
    ...causes,
    facts.earlierDamage && `its earlier damage also remains (${quote(facts.earlierDamage)})`,
    facts.unusedUpdate && `the first suspect is ${facts.unusedUpdate.description}`,
    describeMissingFix(problem, nowMs),
    describeConsequence(problem, nowMs),
    kind === 'damage' && facts.rollbackLimit,
    ...describeFailedRollback(facts),
  ].flatMap((text) => text || []);
  const advice = addRetryAdvice(chooseAdvice(problem, nowMs), problem);
  return {
    headline: `${getShortName(problem)} ${condition}${isUnwatched === true ? ' (no longer watched)' : ''}`,
    predicates: [condition, judgeCondition(problem, grammar[1])[0]],
    clauses,
    details: clauses.map(toSentence),
    advice: toInstructions(isSkippedReboot ? [...advice, ...adviseSkippedReboot(problem)] : advice),
    urgency: isUnwatched === true ? 'none' : urgency,
  };
}

/** The forms of the verbs and the pronoun for one machine, and for several. */
const grammar = [
  { is: 'is', was: 'was', has: 'has', lacks: 'lacks', needs: 'needs', works: 'works', its: 'its' },
  { is: 'are', was: 'were', has: 'have', lacks: 'lack', needs: 'need', works: 'work', its: 'their' },
] as const;
type Grammar = (typeof grammar)[number];

function judgeCondition(problem: MachineProblem, forms: Grammar): readonly [string, Urgency] {
  const { kind, facts = {} } = problem;
  const { is, was, has, needs, its } = forms;
  switch (kind) {
    case 'damage':
      return judgeDamage(problem, forms);
    case 'worse':
      return [`${has} got worse on ${its} new kernel`, 'waits'];
    case 'failure':
      if (facts.isHook === true) return [`${has} failed`, 'waits'];
      if (facts.code === 'certificate.failed') return [`${was} not renewed`, 'none'];
      if (facts.isUnchanged === true) return [`${was} not patched`, 'none'];
      if (facts.code === 'hook.failed' && facts.rollback === undefined) return [`${has} a hook that failed`, 'none'];
      return [describeFailedUpdate(problem, forms), 'none'];
    case 'doubt':
      if (facts.failedRollback !== undefined) return [`${was} not rolled back`, 'none'];
      return [`may be broken after ${its} ${facts.rollback === undefined ? 'update' : 'rollback'}`, 'none'];
    case 'unpatched':
      // "Needs a restart" would invite the very reboot that the obstacle makes unsafe.
      if (facts.rebootObstacle !== undefined) return [`${was} not rebooted, because ${facts.rebootObstacle}`, 'none'];
      return [
        facts.code === 'restart.due' || facts.code === 'restart.withheld' ? `still ${needs} a restart` : `${was} not patched`,
        'none',
      ];
    case 'possibly-worse':
      return [`may have got worse on ${its} new kernel`, 'none'];
    case 'repository':
      return [`${has} a broken package repository`, 'none'];
    case 'overdue':
      return [`${is} overdue for security fixes`, 'none'];
    case 'receiver':
      return [`${is} not getting ${its} notifications`, 'none'];
    case 'copy':
      return [`${has} a snapshot or backup that was not deleted`, 'none'];
  }
}

function describeFailedUpdate(problem: MachineProblem, { was, has, lacks, works }: Grammar): string {
  const { isTakenBack, missingFix, failedRollback, application } = problem.facts ?? {};
  if (failedRollback !== undefined) return `${was} not rolled back`;
  const lack = missingFix?.isCertain === true ? `, but ${lacks} security fixes` : '';
  if (isTakenBack === true) return `${was} rolled back on request${lack}`;
  if (worksAfterRollback(problem)) return `${was} rolled back and ${works}${lack}`;
  return application === undefined ? 'could not be updated' : `${has} an application that could not be updated`;
}

function judgeDamage(problem: MachineProblem, { is, has, needs, its }: Grammar): readonly [string, Urgency] {
  const { facts = {}, isUnconfirmed, isOnlyHalfInstalled } = problem;
  if (facts.state === 'stopped') return [`${is} down`, 'down'];
  if (facts.state === 'autostart-off') return ['will not start at boot', 'waits'];
  if (isOnlyHalfInstalled === true) return [`${has} half-installed packages`, 'waits'];
  if (facts.failedRollback !== undefined)
    return isDown(problem)
      ? [`${is} down after ${its} failed rollback`, 'down']
      : [`may need repair after ${its} failed rollback`, 'waits'];
  if (isDown(problem))
    return [facts.rollback === undefined ? `${is} down after ${its} update` : `${is} still down after ${its} rollback`, 'down'];
  if (facts.code === 'host.silent') return [`stopped answering during ${its} update`, 'down'];
  return [isUnconfirmed === true ? `may need repair after ${its} update` : `${needs} repair`, 'waits'];
}

/** A node that fails its verification usually still runs its guests. */
function isDown({ kind, vmid, isOnlyHalfInstalled, facts: { code, state, wasFoundDown, failedRollback } = {} }: MachineProblem): boolean {
  if (kind !== 'damage' || isOnlyHalfInstalled === true || failedRollback === 'started') return false;
  return (
    code === 'reboot.deadline' || (vmid !== undefined && (code === 'rejoin.deadline' || wasFoundDown === true || state === 'failed-later'))
  );
}

/** An updater's own words come first, and what the verification has found follows. */
function listCauses(problem: MachineProblem): readonly string[] {
  const { application, code } = problem.facts ?? {};
  if (application === undefined) return [describeCause(problem)];
  const { name, reason } = application;
  const update = reason === undefined ? `it got a new version of ${name}` : `the update of ${name} failed (${quote(reason)})`;
  return code === 'rejoin.deadline' ? [update, describeCause(problem)] : [update];
}

/** A record may have only the summary. */
function describeCause(problem: MachineProblem): string {
  const {
    summary,
    vmid,
    faultyPool,
    evidence: present,
    facts: { code, headline = summary, evidence, symptoms, presentSymptom, failedRollback, takenBackSet, missingFix } = {},
  } = problem;
  // Our headline already says that the guest lacks security fixes.
  if (takenBackSet !== undefined && missingFix?.isCertain === true) return `the rollback removed ${takenBackSet}`;
  // The headline of a guest's failed verification says no more than ours, and is no longer true after a rollback.
  if (code !== 'rejoin.deadline' || vmid === undefined || evidence === undefined || failedRollback !== undefined)
    return evidence === undefined ? headline : `${headline} (${quote(evidence)})`;
  if (faultyPool !== undefined) return headline;
  // The later symptoms of a verification mostly follow from the first. `proxroll updates VMID` lists them all.
  const first = symptoms?.[0] ?? evidence;
  return problem.kind === 'failure'
    ? `its update had broken it (${quote(first)})`
    : `the last check found that ${quote(presentSymptom ?? present ?? first)}`;
}

function listObstacleEvidence({ evidence = '', symptoms = [evidence] }: ProblemFacts): readonly string[] {
  return symptoms.slice(0, maxEvidenceClauses).map(shorten);
}

/** Within a sentence, the clauses of the evidence become a list. */
function quote(evidence: string): string {
  return shorten(evidence.replaceAll('; ', ', '));
}

function shorten(evidence: string): string {
  return toSingleLine(evidence, maxEvidenceLength).replace(/,? \S{0,30}\u2026$/, '…');
}

function describeMissingFix({ facts: { missingFix } = {} }: MachineProblem, nowMs: number): string | undefined {
  if (missingFix === undefined) return undefined;
  return `a security fix ${missingFix.isCertain ? 'has' : 'may have'} been missing since ${formatPastDate(missingFix.sinceMs, nowMs)}`;
}

function describeConsequence({ kind, evidence, isUnconfirmed, facts = {} }: MachineProblem, nowMs: number): string | undefined {
  const { code, rollback, isSaved, setback } = facts;
  if (rollback !== undefined)
    return `its changes ${formatPastPeriod(rollback.fromMs, rollback.toMs, nowMs)} were ${isSaved === true ? 'rolled back too' : 'lost'}`;
  if (isUnconfirmed === true && facts.application !== undefined && facts.wasFoundDown === true)
    return setback ?? 'its service was not started again, because the update may have converted its data';
  if (isUnconfirmed === true) return setback ?? 'it has not been checked since, so see whether it works';
  if (setback === undefined && facts.wasVerified === true && facts.isUnverified !== true) return 'it passed its verification afterwards';
  const isInCause = (code === 'rejoin.deadline' && facts.failedRollback === undefined) || facts.state === 'failed-later';
  const isNews = kind === 'damage' && evidence !== undefined && !isInCause;
  return setback ?? (isNews ? `the last check found that ${quote(evidence)}` : undefined);
}

/** Says how a rollback that a person has asked for has left the guest, as far as that is known. */
export function describeFailedRollback({ failedRollback, isSaved }: ProblemFacts): readonly string[] {
  if (failedRollback === undefined) return [];
  const starts = {
    'started-unchanged': ['it was started again with its present data'],
    started: ['it was started again, but its disks may be partly rolled back'],
    unknown: [],
  };
  return [...starts[failedRollback], ...(isSaved === true ? ['its state from before the attempt is saved'] : [])];
}

export function formatDetailsCommand({ machine, vmid }: MachineProblem): string {
  return `proxroll updates ${vmid ?? posixQuote(machine)}`;
}

function chooseAdvice(problem: MachineProblem, nowMs: number): readonly AdviceStep[] {
  const { vmid, kind, steps, facts = {} } = problem;
  const showAll = formatDetailsCommand(problem);
  if (worksAfterRollback(problem) && facts.setback === undefined) {
    const retrieval =
      facts.isSaved === true
        ? [{ text: 'a copy of those changes is kept until you delete it. To recover it, run', command: `proxroll saves ${vmid}` }]
        : [];
    const details = retrieval.length > 0 ? retrieval : [{ text: 'for the details, run', command: showAll }];
    if (facts.application !== undefined) {
      const wait = facts.application.isVersionKnown ? 'later runs wait for its next version' : 'later runs skip that application';
      return [{ text: `${wait}, and still install packages. To try again now, run`, command: `proxroll run ${vmid}` }, ...retrieval];
    }
    if (!isSearchingForBadPackage(facts))
      return facts.missingFix === undefined ? [{ text: describeLeftOutUpdate(facts) }, ...details] : retrieval;
    const reassurance =
      facts.rollback?.hasSecurityFix === true
        ? 'that also removed security fixes, so you get a weekly reminder while one is missing'
        : 'it needs nothing from you';
    const text = `${needsNothing(problem) ? `${reassurance}. Later` : 'later'} runs search for the bad package, which may take more rollbacks. To see the suspects, and name it if you know it, run`;
    return [{ text, command: `proxroll reject --machine ${vmid}` }, ...retrieval];
  }
  if (facts.wayBack !== undefined && isWayBackBest(problem)) return [adviseWayBack(`${vmid}`, facts.wayBack, nowMs)];
  // A skip has no copies, so a step without a command is the repair that follows a diagnosis.
  const isRepair = ({ command }: AdviceStep): boolean => kind === 'unpatched' && command === undefined;
  const end = steps.findIndex((step, index) => index > 0 && !continuesAction(step) && !isRepair(step));
  const first = end === -1 ? steps : steps.slice(0, end);
  // A command that discards data is shown only together with its alternatives.
  if (kind !== 'copy' && first.some(({ command = '' }) => isDestructiveCommand(command)))
    return [{ text: 'to see what to do, run', command: showAll }];
  const dismiss = `proxroll dismiss ${vmid}`;
  const acceptance = { text: 'to accept it as it is, run', command: dismiss };
  if (kind === 'doubt' && facts.failedRollback !== undefined) return [...first, acceptance];
  if (kind !== 'doubt' || facts.wayBack === undefined || !mayGoingBackHelp(problem)) return first;
  const wayBack = adviseWayBack(`${vmid}`, facts.wayBack, nowMs);
  const others = first.map((step) => (step.command === dismiss ? acceptance : step));
  return [{ ...wayBack, text: `check that it works. If it does not, ${wayBack.text}` }, ...others];
}

function isSearchingForBadPackage({ rollback }: ProblemFacts): boolean {
  return (rollback?.updateCount ?? 0) > 1;
}

/** A guest that its owner has stopped comes back by itself only if it had ignored proxroll's shutdown. */
function adviseSkippedReboot({ machine, facts: { stuckVmids = [] } = {} }: MachineProblem): readonly AdviceStep[] {
  const note = { text: 'the run left the node running, but some of its updates need that reboot' };
  if (stuckVmids.length === 0) return [note];
  const [noun, runs] = stuckVmids.length === 1 ? ['guest', 'it runs'] : ['guests', 'they run'];
  const text = `to reboot now, stop ${noun} ${formatList(stuckVmids.map(String))} yourself, run this, and check afterwards that ${runs} again`;
  return [{ text, command: `proxroll run --reboot-only ${posixQuote(machine)} --now` }, note];
}

/** A run's result is written before the refresh that finds the missing fix. */
function describeLeftOutUpdate({ rollback }: ProblemFacts): string {
  return rollback?.hasSecurityFix === true
    ? 'that update is a security fix, which later runs skip for now. You need not act, but you get a weekly reminder until they have installed it or a newer version'
    : 'later runs skip that update for now, so it needs nothing from you';
}

/** Says what becomes of a missing fix. A machine that is damaged needs its repair first. */
function addRetryAdvice(advice: readonly AdviceStep[], problem: MachineProblem): readonly AdviceStep[] {
  const { machine, vmid, kind, facts: { missingFix, isTakenBack } = {} } = problem;
  if (missingFix === undefined || kind === 'damage' || kind === 'worse') return advice;
  const target = vmid ?? posixQuote(machine);
  switch (missingFix.obstacle) {
    case 'rejection': {
      const next = 'runs will try the next version';
      if (isTakenBack === true) return [...advice, { text: advice.length === 0 ? next : `otherwise, ${next}` }];
      const isNew = ({ command }: AdviceStep): boolean => command === undefined || advice.every((step) => step.command !== command);
      if (!worksAfterRollback(problem)) return [...advice, ...missingFix.steps.filter(isNew)];
      const text = isSearchingForBadPackage(problem.facts ?? {})
        ? 'if you have fixed the cause, let runs try all of those updates again'
        : `${next} by themselves. If you have fixed the cause, let them try this one again`;
      return [...advice, { text, command: `proxroll reject --lift --machine ${target}` }];
    }
    case 'problem':
      if (advice.some(({ command = '' }) => command.startsWith('proxroll run'))) return advice;
      if (advice.length > 0) return [...advice, { text: 'scheduled runs keep trying' }];
      return [{ text: 'scheduled runs keep trying. To try now, run', command: `proxroll run ${target}` }];
    case 'other':
      return advice.length > 0 ? advice : missingFix.steps;
  }
}

function isWayBackBest(problem: MachineProblem): boolean {
  return (isDown(problem) || hasNoRepair(problem) || problem.facts?.unusedUpdate !== undefined) && mayGoingBackHelp(problem);
}

/** Going back helps only against the update's own damage, and only if it has not just been tried. */
function mayGoingBackHelp({
  faultyPool,
  facts: { rollback, failedRollback, setback, isUpdateCleared, unusedUpdate } = {},
}: MachineProblem): boolean {
  if (unusedUpdate?.hasCopy === true) return true;
  return [faultyPool, rollback, failedRollback, setback, isUpdateCleared].every((obstacle) => obstacle === undefined);
}

/** Returns true if a refresh has confirmed the damage of a failed update, and no command is known that repairs it. */
function hasNoRepair({ kind, evidence, steps, facts }: MachineProblem): boolean {
  const command = steps[0]?.command;
  // Another run only repeats the update that has done the damage.
  const isRepair = command !== undefined && !command.startsWith('proxroll run');
  return kind === 'damage' && evidence !== undefined && facts?.code === 'upgrade.failed' && !isRepair;
}

/** A guest with one broken service still does its other work, so going back costs more with each day. */
function adviseWayBack(guest: string, { snapshot, atMs }: NonNullable<ProblemFacts['wayBack']>, nowMs: number): AdviceStep {
  const time = formatPastTime(atMs, nowMs);
  const isOld = nowMs - atMs >= lastingMs;
  if (snapshot === undefined)
    return {
      text: isOld
        ? `try to repair it first, because its backup from ${time} lacks everything written since. To see all errors and the commands that restore it, run`
        : `for the commands that restore its backup from ${time}, run`,
      command: `proxroll updates ${guest}`,
    };
  return {
    text: `${isOld ? 'try to repair it first. Otherwise, ' : ''}to undo the update and everything else since ${time}, run`,
    // Without the copy's name, the command would be refused after the next update, or take that one back.
    command: String(formatGuestRollbackCommand({ guest, snapshot })),
  };
}
