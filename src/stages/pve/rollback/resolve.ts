/**
 * Finds out what `proxroll rollback` means for a node, from its present state and the journals of earlier runs. It changes nothing.
 *
 * The answer is stored in `run.began` and becomes the run's purpose. The rollback is then an ordinary run with one turn, which begins with
 * a `reject` step. For a kernel, `pin-kernel` follows and makes a reboot due. For a package, `upgrade` installs the older versions.
 */
import { readPinDuringTrial } from '../clients/boot/trial-pin.ts';
import { downgradeTrialQuery } from '../clients/downgrade.ts';
import { offeredVersionsQuery } from '../../../clients/apt/offered-versions.ts';
import { installedPackagesQuery } from '../../../clients/apt/dpkg.ts';
import { installedSourcesQuery } from '../../../clients/apt/installed-sources.ts';
import { buildNodeConnectionTarget, type HostShell } from '../../../clients/core/command.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { isRunOver, type RunState } from '../../../engine/journal/run-state.ts';
import { listRuns, readRun } from '../../../engine/stored-runs/stored-runs.ts';
import { listChangesToHandOver } from '../../../engine/cancel-and-postpone/rollback-handover.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { isTransientError, unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { listSuspectKernels } from '../../../gates/kernels/failed-kernels.ts';
import { listWatchedNodes } from '../../../gates/node-health/watched-nodes.ts';
import { listKernelRecords } from '../../../model/kernels/update-trials.ts';
import { isHaMaintenanceRequested, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { HostFacts } from '../../../model/cluster/node.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { stripArchitecture, type PackageChange } from '../../../model/packages/package-set.ts';
import { getKernelRejectionTarget, isKernelRejected, matchesPattern } from '../../../model/rejected-versions/rejection.ts';
import { compareVersions } from '../../../model/packages/version.ts';
import type { NodeHealthBaseline, RejectedVersion } from '../../../model/plan/step.ts';
import { knownValue, valueOrDefault } from '../../../model/query-result.ts';
import type { Finding } from '../../../model/run/finding.ts';
import { findNamedKernel, formatRollbackCommand, type Rollback, type RollbackRequest } from '../../../model/run/rollback.ts';
import type { StateStore } from '../../../ports/store.ts';
import { discoverCluster } from '../discovery/discover.ts';
import { listGuestsOfHaMaintenance } from '../discovery/guests/ha-moves.ts';
import { findNodeSkipReason } from '../plan/skipped-nodes.ts';
import { chooseKernelRollback, type KernelRollbackFacts } from './choose-kernel.ts';
import { choosePackageRollback, listSiblings } from './choose-packages.ts';
import { refuse, type RollbackRefusal } from './refusal.ts';
import { listNodesWithout, withNodeSettings } from '../../../config/node-settings.ts';
import { findWave } from '../../../engine/journal/turn-waves.ts';
import type { RunConfig } from '../../../config/run-config.ts';
import { rich } from '../../../model/text/rich-text.ts';
import { listKernelWaysBack } from '../../../gates/kernels/damaged-guests.ts';

/** Returns the rollback, or the blocking finding that says why there can be none. */
export async function resolveRollback(runtime: Runtime, request: RollbackRequest): Promise<Rollback | Finding> {
  const { node } = request;
  const result = await resolveOrRefuse(runtime, request).catch((error: unknown) => {
    if (!isTransientError(error)) throw error;
    return refuse(`cannot tell what to roll back on ${node}`, error.message, rich`fix that, then: ${formatRollbackCommand(request)}`);
  });
  if (result.kind !== 'refused') return result;
  const { headline, evidence, advice } = result;
  return { check: 'rollback', severity: 'blocker', subject: node, headline, evidence, advice };
}

async function resolveOrRefuse(runtime: Runtime, request: RollbackRequest): Promise<Rollback | RollbackRefusal> {
  const config = {
    ...withNodeSettings(runtime.config, listNodesWithout('patch', runtime.config), { patch: undefined }),
    upgrade: 'none' as const,
  };
  const cluster = await discoverCluster({ ...runtime, config });
  const command = formatRollbackCommand(request);
  const node = cluster.nodes.find(({ name }) => name === request.node);
  if (node === undefined)
    return refuse(`there is no node ${request.node}`, '', `give one of: ${cluster.nodes.map(({ name }) => name).join(', ')}`);
  const { name, host } = node;
  if (!host.answered)
    return refuse(
      `${name} does not answer`,
      host.why,
      rich`if its new kernel does not boot, select the previous one at its console, under "Advanced options" in the boot menu; then: ${command}`,
    );
  const skipped = findNodeSkipReason(node, config, []);
  if (skipped !== undefined) return refuse(`${name} may not be changed`, skipped.why, rich`${skipped.remedy ?? ''}; then: ${command}`);
  const history = await readNodeHistory(runtime.ports.store, name, isHaMaintenanceRequested(name, cluster));
  const shell = { shell: runtime.ports.shell, host: buildNodeConnectionTarget(node, cluster.ownNode) };
  const named = findNamedKernel(request);
  const rollback = await (request.package === undefined || named !== undefined
    ? resolveKernel(shell, host.facts, cluster, history, {
        named,
        failed: listFailedKernels(cluster, config),
        waysBack: listKernelWaysBack(name, cluster),
      })
    : resolvePackage(shell, request.package, host.facts, cluster, history));
  if (rollback.kind === 'refused' || history.replaced === undefined) return rollback;
  return { ...rollback, ...describeInheritance(history.replaced, rollback, cluster) };
}

function describeInheritance(
  replaced: RunState,
  rollback: Rollback,
  cluster: ClusterState,
): Pick<Rollback, 'inherited' | 'haLocations' | 'baseline'> {
  const inherited = listChangesToHandOver(replaced, rollback);
  const isInMaintenance = inherited.some(({ kind }) => kind === 'ha-maintenance');
  const away = [
    ...(isInMaintenance ? listGuestsOfHaMaintenance(rollback.node, replaced, cluster) : []),
    ...valueOrDefault(cluster.guests, []).filter(({ vmid }) =>
      inherited.some((change) => change.kind === 'ha-moved' && change.vmid === vmid),
    ),
  ].filter(({ node }) => node !== rollback.node);
  const isMidTurn = !replaced.nodesDone.some(({ machine }) => machine === rollback.node);
  return omitUndefined({
    inherited: inherited.length === 0 ? undefined : inherited,
    haLocations: away.length === 0 ? undefined : Object.fromEntries(away.map(({ vmid, node }) => [vmid, node])),
    baseline: isMidTurn ? findBaseline(replaced, rollback.node) : undefined,
  });
}

async function resolveKernel(
  shell: HostShell,
  facts: HostFacts,
  { rejections = knownValue([]) }: ClusterState,
  { ranBefore, replaced }: NodeHistory,
  evidence: Pick<KernelRollbackFacts, 'named' | 'failed' | 'waysBack'>,
): Promise<Rollback | RollbackRefusal> {
  const node = shell.host.name;
  const [kernel, known] = [unwrapQueryResultOrThrow(facts.kernel), unwrapQueryResultOrThrow(rejections)];
  const [trial] = (replaced?.temporaryChanges ?? []).flatMap((change) =>
    change.kind === 'kernel-trial' && change.node === node ? [change] : [],
  );
  const choice = chooseKernelRollback({
    node,
    kernel,
    ranBefore,
    ...evidence,
    rejected: kernel.installed.filter((release) => isKernelRejected(known, node, release)),
    isTrialPin: trial !== undefined && (await readPinDuringTrial(shell, trial)).owner === 'trial',
  });
  if (choice.kind === 'refused') return choice;
  const [bad, good] = [getKernelRejectionTarget(choice.from), getKernelRejectionTarget(choice.to)];
  const listed = await listVersionsToReject(shell, bad, good.version);
  // A suspect between the two may be of another series, or no longer be offered.
  const passed = (evidence.waysBack ?? [])
    .filter(({ suspect }) => compareVersions(suspect, choice.to) > 0 && compareVersions(suspect, choice.from) < 0)
    .map(({ suspect }) => getKernelRejectionTarget(suspect))
    .filter((one) => !listed.some((other) => other.package === one.package && other.version === one.version));
  const rejects = [...passed, ...listed];
  return {
    ...choice,
    node,
    rejects,
    ...(evidence.named === choice.from ? { isNamed: true } : {}),
    ...(kernel.running === choice.to ? { runsPreviousKernel: true } : {}),
  };
}

/** Unreadable records must not prevent a repair. The plan shows which kernel was chosen without them. */
function listFailedKernels(cluster: ClusterState, config: RunConfig): readonly string[] {
  const watched = listWatchedNodes(cluster, config);
  const suspects = listSuspectKernels({ records: listKernelRecords(cluster), nodes: cluster.nodes, watched, config });
  return suspects.flatMap(({ kernel, isUnknown }) => (isUnknown === true ? [] : [kernel]));
}

async function resolvePackage(
  shell: HostShell,
  name: string,
  { aptHolds }: HostFacts,
  { rejections = knownValue([]) }: ClusterState,
  { upgrades }: NodeHistory,
): Promise<Rollback | RollbackRefusal> {
  const node = shell.host.name;
  const installed = await runQuery(shell, installedPackagesQuery);
  const sources = Object.fromEntries((await runQuery(shell, installedSourcesQuery)).map((other) => [other.name, other.source]));
  const choice = await choosePackageRollback(
    {
      node,
      name,
      installed,
      sources,
      rejections: unwrapQueryResultOrThrow(rejections),
      held: unwrapQueryResultOrThrow(aptHolds),
      upgrades,
    },
    {
      listOfferedVersions: (other) => runQuery(shell, offeredVersionsQuery(other)),
      simulate: (chosen) => runQuery(shell, downgradeTrialQuery(chosen)),
    },
  );
  if (choice.kind === 'refused') return choice;
  const rejects = [...(await listVersionsToReject(shell, { package: name, version: choice.from }, choice.to))];
  const restored = new Map(choice.chosen.map((spec) => spec.split('=') as [string, string]));
  for (const sibling of listSiblings([...restored.keys()], { name, sources })) {
    const bad = { package: stripArchitecture(sibling), version: installed[stripArchitecture(sibling)] ?? '' };
    // The rejection of a source package covers everything that is built from it with that version.
    if (sources[name] === name && bad.version === choice.from) continue;
    rejects.push(...(await listVersionsToReject(shell, bad, restored.get(sibling) ?? '')));
  }
  return { ...choice, node, rejects };
}

/** If only the bad version were rejected, the next run would install the one before it, which nobody has tried and often has the fault too. */
async function listVersionsToReject(shell: HostShell, bad: RejectedVersion, restored: string): Promise<readonly RejectedVersion[]> {
  const offered = await runQuery(shell, offeredVersionsQuery(bad.package));
  // The version of a backported kernel is only known as a pattern.
  const others = offered.filter((version) => !matchesPattern(restored, version));
  const between = others.filter((version) => compareVersions(version, restored) > 0 && compareVersions(version, bad.version) < 0);
  return [...between.sort(compareVersions).map((version) => ({ package: bad.package, version })), bad];
}

/** What the journals say about a node. The lists begin with the most recent run. */
interface NodeHistory {
  readonly ranBefore: readonly string[];
  readonly upgrades: readonly (readonly PackageChange[])[];
  /**
   * The run whose temporary changes the rollback takes over. It is unfinished, or it is the last run and has kept the node out of service:
   * for a rollback that did not begin, or at its cancellation.
   */
  readonly replaced?: RunState;
}

async function readNodeHistory(store: StateStore, node: string, isInMaintenance: boolean): Promise<NodeHistory> {
  const ranBefore: string[] = [];
  const upgrades: (readonly PackageChange[])[] = [];
  let replaced: RunState | undefined;
  for (const [index, run] of [...(await listRuns(store))].reverse().entries()) {
    const stored = await readRun(store, run);
    const state = stored.readable ? stored.state : stored.before;
    if (state === undefined) continue;
    const hasLeftMaintenance = state.temporaryChanges.some((change) => change.kind === 'ha-maintenance' && change.node === node);
    const keepsNodeOutOfService = state.handedOver === node || (isInMaintenance && hasLeftMaintenance);
    if (stored.readable && (!isRunOver(state) || (index === 0 && keepsNodeOutOfService))) replaced ??= state;
    if (state.rollback !== undefined) continue;
    ranBefore.push(...[findBaseline(state, node)?.kernel ?? []].flat());
    const steps = findWave(state, 'before', node)?.steps ?? [];
    upgrades.push(...steps.flatMap((step) => (step.kind === 'upgrade' ? [step.set.changes] : [])));
  }
  return { ranBefore, upgrades, ...omitUndefined({ replaced }) };
}

function findBaseline({ waves }: RunState, node: string): NodeHealthBaseline | undefined {
  return findWave({ waves }, 'before', node)?.before;
}
