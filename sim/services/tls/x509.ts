/** Builds real X.509 certificates (RFC 5280, RFC 8410) from names, dates and a seed alone, so that every run produces identical bytes. */
import { createPrivateKey, createPublicKey, sign, type KeyObject } from 'node:crypto';
import { isIP } from 'node:net';

export interface CertificateParameters {
  /** The list is empty for a CA certificate. */
  readonly names: readonly string[];
  /** The public key in PEM format. */
  readonly publicKey: string;
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface SimCertificateAuthority {
  readonly name: string;
  readonly key: string;
  readonly certificate: string;
}

/**
 * Returns an Ed25519 private key in PEM format.
 *
 * @param seed 64 hexadecimal digits.
 */
export function derivePrivateKey(seed: string): string {
  const der = Buffer.concat([Buffer.from('302e020100300506032b657004220420', 'hex'), Buffer.from(seed, 'hex')]);
  return createPrivateKey({ key: der, format: 'der', type: 'pkcs8' }).export({ format: 'pem', type: 'pkcs8' }).toString();
}

export function derivePublicKey(key: string): string {
  return createPublicKey(createPrivateKey(key)).export({ format: 'pem', type: 'spki' }).toString();
}

/**
 * Creates a certificate authority.
 *
 * @param root The parent authority. Without one, the result is a self-signed root.
 */
export function createCertificateAuthority(
  name: string,
  seed: string,
  { fromMs, untilMs }: Pick<CertificateParameters, 'fromMs' | 'untilMs'>,
  root?: SimCertificateAuthority,
): SimCertificateAuthority {
  const key = derivePrivateKey(seed);
  const self = { name, key, certificate: '' };
  return { ...self, certificate: issueSimCertificate(root ?? self, { names: [], publicKey: derivePublicKey(key), fromMs, untilMs }, name) };
}

/** Returns a signed certificate in PEM format. */
export function issueSimCertificate(
  authority: SimCertificateAuthority,
  { names, publicKey, fromMs, untilMs }: CertificateParameters,
  subject = names[0] ?? '',
): string {
  const key = createPrivateKey(authority.key);
  const [first] = names;
  const spki = createPublicKey(publicKey).export({ format: 'der', type: 'spki' });
  const extensions = encodeSequence(
    encodeExtension('551d13', encodeSequence(...(first === undefined ? [encodeTlv(1, Buffer.from([0xff]))] : [])), true),
    ...(first === undefined ? [] : [encodeExtension('551d11', encodeSequence(...names.map(encodeAltName)))]),
  );
  const body = encodeSequence(
    encodeTlv(0xa0, encodeInteger(Buffer.from([2]))),
    encodeInteger(deriveSerialNumber(spki, fromMs)),
    ed25519,
    encodeDistinguishedName(authority.name),
    encodeSequence(encodeTime(fromMs), encodeTime(untilMs)),
    encodeDistinguishedName(subject),
    spki,
    encodeTlv(0xa3, extensions),
  );
  return encodePem(encodeSequence(body, ed25519, encodeTlv(3, Buffer.from([0]), encodeSignature(body, key))));
}

function encodeSignature(body: Buffer, key: KeyObject): Buffer {
  return sign(null, body, key);
}

const ed25519 = encodeSequence(encodeObjectId('2b6570'));

function encodePem(der: Buffer): string {
  const lines = der.toString('base64').match(/.{1,64}/g) ?? [];
  return `-----BEGIN CERTIFICATE-----\n${lines.join('\n')}\n-----END CERTIFICATE-----\n`;
}

function encodeTlv(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const value = Buffer.concat(parts);
  const { length } = value;
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), value]);
}

function encodeSequence(...parts: readonly Uint8Array[]): Buffer {
  return encodeTlv(0x30, ...parts);
}

function encodeObjectId(hex: string): Buffer {
  return encodeTlv(6, Buffer.from(hex, 'hex'));
}

function encodeInteger(value: Buffer): Buffer {
  return encodeTlv(2, value);
}

/** Returns a positive serial number that differs for each key and start time. */
function deriveSerialNumber(spki: Buffer, fromMs: number): Buffer {
  const number = Buffer.alloc(9);
  spki.copy(number, 1, spki.length - 4);
  number.writeUInt32BE(Math.floor(fromMs / 1000), 5);
  number[0] = 1;
  return number;
}

function encodeDistinguishedName(name: string): Buffer {
  return encodeSequence(encodeTlv(0x31, encodeSequence(encodeObjectId('550403'), encodeTlv(0x0c, Buffer.from(name)))));
}

function encodeTime(ms: number): Buffer {
  const text = new Date(ms).toISOString().replaceAll(/[-:T]|\.\d+/g, '');
  return Number(text.slice(0, 4)) < 2050 ? encodeTlv(0x17, Buffer.from(text.slice(2))) : encodeTlv(0x18, Buffer.from(text));
}

function encodeExtension(id: string, value: Buffer, isCritical = false): Buffer {
  return encodeSequence(encodeObjectId(id), ...(isCritical ? [encodeTlv(1, Buffer.from([0xff]))] : []), encodeTlv(4, value));
}

function encodeAltName(name: string): Buffer {
  if (isIP(name) === 4) return encodeTlv(0x87, Buffer.from(name.split('.').map(Number)));
  return encodeTlv(0x82, Buffer.from(name));
}
