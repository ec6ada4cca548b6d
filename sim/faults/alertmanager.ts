/** Faults that affect Alertmanager: outages, and alerts that have nothing to do with the run. */
import { z } from 'zod';
import { formatDuration } from '../../src/model/text/format.ts';
import { timeSpanSchema } from '../scenario/yaml/parse-yaml.ts';
import type { SimAlertmanager } from '../services/alertmanager.ts';
import type { Fault } from './fault.ts';
import { defineFaultSyntax } from './syntax.ts';

function createTemporaryFault(title: string, forMs: number, setActive: (alertmanager: SimAlertmanager, isActive: boolean) => void): Fault {
  return {
    title: `${title} for ${formatDuration(forMs)}`,
    inject: ({ world: { alertmanager, timers } }) => {
      if (alertmanager === undefined) throw new Error('this world has no Alertmanager');
      setActive(alertmanager, true);
      timers.after(forMs, () => setActive(alertmanager, false));
    },
  };
}

export const alertmanagerFaults = {
  goesDown: (how: 'stops' | 'is-killed', forMs: number): Fault =>
    createTemporaryFault(`Alertmanager ${how.replace('-', ' ')} and stays down`, forMs, (alertmanager, isDown) =>
      isDown ? alertmanager.goDown(how) : alertmanager.start(),
    ),
  receives: (alert: string, instance: string, forMs: number): Fault =>
    createTemporaryFault(`${alert} (${instance}) fires`, forMs, (alertmanager, isFiring) =>
      alertmanager.setFiring(alert, instance, isFiring),
    ),
} as const;

export const alertmanagerFaultSyntax = [
  ...(['stops', 'is-killed'] as const).map((how) =>
    defineFaultSyntax({ alertmanager: z.literal(how), for: timeSpanSchema }, (fields) => alertmanagerFaults.goesDown(how, fields.for)),
  ),
  defineFaultSyntax({ alertmanager: z.literal('receives'), alert: z.string(), instance: z.string(), for: timeSpanSchema }, (fields) =>
    alertmanagerFaults.receives(fields.alert, fields.instance, fields.for),
  ),
];
