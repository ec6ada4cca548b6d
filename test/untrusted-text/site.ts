/** Patches a small site whose answers a test may rewrite, and collects every view of the result. */
import type { ShellHooks } from '../../sim/runtime/shell.ts';
import type { OsSpec, WorldSpec } from '../../sim/world/spec.ts';
import type { HttpResponse } from '../../src/ports/http.ts';
import type { MailMessage } from '../../src/ports/mail.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { readWebViews, type Views } from '../secrets/views.ts';

export interface Site {
  readonly world: WorldSpec;
  readonly config: object;
  /** Answers contain these names, and nothing else contains them. */
  readonly names: readonly string[];
}

export interface Tampering {
  readonly shell?: ShellHooks;
  readonly http?: () => HttpResponse;
}

const pending = [{ name: 'libexpat1', from: '2.7.1-2', to: '2.7.1-3', origin: 'Debian-Security:13/stable-security' }];
const storages = { tankstore: { type: 'zfspool', content: 'images,rootdir' } };
const container = { kind: 'lxc', on: 'pve1', storage: 'tankstore' } as const;
const inside: OsSpec = {
  pending,
  services: ['shopd.service'],
  containers: ['cartbox'],
  files: { '/etc/fstab': 'filehost:/export /mnt/photos nfs nofail 0 0\n' },
};

export const sites: Readonly<Record<'nodes' | 'machines', Site>> = {
  nodes: {
    world: {
      nodes: { pve1: {}, pve2: { pending, newKernel: '6.14.11-9-pve', held: ['heldtool'], failedUnits: ['brokend.service'] } },
      guests: { 100: { name: 'mailvm', on: 'pve2', ha: {} } },
    },
    config: {},
    names: ['libexpat1', 'heldtool', 'brokend', 'mailvm', '6.14.11-9'],
  },
  machines: {
    world: {
      nodes: { pve1: {} },
      storages,
      guests: {
        110: { ...container, name: 'web', inside, snapshots: ['oldsnap'] },
        111: {
          ...container,
          kind: 'qemu',
          config: { agent: '1' },
          snapshots: ['oldsnap'],
          name: 'db',
          inside: { ...inside, updateCommand: { breaks: ['shopd.service', 'cartbox'] } },
        },
      },
      machines: { '192.0.2.5': { name: 'nas', ...inside } },
    },
    config: {
      guests: {
        patch: {
          110: { name: 'web', snapshot: 'keep', checks: ['http://app.example/health'] },
          111: { name: 'db', snapshot: 'keep', update: '/opt/update' },
        },
      },
      machines: { nas: { kind: 'linux', host: '192.0.2.5' } },
    },
    names: ['libexpat1', 'shopd', 'cartbox', 'oldsnap', 'filehost', 'tankstore'],
  },
};

/** Checks refuse this site, so its names appear in their advice. */
export const blockedSite: Site = {
  world: {
    nodes: { pve1: { pending }, pve2: { pending, zfs: 'degraded', missingStorages: ['tankstore'], held: ['heldtool'] } },
    storages,
    guests: { 110: { ...container, on: 'pve2', name: 'shopct', lock: 'snapshot-delete', config: { mp0: '/mnt/photos,mp=/data' } } },
  },
  config: {},
  names: ['rpool', 'tankstore', 'heldtool', 'shopct', 'snapshot-delete', '/mnt/photos'],
};

export function buildSiteWithFailingUpdate(output: string): Site {
  const updateCommand = { exitCode: 1, prints: output.split('\n') };
  return {
    world: { nodes: { pve1: {} }, storages, guests: { 110: { ...container, name: 'web', inside: { pending, updateCommand } } } },
    config: { guests: { patch: { 110: { name: 'web', snapshot: 'keep', update: '/opt/update' } } } },
    names: [],
  };
}

const receivers = {
  owner: { kind: 'mail', to: ['owner@mail.example'] },
  phone: { kind: 'ntfy', server: 'https://ntfy.example', topic: 'site-topic' },
};
const accept = (): HttpResponse => ({ status: 200, headers: {}, body: '' });

function readPushes({ http }: SimulatedProgram): string {
  const bodies = http.sent.flatMap(({ request: { url, body } }) => (url.startsWith(receivers.phone.server) ? (body ?? []) : []));
  const pushes = bodies.map((body) => JSON.parse(body) as { readonly title: string; readonly message: string });
  return pushes.flatMap(({ title, message }) => [title, message]).join('\n');
}

export async function patchAndReadViews({ world, config }: Site, { shell = {}, http }: Tampering = {}): Promise<Views> {
  const mails: MailMessage[] = [];
  const program = await SimulatedProgram.make({
    world,
    ownNode: 'pve1',
    config: JSON.stringify({ ...config, receivers }),
    hooks: [shell],
    services: { 'http://app.example': http ?? accept, [receivers.phone.server]: accept },
    mail: { send: (mail) => Promise.resolve(void mails.push(mail)), probe: () => Promise.resolve() },
  });
  const views: Record<string, string> = {};
  const read = async (command: string): Promise<void> => {
    const { out, err } = await program.calls(command.split(' '));
    Object.assign(views, { [command]: out, [`${command} (stderr)`]: err });
  };
  const addJson = (commands: readonly string[]) => commands.flatMap((command) => [command, `${command} --json`]);
  for (const command of addJson(['check', 'plan'])) await read(command);
  await program.runs();
  for (const command of addJson([
    'status',
    'report',
    'report --verbose',
    'updates',
    'history',
    'history --machines',
    'history show latest',
    'changes',
  ]))
    await read(command);
  await read('status --verbose');
  await read('report --html');
  return {
    ...views,
    ...(await readWebViews(program)),
    push: readPushes(program),
    'mail text': mails.flatMap(({ subject, text }) => [subject, text]).join('\n'),
    'mail HTML': mails.map(({ html, attached }) => `${html}${attached?.html ?? ''}`).join('\n'),
  };
}
