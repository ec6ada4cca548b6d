/** A small site whose update commands, hook and checks contain secrets. Every secret begins with `zq`. */
import type { HttpRequest } from '../../src/ports/http.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';

const pending = [{ name: 'tzdata', from: '1', to: '2' }];

export function buildSiteConfig({ key = 'zqCheck1', login = 'zqNas1', word = 'zqHook1' } = {}): string {
  const checks = [`http://app.example:8989/health?apikey=${key}`, 'http://:9/down?key=zqDown1'];
  return JSON.stringify({
    timer: 'approved-plans',
    guests: { patch: { 110: { name: 'app', snapshot: false, update: 'KEY=zqApp1 update-app "a & zqApp2"', checks } } },
    machines: { nas: { kind: 'linux', host: '192.0.2.5', update: `sshpass -p ${login} upgrade-nas` } },
    hooks: { pool: { for: 'machines', before: ['/bin/leave', '-k', word], after: ['/bin/join', '-k', word] } },
  });
}

export interface Site {
  readonly program: SimulatedProgram;
  /** The queries that the application has received. */
  readonly queries: string[];
}

export async function createSite(hookExitCode: number): Promise<Site> {
  const queries: string[] = [];
  const answer = ({ url }: HttpRequest) => {
    queries.push(new URL(url).search);
    return { status: 200, headers: {}, body: '' };
  };
  const files = { '/bin/leave': `#!/bin/sh\necho refused zqHook1\nexit ${hookExitCode}`, '/bin/join': '#!/bin/sh\n' };
  const inside = { pending, updateCommand: { prints: ['signed in with zqApp1'] } };
  const program = await SimulatedProgram.make({
    world: {
      name: 'prod',
      nodes: { pve1: { files } },
      guests: { 110: { kind: 'lxc', name: 'app', on: 'pve1', inside } },
      machines: { '192.0.2.5': { name: 'nas', pending } },
    },
    ownNode: 'pve1',
    config: buildSiteConfig(),
    services: { 'http://app.example:8989': answer },
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  return { program, queries };
}
