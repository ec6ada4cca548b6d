/** Checks from outside: those of the configuration, and DNS if the machine offers it. */
import { ask } from '../../../clients/query.ts';
import { answersNames, nameServersQuery, whyFailing } from '../../../clients/service-check.ts';
import { settingsOf } from '../../../config/patched-machines.ts';
import type { Dependency } from '../../../gates/disruption.ts';
import { known, type Reading } from '../../../model/reading.ts';
import { parseServiceCheck, type ServiceCheck } from '../../../model/service-check.ts';
import type { StageStep } from '../../../model/step.ts';
import { atOwn, type Context } from '../../../run/context.ts';

const overs = ['udp', 'tcp'] as const;
const nameService = (over: (typeof overs)[number]): string => `DNS over ${over.toUpperCase()}`;

export interface Reached {
  readonly addresses: readonly string[];
  /** `ADDRESS:PORT` */
  readonly ports: readonly string[];
}

/** Any DNS server: Pi-hole, AdGuard Home, Unbound, BIND. */
export function servesNames({ ports }: Pick<Reached, 'ports'>): boolean {
  return ports.some((place) => place.endsWith(':53') && !/^(127\.|\[?::1\]?:)/.test(place));
}

/** @returns the names of all checks that succeed */
export async function answering(step: StageStep, reached: Reached, { site }: Context): Promise<readonly string[]> {
  const [own] = reached.addresses;
  const names = own === undefined || !servesNames(reached) ? [] : overs;
  const found = await Promise.all([
    ...checksOf(step, site).map(async (check) => ((await whyFailing(check, own, site.ports)) === undefined ? [check.text] : [])),
    ...names.map(async (over) => ((await answersNames(own ?? '', over, site.ports)) ? [nameService(over)] : [])),
  ]);
  return found.flat();
}

export function checksOf(step: StageStep, { config }: Pick<Context['site'], 'config'>): readonly ServiceCheck[] {
  return settingsOf(config, step).checks.flatMap((text) => parseServiceCheck(text) ?? []);
}

/**
 * While a DNS server restarts, its clients need another one, and so does apt in every guest.
 *
 * @param addresses of the server that is to be patched
 */
export async function readDnsDependency(addresses: readonly string[], context: Context): Promise<Reading<Dependency>> {
  const others = (await ask(atOwn(context), nameServersQuery)).filter((address) => !addresses.includes(address));
  const peers = others.map(async (address) => ({ address, answers: await answersNames(address, 'udp', context.site.ports) }));
  return known({ kind: 'dns', peers: await Promise.all(peers) });
}
