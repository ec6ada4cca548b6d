/**
 * A host with a real nginx. Some sites have certificates in files, the others those of Nginx Proxy Manager, whose pages are the simulated ones and sit
 * behind the same nginx, as the real ones do.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { getHostAddress, switchAddress } from '../hosts/network.ts';
import { buildMachineLayers, createStandaloneHost } from '../patching/systems.ts';
import { prepareBaseFileSystem } from '../rootfs.ts';
import { prepareTools } from '../tools.ts';
import { SeededRandom } from '../../sim/runtime/random.ts';
import { SimProxyManager } from '../../sim/services/proxy-manager.ts';
import type { World } from '../../sim/world/world.ts';
import type { HttpRequest } from '../../src/ports/http.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import type { LabRun } from '../isolation/lab-run.ts';

/** Of Debian. */
export const webServerPackages = ['nginx', 'openssl'];

/** A booted host outside of the cluster, with nothing in it but its base system. */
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

/** @param web the host whose nginx shows what is uploaded */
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
    const said = manager.answer(request);
    if (said.status >= 300) return said;
    if (request.url.endsWith('/upload')) await write();
    if (request.method !== 'PUT') return said;
    const { exitCode } = await cluster.ssh.try(web.address, 'nginx -t && nginx -s reload');
    return exitCode === 0 ? said : { ...said, status: 500, body: '{"error":{"code":500,"message":"Internal Error"}}' };
  };
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      const headers = Object.fromEntries(Object.entries(request.headers).map(([name, value]) => [name, String(value)]));
      const method = request.method as HttpRequest['method'];
      const given = { method, url: `http://${web.address}${request.url ?? '/'}`, headers, deadlineMs: 1, effect: 'reads' } as const;
      answer({ ...given, body: Buffer.concat(chunks).toString() }).then(
        ({ status, headers: said, body }) => response.writeHead(status, said).end(body),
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

/** The sites of the host, each with its name and its certificate. */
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
