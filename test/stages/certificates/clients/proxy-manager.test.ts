/** These tests replay recordings of Nginx Proxy Manager, and check that the simulator responds in the same shape. */
import type { PasswordCredentials } from '../../../../src/model/network/credentials.ts';
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { ProxyManagerClient } from '../../../../src/stages/certificates/clients/proxy-manager.ts';
import { WebServiceError } from '../../../../src/clients/core/web-service.ts';
import type { HttpClient, HttpResponse, HttpRequest } from '../../../../src/ports/http.ts';
import { simulatedProxyManagerAccount, SimProxyManager } from '../../../../sim/services/proxy-manager.ts';
import { SeededRandom } from '../../../../sim/runtime/random.ts';
import { VirtualClock } from '../../../../sim/runtime/virtual-clock.ts';
import { World } from '../../../../sim/world/world.ts';

interface Exchange {
  readonly method: string;
  readonly path: string;
  readonly asked: string;
  readonly answer: HttpResponse;
}

const folder = new URL('../../../recorded/nginx-proxy-manager/', import.meta.url);

function exchange(name: string): Exchange {
  const text = readFileSync(new URL(`${name}.txt`, folder), 'utf8');
  const part = (title: string): string => {
    const found = text.split(/^# ---- /m).find((one) => one.startsWith(`${title} (`)) ?? '';
    return found.slice(found.indexOf('\n') + 1);
  };
  const [method = '', path = ''] = text.split(' ');
  const status = Number(/^# status: (\d+)$/m.exec(text)?.[1]);
  return { method, path, asked: part('request body').trim(), answer: { status, headers: {}, body: part('response body').trim() } };
}

/** Returns the recorded responses in order and collects the requests. */
function replay(...names: readonly string[]): { readonly http: HttpClient; readonly sent: HttpRequest[] } {
  const [sent, left]: [HttpRequest[], string[]] = [[], [...names]];
  return {
    sent,
    http: {
      send: (request) => {
        sent.push(request);
        const next = left.shift();
        return next === undefined
          ? Promise.reject(new Error(`nobody was to be asked for ${request.url}`))
          : Promise.resolve(exchange(next).answer);
      },
    },
  };
}

const account = (): PasswordCredentials => ({ user: 'admin@home.arpa', password: 'invented-pass-1' });

function managerOf({ http }: { readonly http: HttpClient }): ProxyManagerClient {
  return new ProxyManagerClient('http://192.0.2.12:81', account(), http);
}

async function refusal(act: Promise<unknown>): Promise<string> {
  const error = await act.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  assert.ok(error instanceof WebServiceError, String(error));
  return `${error.kind}: ${error.message}`;
}

test('lists certificates with their hosts and without their keys', async () => {
  const recorded = replay('status-after-setup', 'login', 'certs-list');
  const all = await managerOf(recorded).listCertificates();
  assert.deepEqual(JSON.parse(recorded.sent[1]?.body ?? ''), JSON.parse(exchange('login').asked));
  assert.deepEqual(
    all.map(({ id, name, provider, hosts }) => [id, name, provider, hosts.length]),
    [
      [1, 'proxroll app', 'other', 0],
      [2, 'proxroll app', 'other', 0],
    ],
  );
  assert.equal(all[0]?.certificate.match(/BEGIN CERTIFICATE/g)?.length, 2);
  assert.ok(!JSON.stringify(all).includes('PRIVATE KEY'));
});

test('uploads a key pair and saves a host as in the recordings', async () => {
  const {
    certificate,
    certificate_key: key,
    intermediate_certificate: between,
  } = JSON.parse(exchange('cert-upload').answer.body) as Record<string, string>;
  const recorded = replay('login', 'cert-create', 'cert-upload', 'api-only-4-save-host-again');
  const manager = managerOf(recorded);
  assert.equal(await manager.createCertificate('proxroll app'), 1);
  await manager.uploadCertificate(1, { certificate: `${certificate ?? ''}${between ?? ''}`, key: key ?? '' });
  await manager.saveHost({ kind: 'proxy_hosts', id: 1 }, 4);
  const [, created, uploaded, saved] = recorded.sent;
  for (const [request, name] of [
    [created, 'cert-create'],
    [uploaded, 'cert-upload'],
    [saved, 'api-only-4-save-host-again'],
  ] as const) {
    const { method, path } = exchange(name);
    assert.equal(`${request?.method ?? ''} ${new URL(request?.url ?? '').pathname}`, `${method} ${path}`);
  }
  assert.deepEqual(JSON.parse(created?.body ?? ''), JSON.parse(exchange('cert-create').asked));
  assert.deepEqual(JSON.parse(saved?.body ?? ''), JSON.parse(exchange('api-only-4-save-host-again').asked));
  const parts = (body: string) => [...body.matchAll(/name="(\w+)"; filename="/g)].map(([, name]) => name);
  assert.deepEqual(parts(uploaded?.body ?? ''), parts(exchange('cert-upload').asked));
});

const refused: readonly (readonly [what: string, answers: readonly string[], message: string])[] = [
  ['a wrong password', ['status-after-setup', 'login-wrong-password'], 'refused: login failed for admin@home.arpa'],
  ['a second factor', ['status-after-setup', 'login-2fa'], 'refused: the account admin@home.arpa requires two-factor authentication'],
  ['a backend that starts', ['status-backend-starting'], 'silent: the API is still starting (HTTP 502)'],
  ['a backend that starts anew', ['status-after-setup', 'login-backend-starting'], 'silent: the API is still starting (HTTP 502)'],
  ['a refusal for another reason', ['status-after-setup', 'token-expired'], 'refused: Token has expired'],
  [
    'an account without the right',
    ['status-after-setup', 'login', 'limited-cert-upload'],
    'refused: the account admin@home.arpa lacks permission for this request',
  ],
];
for (const [what, answers, message] of refused)
  test(`reports ${what}`, async () => assert.equal(await refusal(managerOf(replay(...answers)).listCertificates()), message));

test('logs in again, once, if the token is expired or invalid', async () => {
  for (const old of ['token-expired', 'token-garbage']) {
    assert.equal((await managerOf(replay('status-after-setup', 'login', old, 'login', 'certs-list')).listCertificates()).length, 2);
    await assert.rejects(managerOf(replay('status-after-setup', 'login', old, 'login', old)).listCertificates(), WebServiceError);
  }
});

test('fails if a host cannot be saved or has lost its certificate', async () => {
  const host = { kind: 'proxy_hosts', id: 1 } as const;
  const broken = replay('login', 'proxy-host-update-while-broken', 'login', 'proxy-host-update-while-broken');
  assert.equal(await refusal(managerOf(broken).saveHost(host, 1)), 'refused: the nginx configuration test failed');
  const lost = replay('login', 'proxy-host-set-unknown-certificate');
  assert.equal(await refusal(managerOf(lost).saveHost(host, 99)), 'refused: certificate 99 no longer exists in Nginx Proxy Manager');
});

/** The simulator returns only the fields that the client reads, but those must have the real shape. */
test('the simulator responds like the real server', async () => {
  const world = new World({ nodes: { pve1: {} } }, new VirtualClock(), new SeededRandom(1));
  const simulated = new SimProxyManager(world, {
    certificates: { home: { names: ['app.home.arpa'] } },
    hosts: { 'app.home.arpa': 'home' },
  });
  const http: HttpClient = { send: (request) => Promise.resolve(simulated.answer(request)) };
  const manager = new ProxyManagerClient('http://192.0.2.12:81', { ...simulatedProxyManagerAccount }, http);
  const [entry] = await manager.listCertificates();
  assert.deepEqual(entry?.hosts, [{ kind: 'proxy_hosts', id: 1, names: ['app.home.arpa'], served: true }]);
  const token = (JSON.parse((await http.send(logIn)).body) as { readonly token: string }).token;
  const keysOf = (value: unknown): readonly string[] => Object.keys(value as object);
  for (const name of [
    'certs-list',
    'cert-get-expand-in-use',
    'cert-create',
    'api-only-4-save-host-again',
    'status-after-setup',
    'users-me',
  ]) {
    const { method, path, asked, answer } = exchange(name);
    const body = asked.replace('"certificate_id": 4', '"certificate_id": 1');
    const request = {
      method,
      url: `http://x${path.replace('/4?', '/1?')}`,
      headers: { authorization: `Bearer ${token}` },
      body,
      deadlineMs: 1,
      effect: 'reads',
    } as HttpRequest;
    const message = simulated.answer(request);
    assert.equal(message.status, answer.status, name);
    const [mine, real] = [message, answer].map((one) => [JSON.parse(one.body) as unknown].flat()[0]);
    assert.deepEqual(
      keysOf(mine).filter((key) => !keysOf(real).includes(key)),
      [],
      name,
    );
  }
});
const logIn: HttpRequest = {
  method: 'POST',
  url: 'http://x/api/tokens',
  body: JSON.stringify({ identity: simulatedProxyManagerAccount.user, secret: simulatedProxyManagerAccount.password }),
  deadlineMs: 1,
  effect: 'reads',
};

test('uses every recording', () => {
  const text = readFileSync(new URL(import.meta.url), 'utf8');
  assert.deepEqual(
    readdirSync(folder).filter((name) => !text.includes(`'${name.replace('.txt', '')}'`)),
    [],
  );
});
