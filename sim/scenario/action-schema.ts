/** The schema of one entry in a scenario's `do:` list: a trigger and a fault. Each file in `faults/` defines the keys of its own faults. */
import { z } from 'zod';
import { agentFaultSyntax } from '../faults/agent.ts';
import { aptFaultSyntax } from '../faults/apt.ts';
import { backupFaultSyntax } from '../faults/backup.ts';
import { bootFaultSyntax } from '../faults/boots.ts';
import { callFaultSyntax } from '../faults/call.ts';
import type { Fault } from '../faults/fault.ts';
import { alertmanagerFaultSyntax } from '../faults/alertmanager.ts';
import { cephFaultSyntax } from '../faults/ceph.ts';
import { guestFaultSyntax } from '../faults/guest.ts';
import { nodeFaultSyntax } from '../faults/node.ts';
import { operatorFaultSyntax } from '../faults/operator.ts';
import { poolFaultSyntax } from '../faults/pool.ts';
import { regressionFaultSyntax } from '../faults/regression.ts';
import { releaseFaultSyntax } from '../faults/release.ts';
import { silentDamageSyntax } from '../faults/silent-damage.ts';
import type { FaultSyntax } from '../faults/syntax.ts';
import { parseActionTrigger, formatTriggerExamples } from './action-trigger.ts';
import { rejectionFaultSyntax } from '../faults/rejection.ts';

const whenSchema = z.string().transform((text, context) => {
  const trigger = parseActionTrigger(text);
  if (trigger !== undefined) return trigger;
  context.addIssue({ code: 'custom', message: `unknown trigger '${text}'; valid examples: ${formatTriggerExamples()}` });
  return z.NEVER;
});

const timingShape = {
  when: whenSchema,
  only: z
    .string()
    .regex(/^\d+(st|nd|rd|th)$/, 'must be an ordinal number such as 2nd')
    .optional(),
};

type RawAction = z.output<z.ZodObject<typeof timingShape>> & Readonly<Record<string, unknown>>;

/** A parsed entry of `do:`. `fields` keeps all its keys for further validation. */
export interface ParsedScenarioAction extends Pick<RawAction, 'when' | 'only'> {
  readonly fields: Readonly<Record<string, unknown>>;
  readonly fault: Fault;
}

function buildActionSchema({ shape, fault }: FaultSyntax): z.ZodType<ParsedScenarioAction> {
  return z.strictObject({ ...timingShape, ...shape }).transform((line): ParsedScenarioAction => {
    const fields = line as RawAction;
    return { when: fields.when, only: fields.only, fields, fault: fault(fields as never) };
  });
}

const syntaxGroups = [
  agentFaultSyntax,
  nodeFaultSyntax,
  bootFaultSyntax,
  aptFaultSyntax,
  guestFaultSyntax,
  backupFaultSyntax,
  poolFaultSyntax,
  operatorFaultSyntax,
  rejectionFaultSyntax,
  releaseFaultSyntax,
  regressionFaultSyntax,
  silentDamageSyntax,
  callFaultSyntax,
  cephFaultSyntax,
  alertmanagerFaultSyntax,
];

export const scenarioActionSchema = z.union(syntaxGroups.map((group) => z.union(group.map(buildActionSchema))));
