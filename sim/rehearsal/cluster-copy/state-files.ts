/** Copies what earlier runs have stored and what the checks read again: rejected versions, unused fixes, failed kernels and the waits for new ones. */
import type { Config } from '../../../src/config/schema.ts';
import { getTrackedFixesPath } from '../../../src/engine/cves/unused-fixes.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { HostFacts } from '../../../src/model/cluster/node.ts';
import { updateTrialsPath, type KernelRecord, type UpdateTrials } from '../../../src/model/kernels/update-trials.ts';
import { omitUndefined } from '../../../src/model/omit-undefined.ts';
import { emptyPackageSet } from '../../../src/model/packages/package-set.ts';
import { valueOrDefault } from '../../../src/model/query-result.ts';
import type { NodeSpec, WorldSpec } from '../../world/spec.ts';
import { machineRecordsPath } from '../../../src/engine/records/record-store.ts';

type StateFile = readonly [path: string, content: object];
type KernelWaitSettings = Pick<Config, 'new_kernel_series_days'>;

const dayMs = 86_400_000;
const lostBootId = '00000000-0000-4000-8000-000000000000';

export function addStoredStateToWorld(world: WorldSpec, cluster: ClusterState, config: KernelWaitSettings): WorldSpec {
  const { updateTrials } = cluster;
  const trials: readonly StateFile[] =
    updateTrials === undefined ? [] : [[updateTrialsPath, updateTrials.known ? copyTrials(updateTrials.value, cluster) : {}]];
  const files = [...trials, ...buildFirstSeenFiles(cluster, config), ...buildTrackedFixFiles(cluster), ...buildNamedGuestFiles(cluster)];
  // These records refer to the boot in which a kernel was tried.
  const getBoots = (name: string) =>
    trials.length === 0 ? {} : { ...getBoot(findHostFacts(cluster, name)), ...getCrashedBoots(cluster, name) };
  const nodes = Object.entries(world.nodes).map(
    ([name, spec]) => [name, { ...addUnusedFixes(spec, listUnusedFixes(cluster, name)), ...getBoots(name) }] as const,
  );
  return {
    ...world,
    nodes: Object.fromEntries(nodes),
    ...buildRejectionSpecs(cluster),
    ...(files.length === 0 ? {} : { stateFiles: Object.fromEntries(files.map(([path, content]) => [path, JSON.stringify(content)])) }),
  };
}

/** The copies have other MAC addresses, so only their names identify them. A deleted guest gets a VMID that none of them has. */
function buildNamedGuestFiles({ namedGuests = [] }: ClusterState): readonly StateFile[] {
  const outdated = namedGuests
    .filter(({ selector, guest, isGone }) => isGone === true || ![guest.name, `${guest.vmid}`].includes(selector))
    .map(({ selector, guest: { kind, vmid, name }, isGone }) => ({ selector, guest: { kind, vmid: isGone === true ? 0 : vmid, name } }));
  return outdated.length === 0 ? [] : [[machineRecordsPath, { version: 2, namedGuests: outdated, machines: [] }]];
}

function listUnusedFixes(cluster: ClusterState, node: string): readonly string[] {
  const fixes = findHostFacts(cluster, node)?.unusedFixes;
  return fixes?.known === true ? fixes.value : [];
}

function addUnusedFixes(spec: NodeSpec, names: readonly string[]): NodeSpec {
  if (names.length === 0) return spec;
  const versions = names.map((name) => [name, spec.pending?.find((update) => update.name === name)?.from ?? '1'] as const);
  return {
    ...spec,
    installed: { ...Object.fromEntries(versions), ...spec.installed },
    installedAfterBoot: [...new Set([...(spec.installedAfterBoot ?? []), ...names])],
  };
}

/** The version of a fix is not copied, so the record has one that every installed version includes. */
function buildTrackedFixFiles(cluster: ClusterState): readonly StateFile[] {
  return cluster.nodes.flatMap(({ name: node }): readonly StateFile[] => {
    const fixes = listUnusedFixes(cluster, node).map((name) => ({ name, version: '0' }));
    return fixes.length === 0 ? [] : [[getTrackedFixesPath(node), fixes]];
  });
}

function getCrashedBoots({ bootFindings }: ClusterState, node: string): Pick<NodeSpec, 'crashedBoots'> {
  const crashedBoots = bootFindings?.[node]?.unexplained.map(({ bootId }) => bootId) ?? [];
  return crashedBoots.length === 0 ? {} : { crashedBoots };
}

/** A simulated node's journal has only the boots that crashed and the current one, so a record must refer to the first of them. */
function copyTrials(trials: UpdateTrials, cluster: ClusterState): UpdateTrials {
  const copyRecord = (record: KernelRecord): KernelRecord => {
    const facts = findHostFacts(cluster, record.node);
    if (facts?.kernel.known !== true || facts.kernel.value.running !== record.kernel) return record;
    const boots = cluster.bootFindings?.[record.node];
    // If the real journal does not explain the reboots, the record names a boot that the simulated journal lacks too.
    if (boots?.unknown !== undefined) return { ...record, bootId: lostBootId };
    return { ...record, bootId: boots?.unexplained[0]?.bootId ?? valueOrDefault(facts.bootId, record.bootId) };
  };
  return { ...trials, kernels: trials.kernels.map(copyRecord) };
}

function findHostFacts({ nodes }: ClusterState, node: string | undefined): HostFacts | undefined {
  const host = nodes.find(({ name }) => name === node)?.host;
  return host?.answered === true ? host.facts : undefined;
}

function getBoot(facts: HostFacts | undefined): Pick<NodeSpec, 'bootId' | 'upForMs'> {
  return facts?.bootId.known === true && facts.uptimeS.known
    ? { bootId: facts.bootId.value, upForMs: Math.round(facts.uptimeS.value * 1000) }
    : {};
}

/** Who has rejected a version decides nothing, so the copy leaves it out. */
function buildRejectionSpecs({ rejections }: ClusterState): Pick<WorldSpec, 'rejections'> {
  if (rejections === undefined) return {};
  if (!rejections.known) return { rejections: 'damaged' };
  return {
    rejections: rejections.value.map(({ package: name, version, reason, machine }) => ({
      package: name,
      version,
      reason,
      ...omitUndefined({ machine }),
    })),
  };
}

/** Nothing but proxroll's own record says how long a kernel series has been offered, or a kernel has been chosen in GRUB. */
function buildFirstSeenFiles(
  { nodes, takenAtMs }: ClusterState,
  { new_kernel_series_days: waitDays }: KernelWaitSettings,
): readonly StateFile[] {
  const buildFile = (name: string, ageMs: number): readonly StateFile[] =>
    ageMs > 0 ? [[`first-seen/${name}.json`, { ageMs, atMs: takenAtMs }]] : [];
  return nodes.flatMap(({ name, host }) => {
    if (!host.answered) return [];
    const { pending, kernel, kernelPinAge } = host.facts;
    const series = valueOrDefault(pending, emptyPackageSet).kernelSeries;
    return [
      ...(series === undefined ? [] : buildFile(`kernel-series-${series.to}`, (waitDays - series.remainingDays) * dayMs)),
      ...(kernel.known && kernelPinAge?.isCertain === false
        ? buildFile(encodeURIComponent(`pin-${name}-${kernel.value.expected}`), kernelPinAge.ms)
        : []),
    ];
  });
}
