/** The words by which a scenario's `do:` asks for a fault. They stand beside the fault itself, in its file. */
import { z } from 'zod';
import type { Fault } from './fault.ts';

export interface FaultSyntax {
  readonly shape: z.ZodRawShape;
  readonly fault: (said: never) => Fault;
}

export const faultVmidSchema = z.number().int().min(100);

export function defineFaultSyntax<S extends z.ZodRawShape>(shape: S, fault: (said: z.output<z.ZodObject<S>>) => Fault): FaultSyntax {
  return { shape, fault };
}

/** Faults that need to know nothing but whom they strike: `node: pve2` and `does: hangs`. */
export function defineSimpleFaults<T>(
  who: 'node' | 'guest',
  name: z.ZodType<T>,
  faults: Readonly<Record<string, (name: T) => Fault>>,
): FaultSyntax {
  const shape = { [who]: name, does: z.enum(Object.keys(faults) as [string, ...string[]]) };
  return defineFaultSyntax(shape, (said) => {
    const fault = faults[String(said['does'])];
    if (fault === undefined) throw new Error(`nobody ${String(said['does'])}`);
    return fault(said[who] as T);
  });
}
