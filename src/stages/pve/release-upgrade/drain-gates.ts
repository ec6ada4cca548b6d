/** Runs the ordinary preflight checks for the drain and the reboot that each remaining node needs. */
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { knownValue } from '../../../model/query-result.ts';
import { isBlockingFinding, type Finding } from '../../../model/run/finding.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import { runPreflightChecks, type CheckName, type PreflightScope } from '../preflight-checks/preflight.ts';
import type { NodeReleaseFacts } from './inspect-node.ts';
import { isBeforeUpgrade } from './phase.ts';
import { withNodeSettings } from '../../../config/node-settings.ts';
import { amendRunSpec, type RunConfig } from '../../../config/run-config.ts';

/** The run that has drained a node and waits for `proxroll undrain`. */
export interface WaitingDrainRun {
  readonly run: string;
  readonly node: string;
  readonly changes: readonly TemporaryChange[];
}

type GatedNode = Pick<NodeReleaseFacts, 'node' | 'phase' | 'isDrained'>;

/** `drain` only warns about these problems or ignores them, because it installs nothing. For an upgrade and a reboot they count in full. */
const nodeHealthChecks: readonly CheckName[] = ['boot-facts', 'boot-loader', 'next-boot', 'dpkg', 'zfs', 'subscription'];
const diskSpaceChecks: readonly CheckName[] = ['root-space', 'boot-space', 'archive-space'];

/** A drained node is upgraded and rebooted by hand, so this is the last chance to notice that the cluster cannot spare it. */
const clusterHealthChecks: readonly CheckName[] = [
  'quorum',
  'online',
  'corosync-config',
  'ssh',
  'clocks',
  'ha',
  'ceph',
  'storages',
  'storage-servers',
  'storage-redundancy',
  'tasks',
  'services',
  'backup-server',
];

/** Different releases are expected, and the proof of the whole sequence covers memory. */
const replacedDrainChecks: readonly CheckName[] = ['versions', 'memory'];

/** Maps each node that was checked to its findings. A finding about the whole cluster appears under every node. */
export function runDrainGates(
  cluster: ClusterState,
  config: RunConfig,
  nodes: readonly GatedNode[],
  drain: WaitingDrainRun | undefined,
): ReadonlyMap<string, readonly Finding[]> {
  // While a node is drained, the checks of any other node would fail for that reason alone. `undrain` verifies a rebooted node itself.
  const checked = nodes.filter(
    ({ phase, isDrained }) => (drain === undefined || isDrained) && (isBeforeUpgrade(phase) || phase === 'upgraded'),
  );
  return new Map(checked.map((node) => [node.node, checkNode(node, withoutHold(cluster, node.node), config, drain)]));
}

function checkNode(
  { node, phase }: GatedNode,
  cluster: ClusterState,
  config: RunConfig,
  drain: WaitingDrainRun | undefined,
): readonly Finding[] {
  // The checks skip an excluded node, but this one is going to be upgraded and rebooted.
  const upgradeConfig = withNodeSettings(config, [node], { patch: undefined, reboot: undefined });
  const atStart: PreflightScope = { when: 'start', only: [node] };
  const atReboot: PreflightScope = {
    when: 'before-node',
    node,
    reboots: true,
    run: drain?.run ?? '',
    temporaryChanges: drain?.changes ?? [],
  };
  const runOnly = (names: readonly CheckName[], scope: PreflightScope) =>
    runPreflightChecks(cluster, upgradeConfig, scope).filter((finding) => isOneOf(finding, names));
  const drainFindings =
    drain === undefined
      ? runPreflightChecks(cluster, amendRunSpec(upgradeConfig, { purpose: { kind: 'drain', node } }), atStart)
          .filter((finding) => isEnforcedByDrain(finding) && !isOneOf(finding, replacedDrainChecks))
          .map(downgradeIfTemporary)
      : [];
  return [
    ...drainFindings,
    ...runOnly(drain === undefined ? nodeHealthChecks : [...clusterHealthChecks, ...nodeHealthChecks], atReboot),
    ...(isBeforeUpgrade(phase) ? runOnly(diskSpaceChecks, atStart) : []),
  ].filter(({ severity }) => severity !== 'info');
}

/** The checks skip a node that is on hold, but a hold does not keep an administrator from draining it. */
function withoutHold(cluster: ClusterState, name: string): ClusterState {
  const nodes = cluster.nodes.map((node) =>
    node.name === name && node.host.answered
      ? { ...node, host: { ...node.host, facts: { ...node.host.facts, hold: knownValue('none' as const) } } }
      : node,
  );
  return { ...cluster, nodes };
}

/** Returns whether `proxroll drain` is blocked by this finding too, and therefore needs its id if it was accepted. */
export function isEnforcedByDrain(finding: Finding): boolean {
  return !isOneOf(finding, [...nodeHealthChecks, ...diskSpaceChecks]);
}

function isOneOf({ check }: Finding, names: readonly string[]): boolean {
  return names.includes(check);
}

/** A running backup or a similar task does not make the cluster unfit for the upgrade, and `drain` checks for it again. */
function downgradeIfTemporary(finding: Finding): Finding {
  return finding.passes === true && isBlockingFinding(finding) ? { ...finding, severity: 'warning' } : finding;
}
