/** A visitor acts like a person whose browser has no JavaScript: it opens the web page and submits its forms. */
import { request } from 'node:https';
import { createTicket } from '../../../test/web/fake-proxmox-login.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { stretchTimeoutMs } from '../../machine-load.ts';

export interface PageVisitor {
  /** Returns the page's HTML, or `undefined` if the server does not answer. */
  open(path: string): Promise<string | undefined>;
  /** Does the same as a browser's reload button. */
  reload(path: string): Promise<string | undefined>;
  /** Waits for a button to appear, presses it once, and returns the page's response. */
  press(path: string, action: string, deadlineMs?: number, typed?: Readonly<Record<string, string>>): Promise<string>;
}

export function createPageVisitor(address: string, name: string): PageVisitor {
  const origin = `https://${address}:8016`;
  const send = (path: string, body?: string, headers = {}): Promise<string | undefined> =>
    new Promise((resolve) => {
      const cookie = `PVEAuthCookie=${encodeURIComponent(createTicket(name, Date.now()))}`;
      const sent = request(`${origin}${path}`, {
        method: body === undefined ? 'GET' : 'POST',
        headers: { cookie, origin, ...headers },
        rejectUnauthorized: false,
        agent: false,
        // An action starts a root process, which is slow on a busy machine.
        timeout: stretchTimeoutMs(body === undefined ? 5000 : 30_000),
      });
      sent.once('timeout', () => sent.destroy());
      sent.once('error', () => resolve(undefined));
      sent.once('response', (response) => {
        let text = '';
        response.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
        response.once('close', () => resolve(response.complete && response.statusCode !== 503 ? text : undefined));
      });
      sent.end(body);
    });
  return {
    open: (path) => send(path),
    reload: (path) => send(path, undefined, { 'cache-control': 'max-age=0' }),
    press: async (path, action, deadlineMs = 60_000, typed = {}) => {
      const fields = await pollUntil(`the button ${action} at ${path}`, deadlineMs, async () => {
        const [, form = ''] = new RegExp(`<form id="do-${action}"[^>]*>([^]*?)</form>`).exec((await send(path)) ?? '') ?? [];
        const inputs = [...form.matchAll(/name="([^"]*)" value="([^"]*)"/g)];
        if (inputs.length === 0) return undefined;
        return new URLSearchParams({ ...Object.fromEntries(inputs.map(([, field = '', value = '']) => [field, value])), ...typed });
      });
      const answer = (await send('/wish', fields.toString())) ?? 'no answer';
      const output = /<h1 id="answer">([^<]*)<\/h1>\s*<p>([^<]*)/.exec(answer)?.slice(1).join(' ').trim() ?? answer;
      console.log(`${name} presses ${action}: ${output}`);
      return output;
    },
  };
}
