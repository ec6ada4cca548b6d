import type { Finding } from '../../../model/run/finding.ts';
import type { RichText } from '../../../model/text/rich-text.ts';

/** Says why a rollback is not possible, and what to do instead. */
export interface RollbackRefusal extends Pick<Finding, 'headline' | 'evidence' | 'advice'> {
  readonly kind: 'refused';
}

export function refuse(headline: string, evidence: string, advice: RichText): RollbackRefusal {
  return { kind: 'refused', headline, evidence, advice };
}
