/**
 * Releases 0.7.0 and 0.8.0 took the advice of a turn from text that could quote the machine, and stored no code with it. If the cause has a
 * quotation, that advice may be the rest of it, so it becomes part of the cause again unless its commands are harmless.
 */
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { formatDoubtAdvice } from '../../model/records/open-problems.ts';
import type { Fault, UnverifiedTurn } from '../../model/records/turn-facts.ts';
import { formatAdviceLine, toAdviceSteps } from '../../model/text/advice-steps.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { removeSaveDates } from './dated-saves.ts';

/** A quotation follows a colon, or a parenthesis other than that of a guest's title. */
const quotationPattern = /: |(?<!\b(?:vm|ct) \d+) \(/;

/** These only read, or finish work that is already due, so a machine gains nothing by imitating them. */
const harmlessCommands: readonly RegExp[] = [
  /^journalctl (-b( -1)?( -e)?|-k( -p warning)?|-u \w[\w@.-]*)$/,
  /^(dpkg --configure -a|apt-get -f install|apt-get clean)$/,
  /^proxroll (check|status|updates --refresh|run|plan( --schedule \w[\w-]*)?)$/,
];

export function distrustOldAdvice(record: MachineRecord): MachineRecord {
  const target = `${record.guest?.vmid ?? record.title}`;
  const distrust = <T extends Fault & Partial<UnverifiedTurn>>(fault: T): T => {
    const { code, cause, advice, verdict, isLate, isLost } = fault;
    if ((code ?? isLate ?? isLost) !== undefined || !quotationPattern.test(cause) || hasHarmlessAdvice(fault, target)) return fault;
    const generic = formatGenericAdvice(verdict, target);
    const old = String(formatAdviceLine(advice));
    return old === '' || old === String(generic)
      ? fault
      : { ...fault, code: 'remark', cause: `${cause}; ${old}`, advice: toAdviceSteps(generic) };
  };
  const [turns, unfinished] = [record.unverified?.map(distrust), record.unfinished?.map(distrust)];
  const oldTurns = turns?.filter(({ brief }) => brief === undefined);
  const failures = unfinished?.filter(({ result }) => result === 'failed');
  return {
    ...removeSaveDates(record),
    ...omitUndefined({
      unverified: turns?.map((turn) => (turn.brief === undefined ? alignRecurrence(turn, failures) : turn)),
      unfinished: unfinished?.map((work) => (work.result === 'failed' ? alignRecurrence(work, oldTurns) : work)),
      repositoryFault: record.repositoryFault && distrustRepositoryName(record.repositoryFault),
    }),
  };
}

/**
 * Those releases stored the causes of a turn as one text. If its failure recurs, one of the two texts may end with further notes. Both get
 * the longer one, so that they are shown as one problem.
 */
function alignRecurrence<T extends Fault>(fault: T, others: readonly Fault[] = []): T {
  return { ...fault, cause: others.find(({ cause }) => cause.startsWith(`${fault.cause}; `))?.cause ?? fault.cause };
}

function hasHarmlessAdvice({ cause, advice }: Fault, target: string): boolean {
  const isQuotationOpen = cause.split('(').length > cause.split(')').length;
  const isHarmless = (command: string): boolean =>
    command === `proxroll run ${target}` || harmlessCommands.some((pattern) => pattern.test(command));
  return !isQuotationOpen && advice.flatMap(({ command }) => command ?? []).every(isHarmless);
}

/** A later run does unfinished work, which has no verdict, but repairs no damage. */
function formatGenericAdvice(verdict: UnverifiedTurn['verdict'] | undefined, target: string): RichText {
  if (verdict === undefined) return rich`fix that, then: ${cmd`proxroll run`}`;
  return verdict === 'doubtful' ? formatDoubtAdvice(target) : 'find the cause, and repair the machine';
}

/** The advice for a renamed repository quotes apt, and has only one command of its own. */
function distrustRepositoryName(fault: Fault): Fault {
  const text = String(formatAdviceLine(fault.advice));
  const isOwn = fault.advice.every(({ command }) => command === 'apt-get update --allow-releaseinfo-change');
  return isOwn || !text.startsWith('if you still trust') ? fault : { ...fault, advice: [{ text }] };
}
