/**
 * The switch: a bridge in the lab's own network namespace, and one veth pair and namespace per host. No address of it is
 * visible outside, so every run uses the same subnet.
 */
import { tryCommand, run } from '../command.ts';

const subnet = '10.99.0';
const bridge = 'switch';
/** Carries nothing but the second link of corosync. */
const second = { subnet: '10.99.1', bridge: 'switch2' } as const;

/** The lab's own address: package repository and the place ssh comes from. */
export const switchAddress = `${subnet}.1`;

/** @param index from 1, as in pve1 */
export function getHostAddress(index: number): string {
  return `${subnet}.${10 + index}`;
}

export function getSecondLinkAddress(index: number): string {
  return `${second.subnet}.${10 + index}`;
}

/** By which switches know a host. @param link 0, or 1 for its second one */
export function getMacAddress(index: number, link = 0): string {
  return `02:00:00:99:0${link}:${(10 + index).toString(16).padStart(2, '0')}`;
}

export async function createSecondSwitch(): Promise<void> {
  await ip('link', 'add', second.bridge, 'type', 'bridge', 'forward_delay', '0');
  await ip('link', 'set', second.bridge, 'up');
}

/** A further machine at the switch. @param index from 1 @returns its address */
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

/**
 * Plugs a host in, with a new namespace and link: a kept one would carry bridges and rules over a reboot. The hardware address
 * stays the same, or the others' neighbour tables are wrong for half a minute.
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

/** Cuts a host off at the switch, or heals the link. */
export async function setLinkState(host: string, up: boolean, link: 0 | 1 = 0): Promise<void> {
  await ip('link', 'set', getSwitchPortName(host, link), up ? 'up' : 'down');
}

async function disconnectHost(host: string): Promise<void> {
  // Both may be missing: at the first boot, and when the kernel removed the pair with the host's namespace.
  for (const link of [0, 1] as const) await tryCommand(['ip', 'link', 'delete', getSwitchPortName(host, link)]);
  await tryCommand(['ip', 'netns', 'delete', host]);
}

function getSwitchPortName(host: string, link: 0 | 1): string {
  return `${link === 0 ? 'v' : 'w'}-${host}`;
}

async function ip(...args: readonly string[]): Promise<void> {
  await run(['ip', ...args]);
}
