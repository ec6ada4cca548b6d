import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseServiceCheck } from '../../../src/model/network/service-check.ts';
import { SeededRandom } from '../../../sim/runtime/random.ts';

test('parses checks and fills in the default port and path', () => {
  const read = (text: string) => {
    const { name: _, ...rest } = parseServiceCheck(text) ?? { name: text };
    return rest;
  };
  assert.deepEqual(read('http://:3000/api/health'), { kind: 'http', port: 3000, wanted: '/api/health' });
  assert.deepEqual(read('https://cloud.example.org'), { kind: 'https', host: 'cloud.example.org', port: 443, wanted: '/' });
  assert.deepEqual(read('tcp://[fd00::2]:5432'), { kind: 'tcp', host: 'fd00::2', port: 5432, wanted: '/' });
  assert.deepEqual(read('dns:///example.org'), { kind: 'dns', port: 53, wanted: 'example.org' });
});

test('rejects invalid checks', () => {
  const wrong = [
    '',
    'http',
    'http:/x',
    'tcp://host',
    'tcp://:0',
    'tcp://:70000',
    'tcp://:22/x',
    'dns://:53',
    'dns:///-x',
    'ftp://x',
    'http://a b/',
    'http://:80/\n',
  ];
  for (const text of wrong) assert.equal(parseServiceCheck(text), undefined, text);
});

test('always returns a port and the original text for a valid check', () => {
  const random = new SeededRandom(11).stream('checks');
  const parts = ['http', 'https', 'tcp', 'dns', '://', ':', '/', '[', ']', '8080', '99999', 'a.example', '::1', ' ', '\n', '?x=1'];
  let understood = 0;
  for (let trial = 0; trial < 20_000; trial++) {
    const text = Array.from({ length: 1 + random.int(7) }, () => random.pick(parts)).join('');
    const check = parseServiceCheck(text);
    if (check === undefined) continue;
    understood++;
    assert.equal(check.name.split(/[?#]/)[0], text.split(/[?#]/)[0]);
    assert.ok(check.port >= 1 && check.port <= 65_535 && !/\s/.test(check.wanted) && check.host !== '', text);
  }
  assert.ok(understood > 20, `${understood}`);
});
