/** Checks with real apt the sources that a machine needs besides its security suite. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { listCommands } from '../../../src/model/text/rich-text.ts';
import { createMachine } from './apt-machine.ts';
import { debian13, from, ubuntu, type Source, type SourceSet } from './published-sources.ts';

const skip = !existsSync('/usr/bin/apt-get');

type Machine = Omit<SourceSet, 'hasFixes'>;

const debian = [...from('Debian', 'trixie', 'main', { ageDays: 700 }), ...from('Debian', 'trixie-security')];
const pve = (ageDays = 1, path = 'debian/pve') => from('Proxmox', 'trixie', 'pve-enterprise', { ageDays, path });
const ceph = (ageDays = 1, path = 'debian/ceph-squid') => from('Proxmox', 'trixie', 'enterprise', { ageDays, path });
const firmware = (suite: string, more: Partial<Source> = {}) => from('Debian', suite, 'non-free-firmware', more);

function node(installed: NonNullable<Machine['installed']>, ...sources: readonly (readonly Source[])[]): Machine {
  return { os: debian13, isNode: true, installed, sources: [...debian, ...sources.flat()] };
}

const squid = { 'ceph-base': '19.2.3-pve1' };
const microcode = { 'intel-microcode': '3.20250812.1~deb13u1' };
const backupServer = { 'proxmox-backup-server': '4.1.0-1' };
const frozenPve = /^its Proxmox VE repository has published nothing since 20/;
const noSquid = /^it has no repository of Ceph 19 for trixie$/;
const noMicrocode = /^it gets no fixes for intel-microcode without the component non-free-firmware$/;

const machines: Readonly<Record<string, readonly [Machine, RegExp?]>> = {
  'a quiet enterprise repository and a silent vendor': [node({}, pve(100), from('vendor', 'trixie', 'main', { ageDays: 900 }))],
  "a frozen Proxmox mirror beside Ceph's current repository": [node(squid, pve(365), ceph()), frozenPve],
  'a frozen Proxmox mirror with an odd address': [node({}, pve(365, 'a_b~c/2025-04-07T09:00:00Z/x=y@z')), frozenPve],
  'a frozen Proxmox mirror beside a current one': [node({}, pve(365), pve())],
  "Ceph's longest known pause": [node(squid, pve(), ceph(264))],
  'a frozen Ceph mirror with any path': [node(squid, pve(), ceph(365, 'snapshot')), /^its Ceph repository has published nothing since/],
  'a frozen Ceph mirror on a node without daemons': [node({ 'ceph-common': '19.2.3-pve1' }, pve(), ceph(365))],
  'Ceph without its repository': [node(squid, pve()), noSquid],
  'the repository of an older Ceph': [node(squid, pve(), ceph(1, 'debian/ceph-reef')), noSquid],
  "Debian's own Ceph": [node({ 'ceph-base': '18.2.7+ds-1' }, pve())],
  'a Backup Server on a node': [node(backupServer, pve()), /^it has no Proxmox Backup Server repository for trixie$/],
  'a frozen mirror of Backup Server in a guest': [
    { os: debian13, installed: backupServer, sources: [...debian, ...from('Proxmox', 'trixie', 'pbs-no-subscription', { ageDays: 365 })] },
    /^its Proxmox Backup Server repository has published nothing since/,
  ],
  'microcode only from the main archive': [node(microcode, pve(), firmware('trixie')), noMicrocode],
  'microcode only from the security archive': [node(microcode, pve(), firmware('trixie-security')), noMicrocode],
  'microcode that has had no security fix yet': [
    node(microcode, pve(), firmware('trixie'), firmware('trixie-security', { isEmpty: true })),
  ],
  'the component without microcode': [node({}, pve(), firmware('trixie'))],
  'microcode in a guest': [{ os: debian13, installed: microcode, sources: debian }],
  'no main archive': [
    { os: debian13, sources: from('Debian', 'trixie-updates trixie-security') },
    /^it has no main repository for trixie$/,
  ],
  "Ubuntu's updates without its security suite": [{ os: ubuntu, sources: from('Ubuntu', 'noble noble-updates', 'main universe') }],
  "Ubuntu's frozen updates": [
    { os: ubuntu, sources: from('Ubuntu', 'noble noble-updates', 'main', { ageDays: 40 }) },
    /^its security repository has published nothing since/,
  ],
};

for (const [title, [machine, why]] of Object.entries(machines))
  test(`${title}: ${why === undefined ? 'has its sources' : 'lacks a source'}`, { skip }, (context) => {
    const { judge, followAdvice } = createMachine(context, machine);
    const missing = judge();
    assert.match(missing?.why ?? '', why ?? /^$/);
    if (missing === undefined || listCommands(missing.fix ?? '').length === 0) return;
    followAdvice(missing);
    assert.equal(judge(), undefined);
  });
