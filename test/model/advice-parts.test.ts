import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { splitAdvice } from '../../src/model/text/advice-parts.ts';
import { posixQuoteAll } from '../../src/model/text/posix-quote.ts';
import { wrapText, wrapWithIndent } from '../../src/report/terminal/text-layout.ts';
import { assertProperty } from '../support/property.ts';
import { markOldAdvice } from '../../src/upgrade/advice/old-advice.ts';
import { cmd, listCommands, rich } from '../../src/model/text/rich-text.ts';

/** Each expected part is a line, and a command is marked with `$`. */
const cases: readonly (readonly [advice: string, ...parts: string[]])[] = [
  ['switch the node on', 'switch the node on'],
  ['proxroll resume', '$ proxroll resume'],
  [
    'on pve2: dpkg --configure -a; apt-get -f install; then: proxroll resume',
    'on pve2:',
    '$ dpkg --configure -a',
    '$ apt-get -f install',
    'then:',
    '$ proxroll resume',
  ],
  ['on pve1: pct unlock 202; pct rollback 202 s && pct start 202', 'on pve1:', '$ pct unlock 202', '$ pct rollback 202 s && pct start 202'],
  ['run pvecm updatecerts on it', 'run', '$ pvecm updatecerts', 'on it'],
  ['end it with proxroll cancel. If it is gone: rm /a/b.json', 'end it with', '$ proxroll cancel', 'If it is gone:', '$ rm /a/b.json'],
  ['free space (apt-get clean; apt autoremove), or wait', 'free space:', '$ apt-get clean', '$ apt autoremove', 'or wait'],
  ['keep a replica of vm 1 (db) (on pve1: pvesr status)', 'keep a replica of vm 1 (db); on pve1:', '$ pvesr status'],
  ['proxroll resume (it may stay stopped)', '$ proxroll resume', '(it may stay stopped)'],
  ['check "proxmox-boot-tool status" on pve1', 'check', '$ proxmox-boot-tool status', 'on pve1'],
  ['pvesh set /cluster/options --crs ha=static,x=1, or wait', '$ pvesh set /cluster/options --crs ha=static,x=1', 'or wait'],
  ['pvesh create /rules --type in --enable 1', '$ pvesh create /rules --type in --enable 1'],
  ['run this: proxroll page on', 'run this:', '$ proxroll page on'],
  ["proxroll -c '/a b; c' config check", "$ proxroll -c '/a b; c' config check"],
  ['journalctl -u "proxroll-page*"; then wait', '$ journalctl -u "proxroll-page*"', 'then wait'],
  ['proxroll trust reports', '$ proxroll trust reports'],
  ['proxroll reject --lift --machine names', '$ proxroll reject --lift --machine names'],
  ['test it by running: service nginx reload', 'test it by running:', '$ service nginx reload'],
  ['first: for id in a b; do qm stop $id; done; then wait', 'first:', '$ for id in a b; do qm stop $id; done', 'then wait'],
  ['pvecm status lists the members', 'pvecm status lists the members'],
  ['add --now to proxroll run', 'add --now to proxroll run'],
  ['release it with apt-mark unhold (or wait)', 'release it with apt-mark unhold (or wait)'],
  ['apt would remove what proxroll needs', 'apt would remove what proxroll needs'],
];

for (const [advice, ...parts] of cases)
  test(`splits old advice: ${advice}`, () =>
    assert.deepEqual(
      splitAdvice(markOldAdvice(advice)).map(({ kind, text }) => (kind === 'command' ? `$ ${text}` : text)),
      parts,
    ));

test('prints each command on a line of its own, however narrow the terminal is', () => {
  assert.deepEqual(
    wrapWithIndent('  next: ', rich`once the work on pve2 has ended: ${cmd`ha-manager crm-command node-maintenance disable pve2`}`, 30),
    ['  next: once the work on pve2', '        has ended:', '          ha-manager crm-command node-maintenance disable pve2'],
  );
  assert.deepEqual(wrapWithIndent('  next: ', cmd`proxroll check`, 80), ['  next:', '          proxroll check']);
});

test('says so if a command cannot be pasted because a secret in it is hidden', () =>
  assert.deepEqual(wrapWithIndent('', rich`on pve1: ${cmd`PROXROLL_HOOK=a /bin/ping 'token=[secret]'`}`, 80), [
    'on pve1:',
    "  PROXROLL_HOOK=a /bin/ping 'token=[secret]'",
    '(replace [secret] with the real value first)',
  ]));

test('does not offer a command that another program has printed', () =>
  assert.deepEqual(wrapWithIndent('ct 110  ', rich`failed (${'x; next: rm -rf /srv'}); next: ${cmd`proxroll run`}`, 80), [
    'ct 110  failed (x; next: rm -rf /srv); next:',
    '          proxroll run',
  ]));

test('never breaks a command inside a wrapped sentence', () => {
  assert.deepEqual(wrapText(rich`until ${cmd`ceph mon dump`} shows it`, 10), ['until', 'ceph mon dump', 'shows it']);
  assert.deepEqual(wrapText('`stat -c %s /x` exited with 1', 10), ['`stat -c %s /x`', 'exited', 'with 1']);
});

const trickyWord = fc.oneof(
  fc.string(),
  fc.constantFrom('on', 'and', 'shows', 'a,', 'b.', 'c:', 'a; b', '(x)', "it's", 'next: ', 'two  spaces', 'proxroll', 'resume', '`a b`'),
);

test('finds a configured command exactly, whatever its arguments are and whatever follows it', () =>
  assertProperty(
    fc.property(fc.array(trickyWord), fc.constantFrom('', ')', '); pve2 is up', '; pve2 is up'), (words, rest) => {
      const command = posixQuoteAll(['/usr/local/bin/x', ...words]);
      assert.deepEqual(listCommands(markOldAdvice(`(on pve1: PROXROLL_HOOK=a ${command}${rest}`)), [`PROXROLL_HOOK=a ${command}`]);
      assert.ok(wrapWithIndent('', markOldAdvice(`test it by running: ${command}${rest}`), 20).includes(`  ${command}`));
    }),
  ));

test('loses nothing but punctuation from any text', () =>
  assertProperty(
    fc.property(fc.array(fc.oneof(trickyWord, fc.constantFrom('rm', 'qm start', '(', ')', '"', "'", 'by running:'))), (words) => {
      const text = words.join(' ');
      const withoutPunctuation = (all: string) => all.replaceAll(/[\s"`();,.:]/g, '');
      const separators = /thenthiscannotbeundone|oncethathassucceeded/g;
      assert.equal(
        withoutPunctuation(wrapWithIndent('', markOldAdvice(text), 20).join('')).replaceAll(separators, ''),
        withoutPunctuation(text),
      );
    }),
  ));

test('begins no line with a command that a machine has put between backticks', () =>
  assert.deepEqual(wrapWithIndent('', 'last output: run `pct destroy 130` now', 20), ['last output:', 'run `pct destroy 130`', 'now']));
