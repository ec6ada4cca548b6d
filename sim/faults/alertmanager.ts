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

export const alertmanagerFaultSyntax = [
  ...(['stops', 'is-killed'] as const).map((how) =>
    defineFaultSyntax({ alertmanager: z.literal(how), for: timeSpanSchema }, (fields) =>
      createTemporaryFault(`Alertmanager ${how.replace('-', ' ')} and stays down`, fields.for, (alertmanager, isDown) =>
        isDown ? alertmanager.goDown(how) : alertmanager.start(),
      ),
    ),
  ),
  defineFaultSyntax({ alertmanager: z.literal('receives'), alert: z.string(), instance: z.string(), for: timeSpanSchema }, (fields) =>
    createTemporaryFault(`${fields.alert} (${fields.instance}) fires`, fields.for, (alertmanager, isFiring) =>
      alertmanager.setFiring(fields.alert, fields.instance, isFiring),
    ),
  ),
];
