/** Checks what a scenario expects of its log's times and durations, which golden logs leave out. */
import { z } from 'zod';
import { timeSpanSchema } from './yaml/parse-yaml.ts';

export const logExpectationKeys = {
  /** Each text occurs in the log. */
  logs: z.array(z.string()).optional(),
  /** The time from the first line that contains `from` to the next that contains `to`. */
  takes: z.array(z.strictObject({ from: z.string(), to: z.string(), between: z.tuple([timeSpanSchema, timeSpanSchema]) })).optional(),
};

type LogExpectations = z.infer<z.ZodObject<typeof logExpectationKeys>>;

/** Returns the simulated time of a line, in whole seconds since the start. */
export function readLogTimeMs(line: string): number {
  const [, hours, minutes, seconds] = /^T\+(\d+):(\d\d):(\d\d) /.exec(line) ?? [];
  return ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000;
}

export function listUnmetLogExpectations(log: readonly string[], { logs = [], takes = [] }: LogExpectations): readonly string[] {
  const missing = logs.filter((text) => !log.some((line) => line.includes(text))).map((text) => `the log lacks '${text}'`);
  const mistimed = takes.flatMap(({ from, to, between: [minMs, maxMs] }) => {
    const start = log.findIndex((line) => line.includes(from));
    const [first, last] = [log[start], log.slice(start + 1).find((line) => line.includes(to))];
    if (first === undefined || last === undefined) return [`the log lacks '${to}' after '${from}'`];
    const tookMs = readLogTimeMs(last) - readLogTimeMs(first);
    return tookMs >= minMs && tookMs <= maxMs
      ? []
      : [`'${to}' came ${tookMs / 1000} s after '${from}', expected ${minMs / 1000} to ${maxMs / 1000} s`];
  });
  return [...missing, ...mistimed];
}
