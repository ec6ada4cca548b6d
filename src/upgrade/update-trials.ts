/** Converts the results of new kernels and canaries, which releases up to 0.6.0 stored as sentences. */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { parseJsonText } from '../engine/state-files/json-file.ts';
import { isKernelFault } from '../model/kernels/kernel-faults.ts';

const failureSchema = z.looseObject({ cause: z.string(), detail: z.string() });
const canarySchema = z.looseObject({ node: z.string(), package: z.string(), version: z.string(), failure: z.string().optional() });
const fileSchema = z.object({ kernels: z.array(z.looseObject({ failure: failureSchema.optional() })), canaries: z.array(canarySchema) });

export function convertUpdateTrials(text: string): object | undefined {
  const file = text.includes('"failure":') ? parseJsonText(text, fileSchema) : undefined;
  if (file === undefined) return undefined;
  const converted = {
    kernels: file.kernels.map((record) =>
      record.failure === undefined ? record : { ...record, failure: dropHarmlessErrors(record.failure) },
    ),
    canaries: addSuspects(file.canaries),
  };
  return isDeepStrictEqual(converted, file) ? undefined : converted;
}

/** Those releases stored any new error as a failure, in a sentence with the first three. One with more errors stays a failure. */
function dropHarmlessErrors(failure: z.infer<typeof failureSchema>): z.infer<typeof failureSchema> | undefined {
  const quoted = failure.cause === 'errors' ? /^new kernel errors on \S+: (.*)/.exec(failure.detail)?.[1] : undefined;
  if (quoted === undefined || quoted.split(' / ').some(isKernelFault) || / and \d+ more/.test(quoted)) return failure;
  const otherDamage = /; (?:earlier: )?(.*)/.exec(quoted)?.[1];
  return otherDamage === undefined ? undefined : { cause: 'unhealthy', detail: otherDamage };
}

/** Release 0.5.0 stored no suspects, but gave the same text to all records of one restart. */
function addSuspects(stored: readonly z.infer<typeof canarySchema>[]): readonly object[] {
  return stored.flatMap((record): readonly object[] => {
    const { failure } = record;
    if (failure === undefined || record['suspects'] !== undefined) return [record];
    // It also stored a failure if the canary had never been restarted.
    if (/^the canary (?:vm|ct) \d+(?: \(\S+\))? (?:could not be restarted|is not running|cannot be tried) on /.test(failure)) return [];
    const together = stored.filter(
      (other) =>
        other['suspects'] === undefined &&
        other.node === record.node &&
        other['vmid'] === record['vmid'] &&
        other.failure === failure &&
        (other.package !== record.package || other.version === record.version),
    );
    return [{ ...record, suspects: together.map((other) => ({ name: other.package, version: other.version })) }];
  });
}
