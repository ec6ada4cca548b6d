/** Defines how the run's final health check probes a guest or machine that was patched. */
import { globalIpAddressesQuery, bootIdAndPid1StartTimeQuery } from '../../../clients/linux/os-facts.ts';
import { runQueries } from '../../../clients/core/query.ts';
import type { MachinePlan } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import type { RecoveryProbeTarget } from '../../../engine/runtime.ts';
import { listPassingServiceChecks } from './service-probes.ts';
import { refreshMachineConnectionTarget, getListRecordedBeforePatching } from '../steps/define-step.ts';

const shellProbe = 'its shell';

export function buildMachineFinalHealthProbe({ node, steps: [step] }: MachinePlan, context: RunContext): RecoveryProbeTarget | undefined {
  if (step === undefined) return undefined;
  const services = getListRecordedBeforePatching(step, 'answers', context) ?? [];
  return {
    subject: node,
    expected: [shellProbe, ...services],
    probe: async () => {
      await refreshMachineConnectionTarget(step, context);
      const { start, addresses } = await runQueries(getHostShell(context, node), {
        start: bootIdAndPid1StartTimeQuery,
        addresses: globalIpAddressesQuery,
      });
      const answers = await listPassingServiceChecks(
        step,
        { addresses: valueOrDefault(addresses, []), ports: getListRecordedBeforePatching(step, 'ports', context) ?? [] },
        false,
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
