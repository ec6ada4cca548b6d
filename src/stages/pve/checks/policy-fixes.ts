/** Policies that get guests out of the way of their node, as lines to paste into the configuration. */
import type { Config } from '../../../config/schema.ts';
import { isWritten, keyWithPlace } from '../../../config/places.ts';
import { inWords } from '../../../model/amounts.ts';
import type { Fix } from '../../../model/finding.ts';
import { needsPlace, type GuestFacts } from '../../../model/guest.ts';
import { policyFor, policyPath, type GuestPolicy } from '../../../model/way.ts';
import type { Snapshot } from '../../../model/snapshot.ts';
import { policyWorks, workingPolicies } from '../moves/policy-trial.ts';
import type { CheckContext } from './scope.ts';

const ways: Readonly<Record<Exclude<GuestPolicy, 'block'>, readonly [one: string, several: string]>> = {
  shutdown: ['let proxroll shut it down while its node reboots', 'let proxroll shut them down while their node reboots'],
  'migrate-with-disks': [
    'let its disks be copied to another node, which takes longer',
    'let their disks be copied to another node, which takes longer',
  ],
  restart: ['let it be shut down, moved and started on another node', 'let them be shut down, moved and started on another node'],
  migrate: ['let it be migrated', 'let them be migrated'],
  leave: ['let it go down with its node', 'let them go down with their node'],
};

/** @returns one for each of these policies with which all of the guests would no longer keep a run from starting */
export function policyFixes(
  policies: readonly Exclude<GuestPolicy, 'block'>[],
  guests: readonly GuestFacts[],
  { snapshot, config }: Pick<CheckContext, 'snapshot' | 'config'>,
): readonly Fix[] {
  return workingPolicies(policies, guests, snapshot, config).map((policy) => {
    const keys = areAll(guests, snapshot, config) ? ['default'] : undefined;
    const fix = proposePolicy(ways[policy][guests.length === 1 ? 0 : 1], policy, guests, { config }, keys);
    return policy === 'shutdown' && !guests.some((guest) => hasOwnPolicy(guest, config)) ? { ...fix, shutsDown: true } : fix;
  });
}

/**
 * Builds the fix that gives these guests a policy.
 *
 * @param keys the keys below `guests` to set; by default one for each guest
 */
export function proposePolicy(
  how: string,
  policy: GuestPolicy,
  guests: readonly GuestFacts[],
  { config }: Pick<CheckContext, 'config'>,
  keys: readonly string[] = guests.filter((guest) => !hasOwnPolicy(guest, config)).map(({ vmid }) => `by_vmid.${vmid}`),
): Fix {
  const lines = keys.length === 0 ? {} : { lines: keys.map((key) => `guests.${key}: ${policy}`) };
  const changed = guests.filter((guest) => hasOwnPolicy(guest, config)).map((guest) => keyWithPlace(config, policyPath(guest, config)));
  return { how: changed.length === 0 ? how : `${how}: change ${inWords(changed)} to ${policy}`, ...lines };
}

/** A second line for a key that the file already has would be refused. */
function hasOwnPolicy(guest: GuestFacts, config: Config): boolean {
  return policyPath(guest, config)[1] === 'by_vmid';
}

/** Whether no guest that runs could go on as it does: then one line for all of them, also for those to come, is right. */
function areAll(guests: readonly GuestFacts[], snapshot: Snapshot, config: Config): boolean {
  if (guests.length === 1 || !snapshot.guests.known || isWritten(config, ['guests', 'default'])) return false;
  if (guests.some((guest) => policyPath(guest, config)[1] !== 'default')) return false;
  return snapshot.guests.value.every(
    (guest) => !needsPlace(guest) || guests.includes(guest) || !policyWorks(policyFor(guest, config), guest, snapshot, config),
  );
}
