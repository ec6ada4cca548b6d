/** A line of a scenario's `do:`: when something goes wrong, and what. The words of each fault stand in its file below `faults/`. */
import { z } from 'zod';
import { agentFaultSyntax } from '../faults/agent.ts';
import { aptFaultSyntax } from '../faults/apt.ts';
import { callFaultSyntax } from '../faults/call.ts';
import type { Fault } from '../faults/fault.ts';
import { guestFaultSyntax } from '../faults/guest.ts';
import { nodeFaultSyntax } from '../faults/node.ts';
import { operatorFaultSyntax } from '../faults/operator.ts';
import type { FaultSyntax } from '../faults/syntax.ts';
import { parseActionTrigger, formatTriggerExamples } from './action-trigger.ts';

const whenSchema = z.string().transform((text, context) => {
  const trigger = parseActionTrigger(text);
  if (trigger !== undefined) return trigger;
  context.addIssue({ code: 'custom', message: `'${text}' is nothing that happens; say it as in: ${formatTriggerExamples()}` });
  return z.NEVER;
});

const timingShape = {
  when: whenSchema,
  only: z
    .string()
    .regex(/^\d+(st|nd|rd|th)$/, 'must be a count such as 2nd')
    .optional(),
};

type RawAction = z.output<z.ZodObject<typeof timingShape>> & Readonly<Record<string, unknown>>;

/** `said`: the line as it was written, for what else is to be known of it. */
export interface ParsedScenarioAction extends Pick<RawAction, 'when' | 'only'> {
  readonly said: Readonly<Record<string, unknown>>;
  readonly fault: Fault;
}

function buildActionSchema({ shape, fault }: FaultSyntax): z.ZodType<ParsedScenarioAction> {
  return z.strictObject({ ...timingShape, ...shape }).transform((line): ParsedScenarioAction => {
    const said = line as RawAction;
    return { when: said.when, only: said.only, said, fault: fault(said as never) };
  });
}

const syntaxGroups = [agentFaultSyntax, nodeFaultSyntax, aptFaultSyntax, guestFaultSyntax, operatorFaultSyntax, callFaultSyntax];

export const scenarioActionSchema = z.union(syntaxGroups.map((group) => z.union(group.map(buildActionSchema))));
