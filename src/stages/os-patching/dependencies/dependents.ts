/** Determines from configuration data which guests and services depend on a machine. This file performs no I/O. */
import type { Config } from '../../../config/schema.ts';
import {
  listStoragesProvidedByMachine,
  listStoragesServedByMachine,
  listGuestsUsingMachineStorage,
  hostRefersToMachine,
  type MachineIdentity,
  type StorageTopology,
} from '../../../gates/disruption/dependencies.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';

export interface MachineNetworkIdentity extends MachineIdentity {
  readonly isDnsServer: boolean;
}

export interface MachineDependents {
  /**
   * The reasons why other machines depend on this machine, such as `it is a DNS server`. If there is any reason, this machine is patched
   * first and not in parallel with others.
   */
  readonly sharedServices: readonly string[];
  /** The running guests that have disks on the machine. */
  readonly guestsWithDisks: readonly GuestFacts[];
}

/** The addresses that a machine reports, split into those that only it reports (`own`) and those that may belong to another machine. */
export interface MachineAddressOwnership {
  readonly own: readonly string[];
  /** The addresses that another machine also reports, each with the name of that machine. */
  readonly disputed: readonly { readonly address: string; readonly by: string }[];
}

export function splitUniqueAndDuplicateAddresses(
  machine: Pick<MachineNetworkIdentity, 'addresses'>,
  others: readonly Pick<MachineNetworkIdentity, 'name' | 'addresses'>[],
): MachineAddressOwnership {
  const disputed = machine.addresses.flatMap((address) => {
    const other = others.find(({ addresses }) => addresses.includes(address));
    return other === undefined ? [] : [{ address, by: other.name }];
  });
  return { own: machine.addresses.filter((candidate) => !disputed.some(({ address }) => address === candidate)), disputed };
}

/**
 * Finds the guests and shared services that depend on a machine.
 *
 * @param proxies The apt proxy URLs that the inspected machines use.
 */
export function findMachineDependents(
  machine: MachineNetworkIdentity,
  cluster: StorageTopology,
  proxies: readonly string[],
  { receivers }: Pick<Config, 'receivers'>,
): MachineDependents {
  const served = listStoragesServedByMachine(machine, cluster);
  return {
    sharedServices: [
      ...(machine.isDnsServer ? ['it is a DNS server'] : []),
      ...listStoragesProvidedByMachine(machine, cluster).map(
        (storage) => `it ${served.includes(storage) ? 'serves' : 'is the router to'} storage ${storage}`,
      ),
      ...(proxies.some((url) => hostRefersToMachine(getUrlHostname(url), machine)) ? ['other machines use it as their apt proxy'] : []),
      ...(Object.values(receivers).some((receiver) => hostRefersToMachine(getReceiverHost(receiver), machine))
        ? ['notifications are sent through it']
        : []),
    ],
    guestsWithDisks: listGuestsUsingMachineStorage(machine, cluster),
  };
}

function getReceiverHost(receiver: Config['receivers'][string]): string {
  if (receiver.kind === 'mail') return receiver.smtp?.host ?? '';
  if ('server' in receiver) return getUrlHostname(receiver.server);
  return receiver.kind === 'webhook' && typeof receiver.url === 'string' ? getUrlHostname(receiver.url) : '';
}

function getUrlHostname(url: string): string {
  return URL.canParse(url) ? new URL(url).hostname.replace(/^\[|\]$/g, '') : '';
}
