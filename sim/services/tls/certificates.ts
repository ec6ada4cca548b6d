/** The simulated certificate authorities and the certificates that they have issued. */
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

/** The random source and start time from which certificates are derived. */
export interface CertificateSeed {
  readonly random: SeededRandom;
  readonly beganMs: number;
}

interface Authorities {
  /** The root CA, whose certificate is stored on the signing machine. */
  readonly root: SimCertificateAuthority;
  /** An intermediate CA that signs on behalf of the root, as smallstep's does. */
  readonly intermediate: SimCertificateAuthority;
}

/** Returns the world's authorities, optionally with a different expiry or a new key. */
export function createSimAuthorities(
  world: CertificateSeed,
  { leftMs = 2000 * dayMs, isNew = false }: Pick<CertificateAuthoritySpec, 'leftMs' | 'isNew'> = {},
): Authorities {
  const known = seeds.get(world) ?? new Map<string, readonly [root: string, between: string]>();
  seeds.set(world, known);
  const stream = isNew ? 'new authority' : 'authority';
  const [first, second] = known.get(stream) ?? [world.random.stream(stream).hex(32), world.random.stream(stream).hex(32)];
  known.set(stream, [first, second]);
  const processContext = { fromMs: world.beganMs - 900 * dayMs, untilMs: world.beganMs + leftMs };
  const root = createCertificateAuthority('Simulated Home CA', first, processContext);
  return { root, intermediate: createCertificateAuthority('Simulated Home CA Intermediate CA', second, processContext, root) };
}
const seeds = new WeakMap<object, Map<string, readonly [root: string, between: string]>>();

export function generatePrivateKey(world: Pick<CertificateSeed, 'random'>): string {
  return derivePrivateKey(world.random.stream('keys').hex(32));
}

/** Creates a key and a certificate that was issued before the simulation started. */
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
  /** Returns the PEM certificate served for a name, or `undefined` if the name is unknown or the port is closed. */
  getServedCertificate(name: string, port?: number): string | undefined;
  /** Reloads the certificates. The server may ignore the request and keep the old ones. */
  reload(): void;
  /** The names for which the server had a valid certificate at the start. */
  readonly names: readonly string[];
  /** Returns why the server would fail to restart, if it would. */
  findRestartError(): string | undefined;
}
