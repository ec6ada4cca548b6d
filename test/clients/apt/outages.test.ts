/** The causes are what apt 2.6.1 and 3.0.4 printed for a local server that failed in each manner. They differ only for TLS. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { isRepositoryOutage } from '../../../src/clients/apt/outages.ts';

const isOutage = (cause: string): boolean =>
  isRepositoryOutage(`E: Failed to fetch http://127.0.0.1:8080/debian/dists/stable/InRelease  ${cause} [IP: 127.0.0.1 8080]\n`);

test('recognizes the failures of a network, a proxy and a mirror', () => {
  const causes = [
    'Could not connect to 127.0.0.1:8080 (127.0.0.1). - connect (111: Connection refused)',
    "Temporary failure resolving 'mirror.test'",
    '503  Service Unavailable',
    '503  ',
    '522  <none>',
    '429  Too Many Requests',
    '408  Request Timeout',
    'Connection failed',
    'Error reading from server. Remote end closed connection',
    'Could not handshake: The TLS connection was non-properly terminated.',
    'Could not handshake: Error in the pull function.',
    'SSL connection failed: error:0A000126:SSL routines::unexpected eof while reading / Success',
    'SSL connection failed: error:00000000:lib(0)::reason(0) / Connection reset by peer',
    'Could not wait for server fd - select (11: Resource temporarily unavailable)',
    "Clearsigned file isn't valid, got 'NOSPLIT' (does the network require authentication?)",
    'Invalid response from proxy: HTTP/1.1 503 Service Unavailable  Content-Length: 0  Connection: close    ',
  ];
  assert.deepEqual(
    causes.filter((cause) => !isOutage(cause)),
    [],
  );
});

test('takes no failure that needs the administrator for an outage', () => {
  const logs = ['expired-key', 'expired-release', 'malformed-source', 'removed', 'renamed', 'unknown-key'].map((name) =>
    readFileSync(new URL(`refresh-logs/${name}.txt`, import.meta.url), 'utf8'),
  );
  assert.deepEqual(logs.filter(isRepositoryOutage), []);
  assert.equal(isOutage('401  Unauthorized'), false);
});
