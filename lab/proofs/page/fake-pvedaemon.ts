import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { transform } from 'esbuild';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import { runAsOperatorOrThrow } from '../../operator/terminal.ts';

/** Installs a fake pvedaemon that answers login requests like the real one, and is also restarted by each upgrade. */
export async function installFakePvedaemon(cluster: LabCluster, root: string): Promise<void> {
  const source = await readFile(new URL('../../../test/web/fake-proxmox-login.ts', import.meta.url), 'utf8');
  const { code } = await transform(source, { loader: 'ts', format: 'esm' });
  // The guests are read for each request, because /etc/pve may be mounted later than this starts.
  const start = `import { existsSync, readFileSync } from 'node:fs';
const readIds = () => (existsSync('/etc/pve/.vmlist') ? JSON.parse(readFileSync('/etc/pve/.vmlist', 'utf8')).ids : undefined) ?? {};
await startFakeProxmoxLogin({
  accounts: { 'anna@pam': { '/': administrator }, 'bob@pve': { '/nodes/pve1': administrator } },
  get guests() { return Object.keys(readIds()).map((vmid) => ({ vmid: Number(vmid) })); },
  port: 85,
});`;
  await writeFile(join(root, 'usr/local/lib/pvedaemon.mjs'), `${code}\n${start}\n`);
  await runAsOperatorOrThrow(
    cluster,
    `cd /etc/pve/local && openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=pve1 -keyout pve-ssl.key -out pve-ssl.pem 2>/dev/null && chmod 640 pve-ssl.key
mkdir -p /etc/systemd/system/pvedaemon.service.d
printf '[Service]\\nType=exec\\nExecStart=\\nExecStart=/usr/bin/node /usr/local/lib/pvedaemon.mjs\\nExecReload=\\n' >/etc/systemd/system/pvedaemon.service.d/lab.conf
systemctl daemon-reload && systemctl restart pvedaemon`,
  );
}
