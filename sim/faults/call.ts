/** The scenario syntax for faults of a single command. `CallFaultInjector` injects them. */
import { z } from 'zod';
import type { CallFault } from '../runtime/call-faults.ts';
import type { Fault } from './fault.ts';
import { defineFaultSyntax } from './syntax.ts';

const callSelectorShape = { host: z.string().optional(), command: z.string().optional(), times: z.number().int().min(1).optional() };

type CallSelector = z.output<z.ZodObject<typeof callSelectorShape>>;

function buildCallFault({ host, command, times }: CallSelector, how: string, does: CallFault['does']): Fault {
  const where = {
    ...(host === undefined ? {} : { host }),
    ...(command === undefined ? {} : { command }),
    ...(times === undefined ? {} : { times }),
  };
  const repeatText = times === undefined || times === 1 ? '' : times > 1000 ? ', always' : `, ${times} times`;
  const title = `${command ?? 'the next call'}${host === undefined ? '' : ` on ${host}`} ${how}${repeatText}`;
  return { title, inject: ({ calls }) => calls.arm({ title, ...where, does }) };
}

export const callFaultSyntax = [
  defineFaultSyntax(
    {
      call: z.literal('fails'),
      as: z.enum(['unreachable', 'host-key', 'login', 'no-answer']),
      'too-late': z.boolean().optional(),
      ...callSelectorShape,
    },
    (fields) => buildCallFault(fields, 'fails', { kind: 'fails', as: fields.as, when: fields['too-late'] === true ? 'after' : 'before' }),
  ),
  defineFaultSyntax(
    {
      call: z.literal('lies'),
      says: z.string(),
      complains: z.string().optional(),
      exit: z.number().int().optional(),
      ...callSelectorShape,
    },
    (fields) =>
      buildCallFault(fields, 'lies', { kind: 'exits', exitCode: fields.exit ?? 0, stdout: fields.says, stderr: fields.complains ?? '' }),
  ),
  defineFaultSyntax({ call: z.literal('slow'), factor: z.number().min(1), ...callSelectorShape }, (fields) =>
    buildCallFault(fields, 'is slow', { kind: 'slow', factor: fields.factor }),
  ),
  defineFaultSyntax({ call: z.literal('never'), ...callSelectorShape }, (fields) =>
    buildCallFault(fields, 'never answers', { kind: 'never' }),
  ),
  defineFaultSyntax({ call: z.literal('repeats'), ...callSelectorShape }, (fields) =>
    buildCallFault(fields, 'repeats its last answer', { kind: 'repeats' }),
  ),
];
