/** Validates the stored results of canaries. */
import { z } from 'zod';
import type { CanaryRecord } from '../../../../model/kernels/canary-record.ts';

const nameSchema = z.string().regex(/^[\w.:+~-]{1,200}$/);

export const failedGuestSchema = z.object({
  vmid: z.int(),
  kind: z.enum(['qemu', 'lxc']),
  isUnresponsive: z.literal(true).optional(),
  isLeftDamaged: z.literal(true).optional(),
});

const passedSchema = z.object({
  node: nameSchema,
  ...failedGuestSchema.shape,
  package: nameSchema,
  version: nameSchema,
  returnedInRun: nameSchema.optional(),
  isInstalledByHand: z.literal(true).optional(),
});

const suspectsSchema = z
  .array(z.object({ name: nameSchema, version: nameSchema }))
  .min(1)
  .max(100);

export const canaryRecordSchema: z.ZodType<CanaryRecord> = z.union([
  passedSchema.extend({ failure: z.string().max(2000), suspects: suspectsSchema }),
  passedSchema.extend({ failure: z.never().exactOptional() }),
]);
