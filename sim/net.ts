/** Servers of the simulated network, as the agent's node reaches them: systems inside guests by their services, and name servers of others. */
import type { HttpAnswer, HttpRequest } from '../src/ports/http.ts';
import { NetFailure, type Net, type Server } from '../src/ports/net.ts';
import type { HttpFault } from './http.ts';
import type { SimNode } from './node.ts';
import { SimManager } from './proxy-manager.ts';
import { prometheusAnswer } from './prometheus.ts';
import { portsOf } from './served-ports.ts';
import type { Cluster } from './cluster.ts';

/** The router of the place, which knows names too. */
export const routerAddress = '10.99.0.1';

const roundTripMs = 5;

export function simNet(world: Cluster): Net {
  const after = <T>(ms: number, act: () => T): Promise<T> => new Promise<void>((resolve) => void world.timers.after(ms, resolve)).then(act);
  const reached = async (server: Server, deadlineMs: number): Promise<void> => {
    const { host, port } = server;
    if (host === routerAddress) return after(roundTripMs, () => undefined);
    const machine = machineAt(world, host);
    if (machine === undefined) return after(deadlineMs, () => fail(server, `no answer within ${Math.round(deadlineMs / 1000)} s`));
    return after(roundTripMs, () => (portsOf(machine).includes(port) ? undefined : fail(server, `connect ECONNREFUSED ${host}:${port}`)));
  };
  return {
    connect: reached,
    lookUp: async ({ server }, deadlineMs) => {
      await reached(server, deadlineMs);
      return { code: 'NOERROR', records: 1 };
    },
    certificateFor: async (name, server, deadlineMs) => {
      const machine =
        machineAt(world, server.host) ?? world.machines.at(server.host) ?? world.nodes.find(({ address }) => address === server.host);
      if (machine?.alive !== true) return after(deadlineMs, () => fail(server, `no answer within ${Math.round(deadlineMs / 1000)} s`));
      return after(
        roundTripMs,
        () => machine.tls?.shows(name, server.port) ?? fail(server, `connect ECONNREFUSED ${server.host}:${server.port}`),
      );
    },
  };
}

/** Pages of services inside of guests, and controllers of networks, as a program on that node finds them. */
export function pagesOf(world: Cluster, ownNode: string): (request: HttpRequest) => HttpAnswer | HttpFault | undefined {
  return (request) => {
    const { hostname, port } = new URL(request.url);
    const controller = world.controllers.find(({ host }) => host === hostname);
    if (controller !== undefined) return controller.reaches(world.node(ownNode)) ? controller.answer(request) : undefined;
    const prometheus = prometheusAnswer(request, world);
    if (prometheus !== undefined) return prometheus;
    const machine = machineAt(world, hostname) ?? world.machines.at(hostname);
    if (machine?.tls instanceof SimManager && port === '81') return machine.tls.answer(request);
    return machine !== undefined && portsOf(machine).includes(Number(port || '80'))
      ? { status: 200, headers: {}, body: 'ok\n' }
      : undefined;
  };
}

/** A guest that is still booting answers on no port. */
function machineAt(world: Cluster, address: string): SimNode | undefined {
  const guest = world.guests.all.find(({ inside, up, hangs }) => up && !hangs && inside?.address === address);
  const isBooting = guest !== undefined && world.timers.now() - guest.startedAtMs < (guest.spec.inside?.answersAfterMs ?? 0);
  return isBooting ? undefined : guest?.inside;
}

function fail({ host, port }: Server, why: string): never {
  throw new NetFailure(`${host} port ${port}: ${why}`);
}
