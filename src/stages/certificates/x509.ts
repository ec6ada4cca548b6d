/** Certificates and keys in PEM, and whether they fit together. Pure. */
import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto';
import { isIP, SocketAddress } from 'node:net';
import { pluralize } from '../../model/text/format.ts';

export interface Certificate {
  readonly pem: string;
  /** SHA-256, which identifies it. */
  readonly fingerprint: string;
  readonly subject: string;
  /** In one line. */
  readonly issuer: string;
  readonly names: readonly string[];
  readonly validFromMs: number;
  readonly validUntilMs: number;
}

/** @returns all certificates of a text, that of the server first; nothing if one is damaged or there is none */
export function parseCertificateChain(text: string): readonly Certificate[] | undefined {
  const found = (text.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? []).map((pem) => parseCertificate(pem));
  const whole = found.flatMap((one) => one ?? []);
  const begun = text.match(/-----BEGIN CERTIFICATE-----/g)?.length ?? 0;
  return whole.length === 0 || whole.length !== begun ? undefined : whole;
}

function parseCertificate(pem: string): Certificate | undefined {
  const read = readX509(pem);
  if (read === undefined) return undefined;
  const [fromMs, untilMs] = [Date.parse(read.validFrom), Date.parse(read.validTo)];
  if (Number.isNaN(fromMs) || Number.isNaN(untilMs)) return undefined;
  return {
    pem: `${pem}\n`,
    fingerprint: read.fingerprint256.replaceAll(':', '').toLowerCase(),
    subject: read.subject.replaceAll('\n', ', '),
    issuer: read.issuer.replaceAll('\n', ', '),
    names: parseSubjectAltNames(read.subjectAltName ?? ''),
    validFromMs: fromMs,
    validUntilMs: untilMs,
  };
}

function readX509(pem: string): X509Certificate | undefined {
  try {
    return new X509Certificate(pem);
  } catch {
    return undefined;
  }
}

/** @param text in the form of openssl and Node.js: `DNS:a.home.arpa, IP Address:192.0.2.1`; other entries stay as they are */
export function parseSubjectAltNames(text: string): readonly string[] {
  return text.split(', ').flatMap((entry) => {
    if (entry === '') return [];
    const name = entry.replace(/^(DNS|IP Address):/, '').toLowerCase();
    // An IPv6 address can be written in many ways.
    return isIP(name) === 6 ? new SocketAddress({ address: name, family: 'ipv6' }).address : name;
  });
}

/** Whether a certificate for `wanted` is also valid for `name`. */
export function certificateNameCovers(wanted: string, name: string): boolean {
  return wanted === name || (wanted.startsWith('*.') && name.slice(name.indexOf('.')) === wanted.slice(1));
}

/** @returns names that are not among those of the configuration */
export function findUnconfiguredNames(names: readonly string[], wanted: readonly string[]): readonly string[] {
  const known = parseSubjectAltNames(wanted.join(', '));
  return names.filter((name) => !known.some((one) => certificateNameCovers(one, name)));
}

export interface SigningRequest {
  readonly subject: string;
  readonly names: readonly string[];
  /** Other requests, such as the right to sign. */
  readonly otherExtensions: readonly string[];
}

/** Limit of RFC 5280, ub-common-name. */
const maxCommonNameLength = 64;

/** Clients ignore the subject, but step asks for it on a terminal if it is missing. */
export function buildCertificateSubject(names: readonly string[]): string {
  return `CN=${names.find((name) => name.length <= maxCommonNameLength) ?? 'proxroll'}`;
}

/** A CA signs whatever it gets. @returns what is wrong with the request; empty if it may be signed */
export function findSigningRequestProblems(
  { subject, names, otherExtensions: others }: SigningRequest,
  wanted: readonly string[],
): readonly string[] {
  const unwanted = findUnconfiguredNames(names, wanted);
  return [
    ...(subject === buildCertificateSubject(wanted) ? [] : [`its subject is ${subject === '' ? 'missing' : subject}`]),
    ...(unwanted.length === 0 ? [] : [`it asks for ${unwanted.join(', ')}, which the configuration does not name`]),
    ...others.map((other) => `it asks for more than names: ${other}`),
  ];
}

/** A wildcard is tested with any name below it. */
export function getProbeHostname(name: string): string {
  return name.replace(/^\*/, 'proxroll');
}

export function isCertificateValidForName({ pem }: Certificate, name: string): boolean {
  const read = new X509Certificate(pem);
  return (isIP(name) === 0 ? read.checkHost(getProbeHostname(name)) : read.checkIP(name)) !== undefined;
}

export interface IssuedCertificateWithKey {
  /** With those between it and the root. */
  readonly certificate: string;
  /** Of the key that it was requested for. */
  readonly publicKey: string;
}

export interface CertificateRequirements {
  readonly names: readonly string[];
  /** The CA certificates that clients trust. */
  readonly root: string;
  readonly nowMs: number;
}

/** Clocks of two machines may differ. */
const clockSkewMs = 5 * 60_000;

