/** Parses the values of `proxroll rehearse --fail`. Each value becomes a scenario action that is tied to a suitable step of the plan. */
import type { Config } from '../../src/config/schema.ts';
import { formatGuestTitle, mayGuestBeRunning } from '../../src/model/guests/guest.ts';
import { isSkippedAsUpToDate, type Plan } from '../../src/model/plan/plan.ts';
import { valueOrDefault } from '../../src/model/query-result.ts';
import type { ClusterState } from '../../src/model/cluster/cluster-state.ts';
import type { StepId } from '../../src/model/plan/step.ts';
import {
  evacuationNeedsTargetNode,
  isLiveMigration,
  chooseEvacuationMethod,
  type EvacuationMethod,
} from '../../src/model/guest-policies/evacuation-method.ts';
import { scenarioActionSchema } from '../scenario/action-schema.ts';
import type { ScenarioAction } from '../scenario/scenario.ts';
import type { WorldSpec } from '../world/spec.ts';
import { getDrainScope, isGuestInDrainScope } from '../../src/model/plan/drain-scope.ts';

/** The cluster and plan against which a fault is validated. */
export interface FaultTargets {
  readonly world: WorldSpec;
  readonly ownNode: string;
  readonly config: Config;
  readonly cluster: ClusterState;
  readonly plan: Plan;
}

/**
 * A parsed value of `--fail`.
 *
 * @property written The action as a scenario file would write it.
 * @property step The step that triggers the fault, or `start`.
 */
export interface RequestedFault {
  readonly text: string;
  readonly written: Readonly<Record<string, unknown>>;
  readonly action: ScenarioAction;
  readonly step: StepId | 'start';
}

/** Thrown for a `--fail` value that is invalid or does not apply. The message lists the alternatives. */
export class InvalidFaultError extends Error {
  override readonly name = 'FaultProblem';
}

type FaultParser = (targets: FaultTargets, parts: readonly string[]) => { readonly step: StepId | 'start'; readonly action: object };

/** A fault may name its step: `at drain`, or `at pve3/reboot` for a step of another node. */
const momentPattern = '(?: at (\\S+))?';

const faultForms: readonly (readonly [example: string, pattern: RegExp, read: FaultParser])[] = [
  ['pve2 never-returns', /^(\S+) never-returns$/, createRebootFaultParser((node) => ({ node, does: 'never-returns' }))],
  [
    'pve2 returns-after 40m',
    /^(\S+) returns-after (\d+(?:s|m|h))$/,
    createRebootFaultParser((node, ms) => ({ node, 'returns-after': ms })),
  ],
  ['pve2 boots-old-kernel', /^(\S+) boots-old-kernel$/, createRebootFaultParser((node) => ({ node, does: 'boots-old-kernel' }))],
  ['pve2 hangs', new RegExp(`^(\\S+) hangs${momentPattern}$`), parseHangFault],
  ['pve2 down', new RegExp(`^(\\S+) down${momentPattern}$`), createNodeFaultParser((node) => ({ node, does: 'down' }))],
  ['link cut pve2', new RegExp(`^link cut (\\S+?)${momentPattern}$`), createNodeFaultParser((node) => ({ node, link: 'cut' }))],
  ['guest 101 refuses-migration', /^guest (\d+) (refuses-migration)$/, parseGuestFault],
  ['guest 101 ignores-shutdown', /^guest (\d+) (ignores-shutdown)$/, parseGuestFault],
  ['apt locked on pve2', /^apt locked on (\S+?)(?: at (fetch|upgrade))?$/, parseAptLocked],
  ['apt failing-postinst on pve2', /^apt failing-postinst on (\S+?)(?: of (\S+))?$/, parseAptFailing],
];

/**
 * Parses one value of `--fail`.
 *
 * @throws InvalidFaultError for unknown syntax, an unknown node or guest, or a step that is not in the plan.
 */
export function parseFailOption(words: string, targets: FaultTargets): RequestedFault {
  const text = words.trim().replaceAll(/\s+/g, ' ');
  for (const [, pattern, read] of faultForms) {
    const match = pattern.exec(text);
    if (match === null) continue;
    const { step, action } = read(targets, match.slice(1));
    const written = { when: step === 'start' ? 'start' : `${step} started`, ...action };
    const parsed = scenarioActionSchema.parse(written);
    return { text, written, action: { when: parsed.when, nth: 1, fault: parsed.fault }, step };
  }
  throw new InvalidFaultError(`unknown fault '${text}'; valid examples: ${faultForms.map(([example]) => `'${example}'`).join(', ')}`);
}

function createRebootFaultParser(action: (node: string, extra: string) => object): FaultParser {
  return (targets, [node = '', extra = '']) => {
    assertNodeExists(targets, node);
    return { step: getPlannedStep(targets, node, 'reboot'), action: action(node, extra) };
  };
}

/** The node that runs proxroll cannot be told to hang, because the run would hang too and leave nothing to rehearse. */
function parseHangFault(targets: FaultTargets, parts: readonly string[]): ReturnType<FaultParser> {
  const [node = ''] = parts;
  if (node === targets.ownNode) throw new InvalidFaultError(`proxroll runs on ${node} and would hang with it; use '${node} down' instead`);
  return createNodeFaultParser((name) => ({ node: name, does: 'hangs' }))(targets, parts);
}

/** By default the fault is injected when the node's turn starts. For a node without a turn, it is injected at the first reboot. */
function createNodeFaultParser(action: (node: string) => object): FaultParser {
  return (targets, [node = '', moment]) => {
    assertNodeExists(targets, node);
    return { step: moment === undefined ? getDefaultStep(targets, node) : resolveNamedStep(targets, node, moment), action: action(node) };
  };
}

