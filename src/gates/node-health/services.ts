/** Compares a node's essential services and failed units with its baseline. */
import { lrmUnit } from '../../model/cluster/ha-lrm.ts';
import type { NodeReadings } from '../../model/cluster/node-health.ts';
import { isLrmBlocked } from '../../model/run/temporary-change.ts';
import { compareReading, isVerified, warnIf, type Difference, type NodeHealthQuestion } from './comparison.ts';
import { steadyAfterMs } from '../machine-health/crash-loops.ts';

/** These units belong to a job of proxroll or to a guest, whose failures are reported where they happen. */
const jobOrGuestUnit = /^proxroll[-.]|^pve-container(-debug)?@|^\d+\.scope$/;

export function compareServices(question: NodeHealthQuestion, { services }: NodeReadings): readonly Difference[] {
  const { node, moment, baseline, temporaryChanges = [] } = question;
  const expected = baseline.activeServices.filter((unit) => unit !== lrmUnit || !isLrmBlocked(node, temporaryChanges));
  return compareReading('service', services, (states) =>
    expected.flatMap((unit) => {
      const state = states[unit] ?? 'missing';
      // Between runs, a service that has not failed was stopped or disabled on purpose.
      if (moment === 'later-run' ? state !== 'failed' : state === 'active') return [];
      const headline = `${unit} on ${node} is ${state}`;
      // systemd reports a unit that no longer exists as inactive, and manual maintenance may have removed it.
      const isAcceptable = isVerified(question) || (moment === 'undrain' && state === 'inactive');
      return isAcceptable ? { headline, key: { kind: 'unit', names: [`${unit}.service`] } } : { headline };
    }),
  );
}

/** Over days, units such as timers' jobs fail for reasons of their own, so in later runs they hold nothing back. */
export function compareFailedUnits(question: NodeHealthQuestion, { failedUnits }: NodeReadings): readonly Difference[] {
  const { node, moment, baseline } = question;
  const isReportedElsewhere = (unit: string) =>
    isVerified(question) && (jobOrGuestUnit.test(unit) || baseline.activeServices.includes(unit.replace(/\.service$/, '')));
  return compareReading('unit', failedUnits, (failed) =>
    failed
      .filter((unit) => !baseline.failedUnits.includes(unit) && !isReportedElsewhere(unit))
      .map((unit) => ({
        headline: `${unit} on ${node} has failed since ${moment === 'undrain' ? 'the drain' : 'patching began'}`,
        key: { kind: 'unit', names: [unit] },
        ...warnIf(moment === 'later-run'),
      })),
  );
}

/** Retries during a boot end by themselves, and the run waits for that. */
export function compareRestarts({ node, moment, baseline }: NodeHealthQuestion, { restartingUnits }: NodeReadings): readonly Difference[] {
  const known = baseline.restartingUnits;
  if (known === undefined || restartingUnits === undefined) return [];
  return compareReading('unit', restartingUnits, (units) =>
    units
      .filter(({ name, upMs }) => upMs < steadyAfterMs && !known.includes(name) && !baseline.failedUnits.includes(name))
      .map(({ name }) => ({
        headline: `${name} on ${node} keeps crashing`,
        key: { kind: 'unit', names: [name] },
        ...warnIf(moment === 'later-run'),
      })),
  );
}
