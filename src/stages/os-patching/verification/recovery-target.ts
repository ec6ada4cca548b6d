/** Defines how the run's final health check probes a guest or machine that was patched. */
import { globalIpAddressesQuery, bootAndInitStartIdQuery } from '../../../clients/linux/os-facts.ts';
import { runQueries } from '../../../clients/core/query.ts';
import type { MachinePlan } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import type { RecoveryProbeTarget } from '../../../engine/safety/recovery-gate.ts';
import { listPassingServiceChecks } from './service-probes.ts';
import { locateMachine, getMachineBaselineList } from '../steps/define-step.ts';

const shellProbe = 'its shell';

export function getMachineRecoveryTarget({ node, steps: [step] }: MachinePlan, context: RunContext): RecoveryProbeTarget | undefined {
  if (step === undefined) return undefined;
  const services = getMachineBaselineList(step, 'answers', context) ?? [];
  return {
    subject: node,
    expected: [shellProbe, ...services],
    probe: async () => {
      await locateMachine(step, context);
      const { start, addresses } = await runQueries(getHostShell(context, node), {
        start: bootAndInitStartIdQuery,
        addresses: globalIpAddressesQuery,
      });
      const answers = await listPassingServiceChecks(
        step,
        { addresses: valueOrDefault(addresses, []), ports: getMachineBaselineList(step, 'ports', context) ?? [] },
        context,
      );
      return [
        { name: shellProbe, ...(start.known ? {} : { failure: start.why }) },
        ...services.map((name) =>
          answers.includes(name) ? { name } : { name, failure: 'the service responded before the run but no longer does' },
        ),
      ];
    },
  };
}
