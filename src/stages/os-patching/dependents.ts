/** Which machines depend on another one, read from their settings. Pure. */
import { listSshMachines, getMachineSshTarget, type MachineId } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import {
  listServedStorages,
  listStorageConsumers,
  hostRefersToMachine,
  type MachineIdentity,
  type StorageTopology,
} from '../../gates/dependencies.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';

export interface MachineNetworkIdentity extends MachineIdentity {
  readonly servesNames: boolean;
}

export interface MachineDependents {
  /** What others lose during its restart. It restarts alone, and before those that need it. */
  readonly sharedServices: readonly string[];
  /** Running guests with disks on it. */
  readonly guestsWithDisks: readonly GuestFacts[];
}

/** A machine reports its own addresses, which may be wrong. */
export interface AddressClaims {
  readonly own: readonly string[];
  /** Addresses that another machine also reports. */
  readonly disputed: readonly { readonly address: string; readonly by: string }[];
}

/** @returns its addresses without those that the configuration gives to other machines */
export function excludeOtherMachinesAddresses(
  claimed: readonly string[],
  machine: MachineId,
  config: Pick<Config, 'guests' | 'machines'>,
): readonly string[] {
  const configured = getMachineSshTarget(config, machine).ssh?.address;
  const taken = new Set(listSshMachines(config).map(({ address }) => address));
  return claimed.filter((address) => address === configured || !taken.has(address));
}

export function findAddressClaims(
  place: Pick<MachineNetworkIdentity, 'addresses'>,
  others: readonly Pick<MachineNetworkIdentity, 'name' | 'addresses'>[],
): AddressClaims {
  const disputed = place.addresses.flatMap((address) => {
    const other = others.find(({ addresses }) => addresses.includes(address));
    return other === undefined ? [] : [{ address, by: other.name }];
  });
  return { own: place.addresses.filter((one) => !disputed.some(({ address }) => address === one)), disputed };
}

/** @param proxies of apt on other machines */
export function findMachineDependents(
  place: MachineNetworkIdentity,
  cluster: StorageTopology,
  proxies: readonly string[],
  { receivers }: Pick<Config, 'receivers'>,
): MachineDependents {
  return {
    sharedServices: [
      ...(place.servesNames ? ['it runs DNS'] : []),
      ...listServedStorages(place, cluster).map((storage) => `storage ${storage} is on it`),
      ...(proxies.some((url) => hostRefersToMachine(getUrlHostname(url), place)) ? ['it is the apt proxy of other machines'] : []),
      ...(Object.values(receivers).some((receiver) => hostRefersToMachine(getReceiverHost(receiver), place))
        ? ['notifications are sent through it']
        : []),
    ],
    guestsWithDisks: listStorageConsumers(place, cluster),
  };
}

function getReceiverHost(receiver: Config['receivers'][string]): string {
  if (receiver.kind === 'mail') return receiver.smtp?.host ?? '';
  if (receiver.kind === 'ntfy' || receiver.kind === 'gotify') return getUrlHostname(receiver.server);
  return receiver.kind === 'webhook' && typeof receiver.url === 'string' ? getUrlHostname(receiver.url) : '';
}

function getUrlHostname(url: string): string {
  return URL.canParse(url) ? new URL(url).hostname.replace(/^\[|\]$/g, '') : '';
}
