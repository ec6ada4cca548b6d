/**
 * What may go wrong in a rehearsal, in the words of `--fail`: each becomes a deed of a scenario, tied to a moment of the plan at which it
 * makes sense. The words are those of scenarios.
 */
import type { Config } from '../../src/config/schema.ts';
import { formatGuestTitle, needsEvacuation } from '../../src/model/guests/guest.ts';
import type { Plan } from '../../src/model/plan/plan.ts';
import { valueOrDefault } from '../../src/model/query-result.ts';
import type { ClusterState } from '../../src/model/cluster/cluster-state.ts';
import type { StepId } from '../../src/model/plan/step.ts';
import {
  needsTargetNode,
  isLiveMigration,
  chooseEvacuationMethod,
  type EvacuationMethod,
} from '../../src/model/guests/evacuation-method.ts';
import { scenarioActionSchema } from '../scenario/action-schema.ts';
import type { ScenarioAction } from '../scenario/scenario.ts';
import type { WorldSpec } from '../world/spec.ts';

/** Where a fault can strike. */
export interface FaultTargets {
  readonly world: WorldSpec;
  readonly ownNode: string;
  readonly config: Config;
  readonly snapshot: ClusterState;
  readonly plan: Plan;
}

/** @property written as a scenario file says it @property step the step it is tied to, or `start` */
export interface RequestedFault {
  readonly words: string;
  readonly written: Readonly<Record<string, unknown>>;
  readonly deed: ScenarioAction;
  readonly step: StepId | 'start';
}

/** The words mean nothing here; the message says what would. */
export class InvalidFaultError extends Error {
  override readonly name = 'FaultProblem';
}

type FaultParser = (stage: FaultTargets, parts: readonly string[]) => { readonly step: StepId | 'start'; readonly deed: object };

/** A moment may be named: `at drain`, or `at pve3/reboot` for a step of another node. */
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

/** @throws InvalidFaultError for words that mean nothing, names that nobody has, and moments that the plan does not have */
export function parseFailOption(words: string, stage: FaultTargets): RequestedFault {
  const text = words.trim().replaceAll(/\s+/g, ' ');
  for (const [, pattern, read] of faultForms) {
    const match = pattern.exec(text);
    if (match === null) continue;
    const { step, deed } = read(stage, match.slice(1));
    const written = { when: step === 'start' ? 'start' : `${step} started`, ...deed };
    const parsed = scenarioActionSchema.parse(written);
    return { words: text, written, deed: { when: parsed.when, nth: 1, fault: parsed.fault }, step };
  }
  throw new InvalidFaultError(
    `'${text}' is nothing that can be made to fail; say it as in: ${faultForms.map(([example]) => `'${example}'`).join(', ')}`,
  );
}

function createRebootFaultParser(deed: (node: string, more: string) => object): FaultParser {
  return (stage, [node = '', more = '']) => {
    assertNodeExists(stage, node);
    return { step: getPlannedStep(stage, node, 'reboot'), deed: deed(node, more) };
  };
}

/** The run hangs with the node that carries it, and nothing is left to rehearse. */
function parseHangFault(stage: FaultTargets, parts: readonly string[]): ReturnType<FaultParser> {
  const [node = ''] = parts;
  if (node === stage.ownNode) throw new InvalidFaultError(`${node} carries the run, which would hang with it; say '${node} down' instead`);
  return createNodeFaultParser((name) => ({ node: name, does: 'hangs' }))(stage, parts);
}

/** Without a moment: as the node's own turn begins, or for a node without one, as the first node goes away. */
function createNodeFaultParser(deed: (node: string) => object): FaultParser {
  return (stage, [node = '', moment]) => {
    assertNodeExists(stage, node);
    return { step: moment === undefined ? getDefaultStep(stage, node) : resolveNamedStep(stage, node, moment), deed: deed(node) };
  };
}

