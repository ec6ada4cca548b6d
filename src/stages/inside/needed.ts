/** Which machines depend on another one, read from their settings. Pure. */
import { reachedOverSsh, sshWayOf, type MachineId } from '../../config/patched-machines.ts';
import type { Config } from '../../config/schema.ts';
import {
  listServedStorages,
  listStorageConsumers,
  refersTo,
  type MachineIdentity,
  type StorageTopology,
} from '../../gates/dependencies.ts';
import type { GuestFacts } from '../../model/guest.ts';

export interface Place extends MachineIdentity {
  readonly servesNames: boolean;
}

export interface Needs {
  /** What others lose during its restart. It restarts alone, and before those that need it. */
  readonly others: readonly string[];
  /** Running guests with disks on it. */
  readonly disksOf: readonly GuestFacts[];
}

/** A machine reports its own addresses, which may be wrong. */
export interface Claims {
  readonly own: readonly string[];
  /** Addresses that another machine also reports. */
  readonly disputed: readonly { readonly address: string; readonly by: string }[];
}

/** @returns its addresses without those that the configuration gives to other machines */
export function notOfOthers(
  claimed: readonly string[],
  machine: MachineId,
  config: Pick<Config, 'guests' | 'machines'>,
): readonly string[] {
  const configured = sshWayOf(config, machine).ssh?.address;
  const taken = new Set(reachedOverSsh(config).map(({ address }) => address));
  return claimed.filter((address) => address === configured || !taken.has(address));
}

export function claimsOf(place: Pick<Place, 'addresses'>, others: readonly Pick<Place, 'name' | 'addresses'>[]): Claims {
  const disputed = place.addresses.flatMap((address) => {
    const other = others.find(({ addresses }) => addresses.includes(address));
    return other === undefined ? [] : [{ address, by: other.name }];
  });
  return { own: place.addresses.filter((one) => !disputed.some(({ address }) => address === one)), disputed };
}

/** @param proxies of apt on other machines */
export function neededFor(
  place: Place,
  cluster: StorageTopology,
  proxies: readonly string[],
  { receivers }: Pick<Config, 'receivers'>,
): Needs {
  return {
    others: [
      ...(place.servesNames ? ['it runs DNS'] : []),
      ...listServedStorages(place, cluster).map((storage) => `storage ${storage} is on it`),
      ...(proxies.some((url) => refersTo(hostIn(url), place)) ? ['it is the apt proxy of other machines'] : []),
      ...(Object.values(receivers).some((receiver) => refersTo(hostOf(receiver), place)) ? ['notifications are sent through it'] : []),
    ],
    disksOf: listStorageConsumers(place, cluster),
  };
}

function hostOf(receiver: Config['receivers'][string]): string {
  if (receiver.kind === 'mail') return receiver.smtp?.host ?? '';
  if (receiver.kind === 'ntfy' || receiver.kind === 'gotify') return hostIn(receiver.server);
  return receiver.kind === 'webhook' && typeof receiver.url === 'string' ? hostIn(receiver.url) : '';
}

function hostIn(url: string): string {
  return URL.canParse(url) ? new URL(url).hostname.replace(/^\[|\]$/g, '') : '';
}