/** A guest fault applies from the start, so the plan must show that the guest will really be migrated or shut down. */
function parseGuestFault({ cluster, config, plan }: FaultTargets, [id = '', does = '']: readonly string[]): ReturnType<FaultParser> {
  const vmid = Number(id);
  const guest = valueOrDefault(cluster.guests, []).find((item) => item.vmid === vmid);
  if (guest === undefined) throw new InvalidFaultError(`there is no guest ${id}`);
  const title = formatGuestTitle(guest);
  if (!mayGuestBeRunning(guest)) throw new InvalidFaultError(`${title} is not running, so the run neither moves it nor shuts it down`);
  const scope = getDrainScope(plan.nodePlans.find(({ node }) => node === guest.node)?.steps ?? []);
  const movesToFreeCapacity = plan.nodePlans.some(({ out = [] }) => out.some((move) => move.vmid === vmid));
  if (!isGuestInDrainScope(guest, scope, cluster, config) && !movesToFreeCapacity) {
    const why = scope === 'ha' ? 'moves only HA guests off' : 'does not evacuate';
    throw new InvalidFaultError(`${title} is not moved, because this plan ${why} its node ${guest.node}`);
  }
  const method = chooseEvacuationMethod(guest, cluster, config);
  const [isAsked, what] =
    does === 'refuses-migration'
      ? [evacuationNeedsTargetNode(method), 'move']
      : [method !== 'block' && !isLiveMigration(method, guest), 'shut down'];
  if (!isAsked) throw new InvalidFaultError(`${title} ${describeEvacuation(method)} in this plan and is never asked to ${what}`);
  return { step: 'start', action: { guest: vmid, does } };
}

function describeEvacuation(method: EvacuationMethod): string {
  if (method === 'block') return 'blocks the reboot of its node';
  if (method === 'leave') return 'goes down with its node';
  return evacuationNeedsTargetNode(method) ? 'is live-migrated' : 'is shut down';
}

function parseAptLocked(targets: FaultTargets, [node = '', step = 'upgrade']: readonly string[]): ReturnType<FaultParser> {
  assertNodeExists(targets, node);
  const upgrade = getPlannedStep(targets, node, 'upgrade');
  // Every node with an upgrade also has a fetch step, which is not listed in the node's plan.
  return { step: step === 'fetch' ? upgrade.replace(/upgrade$/, 'fetch') : upgrade, action: { apt: 'locked', on: node } };
}

function parseAptFailing(targets: FaultTargets, [node = '', asked]: readonly string[]): ReturnType<FaultParser> {
  assertNodeExists(targets, node);
  const step = getPlannedStep(targets, node, 'upgrade');
  const names = targets.plan.nodePlans.find((nodePlan) => nodePlan.node === node)?.set.changes.map((change) => change.name) ?? [];
  const name = asked ?? names.find((candidate) => candidate === 'pve-manager') ?? names[0] ?? '';
  if (!names.includes(name)) throw new InvalidFaultError(`${name} is not pending on ${node}; the pending packages are ${names.join(', ')}`);
  return { step, action: { apt: 'failing-postinst', on: node, package: name } };
}

function assertNodeExists({ world }: FaultTargets, node: string): void {
  if (world.nodes[node] !== undefined) return;
  throw new InvalidFaultError(`there is no node ${node}; the nodes are ${Object.keys(world.nodes).join(', ')}`);
}

function listStepKinds({ plan }: FaultTargets, node: string): readonly string[] {
  return plan.nodePlans.find((nodePlan) => nodePlan.node === node)?.steps.map((step) => step.kind) ?? [];
}

function getPlannedStep(targets: FaultTargets, node: string, kind: string): StepId {
  const steps = listStepKinds(targets, node);
  if (steps.includes(kind)) return `pve/${node}/${kind}`;
  const skip = targets.plan.skippedMachines.find((other) => other.subject === node && !isSkippedAsUpToDate(other));
  const idle = skip === undefined ? `${node} has nothing to do` : `${node} is left out (${skip.why})`;
  const why = steps.length === 0 ? idle : `its steps are ${steps.join(', ')}`;
  throw new InvalidFaultError(`${node} has no ${kind} step in this plan: ${why}`);
}

function getDefaultStep(targets: FaultTargets, node: string): StepId {
  const own = listStepKinds(targets, node)[0];
  if (own !== undefined) return `pve/${node}/${own}`;
  const other = targets.plan.nodePlans.find((nodePlan) => nodePlan.rebootReasons.length > 0) ?? targets.plan.nodePlans[0];
  if (other === undefined) throw new InvalidFaultError('this plan patches no node, so it has no step at which a node could fail');
  return `pve/${other.node}/${other.rebootReasons.length > 0 ? 'reboot' : (other.steps[0]?.kind ?? 'upgrade')}`;
}

function resolveNamedStep(targets: FaultTargets, node: string, moment: string): StepId {
  const slash = moment.indexOf('/');
  const [where, kind] = slash < 0 ? [node, moment] : [moment.slice(0, slash), moment.slice(slash + 1)];
  assertNodeExists(targets, where);
  // These steps run on all nodes in parallel, so they are in no node's plan.
  return ['refresh', 'fetch', 'balancer-off', 'balancer-on'].includes(kind) ? `pve/${where}/${kind}` : getPlannedStep(targets, where, kind);
}
