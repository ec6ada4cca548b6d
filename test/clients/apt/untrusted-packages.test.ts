import assert from 'node:assert/strict';
import { test } from 'node:test';
import { heldPackagesQuery } from '../../../src/clients/apt/apt-get.ts';
import { upgradeSimulationQuery } from '../../../src/clients/apt/simulation.ts';
import { UnparsableOutputError } from '../../../src/clients/core/command.ts';
import { installedPackagesQuery } from '../../../src/clients/apt/dpkg.ts';
import { parsed } from '../command-results.ts';
import { apkUpgradeSimulationQuery } from '../../../src/stages/os-patching/package-managers/apk/clients/apk.ts';
import { dnfUpgradeSimulationQuery } from '../../../src/stages/os-patching/package-managers/dnf/clients/dnf.ts';
import { rpmInstalledQuery } from '../../../src/stages/os-patching/package-managers/dnf/clients/rpm.ts';

const summary = (upgraded: number, gone = 0) => `${upgraded} upgraded, 0 newly installed, ${gone} to remove and 0 not upgraded.\n`;

/** Parses each package manager's output for a package with the given name and new version. */
const tools: Readonly<Record<string, (name: string, version: string) => unknown>> = {
  'apt-get, upgraded': (name, version) =>
    parsed(upgradeSimulationQuery, `${summary(1)}Inst ${name} [1-1] (${version} Debian:13 [amd64])\n`),
  'apt-get, installed before': (name, version) =>
    parsed(upgradeSimulationQuery, `${summary(1)}Inst ${name} [${version}] (1-1 Debian:13 [amd64])\n`),
  'apt-get, removed': (name) => parsed(upgradeSimulationQuery, `${summary(0, 1)}Remv ${name} [1-1]\n`),
  'apt-get, kept back': (name) => parsed(upgradeSimulationQuery, `The following packages have been kept back:\n  ${name}\n${summary(0)}`),
  'apt-mark': (name) => parsed(heldPackagesQuery, `${name}\n`),
  'dpkg-query': (name, version) => parsed(installedPackagesQuery, `ii \t${name}\t${version}\n`),
  // In an RPM version, a dash may only precede the release.
  dnf: (name, version) =>
    parsed(
      dnfUpgradeSimulationQuery({}),
      `Package Arch\nUpgrading:\n ${name} noarch 0:${version.replaceAll('-', '.')}-1 fedora 1 k\nTransaction Summary:\n`,
      { exitCode: 1, stderr: 'Operation aborted.\n' },
    ),
  rpm: (name, version) => parsed(rpmInstalledQuery, `${name} 0:${version.replaceAll('-', '.')}-1 1700000000\n`),
  apk: (name, version) => parsed(apkUpgradeSimulationQuery({}), `(1/1) Upgrading ${name} (1-r0 -> ${version})\nOK: 9 MiB in 15 packages\n`),
  'apk, removed': (name) => parsed(apkUpgradeSimulationQuery({}), `(1/1) Purging ${name} (1-r0)\nOK: 9 MiB in 15 packages\n`),
};

const noNames = [
  '-oDir::Bin::dpkg=/tmp/x',
  '--config=/x',
  '-x',
  '/srv/x.deb',
  'a=b',
  'a\u001b[31m',
  'a\u202eb',
  'a;id',
  '$(id)',
  'x'.repeat(300),
];
const noVersions = ['1\u001b[31m', '1/x', '1=2', '$(id)', '1\u202e', '1'.repeat(300)];
const packages = [
  ['libstdc++6', '14.2.0-19'],
  ['NetworkManager-libnm', '1.50.0'],
  ['python3.13-minimal', '3.13.5~rc1+dfsg'],
  ['old_name', '2024a_1'],
] as const;

for (const [tool, read] of Object.entries(tools)) {
  test(`${tool}: what is no name or version of a package is refused, and the machine named`, () => {
    const isRefused = (error: unknown) => error instanceof UnparsableOutputError && error.message.startsWith('pve2: ');
    for (const name of noNames) assert.throws(() => read(name, '1-1'), isRefused, name);
    if (read.length > 1) for (const version of noVersions) assert.throws(() => read('bash', version), isRefused, version);
  });

  test(`${tool}: unusual names and versions are read`, () => {
    for (const [name, version] of packages) assert.doesNotThrow(() => read(name, version));
  });
}
