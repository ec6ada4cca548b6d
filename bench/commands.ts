/** Times the commands and the web UI's actions on a server, and on one with ten times the guests. All times are simulated. */
import type { WebUiAction } from '../src/web/page-actions.ts';
import { buildMaxBudget, formatSeconds, type Benchmark, type Measurement } from './measurement.ts';
import { installMixedServer } from './night.ts';

/** They are timed in this order, so all but the first find recent package lists. */
const tasks: readonly { readonly task: string | WebUiAction; readonly maxSmallS?: number; readonly maxS?: number }[] = [
  { task: 'updates --refresh' },
  { task: 'plan', maxSmallS: 15 },
  { task: 'plan 101', maxS: 10 },
  { task: 'why-not 101', maxS: 10 },
  { task: 'updates 101', maxS: 10 },
  { task: 'updates 101 --refresh' },
  { task: 'hold 102', maxS: 10 },
  { task: 'unhold 102', maxS: 10 },
  { task: 'check 101', maxS: 10 },
  { task: 'check' },
  { task: 'why-not' },
  { task: 'status' },
  { task: 'updates' },
  { task: 'history' },
  { task: 'metrics' },
  { task: 'config suggest' },
  { task: 'run 101 --yes' },
  { task: 'rollback 101 --dry-run', maxS: 10 },
  { task: { wish: 'plan-machine', target: '103' }, maxS: 10 },
  { task: { wish: 'look', schedule: 'nightly' } },
];

async function timeTasks(count: number): Promise<readonly number[]> {
  const server = await installMixedServer(count);
  const { program, repositories, systems } = server;
  repositories.publishSecurityFix('libssl3t64', systems);
  const times: number[] = [];
  for (const { task } of tasks) {
    const beganMs = program.clock.now();
    const answer = typeof task === 'string' ? await server.type(task) : await program.wishes(task);
    if ('refused' in answer || ('exit' in answer && answer.exit !== 0 && answer.exit !== 6))
      throw new Error(`${JSON.stringify(task)} has failed: ${JSON.stringify(answer)}`);
    times.push(program.clock.now() - beganMs);
  }
  return times;
}

export const commandsBenchmark: Benchmark = {
  name: 'commands',
  about:
    'each command on a server whose containers have applications and lack a fix, and with ten times as many; argument: the smaller number',
  measure: async ([count = '20'], size) => {
    const [few, many] = size === 'tiny' ? [4, 5] : [Number(count), 10 * Number(count)];
    const [small, large] = [await timeTasks(few), await timeTasks(many)];
    return tasks.flatMap(({ task, maxSmallS, maxS }, index): readonly Measurement[] => {
      const name = typeof task === 'string' ? task : `web UI: ${task.wish}`;
      const [smallMs = 0, largeMs = 0] = [small[index], large[index]];
      const [smallS, limitMs] = [maxSmallS ?? maxS, maxS === undefined ? 12 * smallMs : maxS * 1000];
      return [
        {
          what: `${name}, ${few} guests`,
          measured: formatSeconds(smallMs),
          ...(smallS === undefined ? {} : { budget: buildMaxBudget(smallMs, smallS * 1000, `${smallS} s`) }),
        },
        {
          what: `${name}, ${many} guests`,
          measured: formatSeconds(largeMs),
          budget: buildMaxBudget(largeMs, limitMs, formatSeconds(limitMs)),
        },
      ];
    });
  },
};
