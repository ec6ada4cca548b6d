/** Tests that the page cannot overload Proxmox VE, and that verified users are unaffected by other clients or by an upgrade. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createCachingLoginVerifier } from '../../../src/web/auth/login-cache.ts';
import { verifyLogin } from '../../../src/web/auth/login.ts';
import { HttpRequestError, type HttpClient, type HttpResponse } from '../../../src/ports/http.ts';
import { createTicket } from '../fake-proxmox-login.ts';

const rights: HttpResponse = { status: 200, headers: {}, body: '{"data":{"/nodes":{"Sys.Audit":1}}}' };
const noGuests: HttpResponse = { status: 200, headers: {}, body: '{"data":[]}' };

function logins() {
  let nowMs = 1_000_000;
  let answer: () => Promise<HttpResponse> = () => Promise.resolve(rights);
  let asked = 0;
  const clock = { now: () => nowMs, elapsed: () => nowMs };
  const http: HttpClient = {
    send: ({ url }) => (url.includes('/cluster/resources') ? Promise.resolve(noGuests) : ((asked += 1), answer())),
  };
  const listResources = () => Promise.resolve({ nodes: [], guests: [] });
  const loginOf = createCachingLoginVerifier(clock, (ticket, from) => verifyLogin({ http, clock }, ticket, from, listResources));
  return {
    kindOf: async (name: string, from = '192.0.2.7') => (await loginOf(createTicket(name, nowMs - (nowMs % 10_000_000)), from)).kind,
    pass: (ms: number) => (nowMs += ms),
    answers: (now: typeof answer) => (answer = now),
    asked: () => asked,
  };
}

test('queues unverified clients without blocking verified users', async () => {
  const { kindOf, pass, answers, asked } = logins();
  assert.equal(await kindOf('anna@pam'), 'person');
  pass(31_000);
  let refuse = () => {};
  const refused = new Promise<HttpResponse>((resolve) => (refuse = () => resolve({ status: 401, headers: {}, body: '' })));
  answers(() => refused);
  const strangers = Array.from({ length: 40 }, (_, n) => kindOf(`eve${n}@pam`, `198.51.100.${n % 20}`));
  assert.equal(asked(), 1 + 8);
  assert.equal(await kindOf('another@pam', '198.51.100.0'), 'silent');
  answers(() => Promise.resolve(rights));
  assert.equal(await kindOf('anna@pam'), 'person');
  refuse();
  assert.equal((await Promise.all(strangers)).filter((kind) => kind === 'refused').length, 8);
  assert.equal(await kindOf('bob@pam'), 'person');
});

test('keeps a verified login valid for a limited time while Proxmox VE is upgraded', async () => {
  const { kindOf, pass, answers } = logins();
  assert.equal(await kindOf('anna@pam'), 'person');
  answers(() => Promise.reject(new HttpRequestError('unreachable', 'http://127.0.0.1:85', 'connection refused')));
  pass(60_000);
  assert.equal(await kindOf('anna@pam'), 'person');
  assert.equal(await kindOf('bob@pam'), 'silent');
  pass(10 * 60_000);
  assert.equal(await kindOf('anna@pam'), 'silent');
});

test('does not let a rejected ticket back in during an outage', async () => {
  const { kindOf, pass, answers } = logins();
  assert.equal(await kindOf('anna@pam'), 'person');
  answers(() => Promise.resolve({ status: 401, headers: {}, body: '' }));
  pass(30_000);
  assert.equal(await kindOf('anna@pam'), 'refused');
  answers(() => Promise.resolve({ status: 503, headers: {}, body: '' }));
  pass(30_000);
  assert.equal(await kindOf('anna@pam'), 'silent');
});

test('grants nothing when the nodes and guests cannot be listed', async () => {
  const ports = { http: { send: () => Promise.resolve(rights) }, clock: { now: () => 0 } };
  assert.deepEqual(await verifyLogin(ports, createTicket('anna@pam', 0), '', () => Promise.resolve({ unavailable: 'pmxcfs is down' })), {
    kind: 'silent',
    why: 'cannot list the nodes and guests: pmxcfs is down',
  });
});
