/** Each property compares two things that must agree, so it needs no expected value. */
import { checkAdviceWorks } from './advice-works/property.ts';
import type { TestCluster } from './clusters.ts';
import { checkEquivalentSettings } from './equivalent-settings/index.ts';
import { checkPauseAdviceWorks } from './pause-advice-works.ts';
import { checkFaithfulCopy } from './faithful-copy/property.ts';
import { checkPlanCoversRun } from './plan-covers-run/property.ts';
import { checkReportMatchesRun } from './report-matches-run.ts';

/** Returns one line for each violation. The seed decides the property's own random choices. */
export type AgreementProperty = (cluster: TestCluster, seed: number) => Promise<readonly string[]>;

export const properties: Readonly<Record<string, AgreementProperty>> = {
  'advice-works': checkAdviceWorks,
  'equivalent-settings': checkEquivalentSettings,
  'pause-advice-works': checkPauseAdviceWorks,
  'faithful-copy': checkFaithfulCopy,
  'plan-covers-run': checkPlanCoversRun,
  'report-matches-run': checkReportMatchesRun,
};
