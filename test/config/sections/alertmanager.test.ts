import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfigText } from '../../../src/config/load.ts';
import { getAlertmanagerConfig } from '../../../src/config/sections/alertmanager.ts';

const parse = (value: string) => parseConfigText(`alertmanager: ${value}\n`, 'config.yaml');
const parseSettings = (value: string) => {
  const loaded = parse(value);
  return 'config' in loaded ? getAlertmanagerConfig(loaded.config) : assert.fail(JSON.stringify(loaded));
};

for (const [written, server] of [
  ['192.0.2.9:9093', 'http://192.0.2.9:9093'],
  ['http://192.0.2.9:9093/#/alerts', 'http://192.0.2.9:9093'],
  ['https://example.org/alertmanager/api/v2/', 'https://example.org/alertmanager'],
] as const)
  test(`reads the address ${written}`, () =>
    assert.deepEqual(parseSettings(written), { server, silences: [{ match: { instance: '{{host}}(:[0-9]+)?' } }], wait_for: [] }));

test('accepts a single alert, an inline flag and an empty list of silences', () => {
  assert.deepEqual(parseSettings('{ server: "http://am", wait_for: Down, silences: [] }'), {
    server: 'http://am',
    silences: [],
    wait_for: ['Down'],
  });
  assert.equal(parseSettings('{ server: "http://am", silences: [{ match: { host: "(?i){{name}}" } }] }')?.silences.length, 1);
});

for (const [keys, message] of [
  ['silences: [{ match: { instance: ".*" } }]', 'would silence every alert'],
  ['silences: [{ match: {} }]', 'would silence every alert'],
  ['silences: [{ match: { instance: "{{node}}" } }]', 'contains {{node}}, but only'],
  ['silences: [{ match: { id: "{{vmid}}" } }]', 'needs `for: guests`'],
  ['silences: [{ match: { id: "a)|(b" } }]', 'must be a regular expression'],
  ['silences: [{ match: { id: "(?!a)b" } }]', 'must be a regular expression'],
  ['wait_for: ["Ceph.*"]', 'must be the exact name of an alert'],
  ['wait_for: [Watchdog]', 'always fires'],
  ['wait_for: [ProxrollSecurityPending]', 'would block the run that resolves it'],
  ['token: { env: A }, login: { user: a, password: { env: B } }', 'either token or login'],
] as const)
  test(`refuses ${keys}`, () => {
    const result = JSON.stringify(parse(`{ server: "http://am", ${keys} }`));
    assert.ok(result.includes(message), result);
  });
