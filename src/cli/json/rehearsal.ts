/** Describes the JSON of `proxroll rehearse`. */
import type { buildRehearsalJson } from '../../report/rehearsal/rehearsal.ts';
import { findings, findingsField, optionalExplanationFields } from './findings.ts';
import { list, named, number, object, oneOf, openObject, optional, text, texts } from './json-type.ts';
import { machineField } from './machines.ts';
import { plan } from './plan.ts';

type Rehearsal = ReturnType<typeof buildRehearsalJson>;
type Margin = Rehearsal['margins'][number];
type SingleFaults = NonNullable<Rehearsal['singleFaults']>;

const end = named(
  'RehearsalEnd',
  'How a simulated run ended. A pause may have further fields.',
  openObject<Rehearsal['end']>({
    kind: [
      oneOf('finished', 'goes-on', 'nothing-to-do', 'blocked', 'paused', 'away', 'abandoned', 'busy', 'stuck', 'failed'),
      '`goes-on`: the fault did not disturb the run. `away`: the node that runs proxroll is off. `stuck` and `failed` are bugs.',
    ],
    findings: [optional(findings), 'What blocked the run.'],
    code: [optional(text), 'The code of the pause.'],
    step: [optional(text), 'The step at which it paused.'],
    ...optionalExplanationFields,
    node: [optional(text), 'The node that is off.'],
    why: [optional(text), 'What went wrong.', { as: 'reason' }],
  }),
);

const votes = object<NonNullable<Margin['votes']>>({
  left: [number, 'The votes while the node is down.', { as: 'remaining' }],
  needed: [number, 'The votes needed for quorum.'],
});

const memory = object<NonNullable<Margin['memory']>>({ node: [text, "The node's name."], freeBytes: [number, 'Its free memory.'] });

const margin = named(
  'Margin',
  'What the cluster has to spare while a node is down.',
  object<Margin>({
    node: [text, 'The node that is down.'],
    atMs: [number, 'The simulated time.'],
    votes: [optional(votes), 'The quorum votes.'],
    memory: [optional(memory), 'The remaining node with the least free memory.'],
  }),
);

const transcriptLine = object<Rehearsal['acts'][number]>({
  atMs: [number, 'The simulated time.'],
  subject: [text, '`proxroll`, `cluster`, a node, a guest, or `!` for an injected fault.'],
  text: [text, 'What happened.'],
  level: [oneOf('info', 'warning', 'err'), 'The severity.'],
  margin: [optional(margin), 'What the cluster had to spare at that time.'],
});

const turn = object<Rehearsal['turns'][number]>({
  machine: machineField,
  beganMs: [number, 'The simulated time at which the turn began.'],
  tookMs: [number, 'How long it took.'],
});

const brokenField = [
  texts,
  'The safety rules that were violated. Each is a bug, unless the copy has `differences`.',
  { as: 'violatedInvariants' },
] as const;
const guestsDownField = [texts, 'The guests that a power cut stopped.'] as const;

const faultOutcome = object<SingleFaults['outcomes'][number]>({
  words: [text, 'The fault as a value for `--fail`.', { as: 'failOption' }],
  who: [text, 'The kind of machine that it affects, such as `a node`.', { as: 'affects' }],
  fault: [text, 'What happens, such as `never returns`.'],
  injection: [text, 'The fault as it was injected.'],
  node: [text, 'The node that was being patched.'],
  step: [text, 'The step that was running.'],
  end: [end, 'How the run ended.'],
  broken: brokenField,
  guestsDown: guestsDownField,
});

const singleFaults = object<SingleFaults>({
  outcomes: [list(faultOutcome), 'One entry for each fault.'],
  sampled: [texts, 'Which machines stood in for similar ones.'],
  unreached: [texts, 'The nodes that the run never reaches.'],
});

const assumed = object<Rehearsal['assumed']>({
  linkMbit: [number, "The speed of the link that each node's migrations share, in Mbit/s."],
  shortestBootMs: [number, 'The boot time of the fastest node.'],
  longestBootMs: [number, 'The boot time of the slowest node.'],
});

export const rehearsalOutput = named(
  'Rehearsal',
  'A run on a simulated copy of the cluster.',
  object<Rehearsal>({
    cluster: [text, "The cluster's name."],
    takenAtMs: [optional(number), 'When the real cluster was read. It is missing for a scenario file.'],
    beginsAtMs: [optional(number), 'The start of the maintenance window in which the run is simulated.'],
    missing: [texts, 'How the simulated cluster differs from the real one.', { as: 'limitations' }],
    differences: [
      texts,
      'The limitations that change a finding, the plan or a dependency. If there are any, a real run may go differently.',
    ],
    assumed: [assumed, 'The speeds that the simulated times assume.'],
    plan: [plan, 'The plan.'],
    findings: findingsField,
    end: [end, 'How the run ended.'],
    tookMs: [number, 'Its simulated duration.'],
    acts: [list(transcriptLine), 'What happened, in order.', { as: 'transcript' }],
    margins: [list(margin), 'What the cluster had to spare during each reboot.'],
    turns: [list(turn), 'The duration of each turn.'],
    problems: [texts, 'The differences from what the scenario expects.'],
    broken: brokenField,
    notInjected: [texts, 'The faults whose trigger never occurred.'],
    guestsDown: guestsDownField,
    singleFaults: [optional(singleFaults), 'The result of trying each single fault.'],
  }),
);
