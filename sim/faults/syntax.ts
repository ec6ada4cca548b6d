/** Defines the keys with which a scenario's `do:` list requests a fault. Each fault file declares its own syntax. */
import { z } from 'zod';
import type { Fault } from './fault.ts';

export interface FaultSyntax {
  readonly shape: z.ZodRawShape;
  readonly fault: (fields: never) => Fault;
}

export const faultVmidSchema = z.number().int().min(100);

export function defineFaultSyntax<S extends z.ZodRawShape>(shape: S, fault: (fields: z.output<z.ZodObject<S>>) => Fault): FaultSyntax {
  return { shape, fault };
}

/** Defines the syntax for faults whose only argument is their target, such as `node: pve2` with `does: hangs`. */
export function defineSimpleFaults<T>(
  who: 'node' | 'guest',
  name: z.ZodType<T>,
  faults: Readonly<Record<string, (name: T) => Fault>>,
): FaultSyntax {
  const shape = { [who]: name, does: z.enum(Object.keys(faults) as [string, ...string[]]) };
  return defineFaultSyntax(shape, (fields) => {
    const fault = faults[String(fields['does'])];
    if (fault === undefined) throw new Error(`nobody ${String(fields['does'])}`);
    return fault(fields[who] as T);
  });
}
