/**
 * These stub packages stand in for real products: a backup server whose commands the simulated cluster answers, and two
 * commands of OpenMediaVault.
 */
import { listDebianKernelPackages } from '../patching/packages.ts';
import type { DebianPackage, ReleaseName } from '../../packages/proxmox-packages.ts';

const client = '/usr/local/lib/proxroll-lab/client';

export const backupServerPort = 8007;
/** The lab reads this file to pass the installed version to the simulated backup server. */
export const backupServerVersionFile = '/usr/lib/proxmox-backup/version';
export const omvPendingChangesFile = '/var/lib/openmediavault/dirtymodules.json';

const formatServiceUnit = (description: string, exec: string): string =>
  `[Unit]\nDescription=${description}\nAfter=network.target\n[Service]\nExecStart=${exec}\n[Install]\nWantedBy=multi-user.target\n`;

export function listBackupServerPackages(release: ReleaseName): readonly DebianPackage[] {
  const version = release === 'v1' ? '4.0.20-1' : '4.1.0-1';
  const serve = `import { createServer } from 'node:http';\ncreateServer((_, answer) => answer.end('ok')).listen(${backupServerPort});\n`;
  return [
    {
      name: 'proxmox-backup-server',
      version,
      files: [
        { path: backupServerVersionFile, text: version },
        { path: '/usr/lib/proxmox-backup/serve.mjs', text: serve },
        {
          path: '/usr/lib/systemd/system/proxmox-backup-proxy.service',
          text: formatServiceUnit('Proxmox Backup API Proxy Server', '/usr/bin/node /usr/lib/proxmox-backup/serve.mjs'),
        },
        {
          path: '/usr/lib/systemd/system/proxmox-backup.service',
          text: formatServiceUnit('Proxmox Backup API Server', '/usr/bin/sleep infinity'),
        },
      ],
      links: [
        ['/usr/sbin/proxmox-backup-manager', client],
        ['/usr/bin/proxmox-backup-debug', client],
      ],
      configure: 'systemctl try-restart proxmox-backup proxmox-backup-proxy',
    },
    ...listDebianKernelPackages(release),
  ];
}

/** Like the real `Config.applyChanges` call, this stub prints the modules that it has applied. */
const rpc = `#!/usr/bin/node
const { readFileSync, writeFileSync } = require('node:fs');
const [, , , , service, method, given] = process.argv;
if (service !== 'Config' || method !== 'applyChanges') process.exit(1);
const { modules } = JSON.parse(given);
const pending = JSON.parse(readFileSync('${omvPendingChangesFile}', 'utf8'));
writeFileSync('${omvPendingChangesFile}', JSON.stringify(pending.filter((part) => !modules.includes(part))));
console.log(JSON.stringify(modules.filter((part) => pending.includes(part))));
`;

export function listOpenMediaVaultPackages(release: ReleaseName): readonly DebianPackage[] {
  // An administrator has pending changes to the NFS settings, and the upgrade adds changes to the Samba settings.
  const pending = release === 'v1' ? '["nfs"]' : '["nfs","samba"]';
  return [
    {
      name: 'openmediavault',
      version: release === 'v1' ? '8.5.6-1' : '8.5.7-1',
      files: [
        { path: '/usr/sbin/omv-salt', text: '#!/bin/sh\nexit 0\n', executable: true },
        { path: '/usr/sbin/omv-rpc', text: rpc, executable: true },
      ],
      always: `mkdir -p /var/lib/openmediavault\necho '${pending}' >${omvPendingChangesFile}`,
    },
    ...listDebianKernelPackages(release),
  ];
}

/** Returns the packages of a plain Linux machine that needs no special handling. */
export function listMediaPlayerPackages(release: ReleaseName): readonly DebianPackage[] {
  return [{ name: 'player', version: release === 'v1' ? '1.0-1' : '1.1-1' }, ...listDebianKernelPackages(release)];
}
