/** Converts a machine record of release 0.7.0, which stored the problems themselves and marked the copies that they held. */
import { z } from 'zod';
import { guestCopySchema } from '../../model/records/guest-copy.ts';
import { isWorsening, machineRecordSchema, problemKinds, type MachineRecord } from '../../model/records/machine-record.ts';
import { toAdviceSteps } from '../../model/text/advice-steps.ts';
import { markOldAdvice } from '../advice/old-advice.ts';

const optionalText = z.string().optional();
const repairedRun = z.object({ run: z.string(), title: z.string(), removedByRun: z.array(z.string()).optional() });
const problemSchema = z.object({
  kind: z.enum(problemKinds),
  summary: z.string(),
  remedy: z.string().default(''),
  copyNotes: z.array(z.object({ copy: z.string(), text: z.string() })).default([]),
  sinceMs: z.number(),
  run: z.string().default(''),
  schedule: optionalText,
  isOfCommand: z.boolean().default(false),
  repair: z.object({ runs: z.array(repairedRun), isConfirmed: z.boolean(), evidence: optionalText }).optional(),
});
const markedCopySchema = guestCopySchema.extend({ heldFor: optionalText, precedes: optionalText });

export const oldRecordSchema = machineRecordSchema
  .extend({ problems: z.array(problemSchema), copies: z.array(markedCopySchema).default([]) })
  .transform(({ problems, copies: marked, ...rest }) => {
    const notes = problems.flatMap(({ copyNotes }) => copyNotes);
    const omitNotes = (whole: string): string => notes.reduce((kept, { text }) => kept.replace(`; ${text}`, ''), whole);
    const copies = marked.map(({ heldFor: _heldFor, precedes: _precedes, ...copy }) => {
      const advice = [...new Set(notes.flatMap((note) => (note.copy === copy.name ? note.text : [])))]
        .map(markOldAdvice)
        .flatMap(toAdviceSteps);
      return { ...copy, ...(advice.length === 0 ? {} : { advice }), problemSinceMs: problems.find(({ kind }) => kind === 'copy')?.sinceMs };
    });
    const base = { ...rest, copies, copyBeforeRestart: marked.find(({ heldFor }) => heldFor === 'restart')?.name };
    return problems.reduce<MachineRecord>((record, { kind, summary, remedy, sinceMs, run, schedule, isOfCommand, repair }) => {
      const fault = { cause: omitNotes(summary), advice: toAdviceSteps(markOldAdvice(omitNotes(remedy))), sinceMs };
      const held = marked.filter(({ heldFor, precedes }) => heldFor === 'failure' || precedes === 'failure' || precedes === kind);
      const turn = { ...fault, run, copies: kind === 'unpatched' ? [] : held.flatMap(({ name }) => name ?? []) };
      if (kind === 'copy') return record;
      if (kind === 'repository') return { ...record, repositoryFault: fault };
      if (isWorsening(kind)) return { ...record, worsening: { ...fault, holdsKernel: kind === 'worse' } };
      const { unverified = [], unfinished = [] } = record;
      const verdict = kind === 'doubt' ? 'doubtful' : repair?.isConfirmed === true ? 'broken' : 'unknown';
      const turns = repair?.runs.map((one) => ({ ...turn, ...one, verdict, evidence: repair.evidence }) as const);
      if (turns !== undefined) return { ...record, unverified: [...unverified, ...turns] };
      const result = kind === 'damage' ? 'damaged' : kind === 'failure' ? 'failed' : 'skipped';
      return { ...record, unfinished: [...unfinished, { ...turn, schedule, result, work: isOfCommand ? 'command' : 'packages' }] };
    }, base);
  });
