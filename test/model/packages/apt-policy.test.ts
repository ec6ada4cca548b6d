import assert from 'node:assert/strict';
import { test } from 'node:test';
import { selectPinnedUpdates, type AptPolicy } from '../../../src/model/packages/apt-policy.ts';

const repository = { priority: 500, origin: 'Debian', suite: 'stable-security', codename: 'trixie-security', label: 'Debian-Security' };

function locatePins(names: readonly string[], pins: AptPolicy['pins']): readonly (string | undefined)[] {
  const packages = names.map((name) => ({ name, installed: '1', candidate: '1', offers: [{ version: '2', repository }] }));
  return selectPinnedUpdates({ pins, codenames: ['trixie'], packages }).map(({ pinnedIn }) => pinnedIn);
}

test('names the pins that name a package or begin like it, and otherwise those that may cover it', () => {
  const pins = [
    { place: 'all', patterns: ['*'] },
    { place: 'exact', patterns: ['curl', 'nginx:amd64'] },
    { place: 'prefix', patterns: ['ngi?x*'] },
    { place: 'source', patterns: ['src:openssl'] },
  ];
  assert.deepEqual(locatePins(['curl:i386', 'nginx', 'nginx-common', 'openssl', 'curlie'], pins), [
    'exact',
    'exact and prefix',
    'prefix',
    'source',
    'all and source',
  ]);
  assert.deepEqual(locatePins(['vim'], pins.slice(1, 3)), ['exact and prefix']);
});

test('reads each pin a fixed number of times, however many packages there are', () => {
  let reads = 0;
  const names = Array.from({ length: 500 }, (_, index) => `lib${index}`);
  const pins = names.map((name) => ({
    place: `${name}.pref`,
    get patterns() {
      reads++;
      return [name, 'lib*'];
    },
  }));
  assert.equal(locatePins(names, pins).at(-1), 'lib499.pref, lib0.pref, lib1.pref, lib2.pref, lib3.pref and lib4.pref');
  assert.equal(reads, 1000);
});
