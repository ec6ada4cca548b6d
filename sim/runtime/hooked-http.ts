/**
 * Routes the HTTP requests of one agent process through the shell hooks, so they suffer the same faults as commands and end
 * when the process dies.
 */
import { HttpRequestError, getUrlOrigin } from '../../src/ports/http.ts';
import type { HttpClient, HttpRequest } from '../../src/ports/http.ts';
import type { ShellCall, ShellHooks, ShellHookVerdict } from './shell.ts';
import { hangForever } from './store.ts';

export function wrapHttpWithHooks(inner: HttpClient, hooks: readonly ShellHooks[], isAlive: () => boolean): HttpClient {
  let calls = 0;
  const findVerdict = (consult: (hook: ShellHooks) => ShellHookVerdict | undefined): ShellHookVerdict | undefined => {
    for (const hook of hooks) {
      const verdict = consult(hook);
      if (verdict !== undefined) return verdict;
    }
    return undefined;
  };
  /** Throws an HTTP failure if a hook has asked for one. */
  const applyVerdict = (verdict: ShellHookVerdict | undefined, request: HttpRequest): void => {
    if (verdict?.do === 'fail')
      throw new HttpRequestError(verdict.kind === 'no-answer' ? 'no-answer' : 'unreachable', getUrlOrigin(request.url), verdict.detail);
  };
  return {
    async send(request) {
      const call = toShellCall(request, ++calls);
      const before = findVerdict((hook) => hook.before?.(call));
      if (!isAlive() || before?.do === 'never') return hangForever();
      applyVerdict(before, request);
      const answer = await inner
        .send(request)
        .catch((error: unknown) => (isAlive() ? Promise.reject(error as Error) : hangForever<never>()));
      if (!isAlive()) return hangForever();
      const after = findVerdict((hook) => hook.after?.(call, []));
      if (!isAlive() || after?.do === 'never') return hangForever();
      applyVerdict(after, request);
      return answer;
    },
  };
}

/**
 * Describes the request as a `curl` command. A webhook's path is omitted because it is a secret; a controller's path identifies
 * the request.
 */
function toShellCall({ method, url, effect, deadlineMs, accepted }: HttpRequest, index: number): ShellCall {
  const { hostname, pathname } = new URL(url);
  const path = accepted === true ? [pathname] : [];
  return { index, host: hostname, own: false, commands: [{ argv: ['curl', '--request', method, ...path], effect, deadlineMs }] };
}
