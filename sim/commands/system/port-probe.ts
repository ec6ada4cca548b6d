/** Simulates `timeout SECONDS bash -c SCRIPT connect HOST PORT` in a guest. Unlike the nodes, guests resolve each other's names. */
import type { SimProcess } from '../../hosts/process.ts';
import { listServicePorts } from '../../services/service-ports.ts';

const timedOut = 124;

export function simulatePortProbe(process: SimProcess): number {
  const [host = '', port = ''] = process.argv.slice(-2);
  const server = process.world.guests.all.find(({ name, inside }) => [name, inside?.address].includes(host));
  if (server?.inside === undefined || !server.up || server.hangs) return timedOut;
  if (listServicePorts(server.inside).includes(Number(port))) return 0;
  return process.fail(1, 'connect: connect: Connection refused', `connect: line 1: /dev/tcp/${host}/${port}: Connection refused`);
}
