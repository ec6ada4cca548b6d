/** Turns printed advice into the actions that each of its options asks for. */
import { findCommandSpans } from '../../src/upgrade/advice/find-commands.ts';
import type { SimNode } from '../hosts/node.ts';
import { joinActions, type AdviceAction, type AdviceActions, type Situation } from './action.ts';
import { splitIntoChoices } from './advice.ts';
import { interpretCommand } from './commands.ts';
import { interpretProse } from './prose.ts';
import { listRouterPolicyEdits } from './routers.ts';
import { listSettingEdits } from './settings.ts';

export interface InterpretedOption {
  readonly text: string;
  readonly actions: AdviceActions;
}

/** The operator does not know whether other conditions hold, such as "if a disk has failed", and so leaves those instructions out. */
const unmetConditionPattern =
  /^(?:only )?if (?!they are harmless|you still trust|its new kernel|(?:that|the new) kernel (?:\S+ )?is the cause|that version is fine)| if a device is missing$/;

export function interpretAdvice(situation: Situation): readonly (readonly InterpretedOption[])[] {
  const { world, agent } = situation.context;
  // "on pve2: a; b" means that both commands run there.
  let nodes: readonly SimNode[] = [world.node(agent.ownNode)];
  const interpret = (instruction: string): AdviceActions => {
    const text = instruction.replaceAll(/ \(or [^)]*\)/g, '');
    const named = [...text.matchAll(/\bon ([\w-]+)/g)].flatMap(([, name = '']) => world.findNode(name) ?? []).slice(0, 1);
    if (/\bon (?:all|those) nodes/.test(text)) nodes = world.nodes;
    else if (named.length > 0) nodes = named;
    return interpretInstruction(text, nodes, situation);
  };
  return splitIntoChoices(situation.problem.advice)
    .map((choice) =>
      choice.filter(([first = '']) => !unmetConditionPattern.test(first) || listRouterPolicyEdits(first, situation).length > 0),
    )
    .filter((choice) => choice.length > 0)
    .map((choice) => choice.map((option) => ({ text: option.join(', then '), actions: joinActions(option.map(interpret)) })));
}

function interpretInstruction(text: string, nodes: readonly SimNode[], situation: Situation): AdviceActions {
  const lines = findCommandSpans(text).flatMap(({ start, end, isMention }) => (isMention ? [] : text.slice(start, end).split(/ && |; /)));
  const commands = lines.flatMap((line) => nodes.map((node) => interpretCommand(line, node, situation.context)));
  const literal = [...listSettingEdits(text), ...listRouterPolicyEdits(text, situation), ...listRetryOptions(text)];
  const prose = interpretProse(text, situation);
  if (prose === 'unknown' && commands.length + literal.length === 0) return undefined;
  return joinActions([prose === 'unknown' ? [] : prose, ...commands, literal]);
}

function listRetryOptions(text: string): readonly AdviceAction[] {
  const ids = [...text.matchAll(/--accept ([^\s;]+)/g)].map(([, id = '']) => id);
  if (ids.length > 0) return [{ kind: 'continue', decision: { kind: 'accepts', ids } }];
  return / --now\b/.test(text) ? [{ kind: 'continue', decision: { kind: 'ignores-windows' } }] : [];
}
