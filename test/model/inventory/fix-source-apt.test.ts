/** Lets real apt fetch local repositories, and judges what it then reports. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { createMachine } from './apt-machine.ts';
import { debian12, debian13, from, publishedSources, ubuntu, type SourceSet } from './published-sources.ts';

const skip = !existsSync('/usr/bin/apt-get');

for (const [title, set] of Object.entries(publishedSources))
  test(`${title}: ${set.hasFixes ? 'has a' : 'has no'} source of fixes`, { skip }, (context) => {
    const missing = createMachine(context, set).judge();
    assert.equal(missing === undefined, set.hasFixes, missing?.why);
  });

const debianBase = from('Debian', 'trixie trixie-updates');
const aliases = ['', '-security'].flatMap((pocket) => from('Debian', `stable${pocket}`, 'main', { codename: `trixie${pocket}` }));
const noTrixieSecurity = 'it has no security repository for trixie';
const others: Readonly<Record<string, readonly [Omit<SourceSet, 'hasFixes'>, string | undefined]>> = {
  'the previous release': [{ os: debian13, sources: [...debianBase, ...from('Debian', 'bookworm-security')] }, noTrixieSecurity],
  "only TurnKey's own suite": [{ os: debian13, sources: [...debianBase, ...from('turnkeylinux', 'trixie-security')] }, noTrixieSecurity],
  'only contrib': [{ os: debian13, sources: [...debianBase, ...from('Debian', 'trixie-security', 'contrib')] }, noTrixieSecurity],
  'stable with a little sid': [{ os: debian13, sources: [...debianBase, ...from('Debian', 'sid')] }, noTrixieSecurity],
  'an alias of the release': [{ os: debian13, sources: aliases }, undefined],
  'an alias that has moved on': [
    { os: debian12, sources: [...from('Debian', 'bookworm'), ...aliases] },
    'it has no security repository for bookworm',
  ],
  'sid shortly before a release': [{ os: debian13, sources: from('Debian', 'sid') }, undefined],
  'a mirror with its own origin': [{ os: debian13, sources: from('example', 'trixie trixie-security') }, undefined],
  'a frozen mirror beside a current one': [
    { os: debian13, sources: [...from('Debian', 'trixie-security', 'main', { ageDays: 99 }), ...from('Debian', 'trixie trixie-security')] },
    undefined,
  ],
  "only Ubuntu's paid suites": [
    { os: ubuntu, sources: [...from('Ubuntu', 'noble'), ...from('UbuntuESM', 'noble-infra-security', 'main', { codename: 'noble' })] },
    'it has no security repository for noble',
  ],
  'universe without its fixes': [
    { os: ubuntu, sources: [...from('Ubuntu', 'noble', 'main universe'), ...from('Ubuntu', 'noble-security')] },
    'its security repository lacks the component universe',
  ],
  'a node with only Debian': [
    { os: debian12, isNode: true, sources: from('Debian', 'bookworm bookworm-security') },
    'it has no Proxmox VE repository for bookworm',
  ],
  'a node without Debian security': [
    { os: debian13, isNode: true, sources: [...debianBase, ...from('Proxmox', 'trixie', 'pve-enterprise')] },
    noTrixieSecurity,
  ],
};

for (const [title, [set, why]] of Object.entries(others))
  test(`${title}: ${why ?? 'has a source of fixes, and needs no repair'}`, { skip }, (context) => {
    const { judge, followAdvice } = createMachine(context, set);
    const missing = judge();
    assert.equal(missing?.why, why);
    if (missing === undefined) return;
    followAdvice(missing);
    assert.equal(judge(), undefined);
  });

test('a security repository counts only for the architecture of the machine', { skip }, (context) => {
  const { root, judge } = createMachine(context, { os: debian13, sources: [...debianBase, ...from('Debian', 'trixie-security')] });
  const list = `${root}/etc/apt/sources.list`;
  writeFileSync(list, readFileSync(list, 'utf8').replace(/^deb (?=.*security)/m, 'deb [arch=i386] '));
  assert.equal(judge()?.why, 'its security repository is for another architecture');
});
