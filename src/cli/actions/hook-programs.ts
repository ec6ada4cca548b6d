/** Checks for `proxroll config check` that each hook's program exists and is safe to run. A run repeats this check before every call. */
import { runQuery } from '../../clients/core/query.ts';
import { resolvedPathQuery } from '../../clients/linux/namei.ts';
import type { ConfigProblem } from '../../config/load.ts';
import type { Config } from '../../config/schema.ts';
import { findConfigKeyPosition } from '../../config/source.ts';
import { findHookProgramProblem } from '../../gates/run-control/hooks.ts';
import type { CliEnvironment } from '../interfaces.ts';

export async function findHookProgramProblems(
  config: Config,
  file: string,
  environment: Pick<CliEnvironment, 'openLocalShell'>,
): Promise<readonly ConfigProblem[]> {
  const problems: ConfigProblem[] = [];
  for (const [name, hook] of Object.entries(config.hooks))
    for (const phase of ['before', 'after'] as const) {
      const [program] = hook[phase] ?? [];
      if (program === undefined) continue;
      const hostShell = { shell: await environment.openLocalShell(), host: { name: 'this node', own: true } };
      const problem = findHookProgramProblem(program, await runQuery(hostShell, resolvedPathQuery(program)));
      const path = ['hooks', name, phase];
      if (problem !== undefined)
        problems.push({ file, ...findConfigKeyPosition(config, path), what: `${path.join('.')}: ${problem.headline}; ${problem.fix}` });
    }
  return problems;
}
