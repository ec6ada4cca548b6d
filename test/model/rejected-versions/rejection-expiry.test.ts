import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { listEndedRejections, listReplacedRejections, listRetryChoices } from '../../../src/model/rejected-versions/rejection-expiry.ts';
import type { PackageChange } from '../../../src/model/packages/package-set.ts';
import type { Rejection } from '../../../src/model/rejected-versions/rejection.ts';
import { assertProperty } from '../../support/property.ts';

interface Update extends PackageChange {
  readonly isBad: boolean;
}

/** Plays nights until nothing is left to try. Returns the last night on which an innocent fix was missing at the start, counted from 0. */
function playNights(kinds: readonly { readonly isFix: boolean; readonly isBad: boolean }[]): number {
  let pending = kinds.map(({ isFix, isBad }, index): Update => ({
    name: `p${index}`,
    from: '0',
    to: `1.${index}`,
    origin: isFix ? 'Debian-Security' : 'Debian',
    isBad,
  }));
  let rejections: readonly Rejection[] = [];
  const failures: (readonly Update[])[] = [];
  let lastLateNight = 0;
  for (let night = 0; ; night++) {
    const isLate = pending.some(({ isBad, origin }) => !isBad && origin === 'Debian-Security');
    if (isLate) lastLateNight = night;
    const withheld = listRetryChoices(rejections, pending, 0)[0]?.withheld.map((one) => one.package) ?? [];
    const tried = pending.filter(({ name }) => !withheld.includes(name));
    if (tried.length === 0) return isLate ? Number.POSITIVE_INFINITY : lastLateNight;
    assert.ok(!failures.some((failure) => failure.every((update) => tried.includes(update))), 'a failed set is repeated');
    if (tried.some(({ isBad }) => isBad)) {
      failures.push(tried);
      const set = tried.map(({ name, to }) => ({ package: name, version: to, reason: '', by: 'proxroll', atMs: night }));
      const replaced = listReplacedRejections(rejections, set);
      rejections = [...rejections.filter((one) => !replaced.includes(one)), ...set];
    } else {
      pending = pending.filter((update) => !tried.includes(update));
      const ended = listEndedRejections(rejections, tried, pending);
      rejections = rejections.filter((one) => !ended.includes(one));
    }
  }
}

test('installs every innocent fix in the end, and never repeats a failed set', () => {
  const kinds = fc.array(fc.record({ isFix: fc.boolean(), isBad: fc.boolean() }), { maxLength: 8 });
  assertProperty(fc.property(kinds, (all) => Number.isFinite(playNights(all))));
});

const takenBack = ['app', 'sudo', 'update-command'].map((name): Rejection => ({
  package: name,
  version: '2',
  reason: '',
  by: 'proxroll',
  atMs: 0,
  isRequested: true,
}));
const offerFix = (name: string, to = '2'): PackageChange => ({ name, from: '1', to, origin: 'Debian-Security' });

test('never retries what a person has taken back, and lets a newer version through', () => {
  for (const version of ['2', '3'])
    for (const day of [1, 365])
      for (const { withheld } of listRetryChoices(
        takenBack,
        [offerFix('app', version), offerFix('sudo'), offerFix('update-command')],
        day * 86_400_000,
      ))
        assert.deepEqual(
          withheld.map((one) => `${one.package} ${one.version}`),
          ['app 2', 'sudo 2', 'update-command 2'],
        );
});

test('keeps a taken-back set whole until each member has passed or was replaced', () => {
  const listEnded = (passed: PackageChange, ...withheld: PackageChange[]): readonly string[] =>
    listEndedRejections(takenBack, [passed], withheld).map((one) => one.package);
  assert.deepEqual(listEnded(offerFix('app', '3'), offerFix('sudo')), []);
  assert.deepEqual(listEnded(offerFix('app', '1.5'), offerFix('app'), offerFix('sudo')), []);
  assert.deepEqual(listEnded(offerFix('sudo'), offerFix('app')), ['sudo']);
  // The run has not covered the packages, or not the command.
  assert.deepEqual(listEnded(offerFix('update-command', '3')), []);
  assert.deepEqual(listEnded(offerFix('app', '3')), []);
  const all = [offerFix('app', '3'), offerFix('sudo', '3'), offerFix('update-command', '3')];
  assert.deepEqual(listEndedRejections(takenBack, all, []), takenBack);
});

test('installs the other fixes within three nights if one of four is bad', () => {
  for (const bad of [0, 1, 2, 3]) assert.ok(playNights([0, 1, 2, 3].map((index) => ({ isFix: true, isBad: index === bad }))) <= 3);
});

test('keeps an older bad version withheld while a newer one is on offer', () => {
  const old: Rejection = { package: 'app', version: '2', reason: 'first', by: 'proxroll', atMs: 0 };
  const newer = [{ name: 'app', from: '1', to: '3', origin: 'Debian' }];
  assert.deepEqual(listRetryChoices([old], newer, 0)[0]?.withheld, [old]);
  assert.deepEqual(listEndedRejections([old], [], newer), []);
  assert.deepEqual(listEndedRejections([old], newer, []), [old]);
});
