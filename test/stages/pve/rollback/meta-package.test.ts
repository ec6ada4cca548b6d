/** Chooses the rollback of a meta package with the real apt and dpkg. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { installedSourcesQuery } from '../../../../src/clients/apt/installed-sources.ts';
import { offeredVersionsQuery } from '../../../../src/clients/apt/offered-versions.ts';
import { runQuery } from '../../../../src/clients/core/query.ts';
import { downgradeTrialQuery } from '../../../../src/stages/pve/clients/downgrade.ts';
import { choosePackageRollback } from '../../../../src/stages/pve/rollback/choose-packages.ts';
import { skipWithoutApt as skip, withPrivateAptRoot } from '../../../clients/apt/private-root.ts';

const build = (version: string) => [
  `firmware ${version}; Depends: firmware-ovmf, firmware-legacy, tools`,
  `firmware-ovmf ${version}; Source: firmware`,
  `firmware-legacy ${version}; Source: firmware`,
  `tools ${version}`,
];

test('takes back what the same run upgraded from the same source, although no dependency names a version', { skip }, () =>
  withPrivateAptRoot({ installed: build('2'), offered: [...build('1'), ...build('2')] }, async (shell) => {
    const packages = await runQuery(shell, installedSourcesQuery);
    const upgraded = (...names: readonly string[]) => names.map((name) => ({ name, from: '1', to: '2', origin: 'Proxmox' }));
    const choice = await choosePackageRollback(
      {
        node: 'pve1',
        name: 'firmware',
        installed: Object.fromEntries(packages.map(({ name, version }) => [name, version])),
        sources: Object.fromEntries(packages.map(({ name, source }) => [name, source])),
        held: [],
        upgrades: [upgraded('firmware', 'firmware-ovmf', 'tools'), upgraded('firmware-legacy')],
      },
      {
        listOfferedVersions: (name) => runQuery(shell, offeredVersionsQuery(name)),
        simulate: (chosen) => runQuery(shell, downgradeTrialQuery(chosen)),
      },
    );
    assert.deepEqual(choice, { kind: 'package', name: 'firmware', from: '2', to: '1', chosen: ['firmware=1', 'firmware-ovmf=1'] });
  }),
);
