/** Tests the pins with the real apt, which only simulates, on package lists in a temporary folder. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { buildSingleCommandScript, wrapInPosixShell } from '../../../src/adapters/shell/remote-script.ts';
import { formatAptPreferences, withAptPins } from '../../../src/clients/apt/pins.ts';
import { upgradeSimulationQuery } from '../../../src/clients/apt/simulation.ts';
import { simulateWithPins } from '../../../src/clients/apt/withheld-updates.ts';
import { mutatingCommand } from '../../../src/clients/core/command.ts';
import { runQuery } from '../../../src/clients/core/query.ts';
import { getPackageSpec, type WithheldVersion } from '../../../src/model/packages/package-set.ts';
import { skipWithoutApt as skip, withPrivateAptRoot } from './private-root.ts';

const pin = (name: string, version: string): WithheldVersion => ({ package: name, version, cause: 'rejected', reason: '' });

function simulate(installed: readonly string[], offered: readonly string[], pins: readonly WithheldVersion[], preferences = '') {
  return withPrivateAptRoot({ installed, offered, preferences }, async (hostShell) => {
    const result = await simulateWithPins(hostShell, await runQuery(hostShell, upgradeSimulationQuery), pins);
    if (!result.known) return result.why;
    const { changes, withheld = [], removals, keptBack } = result.value;
    return { installs: changes.map(getPackageSpec).sort(), withheld: withheld.map(getPackageSpec).sort(), removals, keptBack };
  });
}

test('apt takes the previous kernel with its headers, and keeps to the pins of the machine', { skip }, async () => {
  const kernel = (version: string) => [
    `proxmox-kernel-6.14 ${version}; Source: proxmox-kernel-signed-6.14; Depends: proxmox-kernel-${version}-pve-signed`,
    `proxmox-kernel-${version}-pve-signed ${version}; Source: proxmox-kernel-signed-6.14`,
    `proxmox-headers-6.14 ${version}; Source: proxmox-kernel-6.14`,
  ];
  const specs = (version: string) =>
    ['proxmox-headers-6.14', `proxmox-kernel-${version}-pve-signed`, 'proxmox-kernel-6.14'].map((name) => `${name}=${version}`);
  assert.deepEqual(
    await simulate(
      [...kernel('6.14.11-4'), 'vim 1'],
      [...kernel('6.14.11-5'), ...kernel('6.14.11-6'), 'vim 2'],
      [pin('proxmox-kernel-6.14', '6.14.11-6')],
      'Package: vim\nPin: version 2\nPin-Priority: -1\n\nPackage: proxmox-kernel-6.14\nPin: version 6.14.11-6\nPin-Priority: 990\n',
    ),
    { installs: specs('6.14.11-5'), withheld: specs('6.14.11-6'), removals: [], keptBack: [] },
  );
});

test('nothing is removed for a rejection: what needs or breaks the package waits too', { skip }, async () => {
  const breaks = 'Breaks: library (<< 2)';
  assert.deepEqual(
    await simulate(
      ['library 1', 'needs 1', 'breaks 1', 'other 1'],
      ['library 2', 'needs 2; Depends: library (>= 2)', `breaks 2; ${breaks}`, `breaks 3; ${breaks}`, 'other 2'],
      [pin('library', '*')],
    ),
    { installs: ['other=2'], withheld: ['breaks=3', 'library=2', 'needs=2'], removals: [], keptBack: [] },
  );
});

test('a pattern with several stars keeps its versions out, and no others', { skip }, async () => {
  const [old, bad] = ['5:28.5.1-1~debian.13~trixie', '5:29.0.0-1~debian.13~trixie'];
  const patterns = { a: '5:29.*', b: '*29.0*', c: '*:29.*', d: '5:*~TRIXIE', e: '*29.1*', f: '5:2.*', g: '*0+0*' };
  const names = Object.keys(patterns);
  const specs = (...selected: readonly string[]) => selected.map((name) => `p${name}=${bad}`);
  assert.deepEqual(
    await simulate(
      names.map((name) => `p${name} ${old}`),
      names.map((name) => `p${name} ${bad}`),
      Object.entries(patterns).map(([name, pattern]) => pin(`p${name}`, pattern)),
    ),
    { installs: specs('e', 'f', 'g'), withheld: specs('a', 'b', 'c', 'd'), removals: [], keptBack: [] },
  );
});

test('apt leaves out a version if stars replace any parts of it', { skip }, async () => {
  const part = fc.stringMatching(/^[0-9a-z.+~]{1,3}$/);
  const samples = fc.sample(fc.array(fc.tuple(part, fc.boolean()), { minLength: 1, maxLength: 6 }), { seed: 1, numRuns: 200 });
  const packages = samples.map((parts, index) => {
    const all = [['2:1', index % 2 === 0] as const, ...parts];
    return {
      name: `p${index}`,
      version: all.map(([text]) => text).join(''),
      pattern: all.map(([text, isStar]) => (isStar ? '*' : text)).join(''),
    };
  });
  const result = await simulate(
    packages.map(({ name }) => `${name} 1`),
    packages.map(({ name, version }) => `${name} ${version}`),
    packages.map(({ name, pattern }) => pin(name, pattern)),
  );
  assert.deepEqual(typeof result === 'string' ? result : [result.installs, result.withheld.length], [[], 200]);
});

test('a simulation that still installs a rejected version is refused', { skip }, async () => {
  // These headers belong to the rejected series by their name, but apt knows them under another source package.
  assert.equal(
    await simulate(
      ['proxmox-headers-6.14 6.14.11-4'],
      ['proxmox-headers-6.14 6.14.11-6; Source: other'],
      [pin('proxmox-kernel-6.14', '6.14.11-6')],
    ),
    'pve1: apt would install proxmox-headers-6.14 6.14.11-6, although proxmox-kernel-6.14 6.14.11-6 must be skipped; to exclude it by its own name: proxroll reject proxmox-headers-6.14 6.14.11-6',
  );
  assert.deepEqual(
    await simulate(
      ['proxmox-headers-6.14 6.14.11-4'],
      ['proxmox-headers-6.14 6.14.11-6; Source: other'],
      [pin('proxmox-kernel-6.14', '6.14.11-6'), pin('proxmox-headers-6.14', '6.14.11-6')],
    ),
    { installs: [], withheld: ['proxmox-headers-6.14=6.14.11-6'], removals: [], keptBack: [] },
  );
});

test('a name or version cannot write another pin', () => {
  for (const bad of [pin('a\nPin-Priority: 1001', '1'), pin('a b', '1'), pin('*', '1'), pin('/a/', '1'), pin('a', '1\n'), pin('a', '/1/')])
    assert.throws(() => formatAptPreferences([bad]), /not a valid pin/);
});

test('the longest list of rejections reaches apt, also as one command line over SSH', { skip }, async () => {
  const hash = (index: number) => createHash('sha256').update(`${index}`).digest('hex');
  const others = Array.from({ length: 1998 }, (_, index) => pin(`libexample-${hash(index).slice(0, 12)}`, `1:${index}.2.3-4+deb13u1`));
  const pins = [pin('first', '2'), ...others, pin('last', '2')];
  assert.deepEqual(
    await simulate(
      ['first 1', 'last 1', 'own 1', 'other 1'],
      ['first 2', 'last 2', 'own 2', 'other 2'],
      pins,
      'Package: own\nPin: version 2\nPin-Priority: -1\n',
    ),
    { installs: ['other=2'], withheld: ['first=2', 'last=2'], removals: [], keptBack: [] },
  );
  const command = mutatingCommand(1000, ...withAptPins(['apt-get', 'dist-upgrade'], pins));
  // Linux allows 128 KiB for one argument, and sshd passes the whole command line as one.
  assert.ok(wrapInPosixShell(buildSingleCommandScript(command, 'sudo', 'marker')).length < 128 * 1024);
});
