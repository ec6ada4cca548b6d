/**
 * What a person asked for on the command line, as an environment file for the service: systemd gives it to `proxroll run --service` as arguments. It
 * stays while the run is unfinished, so that the run continues with the same options after a reboot of the own node.
 */
import type { StateStore } from '../../ports/store.ts';

/** Below the state folder; `EnvironmentFile=` in `proxroll.service` names it. */
const path = 'request.env';

export interface RunRequest {
  readonly nodes: readonly string[];
  readonly plan?: string;
  readonly configFile?: string;
  readonly debug?: boolean;
  readonly rebootOnly?: true;
  readonly renew?: true;
  readonly stages?: readonly string[];
}

/** As a person would type it behind `proxroll run`, and all but the digest behind `proxroll plan`. */
export function toRunArguments({ nodes, plan, configFile, debug, rebootOnly, renew, stages = [] }: RunRequest): readonly string[] {
  return [
    ...(configFile === undefined ? [] : ['-c', configFile]),
    ...(debug === true ? ['-d'] : []),
    ...nodes.flatMap((node) => ['--node', node]),
    ...stages.flatMap((stage) => ['--stage', stage]),
    ...(rebootOnly === true ? ['--reboot-only'] : []),
    ...(renew === true ? ['--renew'] : []),
    ...(plan === undefined ? [] : ['--plan', plan]),
  ];
}

/** Durable when it resolves. @throws TypeError for a word that is not plain (`isSafeSystemdArgument`) */
export async function saveRunRequest(store: StateStore, request: RunRequest): Promise<void> {
  const words = toRunArguments(request);
  const odd = words.find((word) => !isSafeSystemdArgument(word));
  if (odd !== undefined) throw new TypeError(`not a plain word: ${odd}`);
  await store.write(path, `PROXROLL_ARGS=${words.join(' ')}\n`);
}

export async function deleteRunRequest(store: StateStore): Promise<void> {
  await store.remove(path);
}

/** Whether systemd passes the word on unchanged, without splitting or expanding it. */
export function isSafeSystemdArgument(word: string): boolean {
  return /^[A-Za-z0-9/_.,@+-]+$/.test(word);
}
