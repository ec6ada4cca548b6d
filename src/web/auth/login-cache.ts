/** Caches verified logins, so that Proxmox VE is not asked to verify a ticket or token for every request and every live update. */
import { createHash } from 'node:crypto';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { Clock } from '../../ports/clock.ts';
import { createLoginConcurrencyLimiter } from './login-limit.ts';
import type { LoginResult } from './login.ts';

const ttlMs = 30_000;
/**
 * How long an already verified account may keep viewing pages while the Proxmox VE API is down, as it is during its own upgrade. Actions
 * always require a fresh verification.
 */
const outageGraceMs = 10 * 60_000;
const maxEntries = 200;

interface CacheEntry {
  readonly atMs: number;
  readonly login: Promise<LoginResult>;
  /**
   * The ticket's last successful verification. If this is set, verifying the ticket again does not count towards the limit on concurrent
   * logins.
   */
  readonly confirmed?: { readonly atMs: number; readonly login: LoginResult };
}

type VerifyLogin = (credential: string, clientAddress: string) => Promise<LoginResult>;

export function createCachingLoginVerifier(clock: Pick<Clock, 'elapsed'>, verify: VerifyLogin): VerifyLogin {
  const entries = new Map<string, CacheEntry>();
  const limit = createLoginConcurrencyLimiter();

  return (credential, clientAddress) => {
    // The cache keeps only a hash, because an API token may be valid for years.
    const key = createHash('sha256').update(credential).digest('hex');
    const entry = entries.get(key);
    if (entry !== undefined && clock.elapsed() - entry.atMs < ttlMs) return entry.login;
    const confirmed = entry?.confirmed;
    if (confirmed === undefined) return limit(clientAddress, () => store(key, verify(credential, clientAddress)));
    const verified = verify(credential, clientAddress).then((login) =>
      login.kind === 'silent' && clock.elapsed() - confirmed.atMs < outageGraceMs ? confirmed.login : login,
    );
    return store(key, verified, confirmed);
  };

  async function store(key: string, pending: Promise<LoginResult>, confirmed?: CacheEntry['confirmed']): Promise<LoginResult> {
    const atMs = clock.elapsed();
    entries.delete(key);
    entries.set(key, { atMs, login: pending, ...omitUndefined({ confirmed }) });
    const login = await pending;
    if (login.kind === 'silent') entries.delete(key);
    // The earlier verification of a rejected ticket is forgotten. Otherwise the ticket would be accepted during the next API outage.
    else if (login.kind !== 'person') entries.set(key, { atMs, login: pending });
    else if (login !== confirmed?.login) entries.set(key, { atMs, login: pending, confirmed: { atMs, login } });
    while (entries.size > maxEntries) evictOne();
    return login;
  }

  /** Evicts tickets without a successful verification first, so that invalid tickets cannot push valid ones out of the cache. */
  function evictOne(): void {
    const [oldest] = [...entries].find(([, entry]) => entry.confirmed === undefined) ?? [...entries][0] ?? [''];
    entries.delete(oldest);
  }
}
