/** Checks ahead of a run that each hook's program exists and is safe to run. A run repeats this check before every call. */
import { tryQuery } from '../../clients/core/query.ts';
import { resolvedPathQuery } from '../../clients/linux/namei.ts';
import type { ConfigProblem } from '../../config/load.ts';
import type { Config } from '../../config/schema.ts';
import { findConfigKeyPosition } from '../../config/source.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { findHookProgramProblem, type HookProgramProblem } from '../../gates/run-control/hooks.ts';
import type { HookPhase } from '../../model/hooks/hook.ts';
import type { Finding } from '../../model/run/finding.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import type { Shell } from '../../ports/shell.ts';
import type { CliEnvironment } from '../interfaces.ts';

/** Lists the problems for `proxroll config check`. */
export async function findHookProgramProblems(
  config: Config,
  file: string,
  environment: Pick<CliEnvironment, 'openLocalShell'>,
): Promise<readonly ConfigProblem[]> {
  if (Object.keys(config.hooks).length === 0) return [];
  return (await listUnusablePrograms(config, await environment.openLocalShell())).map(({ hook, phase, headline, fix }) => {
    const path = ['hooks', hook, phase];
    return { file, ...findConfigKeyPosition(config, path), what: `${path.join('.')}: ${headline}; ${fix}` };
  });
}

/** Lists the same problems for `check` and `plan`. They only warn, because a hook's failure affects only its own machines. */
export async function listHookProgramWarnings({ config, ports }: Runtime, ownNode: string): Promise<readonly Finding[]> {
  return (await listUnusablePrograms(config, ports.shell)).map(({ hook, phase, headline, fix }) => ({
    check: 'hook-program',
    severity: 'warning',
    subject: 'cluster',
    headline: `the ${phase} command of hook ${hook} cannot be run on ${ownNode}`,
    evidence: headline,
    advice: rich`on ${ownNode}: ${fix}`,
  }));
}

interface UnusableProgram extends HookProgramProblem {
  readonly hook: string;
  readonly phase: HookPhase;
}

async function listUnusablePrograms({ hooks }: Config, shell: Shell): Promise<readonly UnusableProgram[]> {
  const localShell = { shell, host: { name: 'this node', own: true } };
  const unusable: UnusableProgram[] = [];
  for (const [hook, commands] of Object.entries(hooks))
    for (const phase of ['before', 'after'] as const) {
      const [program] = commands[phase] ?? [];
      if (program === undefined) continue;
      const path = await tryQuery(localShell, resolvedPathQuery(program));
      const problem = path.known
        ? findHookProgramProblem(program, path.value)
        : { headline: `${program} cannot be inspected (${path.why})`, fix: rich`try again with: ${cmd`proxroll config check`}` };
      if (problem !== undefined) unusable.push({ hook, phase, ...problem });
    }
  return unusable;
}
