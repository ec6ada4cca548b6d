import { createHash } from 'node:crypto';

/** Only a hash of a workload's description is kept, because that of a transient unit is its command line, which may hold a secret. */
export function computeWorkloadFingerprint(description: string): string {
  return createHash('sha256').update(description).digest('hex').slice(0, 4);
}
