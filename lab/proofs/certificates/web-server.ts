/**
 * This file boots a host with a real nginx. Some of its sites use certificate files and the others use Nginx Proxy Manager. The
 * manager's API is simulated and sits behind the same nginx, as the real one does.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { getHostAddress, switchAddress } from '../../hosts/network.ts';
import { buildMachineLayers, createStandaloneHost } from '../patching/systems.ts';
import { prepareBaseFileSystem } from '../../rootfs.ts';
import { prepareTools } from '../../tools.ts';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import { SimProxyManager } from '../../../sim/services/proxy-manager.ts';
import type { World } from '../../../sim/world/world.ts';
import type { HttpRequest } from '../../../src/ports/http.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';

/** The Debian packages that the web server host needs. */
export const webServerPackages = ['nginx', 'openssl'];

/** Boots a host outside the cluster that has only the base system and the web server packages. */
export async function bootWebServerHost(
  cluster: LabCluster,
  labRun: LabRun,
  name: string,
  index: number,
): Promise<{ readonly address: string; readonly root: string }> {
  const base = await prepareBaseFileSystem(cluster.plan.suite, await prepareTools(), webServerPackages);
  const layers = await buildMachineLayers(base, cluster, labRun, { name, packages: [{ name, version: '1.0-1' }], enabled: [] });
  const host = await createStandaloneHost({ name, index, layers, binds: [] }, labRun);
  host.powerOn();
  const address = getHostAddress(index);
  await cluster.ssh.booted(name, address);
  return { address, root: host.root };
}

export interface ServedProxyManager {
  readonly simulated: SimProxyManager;
  readonly port: number;
  readonly server: Server;
}

/**
 * Serves the simulated Nginx Proxy Manager API.
 *
 * @param web The host whose nginx serves the uploaded certificates.
 */
export async function serveProxyManager(
  cluster: LabCluster,
  world: World,
  web: { readonly address: string; readonly root: string },
): Promise<ServedProxyManager> {
  const manager = new SimProxyManager(Object.assign(Object.create(world) as World, { random: new SeededRandom(21), beganMs: Date.now() }), {
    certificates: { home: { names: ['*.home.arpa'], leftMs: 10 * 86_400_000 } },
    hosts: { 'app.home.arpa': 'home', 'photos.home.arpa': 'home' },
  });
  const write = async (): Promise<void> => {
    for (const { id, meta } of manager.entries) {
      const folder = join(web.root, `data/custom_ssl/npm-${id}`);
      await mkdir(folder, { recursive: true });
      await writeFile(
        join(folder, 'fullchain.pem'),
        [meta.certificate, meta.intermediate_certificate].filter((text) => text !== undefined).join('\n'),
      );
      await writeFile(join(folder, 'privkey.pem'), meta.certificate_key ?? '');
    }
  };
  await write();
  const answer = async (request: HttpRequest) => {
    const reply = manager.answer(request);
    if (reply.status >= 300) return reply;
    if (request.url.endsWith('/upload')) await write();
    if (request.method !== 'PUT') return reply;
    const { exitCode } = await cluster.ssh.try(web.address, 'nginx -t && nginx -s reload');
    return exitCode === 0 ? reply : { ...reply, status: 500, body: '{"error":{"code":500,"message":"Internal Error"}}' };
  };
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      const headers = Object.fromEntries(Object.entries(request.headers).map(([name, value]) => [name, String(value)]));
      const method = request.method as HttpRequest['method'];
      const given = { method, url: `http://${web.address}${request.url ?? '/'}`, headers, deadlineMs: 1, effect: 'reads' } as const;
      answer({ ...given, body: Buffer.concat(chunks).toString() }).then(
        ({ status, headers: reply, body }) => response.writeHead(status, reply).end(body),
        (error: unknown) => {
          console.error('lab: the manager could not answer:', error);
          request.socket.destroy();
        },
      );
    });
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(0, switchAddress, resolve);
  });
  return { simulated: manager, port: (server.address() as AddressInfo).port, server };
}

/**
 * Returns an nginx configuration with one TLS server for each site.
 *
 * @param sites The certificate folder of each server name.
 */
export function formatNginxSites(managerPort: number, sites: Readonly<Record<string, string>>): string {
  const tls = Object.entries(sites).map(
    ([name, folder]) => `server {
  listen 443 ssl;
  server_name ${name};
  ssl_certificate ${folder}/fullchain.pem;
  ssl_certificate_key ${folder}/privkey.pem;
  location / { return 200 "${name}\\n"; }
}`,
  );
  return `${tls.join('\n')}
server {
  listen 81;
  client_max_body_size 10m;
  location / { proxy_pass http://${switchAddress}:${managerPort}; }
}
`;
}
