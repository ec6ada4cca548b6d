/**
 * Follows printed advice word for word. Lines are pasted, commands run in the simulator, and each sentence is looked up in a table of what
 * an administrator would do. Whatever the advice does not say is not done.
 */
import { listVmids, type PrintedFix, type PrintedProblem } from './printed-problems.ts';
import { adviceSentences, type AdviceEffect } from './sentences.ts';
import { appendConfig, type ChangedSite } from './site.ts';

export type FollowedAdvice =
  | { readonly kind: 'followed'; readonly site: ChangedSite; readonly effects: readonly AdviceEffect[] }
  | { readonly kind: 'not-understood'; readonly text: string };

const connective =
  /^(?:[,;:]? |[,;:]$|(?:and|then|first|to release the hold|to see why, run|to check that|to install skipped updates|to read the changelogs again)\b:?)/;
/** Advice that is printed as one text separates its alternatives like this. */
const alternative = /^(?:or|otherwise|only if|to patch the other nodes meanwhile)\b/;

export function followAdvice(start: ChangedSite, { text, lines }: PrintedFix, problem: PrintedProblem): FollowedAdvice {
  let site = lines.length === 0 ? start : appendConfig(start, lines);
  let [rest, host, vmids] = [text, start.ownNode, problem.vmids];
  const effects: AdviceEffect[] = [];
  const take = (pattern: RegExp): readonly string[] | undefined => {
    const match = new RegExp(`^(?:${pattern.source})`).exec(rest);
    if (match === null) return undefined;
    rest = rest.slice(match[0].length);
    return match.slice(1);
  };
  const followSentence = (): boolean =>
    adviceSentences.some(([pattern, act, effect]) => {
      const words = take(pattern);
      if (words === undefined) return false;
      site = act(site, { words, vmids, problem });
      vmids = problem.vmids;
      if (effect !== undefined) effects.push(effect);
      return true;
    });
  if (alternative.test(text)) return { kind: 'not-understood', text };
  while (rest !== '' && !alternative.test(rest)) {
    if (take(connective) !== undefined || followSentence()) continue;
    const [place] = take(/on (the machine|[\w-]+):/) ?? [];
    const [guests] = place === undefined ? (take(/for ((?:(?:vm|ct) \d+ \(.*?\)(?:, | and )?)+),/) ?? []) : [];
    const [line] = place === undefined && guests === undefined ? (take(/«(.*?)»/) ?? []) : [];
    if (place !== undefined) host = place === 'the machine' ? problem.title : place;
    else if (guests !== undefined) vmids = listVmids(guests);
    else if (line !== undefined) site = { ...site, commands: [...site.commands, { host, line }] };
    else return { kind: 'not-understood', text: rest };
  }
  return { kind: 'followed', site, effects };
}
