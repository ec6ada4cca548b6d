/** What can go wrong with one command on its way, in the words of a scenario (`call-faults.ts` strikes). */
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
  const often = times === undefined || times === 1 ? '' : times > 1000 ? ', always' : `, ${times} times`;
  const title = `${command ?? 'the next call'}${host === undefined ? '' : ` on ${host}`} ${how}${often}`;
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
    (said) => buildCallFault(said, 'fails', { kind: 'fails', as: said.as, when: said['too-late'] === true ? 'after' : 'before' }),
  ),
  defineFaultSyntax(
    {
      call: z.literal('lies'),
      says: z.string(),
      complains: z.string().optional(),
      exit: z.number().int().optional(),
      ...callSelectorShape,
    },
    (said) => buildCallFault(said, 'lies', { kind: 'exits', exitCode: said.exit ?? 0, stdout: said.says, stderr: said.complains ?? '' }),
  ),
  defineFaultSyntax({ call: z.literal('slow'), factor: z.number().min(1), ...callSelectorShape }, (said) =>
    buildCallFault(said, 'is slow', { kind: 'slow', factor: said.factor }),
  ),
  defineFaultSyntax({ call: z.literal('never'), ...callSelectorShape }, (said) => buildCallFault(said, 'never answers', { kind: 'never' })),
  defineFaultSyntax({ call: z.literal('repeats'), ...callSelectorShape }, (said) =>
    buildCallFault(said, 'repeats its last answer', { kind: 'repeats' }),
  ),
];
