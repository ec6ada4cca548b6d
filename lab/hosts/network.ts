/**
 * The lab's switch is a bridge in its own network namespace, with one veth pair and one namespace per host. None of its
 * addresses is visible from outside, so every run can use the same subnet.
 */
import { tryCommand, run } from '../command.ts';

const subnet = '10.99.0';
const bridge = 'switch';
/** The second switch carries only corosync's second link. */
const second = { subnet: '10.99.1', bridge: 'switch2' } as const;

/** The lab serves its package repository from this address and makes its ssh connections from it. */
export const switchAddress = `${subnet}.1`;

/**
 * Returns a host's IP address.
 *
 * @param index The host's number, which is 1 for pve1.
 */
export function getHostAddress(index: number): string {
  return `${subnet}.${10 + index}`;
}

export function getSecondLinkAddress(index: number): string {
  return `${second.subnet}.${10 + index}`;
}

/**
 * Returns the MAC address of a host's network interface.
 *
 * @param link 0 for the first link, or 1 for the second.
 */
export function getMacAddress(index: number, link = 0): string {
  return `02:00:00:99:0${link}:${(10 + index).toString(16).padStart(2, '0')}`;
}

export async function createSecondSwitch(): Promise<void> {
  await ip('link', 'add', second.bridge, 'type', 'bridge', 'forward_delay', '0');
  await ip('link', 'set', second.bridge, 'up');
}

/**
 * Adds an IP address to the switch, so that the lab can act as another machine, and returns it.
 *
 * @param index The machine's number, starting at 1.
 */
export async function addSwitchAddress(index: number): Promise<string> {
  const address = `${subnet}.${200 + index}`;
  await ip('address', 'add', `${address}/24`, 'dev', bridge);
  return address;
}

export async function createSwitch(): Promise<void> {
  await ip('link', 'set', 'lo', 'up');
  await ip('link', 'add', bridge, 'type', 'bridge', 'forward_delay', '0');
  await ip('address', 'add', `${switchAddress}/24`, 'dev', bridge);
  await ip('link', 'set', bridge, 'up');
}

/** Adds a port for QEMU to the switch. It outlives each QEMU process. */
export async function addTapToSwitch(name: string): Promise<void> {
  await ip('tuntap', 'add', name, 'mode', 'tap');
  await ip('link', 'set', name, 'master', bridge, 'up');
}

/**
 * Connects a host with a new namespace and link, because a reused namespace would keep its bridges and firewall rules across a
 * reboot. The MAC address stays the same, or the other hosts' neighbour tables would be wrong for half a minute.
 */
export async function connectHostToSwitch(host: string, index: number, linkUp: boolean, hasSecondLink = false): Promise<void> {
  await disconnectHost(host);
  await ip('netns', 'add', host);
  await ip('-n', host, 'link', 'set', 'lo', 'up');
  await createVethPair(host, index, 0, getHostAddress(index));
  if (hasSecondLink) await createVethPair(host, index, 1, getSecondLinkAddress(index));
  await setLinkState(host, linkUp);
}

async function createVethPair(host: string, index: number, link: 0 | 1, address: string): Promise<void> {
  const [side, inside] = [getSwitchPortName(host, link), `eth${link}`];
  await ip('link', 'add', side, 'type', 'veth', 'peer', 'name', inside, 'address', getMacAddress(index, link), 'netns', host);
  await ip('link', 'set', side, 'master', link === 0 ? bridge : second.bridge);
  await ip('-n', host, 'address', 'add', `${address}/24`, 'dev', inside);
  await ip('-n', host, 'link', 'set', inside, 'up');
  await ip('link', 'set', side, 'up');
}

/** Cuts or restores a host's link at the switch. */
export async function setLinkState(host: string, up: boolean, link: 0 | 1 = 0): Promise<void> {
  await ip('link', 'set', getSwitchPortName(host, link), up ? 'up' : 'down');
}

async function disconnectHost(host: string): Promise<void> {
  // Failures are ignored, because nothing exists before the first boot and the kernel may have removed the pair with the namespace.
  for (const link of [0, 1] as const) await tryCommand(['ip', 'link', 'delete', getSwitchPortName(host, link)]);
  await tryCommand(['ip', 'netns', 'delete', host]);
}

function getSwitchPortName(host: string, link: 0 | 1): string {
  return `${link === 0 ? 'v' : 'w'}-${host}`;
}

async function ip(...args: readonly string[]): Promise<void> {
  await run(['ip', ...args]);
}
