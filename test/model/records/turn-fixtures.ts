import type { UnfinishedWork, UnverifiedTurn } from '../../../src/model/records/turn-facts.ts';

const fault = { cause: 'it is down', advice: [], sinceMs: 1, run: 'earlier' };

export function buildUnverifiedTurn(verdict: UnverifiedTurn['verdict'], ...copies: readonly string[]): UnverifiedTurn {
  return { ...fault, title: 'ct 120 (media)', verdict, copies };
}

export function buildFailedCommand(...copies: readonly string[]): UnfinishedWork {
  return { ...fault, work: 'command', result: 'failed', copies };
}
