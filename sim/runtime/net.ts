/** The simulated network as seen from the agent's node: TCP services inside guests, DNS servers and TLS endpoints. */
import type { HttpResponse, HttpRequest } from '../../src/ports/http.ts';
import { NetworkProbeError, type NetworkProbe, type ServerAddress } from '../../src/ports/net.ts';
import type { HttpFault } from './http.ts';
import type { SimNode } from '../hosts/node.ts';
import { SimProxyManager } from '../services/proxy-manager.ts';
import { handlePrometheusRequest } from '../services/prometheus.ts';
import { listServicePorts } from '../services/service-ports.ts';
import type { SimCluster } from '../cluster/cluster.ts';

/** The address of the local router, which is also a DNS server. */
export const routerAddress = '10.99.0.1';

const roundTripMs = 5;

export function createSimNet(world: SimCluster): NetworkProbe {
  const after = <T>(ms: number, action: () => T): Promise<T> =>
    new Promise<void>((resolve) => void world.timers.after(ms, resolve)).then(action);
  const reached = async (server: ServerAddress, deadlineMs: number): Promise<void> => {
    const { host, port } = server;
    for (const guest of world.guests.all) if (guest.up && guest.inside?.address === host) guest.wasQueried = true;
    if (host === routerAddress || world.spec.otherHosts?.includes(host) === true) return after(roundTripMs, () => undefined);
    const machine = findMachineByAddress(world, host);
    if (machine === undefined)
      return after(deadlineMs, () => throwConnectionError(server, `no answer within ${Math.round(deadlineMs / 1000)} s`));
    return after(roundTripMs, () =>
      listServicePorts(machine).includes(port) ? undefined : throwConnectionError(server, `connect ECONNREFUSED ${host}:${port}`),
    );
  };
  return {
    connect: reached,
    lookUp: async ({ server }, deadlineMs) => {
      await reached(server, deadlineMs);
      return { code: 'NOERROR', records: 1 };
    },
    fetchCertificateChain: async (name, server, deadlineMs) => {
      const machine =
        findMachineByAddress(world, server.host) ??
        world.machines.at(server.host) ??
        world.nodes.find(({ address }) => address === server.host);
      if (machine?.alive !== true)
        return after(deadlineMs, () => throwConnectionError(server, `no answer within ${Math.round(deadlineMs / 1000)} s`));
      return after(
        roundTripMs,
        () =>
          machine.tls?.getServedCertificate(name, server.port) ??
          throwConnectionError(server, `connect ECONNREFUSED ${server.host}:${server.port}`),
      );
    },
  };
}

/** Returns a handler for HTTP requests from the agent's node to UniFi controllers, monitoring servers and web services inside guests. */
export function createSimHttpRouter(world: SimCluster, ownNode: string): (request: HttpRequest) => HttpResponse | HttpFault | undefined {
  return (request) => {
    const { host: hostAndPort, hostname, port } = new URL(request.url);
    if (world.alertmanager?.host === hostAndPort) return world.alertmanager.answer(request);
    const controller = world.controllers.find(({ host }) => host === hostname);
    if (controller !== undefined) return controller.reaches(world.node(ownNode)) ? controller.answer(request) : undefined;
    const prometheus = handlePrometheusRequest(request, world);
    if (prometheus !== undefined) return prometheus;
    const machine = findMachineByAddress(world, hostname) ?? world.machines.at(hostname);
    if (machine?.tls instanceof SimProxyManager && port === '81') return machine.tls.answer(request);
    return machine !== undefined && listServicePorts(machine).includes(Number(port || '80'))
      ? { status: 200, headers: {}, body: 'ok\n' }
      : undefined;
  };
}

/** If this is 1, the node's firewall rules apply to bridged packets, and drop those of its guests. */
export const bridgeFilterPath = '/proc/sys/net/bridge/bridge-nf-call-iptables';

/** A guest that is still booting does not respond on any port. */
function findMachineByAddress(world: SimCluster, address: string): SimNode | undefined {
  const guest = world.guests.all.find(({ inside, up, hangs }) => up && !hangs && inside?.address === address);
  const isBooting = guest !== undefined && world.timers.now() - guest.startedAtMs < (guest.spec.inside?.answersAfterMs ?? 0);
  const isFiltered = guest !== undefined && world.findNode(guest.node)?.files.get(bridgeFilterPath) === '1\n';
  return isBooting || isFiltered ? undefined : guest?.inside;
}

function throwConnectionError({ host, port }: ServerAddress, why: string): never {
  throw new NetworkProbeError(`${host} port ${port}: ${why}`);
}
