/** This file emulates the QEMU guest agent: how it captures output, how `qm` prints that output, and its socket on the VM's node. */
import { join } from 'node:path';
import { startGuestAgentServer, type GuestExecResult } from '../../../test/servers/guest-agent-server.ts';
import type { Server } from 'node:net';
import type { World } from '../../../sim/world/world.ts';
import type { CommandCaller } from '../../cluster/command-socket.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import type { GuestOperatingSystem } from './operating-system.ts';

/** The agent keeps this much of each output stream and discards the rest. Source: GUEST_EXEC_MAX_OUTPUT in `qga/commands.c`. */
const maxOutputBytes = 16 * 1024 * 1024;

/** Runs a program in the guest and returns what the agent would capture, or `undefined` if the agent is not running. */
export async function runThroughGuestAgent(
  system: GuestOperatingSystem,
  argv: readonly string[],
  { stdin, killed }: Omit<CommandCaller, 'print'>,
): Promise<GuestExecResult | undefined> {
  const captured = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
  const bytes = { stdout: 0, stderr: 0 };
  const exitCode = await system.run(argv, {
    stdin,
    killed,
    print: (stream, chunk) => {
      bytes[stream] += chunk.length;
      if (bytes[stream] <= maxOutputBytes) captured[stream].push(chunk);
      return Promise.resolve();
    },
  });
  if (exitCode === undefined) return undefined;
  const [stdout, stderr] = [Buffer.concat(captured.stdout), Buffer.concat(captured.stderr)];
  return { exitCode, stdout, stderr, isCut: Math.max(bytes.stdout, bytes.stderr) > maxOutputBytes };
}

/** Formats a result as in `test/recorded/pve-9.2-guests/qm-guest-exec-*.txt`. qm treats each byte of output as one character. */
export function formatQmGuestExecOutput({ exitCode, stdout, stderr, isCut = false }: GuestExecResult): string {
  const formatStream = (name: string, printed: string | Buffer) =>
    printed.length === 0 ? {} : { [`${name}-data`]: Buffer.from(printed).toString('latin1'), [`${name}-truncated`]: isCut ? 1 : 0 };
  const fields = { ...formatStream('err', stderr), exitcode: exitCode, exited: 1, ...formatStream('out', stdout) };
  const lines = Object.entries(fields).map(([key, value]) => `   "${key}" : ${JSON.stringify(value)}`);
  return `{\n${lines.join(',\n')}\n}\n`;
}

/** Serves each agent's socket on the node where its VM runs, and moves the socket when the VM moves. */
export async function serveGuestAgentSockets(
  cluster: LabCluster,
  world: World,
  systems: ReadonlyMap<number, GuestOperatingSystem & { readonly isReady: boolean }>,
): Promise<void> {
  const servers = new Map<number, Promise<Server | undefined>>();
  const moveSocket = (vmid: number, node: string | undefined): Promise<Server | undefined> => {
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
    void moveSocket(vmid, node).catch((error: unknown) => console.error('lab: a guest agent has no socket:', error));
  world.log.listen(({ event }) => {
    if (event.type === 'guest.runs') follow(event.vmid, event.node);
    if (event.type === 'guest.stopped') follow(event.vmid, undefined);
  });
  for (const [vmid, { guest }] of systems) await moveSocket(vmid, guest.node);
}