/** @returns what is wrong with it; empty if it can be used */
export function findCertificateProblems(
  { certificate, publicKey }: IssuedCertificateWithKey,
  { names, root, nowMs }: CertificateRequirements,
): readonly string[] {
  const chain = parseCertificateChain(certificate);
  const [own] = chain ?? [];
  if (own === undefined) return ['there is no complete certificate in it'];
  const roots = parseCertificateChain(root);
  const read = new X509Certificate(own.pem);
  const missing = names.filter((name) => !isCertificateValidForName(own, name));
  const unwanted = findUnconfiguredNames(own.names, names);
  const signers = roots === undefined ? undefined : findIssuerChain(certificate, roots);
  const expired = signers?.find(({ validUntilMs: untilMs }) => untilMs <= nowMs);
  return [
    ...(isSameKey(read, publicKey) ? [] : ['it belongs to another key']),
    ...(missing.length === 0 ? [] : [`it is not valid for ${missing.join(', ')}`]),
    ...(unwanted.length === 0 ? [] : [`it is also valid for ${unwanted.join(', ')}, which the configuration does not name`]),
    ...(read.ca ? ['it is one of an authority, not of a server'] : []),
    ...(own.validUntilMs <= nowMs ? [`it has expired on ${formatIsoDay(own.validUntilMs)}`] : []),
    ...(own.validFromMs > nowMs + clockSkewMs ? [`it is only valid from ${formatIsoDay(own.validFromMs)} on`] : []),
    ...(roots === undefined
      ? ['the certificate of the authority is damaged or missing']
      : signers !== undefined
        ? []
        : [`${own.issuer} has signed it, which is not the authority that was named`]),
    ...(expired === undefined ? [] : [`${expired.subject}, which has signed it, has expired on ${formatIsoDay(expired.validUntilMs)}`]),
  ];
}

function isSameKey({ publicKey }: X509Certificate, other: string): boolean {
  try {
    return publicKey.equals(createPublicKey(other));
  } catch {
    return false;
  }
}

/**
 * The certificates that a certificate depends on, up to a root: clients refuse it once one of them has expired. @param chain with the certificates
 * between @returns nothing if it does not lead to a root
 */
export function findIssuerChain(chain: string, roots: readonly Certificate[]): readonly Certificate[] | undefined {
  const [own, ...between] = parseCertificateChain(chain) ?? [];
  const signers: Certificate[] = [];
  for (let here = own; here !== undefined && signers.length <= between.length; here = signers.at(-1)) {
    const read = new X509Certificate(here.pem);
    const signedBy = (one: Certificate): boolean => isSignedBy(read, new X509Certificate(one.pem));
    const root = roots.find(signedBy);
    if (root !== undefined) return [...signers, root];
    const next = between.find((one) => signedBy(one) && one.fingerprint !== own?.fingerprint);
    if (next === undefined) return undefined;
    signers.push(next);
  }
  return undefined;
}

function isSignedBy(one: X509Certificate, authority: X509Certificate): boolean {
  return one.checkIssued(authority) && one.verify(authority.publicKey);
}

/** Clients have it, and servers do not send it. */
export function isSelfSignedCertificate({ pem }: Certificate): boolean {
  const read = new X509Certificate(pem);
  return isSignedBy(read, read);
}

/** @returns why a server could not start with this key; nothing if it could */
export function findKeyPairProblem(key: string, certificate: string): string | undefined {
  if (/-----BEGIN ENCRYPTED PRIVATE KEY-----|Proc-Type: 4,ENCRYPTED/.test(key)) return 'the key has a passphrase';
  const [own] = parseCertificateChain(certificate) ?? [];
  if (own === undefined) return 'there is no complete certificate beside the key';
  try {
    const { publicKey } = new X509Certificate(own.pem);
    return publicKey.equals(createPublicKey(createPrivateKey(key))) ? undefined : 'key and certificate do not belong together';
  } catch {
    // OpenSSL's message may contain a part of the key.
    return 'the key is damaged';
  }
}

const dayMs = 86_400_000;

export function getRenewalReason(now: Certificate | undefined, names: readonly string[], nowMs: number): string | undefined {
  if (now === undefined) return 'there is none yet';
  const missing = names.filter((name) => !isCertificateValidForName(now, name));
  if (missing.length > 0) return `it is not valid for ${missing.join(', ')}`;
  const leftMs = now.validUntilMs - nowMs;
  if (leftMs <= 0) return `it has expired on ${formatIsoDay(now.validUntilMs)}`;
  return leftMs * 3 <= now.validUntilMs - now.validFromMs ? `the current one expires in ${formatRemainingValidity(leftMs)}` : undefined;
}

export function formatRemainingValidity(ms: number): string {
  const days = Math.floor(ms / dayMs);
  return days < 1 ? 'less than a day' : pluralize(days, 'day');
}

export function formatIsoDay(ms: number): string {
  return new Date(ms).toISOString().slice(0, 10);
}
