import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isPortStillOpen, isWellKnownUdpPort, judgeReplacement } from '../../../src/gates/machine-health/ports.ts';

for (const [before, now, isOpen] of [
  ['0.0.0.0:22', '*:22', true],
  ['[::]:80', '10.127.0.1:80', true],
  ['127.0.0.1:5432', '[::1]:5432', true],
  ['127.0.0.1:5432', '0.0.0.0:5432', true],
  ['0.0.0.0:1883', '127.0.0.1:1883', false],
  ['[::]:1883', '[::1]:1883', false],
  ['*:8080', '[::ffff:127.0.0.1]:8080', false],
  ['*:80', '*:8080', false],
  ['0.0.0.0:80', '[::]:80', false],
  ['0.0.0.0:80', ':::80', true],
  ['[::]:80', '[fd00::5]:80', true],
  ['192.0.2.5:80', '*:80', true],
  ['192.0.2.5:80', '0.0.0.0:80', true],
  ['192.0.2.5:80', '[::ffff:192.0.2.5]:80', true],
  ['192.0.2.5%eth0:80', '192.0.2.5:80', true],
  ['192.0.2.5:80', '192.0.2.6:80', false],
  ['[::]:80', '[::1234]:80', true],
  ['0.0.0.0:80', '172.17.0.1:80', false],
] as const)
  test(`calls ${before} ${isOpen ? 'open' : 'closed'} if the machine listens on ${now}`, () =>
    assert.equal(isPortStillOpen(before, ['*:1', now]), isOpen));

test('lets a port follow its machine to a new address, but not to one that only its containers reach', () => {
  assert.equal(isPortStillOpen('192.0.2.5:80', ['192.0.2.6:80'], { all: ['192.0.2.6'] }), true);
  assert.equal(isPortStillOpen('192.0.2.5:80', ['192.0.2.6:80'], { all: ['192.0.2.5', '192.0.2.6'] }), false);
  assert.equal(isPortStillOpen('0.0.0.0:80', ['172.17.0.1:80'], { internal: ['172.17.0.1'] }), false);
});

const toSockets = (ports: readonly number[]): readonly string[] => ports.map((port) => `*:${port}`);

for (const [closed, before, now, replacement] of [
  [80, [80], [80, 81], 'none'],
  [80, [80, 443], [443], 'none'],
  [80, [80], [8080], 'moved'],
  [51_413, [9091, 51_413], [9091, 10_000], 'random'],
  [51_413, [9091, 51_413], [9091, 9999], 'moved'],
  [8080, [9091, 8080], [9091, 51_413], 'moved'],
  [51_413, [10_000, 51_413], [10_000, 51_414], 'moved'],
  [51_413, [9091, 51_413], [51_414, 51_415], 'moved'],
] as const)
  test(`the replacement of port ${closed} is ${replacement} if a program changes from ${before.join()} to ${now.join()}`, () =>
    assert.equal(judgeReplacement(`*:${closed}`, toSockets(before), toSockets(now)), replacement));

test('knows the UDP ports that are not chosen at random', () =>
  assert.deepEqual([53, 599, 600, 41_641, 51_820].filter(isWellKnownUdpPort), [53, 599, 51_820]));
