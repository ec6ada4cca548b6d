/** This file stores what a guest has answered to proxroll, so that `test/lab/application-verdicts.test.ts` can replay the verdict. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { JournalEntry } from '../../../src/model/run/event.ts';
import type { CommandOutcome } from '../../command.ts';
import type { Suite } from '../../suite.ts';
import type { Exchange } from './attached-guest.ts';

/** The keys are command lines, quoted for a shell. */
export type Answers = Readonly<Record<string, CommandOutcome>>;

export interface RecordedPoll {
  /** The time since the verification began. */
  readonly atMs: number;
  /** The answers that differ from those of the earlier polls. */
  readonly changed: Answers;
}

export interface Recording {
  readonly baseline: Answers;
  /** The polls after the update, and then those after the rollback, if there was one. */
  readonly verifications: readonly (readonly RecordedPoll[])[];
}

function locateRecording(suite: Suite, name: string): URL {
  return new URL(`recordings/${suite}/${name}.json.gz`, import.meta.url);
}

export function readRecording(suite: Suite, name: string): Recording {
  return JSON.parse(gunzipSync(readFileSync(locateRecording(suite, name))).toString()) as Recording;
}

export function writeRecording(suite: Suite, name: string, journal: readonly JournalEntry[], exchanges: readonly Exchange[]): void {
  const selectExchanges = (start: JournalEntry): readonly Exchange[] => {
    const end = journal.slice(journal.indexOf(start) + 1).find(({ event }) => ['step.done', 'steps.planned'].includes(event.type));
    return exchanges.filter(({ atMs }) => atMs > start.at && atMs <= (end?.at ?? Infinity));
  };
  const turns = journal.filter(({ event }) => event.type === 'steps.planned' && event.wave.startsWith('turn:'));
  const recording: Recording = {
    baseline: Object.fromEntries(turns.flatMap(selectExchanges).flatMap(splitExchange)),
    verifications: journal
      .filter(({ event }) => event.type === 'step.started' && /\bprove\b/.test(event.step))
      .map((start) => groupIntoPolls(selectExchanges(start), start.at)),
  };
  const file = locateRecording(suite, name);
  mkdirSync(new URL('.', file), { recursive: true });
  writeFileSync(file, gzipSync(JSON.stringify(recording, undefined, 1), { level: 9 }));
}

/** Every poll begins with the same script. */
function groupIntoPolls(exchanges: readonly Exchange[], startedMs: number): readonly RecordedPoll[] {
  const polls: RecordedPoll[] = [];
  const latest = new Map<string, CommandOutcome>();
  for (const exchange of exchanges) {
    const earlier = isDeepStrictEqual(exchange.argv, exchanges[0]?.argv) ? undefined : polls.pop();
    const changed = splitExchange(exchange).filter(([command, answer]) => !isDeepStrictEqual(answer, latest.get(command)));
    for (const [command, answer] of changed) latest.set(command, answer);
    polls.push({ atMs: exchange.atMs - startedMs, changed: { ...earlier?.changed, ...Object.fromEntries(changed) } });
  }
  return polls;
}

/** Takes apart a script of `remote-script.ts` and its output. In a batch, a marker with the exit code follows each command. */
function splitExchange({ argv, exitCode, stdout, stderr }: Exchange): readonly (readonly [command: string, answer: CommandOutcome])[] {
  const commands = (argv.at(-1) ?? '').matchAll(/exec \$\{e:[^}]*\} (.*?)(?:\) <\/dev\/null; f \$\?| <\/dev\/null$)/gs);
  const marker = /proxroll-[0-9a-f]+ (\d+)\n/;
  const [output, errors] = [stdout.split(marker).slice(2), stderr.split(marker).slice(2)];
  return [...commands].map(([, command = ''], index) => [
    command,
    { exitCode: Number(output[2 * index + 1] ?? exitCode), stdout: output[2 * index] ?? '', stderr: errors[2 * index] ?? '' },
  ]);
}
