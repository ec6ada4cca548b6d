import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AlertmanagerClient } from '../../../src/clients/alertmanager/api.ts';
import type { HttpRequest } from '../../../src/ports/http.ts';

function createClient(status: number, body: string, sent: HttpRequest[] = []): AlertmanagerClient {
  const send = (request: HttpRequest) => {
    sent.push(request);
    return Promise.resolve({ status, headers: {}, body });
  };
  return new AlertmanagerClient('https://alerts.example/am', { authorization: 'Bearer secret', trusts: 'PEM' }, { send });
}

test('extends a silence with its stored start time, and sends the credentials', async () => {
  const sent: HttpRequest[] = [];
  const stored = { id: 'a-1', createdBy: 'proxroll', comment: 'c', startsAt: '2026-12-27T04:00:00.123Z' };
  await createClient(200, '{"silenceID":"a-1"}', sent).saveSilence({ comment: 'c', matchers: [] }, 1_798_345_800_000, stored);
  const [{ url, effect, headers, trusts, body } = assert.fail('nothing was sent')] = sent;
  assert.deepEqual([url, effect, trusts], ['https://alerts.example/am/api/v2/silences', 'changes', 'PEM']);
  assert.deepEqual(headers, { authorization: 'Bearer secret', 'content-type': 'application/json' });
  assert.deepEqual(JSON.parse(body ?? ''), { ...stored, matchers: [], endsAt: '2026-12-27T04:30:00.000Z' });
});

for (const [status, body, kind, message] of [
  [200, '<html>Sign in</html>', 'refused', 'Alertmanager returned HTTP 200 instead of a list of alerts'],
  [200, '[{"labels":{}}]', 'refused', 'Alertmanager returned HTTP 200 instead of a list of alerts'],
  [401, '"Bearer secret"', 'refused', 'Alertmanager returned HTTP 401 instead of a list of alerts'],
  [503, '[]', 'silent', 'Alertmanager returned HTTP 503 instead of a list of alerts'],
  [400, '"bad\\nmatcher"', 'refused', 'Alertmanager returned HTTP 400 instead of a list of alerts: bad matcher'],
  [422, '{"code":602,"message":"required"}', 'refused', 'Alertmanager returned HTTP 422 instead of a list of alerts: required'],
] as const)
  test(`does not take HTTP ${status} with ${body} for an empty list of alerts`, () =>
    assert.rejects(createClient(status, body).listAlerts(), { kind, message }));

test('rejects a silence id that would change the path of a request', () => {
  const silence = { id: '../../-/reload', startsAt: '2026-12-27T04:00:00.000Z', status: { state: 'active' } };
  return assert.rejects(createClient(200, JSON.stringify([silence])).listUnexpiredSilences(), { kind: 'refused' });
});

for (const [date, expected] of [
  ['Sun, 27 Dec 2026 04:30:00 GMT', 1_798_345_800_000],
  ['soon', undefined],
] as const)
  test(`reads Alertmanager's time from the date header ${date}`, async () => {
    const send = () => Promise.resolve({ status: 200, headers: { date }, body: '[]' });
    const client = new AlertmanagerClient('https://alerts.example', {}, { send });
    await client.listUnexpiredSilences();
    assert.equal(client.serverTimeMs, expected);
  });
