import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfigText } from '../../../src/config/load.ts';
import type { ResolvedSecrets } from '../../../src/config/secrets.ts';
import { createNotificationReceiverSet } from '../../../src/cli/actions/notifications/loaded-receivers.ts';
import { createNotRootError } from '../../../src/cli/errors/errors.ts';
import type { NotificationReceiver } from '../../../src/model/notifications/receiver.ts';
import type { HttpResponse } from '../../../src/ports/http.ts';
import { HttpRequestError } from '../../../src/ports/http.ts';
import type { NotificationTransports } from '../../../src/notifications/delivery.ts';
import { runFakeCli, type FakeCliOptions } from '../fake-environment.ts';

const secret = 'tk_do-not-show-me';
const text = `receivers:
  phone: { kind: ntfy, server: https://ntfy.example, topic: patches, token: { env: TOKEN } }
  own:
    kind: gotify
    server: https://gotify.example
    token: { file: /etc/proxroll/gotify }
`;
const phone: NotificationReceiver = {
  name: 'phone',
  kind: 'ntfy',
  severity: 'info',
  about: [],
  server: 'https://ntfy.example',
  topic: 'patches',
  token: secret,
};
const own: NotificationReceiver = {
  name: 'own',
  kind: 'gotify',
  severity: 'info',
  about: [],
  server: 'https://gotify.example',
  token: 'x',
};

function setting(read: Partial<ResolvedSecrets>, answer: () => HttpResponse): FakeCliOptions {
  const readConfig = () => Promise.resolve(parseConfigText(text, '/etc/proxroll/config.yaml'));
  const post: NotificationTransports = {
    http: { send: () => new Promise((resolve) => resolve(answer())) },
    mail: { send: () => Promise.reject(new Error('no mail')), probe: () => Promise.reject(new Error('no mail')) },
  };
  const reporting = createNotificationReceiverSet(
    { receivers: [phone, own], secrets: [secret], logins: {}, problems: [], ...read },
    post,
    'pve1',
  );
  return {
    environment: {
      // The test needs neither root nor a node.
      connect: () => Promise.reject(createNotRootError()),
      readConfig,
      loadReceivers: () => Promise.resolve(reporting),
    },
  };
}

const fine = (): HttpResponse => ({ status: 200, headers: {}, body: '{}' });

test('notify test reports the result for each receiver and exits 0 when all succeed', async () => {
  const { exit, out } = await runFakeCli(['notify', 'test'], setting({}, fine));
  assert.equal(out, 'phone (ntfy): notification sent\nown (gotify): notification sent\n');
  assert.equal(exit, 0);
});

test('notify test sends only to the named receivers', async () => {
  const { out } = await runFakeCli(['notify', 'test', 'own'], setting({}, fine));
  assert.equal(out, 'own (gotify): notification sent\n');
});

test('notify test rejects an unknown receiver name', async () => {
  const { exit, err } = await runFakeCli(['notify', 'test', 'fone'], setting({}, fine));
  assert.equal(exit, 2);
  assert.match(err, /no notification target fone\n {4}seen: configured targets: phone, own\n {4}next: /);
});

test('notify test fails when a delivery fails, giving the reason but not the secret', async () => {
  const echo = (): HttpResponse => ({ status: 403, headers: {}, body: JSON.stringify({ error: `${secret} is not allowed here` }) });
  const { exit, out } = await runFakeCli(['notify', 'test', '--json'], setting({}, echo));
  assert.equal(exit, 2);
  const results = JSON.parse(out) as readonly { receiver: string; delivered: boolean; reason: string }[];
  const reason = 'answered 403: [secret] is not allowed here';
  assert.deepEqual(results[0], { receiver: 'phone', kind: 'ntfy', delivered: false, reason });
});

test('config check reports a missing secret and an unreachable receiver with line numbers', async () => {
  const { exit, out } = await runFakeCli(
    ['config', 'check'],
    setting(
      { receivers: [phone], problems: [{ path: ['receivers', 'own', 'token'], what: '/etc/proxroll/gotify does not exist' }] },
      () => {
        throw new HttpRequestError('unreachable', 'https://ntfy.example', 'getaddrinfo ENOTFOUND ntfy.example');
      },
    ),
  );
  assert.equal(exit, 2);
  assert.equal(
    out,
    `/etc/proxroll/config.yaml:6:5: receivers.own.token: /etc/proxroll/gotify does not exist
/etc/proxroll/config.yaml:2:3: receivers.phone: cannot be reached: https://ntfy.example: getaddrinfo ENOTFOUND ntfy.example
`,
  );
});

test('config check accepts reachable receivers', async () => {
  const { exit, out } = await runFakeCli(['config', 'check'], setting({}, fine));
  assert.match(out, /^The configuration is valid:\n/);
  assert.equal(exit, 0);
});
