/** Parses PEM certificates and keys, and checks whether they fit together. Nothing here does I/O. */
import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto';
import { isIP, SocketAddress } from 'node:net';
import { pluralize } from '../../model/text/format.ts';

export interface Certificate {
  readonly pem: string;
  /** The SHA-256 fingerprint identifies the certificate. */
  readonly fingerprint: string;
  readonly subject: string;
  /** The issuer's distinguished name, as a single line. */
  readonly issuer: string;
  readonly names: readonly string[];
  readonly validFromMs: number;
  readonly validUntilMs: number;
}

/**
 * Parses all certificates in a PEM text, with the server's certificate first. Returns `undefined` if the text has no certificate or a
 * damaged one.
 */
export function parseCertificateChain(text: string): readonly Certificate[] | undefined {
  const parsed = (text.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? []).map((pem) => parseCertificate(pem));
  const valid = parsed.flatMap((certificate) => certificate ?? []);
  const beginMarkerCount = text.match(/-----BEGIN CERTIFICATE-----/g)?.length ?? 0;
  return valid.length === 0 || valid.length !== beginMarkerCount ? undefined : valid;
}

function parseCertificate(pem: string): Certificate | undefined {
  const x509 = readX509(pem);
  if (x509 === undefined) return undefined;
  const [fromMs, untilMs] = [Date.parse(x509.validFrom), Date.parse(x509.validTo)];
  if (Number.isNaN(fromMs) || Number.isNaN(untilMs)) return undefined;
  return {
    pem: `${pem}\n`,
    fingerprint: x509.fingerprint256.replaceAll(':', '').toLowerCase(),
    subject: x509.subject.replaceAll('\n', ', '),
    issuer: x509.issuer.replaceAll('\n', ', '),
    names: parseSubjectAltNames(x509.subjectAltName ?? ''),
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

/** Parses a list as openssl and Node.js print it: `DNS:a.home.arpa, IP Address:192.0.2.1`. Entries of other types keep their prefix. */
export function parseSubjectAltNames(text: string): readonly string[] {
  return text.split(', ').flatMap((entry) => {
    if (entry === '') return [];
    const name = entry.replace(/^(DNS|IP Address):/, '').toLowerCase();
    // An IPv6 address can be written in many ways, so it is normalized.
    return isIP(name) === 6 ? new SocketAddress({ address: name, family: 'ipv6' }).address : name;
  });
}

/** Returns whether a certificate for `wanted`, which may be a wildcard, is also valid for `name`. */
export function certificateNameCovers(wanted: string, name: string): boolean {
  return wanted === name || (wanted.startsWith('*.') && name.slice(name.indexOf('.')) === wanted.slice(1));
}

export function findUnconfiguredCertificateNames(names: readonly string[], wanted: readonly string[]): readonly string[] {
  const configured = parseSubjectAltNames(wanted.join(', '));
  return names.filter((name) => !configured.some((configuredName) => certificateNameCovers(configuredName, name)));
}

export interface SigningRequest {
  readonly subject: string;
  readonly names: readonly string[];
  /** The requested extensions other than subject alternative names, such as the right to sign certificates. */
  readonly otherExtensions: readonly string[];
}

/** The maximum length of a common name (`ub-common-name` in RFC 5280). */
const maxCommonNameLength = 64;

/**
 * Builds the subject of a signing request. TLS clients ignore the subject, but Smallstep's `step` tool prompts for one if it is missing.
 */
export function buildCertificateSubject(names: readonly string[]): string {
  return `CN=${names.find((name) => name.length <= maxCommonNameLength) ?? 'proxroll'}`;
}

/** Returns the reasons not to sign a request. proxroll has to check this itself, because a CA signs whatever it is given. */
export function findSigningRequestProblems(
  { subject, names, otherExtensions: others }: SigningRequest,
  wanted: readonly string[],
): readonly string[] {
  const unwanted = findUnconfiguredCertificateNames(names, wanted);
  return [
    ...(subject === buildCertificateSubject(wanted) ? [] : [`the request's subject is ${subject === '' ? 'missing' : subject}`]),
    ...(unwanted.length === 0 ? [] : [`the request includes ${unwanted.join(', ')}, which the configuration does not list`]),
    ...others.map((extension) => `the request includes an unexpected extension: ${extension}`),
  ];
}

/** Returns the hostname with which to test a name. A wildcard is tested with an arbitrary name that it covers. */
export function wildcardToProbeHostname(name: string): string {
  return name.replace(/^\*/, 'proxroll');
}

export function isCertificateValidForName({ pem }: Certificate, name: string): boolean {
  const x509 = new X509Certificate(pem);
  return (isIP(name) === 0 ? x509.checkHost(wildcardToProbeHostname(name)) : x509.checkIP(name)) !== undefined;
}

export interface IssuedCertificateWithKey {
  /** The PEM text includes the intermediate certificates. */
  readonly certificate: string;
  /** The public key for which the certificate was requested. */
  readonly publicKey: string;
}

export interface CertificateRequirements {
  readonly names: readonly string[];
  /** The CA certificates that clients trust, in PEM format. */
  readonly root: string;
  readonly nowMs: number;
}

/** The CA's clock may be this far ahead of ours. */
const clockSkewMs = 5 * 60_000;

/** Returns the reasons why a newly issued certificate cannot be used. */
export function findCertificateProblems(
  { certificate, publicKey }: IssuedCertificateWithKey,
  { names, root, nowMs }: CertificateRequirements,
): readonly string[] {
  const chain = parseCertificateChain(certificate);
  const [leaf] = chain ?? [];
  if (leaf === undefined) return ['the CA returned no complete PEM certificate'];
  const roots = parseCertificateChain(root);
  const x509 = new X509Certificate(leaf.pem);
  const missing = names.filter((name) => !isCertificateValidForName(leaf, name));
  const unwanted = findUnconfiguredCertificateNames(leaf.names, names);
  const issuers = roots === undefined ? undefined : findIssuerChain(certificate, roots);
  const expired = issuers?.find(({ validUntilMs: untilMs }) => untilMs <= nowMs);
  return [
    ...(certificateHasPublicKey(leaf, publicKey) ? [] : ['the certificate does not match the key']),
    ...(missing.length === 0 ? [] : [`the certificate is not valid for ${missing.join(', ')}`]),
    ...(unwanted.length === 0 ? [] : [`the certificate also covers ${unwanted.join(', ')}, which the configuration does not list`]),
    ...(x509.ca ? ['it is a CA certificate, not a server certificate'] : []),
    ...(leaf.validUntilMs <= nowMs ? [`the certificate expired on ${formatIsoDay(leaf.validUntilMs)}`] : []),
    ...(leaf.validFromMs > nowMs + clockSkewMs ? [`the certificate is not valid before ${formatIsoDay(leaf.validFromMs)}`] : []),
    ...(roots === undefined
      ? ['the CA certificate is damaged or missing']
      : issuers !== undefined
        ? []
        : [`it was issued by ${leaf.issuer}, which is not the configured CA`]),
    ...(expired === undefined ? [] : [`its issuer ${expired.subject} expired on ${formatIsoDay(expired.validUntilMs)}`]),
  ];
}

export function certificateHasPublicKey({ pem }: Certificate, publicKeyPem: string): boolean {
  try {
    return new X509Certificate(pem).publicKey.equals(createPublicKey(publicKeyPem));
  } catch {
    return false;
  }
}

/**
 * Returns the issuers of a certificate up to its root. Clients reject the certificate as soon as one of them expires.
 *
 * @param chain The server's certificate, followed by any intermediate certificates.
 * @returns `undefined` if the chain does not lead to one of the roots.
 */
export function findIssuerChain(chain: string, roots: readonly Certificate[]): readonly Certificate[] | undefined {
  const [leaf, ...intermediates] = parseCertificateChain(chain) ?? [];
  const issuers: Certificate[] = [];
  for (let current = leaf; current !== undefined && issuers.length <= intermediates.length; current = issuers.at(-1)) {
    const x509 = new X509Certificate(current.pem);
    const isIssuer = (candidate: Certificate): boolean => isSignedBy(x509, new X509Certificate(candidate.pem));
    const root = roots.find(isIssuer);
    if (root !== undefined) return [...issuers, root];
    const next = intermediates.find((candidate) => isIssuer(candidate) && candidate.fingerprint !== leaf?.fingerprint);
    if (next === undefined) return undefined;
    issuers.push(next);
  }
  return undefined;
}

function isSignedBy(certificate: X509Certificate, authority: X509Certificate): boolean {
  return certificate.checkIssued(authority) && certificate.verify(authority.publicKey);
}

/** Returns true for a self-signed root certificate. Servers need not send such a certificate, because clients already have it. */
export function isSelfSignedCertificate({ pem }: Certificate): boolean {
  const x509 = new X509Certificate(pem);
  return isSignedBy(x509, x509);
}

/** Returns why a server could not start with this key and certificate, or `undefined` if it could. */
export function findKeyPairProblem(key: string, certificate: string): string | undefined {
  if (/-----BEGIN ENCRYPTED PRIVATE KEY-----|Proc-Type: 4,ENCRYPTED/.test(key)) return 'the key is protected by a passphrase';
  const [leaf] = parseCertificateChain(certificate) ?? [];
  if (leaf === undefined) return 'the certificate that belongs to the key is missing or incomplete';
  try {
    const { publicKey } = new X509Certificate(leaf.pem);
    return publicKey.equals(createPublicKey(createPrivateKey(key))) ? undefined : 'the key and the certificate do not match';
  } catch {
    // OpenSSL's own message is dropped, because it may contain part of the key.
    return 'the key is damaged';
  }
}

const dayMs = 86_400_000;

export function getCertificateRenewalReason(
  installed: Certificate | undefined,
  names: readonly string[],
  nowMs: number,
): string | undefined {
  if (installed === undefined) return 'none is installed yet';
  const missing = names.filter((name) => !isCertificateValidForName(installed, name));
  if (missing.length > 0) return `the certificate is not valid for ${missing.join(', ')}`;
  const remainingMs = installed.validUntilMs - nowMs;
  if (remainingMs <= 0) return `the certificate expired on ${formatIsoDay(installed.validUntilMs)}`;
  return remainingMs * 3 <= installed.validUntilMs - installed.validFromMs
    ? `the current certificate expires in ${formatCertificateTimeLeft(remainingMs)}`
    : undefined;
}

export function formatCertificateTimeLeft(ms: number): string {
  const days = Math.floor(ms / dayMs);
  return days < 1 ? 'less than a day' : pluralize(days, 'day');
}

export function formatIsoDay(ms: number): string {
  return new Date(ms).toISOString().slice(0, 10);
}
