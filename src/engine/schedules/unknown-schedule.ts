/** Explains that a schedule does not exist, for the command line and the service alike. */
import { findClosestMatch } from '../../config/parsing/did-you-mean.ts';
import { listSchedules } from '../../config/schedules.ts';
import type { Config } from '../../config/schema.ts';
import type { Finding } from '../../model/run/finding.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';

export function explainUnknownSchedule(name: string, config: Config): Pick<Finding, 'headline' | 'evidence' | 'advice'> {
  const names = listSchedules(config).map((schedule) => schedule.name);
  const similar = findClosestMatch(name, names);
  return {
    headline: `there is no schedule ${toSingleLine(name, 100)}`,
    evidence: '',
    advice: similar === undefined ? `give one of: ${names.join(', ')}` : `did you mean ${similar}?`,
  };
}
