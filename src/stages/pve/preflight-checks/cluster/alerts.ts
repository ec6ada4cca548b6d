/** Checks Alertmanager before a run starts. During the run, the step executor asks it again before each disruption of a node. */
import { getAlertmanagerConfig } from '../../../../config/sections/alertmanager.ts';
import { judgeAlertmanager } from '../../../../gates/alertmanager/alerts.ts';
import type { PreflightCheck } from '../check-context.ts';

export const checkAlertmanager: PreflightCheck = ({ cluster, config, scope, checkedNodes }) => {
  const settings = getAlertmanagerConfig(config);
  if (settings === undefined || cluster.alertmanager === undefined || scope.when !== 'start') return [];
  if (checkedNodes.length > 0) return judgeAlertmanager(settings, cluster.alertmanager) ?? [];
  // Firing alerts only delay the patching of nodes. A run that patches no node still creates silences, so only the connection to
  // Alertmanager is checked.
  return cluster.alertmanager.known ? [] : (judgeAlertmanager({ wait_for: [] }, cluster.alertmanager) ?? []);
};
