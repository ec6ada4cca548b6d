/** Validates the stored results of canaries, and translates those of release 0.5.0. */
import { z } from 'zod';
import type { CanaryRecord } from '../../../../model/kernels/canary-record.ts';
import { wasOldCanaryNeverTried } from '../../../../compat/health-texts.ts';

const nameSchema = z.string().regex(/^[\w.:+~-]{1,200}$/);

export const failedGuestSchema = z.object({
  vmid: z.int(),
  kind: z.enum(['qemu', 'lxc']),
  isUnresponsive: z.literal(true).optional(),
  isLeftDamaged: z.literal(true).optional(),
});

const storedRecordSchema = z.object({
  node: nameSchema,
  ...failedGuestSchema.shape,
  package: nameSchema,
  version: nameSchema,
  failure: z.string().max(2000).optional(),
  returnedInRun: nameSchema.optional(),
  isInstalledByHand: z.literal(true).optional(),
  suspects: z
    .array(z.object({ name: nameSchema, version: nameSchema }))
    .min(1)
    .max(100)
    .optional(),
});

type StoredRecord = z.output<typeof storedRecordSchema>;

export function createCanaryRecordsSchema(maxRecords: number): z.ZodType<readonly CanaryRecord[], readonly StoredRecord[]> {
  return z.array(storedRecordSchema).max(maxRecords).transform(translateRecords);
}

/** Release 0.5.0 stored no suspects, but gave the same text to all records of one restart. */
function translateRecords(stored: readonly StoredRecord[]): readonly CanaryRecord[] {
  return stored.flatMap(({ failure, suspects, ...record }): readonly CanaryRecord[] => {
    if (failure === undefined) return [record];
    if (suspects !== undefined) return [{ ...record, failure, suspects }];
    if (wasOldCanaryNeverTried(failure)) return [];
    const together = stored.filter(
      (other) =>
        other.suspects === undefined &&
        other.node === record.node &&
        other.vmid === record.vmid &&
        other.failure === failure &&
        (other.package !== record.package || other.version === record.version),
    );
    return [{ ...record, failure, suspects: together.map((other) => ({ name: other.package, version: other.version })) }];
  });
}
