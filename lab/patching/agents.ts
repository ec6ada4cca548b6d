/** The guest agents of VMs: what they keep of a program, how `qm` tells it, and their sockets on the node that has the VM. */
import { join } from 'node:path';
import { startGuestAgentServer, type GuestExecResult } from '../../test/guest-agent-server.ts';
import type { Server } from 'node:net';
import type { World } from '../../sim/world/world.ts';
import type { CommandCaller } from '../cluster/command-socket.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import type { BootedGuestSystem, GuestOperatingSystem } from './systems.ts';

/** Of each output; the rest is read and dropped. Source: `qga/commands.c`, GUEST_EXEC_MAX_OUTPUT. */
const maxOutputBytes = 16 * 1024 * 1024;

/** @returns what the agent has of a program when it has ended, or nothing where there is no agent */
export async function runThroughGuestAgent(
  system: GuestOperatingSystem,
  argv: readonly string[],
  { stdin, killed }: Omit<CommandCaller, 'print'>,
): Promise<GuestExecResult | undefined> {
  const kept = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
  const bytes = { stdout: 0, stderr: 0 };
  const exitCode = await system.run(argv, {
    stdin,
    killed,
    print: (stream, chunk) => {
      bytes[stream] += chunk.length;
      if (bytes[stream] <= maxOutputBytes) kept[stream].push(chunk);
      return Promise.resolve();
    },
  });
  if (exitCode === undefined) return undefined;
  const [stdout, stderr] = [Buffer.concat(kept.stdout), Buffer.concat(kept.stderr)];
  return { exitCode, stdout, stderr, isCut: Math.max(bytes.stdout, bytes.stderr) > maxOutputBytes };
}

/** As recorded: `test/recorded/pve-9.2-guests/qm-guest-exec-*.txt`. qm takes each byte that a program printed for a character. */
export function formatQmGuestExecOutput({ exitCode, stdout, stderr, isCut = false }: GuestExecResult): string {
  const told = (name: string, printed: string | Buffer) =>
    printed.length === 0 ? {} : { [`${name}-data`]: Buffer.from(printed).toString('latin1'), [`${name}-truncated`]: isCut ? 1 : 0 };
  const said = { ...told('err', stderr), exitcode: exitCode, exited: 1, ...told('out', stdout) };
  const lines = Object.entries(said).map(([key, value]) => `   "${key}" : ${JSON.stringify(value)}`);
  return `{\n${lines.join(',\n')}\n}\n`;
}

/** Each agent has its socket on the node where its VM runs, from now on. */
export async function serveGuestAgentSockets(
  cluster: LabCluster,
  world: World,
  systems: ReadonlyMap<number, BootedGuestSystem>,
): Promise<void> {
  const servers = new Map<number, Promise<Server | undefined>>();
  const show = (vmid: number, node: string | undefined): Promise<Server | undefined> => {
    const system = systems.get(vmid);
    const before = servers.get(vmid);
    const next = async () => {
      (await before)?.close();
      if (node === undefined || system?.guest.configLines['agent'] === undefined) return undefined;
      return startGuestAgentServer(join(cluster.agents, node, `${vmid}.qga`), {
        answers: () => system.isReady,
        run: async (argv, stdin = '') => {
          const ended = await runThroughGuestAgent(system, argv, { stdin, killed: new AbortController().signal });
          return ended ?? { exitCode: 255, stdout: '', stderr: '' };
        },
      });
    };
    const server = next();
    servers.set(vmid, server);
    return server;
  };
  const follow = (vmid: number, node: string | undefined) =>
    void show(vmid, node).catch((error: unknown) => console.error('lab: a guest agent has no socket:', error));
  world.log.listen(({ event }) => {
    if (event.type === 'guest.runs') follow(event.vmid, event.node);
    if (event.type === 'guest.stopped') follow(event.vmid, undefined);
  });
  for (const [vmid, { guest }] of systems) await show(vmid, guest.node);
}