/** Holds from the start, so only the plan tells whether anybody will ask the guest for what it refuses. */
function parseGuestFault({ snapshot, config, plan }: FaultTargets, [id = '', does = '']: readonly string[]): ReturnType<FaultParser> {
  const vmid = Number(id);
  const guest = valueOrDefault(snapshot.guests, []).find((one) => one.vmid === vmid);
  if (guest === undefined) throw new InvalidFaultError(`there is no guest ${id}`);
  const title = formatGuestTitle(guest);
  if (!needsEvacuation(guest)) throw new InvalidFaultError(`${title} does not run, so nobody moves it or shuts it down`);
  const emptied = plan.tracks.some(({ node, steps }) => node === guest.node && steps.some(({ kind }) => kind === 'drain'));
  const makesRoom = plan.tracks.some(({ out = [] }) => out.some((move) => move.vmid === vmid));
  if (!emptied && !makesRoom)
    throw new InvalidFaultError(`${title} stays where it is: ${guest.node}, on which it runs, is not emptied in this plan`);
  const way = chooseEvacuationMethod(guest, snapshot, config);
  const [isAsked, what] =
    does === 'refuses-migration' ? [needsTargetNode(way), 'move'] : [way !== 'block' && !isLiveMigration(way, guest), 'shut down'];
  if (!isAsked) throw new InvalidFaultError(`${title} ${describeEvacuation(way)} in this plan and is never asked to ${what}`);
  return { step: 'start', deed: { guest: vmid, does } };
}

function describeEvacuation(way: EvacuationMethod): string {
  if (way === 'block') return 'keeps its node up';
  if (way === 'leave') return 'goes down with its node';
  return needsTargetNode(way) ? 'moves live' : 'is shut down';
}

function parseAptLocked(stage: FaultTargets, [node = '', step = 'upgrade']: readonly string[]): ReturnType<FaultParser> {
  assertNodeExists(stage, node);
  const upgrade = getPlannedStep(stage, node, 'upgrade');
  // Fetching is planned for every node with an upgrade, and no part of its track.
  return { step: step === 'fetch' ? upgrade.replace(/upgrade$/, 'fetch') : upgrade, deed: { apt: 'locked', on: node } };
}

function parseAptFailing(stage: FaultTargets, [node = '', asked]: readonly string[]): ReturnType<FaultParser> {
  assertNodeExists(stage, node);
  const step = getPlannedStep(stage, node, 'upgrade');
  const names = stage.plan.tracks.find((track) => track.node === node)?.set.changes.map((change) => change.name) ?? [];
  const name = asked ?? names.find((one) => one === 'pve-manager') ?? names[0] ?? '';
  if (!names.includes(name)) throw new InvalidFaultError(`${name} is not among the packages of ${node}: ${names.join(', ')}`);
  return { step, deed: { apt: 'failing-postinst', on: node, package: name } };
}

function assertNodeExists({ world }: FaultTargets, node: string): void {
  if (world.nodes[node] !== undefined) return;
  throw new InvalidFaultError(`there is no node ${node}; the nodes are ${Object.keys(world.nodes).join(', ')}`);
}

function listStepKinds({ plan }: FaultTargets, node: string): readonly string[] {
  return plan.tracks.find((track) => track.node === node)?.steps.map((step) => step.kind) ?? [];
}

function getPlannedStep(stage: FaultTargets, node: string, kind: string): StepId {
  const steps = listStepKinds(stage, node);
  if (steps.includes(kind)) return `pve/${node}/${kind}`;
  const why = steps.length === 0 ? `${node} has nothing to do` : `its steps are ${steps.join(', ')}`;
  throw new InvalidFaultError(`${node} has no ${kind} in this plan, so nothing can fail in it: ${why}`);
}

function getDefaultStep(stage: FaultTargets, node: string): StepId {
  const own = listStepKinds(stage, node)[0];
  if (own !== undefined) return `pve/${node}/${own}`;
  const other = stage.plan.tracks.find((track) => track.rebootReasons.length > 0) ?? stage.plan.tracks[0];
  if (other === undefined) throw new InvalidFaultError('nothing is planned, so nothing can fail');
  return `pve/${other.node}/${other.rebootReasons.length > 0 ? 'reboot' : (other.steps[0]?.kind ?? 'upgrade')}`;
}

function resolveNamedStep(stage: FaultTargets, node: string, moment: string): StepId {
  const slash = moment.indexOf('/');
  const [where, kind] = slash < 0 ? [node, moment] : [moment.slice(0, slash), moment.slice(slash + 1)];
  assertNodeExists(stage, where);
  // Before and after the turns all nodes are at work side by side; those steps are in no track.
  return ['refresh', 'fetch', 'balancer-off', 'balancer-on'].includes(kind) ? `pve/${where}/${kind}` : getPlannedStep(stage, where, kind);
}
