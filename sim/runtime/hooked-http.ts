/** The web as one life of an agent reaches it: its requests are calls as those to hosts are, with the same faults, and end with that life. */
import { HttpRequestError, getUrlOrigin } from '../../src/ports/http.ts';
import type { Http, HttpRequest } from '../../src/ports/http.ts';
import type { ShellCall, ShellHooks, ShellHookVerdict } from './shell.ts';
import { hangForever } from './store.ts';

export function wrapHttpWithHooks(inner: Http, hooks: readonly ShellHooks[], isAlive: () => boolean): Http {
  let calls = 0;
  const verdictOf = (ask: (hook: ShellHooks) => ShellHookVerdict | undefined): ShellHookVerdict | undefined => {
    for (const hook of hooks) {
      const verdict = ask(hook);
      if (verdict !== undefined) return verdict;
    }
    return undefined;
  };
  /** @throws HttpRequestError */
  const obey = (verdict: ShellHookVerdict | undefined, request: HttpRequest): void => {
    if (verdict?.do === 'fail')
      throw new HttpRequestError(verdict.kind === 'no-answer' ? 'no-answer' : 'unreachable', getUrlOrigin(request.url), verdict.detail);
  };
  return {
    async send(request) {
      const one = toShellCall(request, ++calls);
      const before = verdictOf((hook) => hook.before?.(one));
      if (!isAlive() || before?.do === 'never') return hangForever();
      obey(before, request);
      const answer = await inner
        .send(request)
        .catch((error: unknown) => (isAlive() ? Promise.reject(error as Error) : hangForever<never>()));
      if (!isAlive()) return hangForever();
      const after = verdictOf((hook) => hook.after?.(one, []));
      if (!isAlive() || after?.do === 'never') return hangForever();
      obey(after, request);
      return answer;
    },
  };
}

/** As `curl` would do it. The path of a webhook is a secret, that of a controller tells what is asked. */
function toShellCall({ method, url, effect, deadlineMs, accepted }: HttpRequest, index: number): ShellCall {
  const { hostname, pathname } = new URL(url);
  const path = accepted === true ? [pathname] : [];
  return { index, host: hostname, own: false, commands: [{ argv: ['curl', '--request', method, ...path], effect, deadlineMs }] };
}
