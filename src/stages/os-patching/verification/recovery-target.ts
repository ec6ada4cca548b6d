/** Defines how the run's final health check probes a guest or machine that was patched. */
import { globalIpAddressesQuery, machineStartIdQuery } from '../../../clients/linux/os-facts.ts';
import { runQueries } from '../../../clients/core/query.ts';
import type { MachinePlan } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import type { RecoveryTarget } from '../../../engine/safety/recovery-gate.ts';
import { listPassingServiceChecks } from './service-probes.ts';
import { locateMachine, getBaselineList } from '../steps/define-step.ts';

const shellProbe = 'its shell';

export function getRecoveryTarget({ node, steps: [step] }: MachinePlan, context: RunContext): RecoveryTarget | undefined {
  if (step === undefined) return undefined;
  const services = getBaselineList(step, 'answers', context) ?? [];
  return {
    subject: node,
    expected: [shellProbe, ...services],
    probe: async () => {
      await locateMachine(step, context);
      const { start, addresses } = await runQueries(getHostShell(context, node), {
        start: machineStartIdQuery,
        addresses: globalIpAddressesQuery,
      });
      const answers = await listPassingServiceChecks(
        step,
        { addresses: valueOrDefault(addresses, []), ports: getBaselineList(step, 'ports', context) ?? [] },
        context,
      );
      return [
        { name: shellProbe, ...(start.known ? {} : { failure: start.why }) },
        ...services.map((name) =>
          answers.includes(name) ? { name } : { name, failure: 'it responded before the run but no longer does' },
        ),
      ];
    },
  };
}
