/**
 * This file builds the network of the `routers` proof. The quorum device is in a network of its own, behind a router that has the MAC
 * address of a simulated guest and forwards only while that guest runs. A second router, which is no guest, can stand in front of it.
 */
import { getGuestMacAddress } from '../../../sim/guests/guest.ts';
import type { World } from '../../../sim/world/world.ts';
import { run } from '../../command.ts';
import { connectHostToSwitch, getHostAddress, setLinkState } from '../../hosts/network.ts';

export const qdeviceAddress = '198.51.100.2';
export const qdeviceNetwork = '198.51.100.0/24';

const indexes = { gate: 51, edge: 52 } as const;
export const guestRouterAddress = getHostAddress(indexes.gate);
export const physicalRouterAddress = getHostAddress(indexes.edge);

/** @param qdeviceHost The name of the booted host that runs corosync-qnetd. */
export async function createRouters(vmid: number, qdeviceHost: string, nodeAddresses: readonly string[]): Promise<void> {
  for (const [name, index] of Object.entries(indexes)) {
    await connectHostToSwitch(name, index, true);
    await setForwarding(name, true);
  }
  await run(['ip', '-n', 'gate', 'link', 'set', 'eth0', 'address', getGuestMacAddress(vmid)]);
  await connect(['gate', '198.51.100.1/24'], [qdeviceHost, `${qdeviceAddress}/24`]);
  await connect(['gate', '203.0.113.1/24'], ['edge', '203.0.113.2/24']);
  await run(['ip', '-n', 'edge', 'route', 'add', qdeviceNetwork, 'via', '203.0.113.1']);
  for (const address of nodeAddresses) await run(['ip', '-n', qdeviceHost, 'route', 'add', address, 'via', '198.51.100.1']);
}

type LinkEnd = readonly [namespace: string, address: string];

async function connect(one: LinkEnd, other: LinkEnd): Promise<void> {
  await run(['ip', '-n', one[0], 'link', 'add', `to-${other[0]}`, 'type', 'veth', 'peer', 'name', `to-${one[0]}`, 'netns', other[0]]);
  for (const [[namespace, address], [peer]] of [
    [one, other],
    [other, one],
  ] as const) {
    await run(['ip', '-n', namespace, 'address', 'add', address, 'dev', `to-${peer}`]);
    await run(['ip', '-n', namespace, 'link', 'set', `to-${peer}`, 'up']);
  }
}

/** Replies may come back by another path than the one that requests took, so they are not filtered by it. */
async function setForwarding(namespace: string, isOn: boolean): Promise<void> {
  const settings = [`net.ipv4.ip_forward=${isOn ? 1 : 0}`, 'net.ipv4.conf.all.rp_filter=2'];
  await run(['ip', 'netns', 'exec', namespace, 'sysctl', '-q', '-w', ...settings]);
}

export function followGuestPower(world: World, vmid: number): void {
  world.log.listen(({ event }) => {
    if ((event.type !== 'guest.stopped' && event.type !== 'guest.runs') || event.vmid !== vmid) return;
    const isUp = event.type === 'guest.runs';
    Promise.all([setForwarding('gate', isUp), setLinkState('gate', isUp)]).catch((error: unknown) =>
      console.error('lab: the router could not follow its guest:', error),
    );
  });
}
