import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isPortStillOpen, mayOfferSameService } from '../../../src/gates/machine-health/ports.ts';

for (const [before, now, isOpen] of [
  ['0.0.0.0:22', '*:22', true],
  ['[::]:80', '10.127.0.1:80', true],
  ['127.0.0.1:5432', '[::1]:5432', true],
  ['127.0.0.1:5432', '0.0.0.0:5432', true],
  ['0.0.0.0:1883', '127.0.0.1:1883', false],
  ['[::]:1883', '[::1]:1883', false],
  ['*:8080', '[::ffff:127.0.0.1]:8080', false],
  ['*:80', '*:8080', false],
] as const)
  test(`calls ${before} ${isOpen ? 'open' : 'closed'} if the machine listens on ${now}`, () =>
    assert.equal(isPortStillOpen(before, ['*:1', now]), isOpen));

test('takes machines for partners only if they offer the same port to others, apart from SSH', () => {
  const usual = ['0.0.0.0:22', '127.0.0.1:25'];
  assert.equal(mayOfferSameService([...usual, '*:80'], [...usual, '0.0.0.0:80']), true);
  assert.equal(mayOfferSameService([...usual, '*:80'], [...usual, '*:53']), false);
});
