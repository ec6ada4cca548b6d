/** The copy has no history of failures, broken repository or GPU, so it rejects exactly what those keep out of the real plan. */
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { Rejection } from '../../../src/model/rejected-versions/rejection.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import type { DiscoveryWithPlan } from '../compare-plans.ts';

export function rejectWithheldVersions({ cluster, plan }: DiscoveryWithPlan): ClusterState {
  const { rejections = knownValue([]), takenAtMs: atMs } = cluster;
  if (!rejections.known) return cluster;
  const manual = rejections.value.filter(({ automatic }) => automatic !== true);
  const turns = [
    ...plan.nodePlans.flatMap(({ node, set }) => (set.brokenRepositories === undefined ? [] : { machine: node, set })),
    ...(plan.machines ?? []).map(({ machine, steps, set }) => ({ machine: String(steps[0]?.guest?.vmid ?? machine), set })),
  ];
  const planned = turns.flatMap(({ machine, set }): readonly Rejection[] => {
    const pins =
      set?.pins?.filter(({ cause }) =>
        ['rejected', 'failed-elsewhere', 'rolled-back-elsewhere', 'broken-repository', 'node-driver', 'ends-container'].includes(cause),
      ) ?? [];
    const command = set?.withheldCommand;
    return [
      ...pins.filter(({ indirect }) => indirect !== true),
      ...(command === undefined ? [] : [{ package: command.name, version: command.to, reason: command.reason }]),
    ]
      .filter(
        (pin) => !manual.some((one) => one.package === pin.package && one.version === pin.version && (one.machine ?? machine) === machine),
      )
      .map(({ package: name, version, reason }) => ({ package: name, version, reason, machine, atMs }));
  });
  return rejections.value.length + planned.length === 0 ? cluster : { ...cluster, rejections: knownValue([...manual, ...planned]) };
}
