/** Authorities of the simulated household, and what they have signed. */
import type { SeededRandom } from '../../runtime/random.ts';
import type { CertificateAuthoritySpec } from '../../world/spec.ts';
import {
  createCertificateAuthority,
  issueSimCertificate,
  derivePrivateKey,
  derivePublicKey,
  type SimCertificateAuthority,
} from './x509.ts';

const dayMs = 86_400_000;
const defaultRemainingMs = 30 * dayMs;
const lifetimeMs = 397 * dayMs;

/** What certificates are made from. */
export interface CertificateSeed {
  readonly random: SeededRandom;
  readonly beganMs: number;
}

interface Authorities {
  /** Its certificate lies with whoever signs. */
  readonly root: SimCertificateAuthority;
  /** Signs on behalf of it, as that of smallstep does. */
  readonly between: SimCertificateAuthority;
}

/** Those of every household, or with another life or another key. */
export function createSimAuthorities(
  world: CertificateSeed,
  { leftMs = 2000 * dayMs, isNew = false }: Pick<CertificateAuthoritySpec, 'leftMs' | 'isNew'> = {},
): Authorities {
  const known = seeds.get(world) ?? new Map<string, readonly [root: string, between: string]>();
  seeds.set(world, known);
  const stream = isNew ? 'new authority' : 'authority';
  const [first, second] = known.get(stream) ?? [world.random.stream(stream).hex(32), world.random.stream(stream).hex(32)];
  known.set(stream, [first, second]);
  const life = { fromMs: world.beganMs - 900 * dayMs, untilMs: world.beganMs + leftMs };
  const root = createCertificateAuthority('Simulated Home CA', first, life);
  return { root, between: createCertificateAuthority('Simulated Home CA Intermediate CA', second, life, root) };
}
const seeds = new WeakMap<object, Map<string, readonly [root: string, between: string]>>();

export function generatePrivateKey(world: Pick<CertificateSeed, 'random'>): string {
  return derivePrivateKey(world.random.stream('keys').hex(32));
}

/** A pair as it was made some time ago. */
export function createCertificatePair(
  world: CertificateSeed,
  names: readonly string[],
  leftMs = defaultRemainingMs,
): { readonly certificate: string; readonly key: string } {
  const key = generatePrivateKey(world);
  const untilMs = world.beganMs + leftMs;
  const certificate = issueSimCertificate(createSimAuthorities(world).root, {
    names,
    publicKey: derivePublicKey(key),
    fromMs: untilMs - lifetimeMs,
    untilMs,
  });
  return { certificate, key };
}

export interface SimTlsServer {
  /** In PEM; nothing where it knows no such name, or does not listen on that port. */
  shows(name: string, port?: number): string | undefined;
  /** It may be told and go on with what it had. */
  reload(): void;
  /** Under which it has shown a good one from the beginning. */
  readonly names: readonly string[];
  /** Why it would not start again; nothing where it would. */
  fault(): string | undefined;
}
