/**
 * Releases 0.7.0 and 0.8.0 took the advice of a turn from text that could quote the machine, and stored no code with it. If the cause has a
 * quotation, that advice may be the rest of it, so it becomes part of the cause again.
 */
import type { MachineRecord } from '../model/records/machine-record.ts';
import { formatDoubtAdvice } from '../model/records/open-problems.ts';
import type { Fault, UnverifiedTurn } from '../model/records/turn-facts.ts';
import { formatAdviceLine, toAdviceSteps } from '../model/text/advice-steps.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { cmd, rich } from '../model/text/rich-text.ts';

/** A quotation follows a colon, or a parenthesis other than that of a guest's title. */
const quotationPattern = /: |(?<!\b(?:vm|ct) \d+) \(/;

export function distrustOldAdvice(record: MachineRecord): MachineRecord {
  const distrust = <T extends Fault & Partial<UnverifiedTurn>>(fault: T): T => {
    const { code, cause, advice, verdict, isLate, isLost } = fault;
    if ((code ?? isLate ?? isLost) !== undefined || !quotationPattern.test(cause)) return fault;
    const generic =
      verdict === 'doubtful' ? formatDoubtAdvice(`${record.guest?.vmid ?? record.title}`) : rich`fix that, then: ${cmd`proxroll run`}`;
    const old = String(formatAdviceLine(advice));
    return old === '' || old === String(generic)
      ? fault
      : { ...fault, code: 'remark', cause: `${cause}; ${old}`, advice: toAdviceSteps(generic) };
  };
  return {
    ...record,
    ...omitUndefined({
      unverified: record.unverified?.map(distrust),
      unfinished: record.unfinished?.map(distrust),
      repositoryFault: record.repositoryFault && distrustRepositoryName(record.repositoryFault),
    }),
  };
}

/** The advice for a renamed repository quotes apt, and has only one command of its own. */
function distrustRepositoryName(fault: Fault): Fault {
  const text = String(formatAdviceLine(fault.advice));
  const isOwn = fault.advice.every(({ command }) => command === 'apt-get update --allow-releaseinfo-change');
  return isOwn || !text.startsWith('if you still trust') ? fault : { ...fault, advice: [{ text }] };
}
