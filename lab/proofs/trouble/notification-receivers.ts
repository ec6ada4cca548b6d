/**
 * This file runs notification receivers on the lab's address that are as strict as the real ones, and provides the secrets that
 * proxroll needs for them.
 */
import { createServer } from 'node:http';
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createSimGotify, createSimNtfy } from '../../../sim/services/notification-receivers.ts';
import { switchAddress } from '../../hosts/network.ts';
import type { SimHttpService } from '../../../sim/runtime/http.ts';
import type { LabHost } from '../../hosts/lab-host.ts';

export interface ReceivedNotification {
  readonly receiver: string;
  readonly title: string;
  readonly atMs: number;
}

export interface NotificationReceivers {
  /** The lines that configure these receivers in `config.yaml`. */
  readonly config: readonly string[];
  readonly secrets: readonly string[];
  readonly arrived: readonly ReceivedNotification[];
  /** Stores the secrets where the configuration expects them: in a file, a systemd credential, and the service's environment. */
  install(host: LabHost): Promise<void>;
}

const secrets = { phone: 'tk_LabFileSecret-4711', own: 'A.LabCredential-0815', hook: 'LabEnvSecret-1234-in-the-path' } as const;

/** Starts the receivers, which listen until the lab ends. */
export async function startNotificationReceivers(): Promise<NotificationReceivers> {
  const arrived: ReceivedNotification[] = [];
  const listen = (receiver: string, service: SimHttpService, kept: () => readonly { readonly title: string }[]): Promise<number> =>
    serveOnSwitch((request, nowMs) => {
      const before = kept().length;
      const answer = service(request, nowMs);
      for (const { title } of kept().slice(before)) arrived.push({ receiver, title, atMs: nowMs });
      return answer;
    });
  const ntfy = createSimNtfy(secrets.phone);
  const gotify = createSimGotify(secrets.own);
  const hooked: { readonly title: string }[] = [];
  const hook: SimHttpService = ({ url, body = '' }) => {
    if (!url.endsWith(`/${secrets.hook}`)) return { status: 404, headers: {}, body: '' };
    if (body !== '') hooked.push({ title: (JSON.parse(body) as { subject: string }).subject });
    return { status: 200, headers: {}, body: '' };
  };
  const ports = {
    phone: await listen('phone', ntfy.answer, () => ntfy.kept),
    own: await listen('own', gotify.answer, () => gotify.kept),
    hook: await listen('hook', hook, () => hooked),
  };
  return {
    arrived,
    secrets: Object.values(secrets),
    config: [
      'receivers:',
      `  phone: { kind: ntfy, server: "http://${switchAddress}:${ports.phone}", topic: patches, token: { file: /etc/proxroll/ntfy } }`,
      `  own: { kind: gotify, server: "http://${switchAddress}:${ports.own}", token: { credential: gotify } }`,
      '  hook: { kind: webhook, url: { env: HOOK } }',
    ],
    install: async ({ root }) => {
      await mkdir(join(root, 'etc/credstore'), { recursive: true, mode: 0o700 });
      await mkdir(join(root, 'etc/systemd/system/proxroll.service.d'), { recursive: true });
      await writeSecretFile(join(root, 'etc/proxroll/ntfy'), secrets.phone);
      await writeSecretFile(join(root, 'etc/credstore/gotify'), secrets.own);
      await writeSecretFile(join(root, 'etc/proxroll/environment'), `HOOK=http://${switchAddress}:${ports.hook}/${secrets.hook}`);
      const lines = ['[Service]', 'LoadCredential=gotify', 'EnvironmentFile=/etc/proxroll/environment'];
      await writeFile(join(root, 'etc/systemd/system/proxroll.service.d/secrets.conf'), lines.map((line) => `${line}\n`).join(''));
    },
  };
}

/** Serves a simulated service on the lab's address until the lab ends, and returns its port. */
export async function serveOnSwitch(service: SimHttpService): Promise<number> {
  const server = createServer((request, response) => {
    let body = '';
    request.on('data', (chunk: Buffer) => (body += chunk.toString()));
    request.on('end', () => {
      const headers = Object.fromEntries(Object.entries(request.headers).map(([name, value]) => [name, String(value)]));
      const url = `http://${switchAddress}${request.url ?? '/'}`;
      const method = request.method === 'POST' ? 'POST' : 'GET';
      const answer = service({ method, url, headers, body, deadlineMs: 10_000, effect: 'changes' }, Date.now());
      response.writeHead(answer.status, answer.headers).end(answer.body);
    });
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(0, switchAddress, resolve);
  });
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('a receiver of the lab has no port');
  return address.port;
}

async function writeSecretFile(path: string, text: string): Promise<void> {
  await writeFile(path, `${text}\n`, { mode: 0o600 });
  await chmod(path, 0o600);
}
