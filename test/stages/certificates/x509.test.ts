import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  parseCertificateChain,
  findKeyPairProblem,
  findCertificateProblems,
  isSelfSignedCertificate,
  getCertificateRenewalReason,
} from '../../../src/stages/certificates/x509.ts';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import { createCertificateAuthority, issueSimCertificate, derivePrivateKey, derivePublicKey } from '../../../sim/services/tls/x509.ts';

const day = 86_400_000;
const nowMs = Date.UTC(2026, 11, 18);
const life = { fromMs: nowMs - 10 * day, untilMs: nowMs + 387 * day };
const home = createCertificateAuthority('Home CA', 'a1'.repeat(32), { fromMs: nowMs - 900 * day, untilMs: nowMs + 900 * day });
const other = createCertificateAuthority('Another CA', 'b2'.repeat(32), { fromMs: nowMs - 900 * day, untilMs: nowMs + 900 * day });
const [key, foreign] = [derivePrivateKey('c3'.repeat(32)), derivePrivateKey('d4'.repeat(32))];
const names = ['npm.home.arpa', '*.home.arpa', '192.0.2.10'];
const publicKey = derivePublicKey(key);
const certificate = issueSimCertificate(home, { names, publicKey, ...life });
const expected = { names, root: home.certificate, nowMs };

test('accepts a valid certificate with or without the root in its chain', () => {
  assert.deepEqual(findCertificateProblems({ certificate, publicKey }, expected), []);
  assert.deepEqual(findCertificateProblems({ certificate: `${certificate}${home.certificate}`, publicKey }, expected), []);
});

const faulty: readonly (readonly [what: string, given: Parameters<typeof findCertificateProblems>, messages: readonly string[]])[] = [
  ['of another key', [{ certificate, publicKey: derivePublicKey(foreign) }, expected], ['the certificate does not match the key']],
  [
    'without some names',
    [
      { certificate, publicKey },
      { ...expected, names: [...names, 'home.arpa', 'a.b.home.arpa'] },
    ],
    ['the certificate is not valid for home.arpa, a.b.home.arpa'],
  ],
  [
    'with names that nobody wanted',
    [
      { certificate, publicKey },
      { ...expected, names: ['npm.home.arpa'] },
    ],
    ['the certificate also covers *.home.arpa, 192.0.2.10, which the configuration does not list'],
  ],
  [
    'that has expired',
    [
      { certificate, publicKey },
      { ...expected, nowMs: life.untilMs },
    ],
    ['the certificate expired on 2028-01-09'],
  ],
  [
    'of tomorrow',
    [
      { certificate, publicKey },
      { ...expected, nowMs: life.fromMs - day },
    ],
    ['the certificate is not valid before 2026-12-08'],
  ],
  [
    'of another authority',
    [
      { certificate, publicKey },
      { ...expected, root: other.certificate },
    ],
    ['it was issued by CN=Home CA, which is not the configured CA'],
  ],
  [
    'of an authority that has expired',
    [
      { certificate, publicKey },
      {
        ...expected,
        root: createCertificateAuthority('Home CA', 'a1'.repeat(32), { fromMs: nowMs - 900 * day, untilMs: nowMs - day }).certificate,
      },
    ],
    ['its issuer CN=Home CA expired on 2026-12-17'],
  ],
  [
    'of an authority',
    [
      { certificate: home.certificate, publicKey: derivePublicKey(home.key) },
      { ...expected, names: [] },
    ],
    ['it is a CA certificate, not a server certificate'],
  ],
  [
    'that is damaged',
    [{ certificate: certificate.replace('MII', 'MXX'), publicKey }, expected],
    ['the CA returned no complete PEM certificate'],
  ],
  ['that is none', [{ certificate: 'sign-csr: not allowed\n', publicKey }, expected], ['the CA returned no complete PEM certificate']],
  [
    'whose authority is damaged',
    [
      { certificate, publicKey },
      { ...expected, root: '' },
    ],
    ['the CA certificate is damaged or missing'],
  ],
];
for (const [what, given, messages] of faulty)
  test(`refuses to serve a certificate ${what}`, () => assert.deepEqual(findCertificateProblems(...given), messages));

test('reports an unusable key without quoting it', () => {
  assert.equal(findKeyPairProblem(key, certificate), undefined);
  assert.equal(findKeyPairProblem(foreign, certificate), 'the key and the certificate do not match');
  assert.equal(
    findKeyPairProblem('-----BEGIN ENCRYPTED PRIVATE KEY-----\nMIG\n-----END ENCRYPTED PRIVATE KEY-----\n', certificate),
    'the key is protected by a passphrase',
  );
  assert.equal(findKeyPairProblem(key.replace('MC4', 'XXX'), certificate), 'the key is damaged');
  assert.equal(findKeyPairProblem(key, ''), 'the certificate that belongs to the key is missing or incomplete');
});

test('renews a certificate when a third of its lifetime is left, and not before', () => {
  const [own] = parseCertificateChain(certificate) ?? [];
  const lifeMs = life.untilMs - life.fromMs;
  assert.equal(getCertificateRenewalReason(own, names, life.untilMs - lifeMs / 3 - 1000), undefined);
  assert.equal(getCertificateRenewalReason(own, names, life.untilMs - lifeMs / 3), 'the current certificate expires in 132 days');
  assert.equal(getCertificateRenewalReason(own, names, life.untilMs), 'the certificate expired on 2028-01-09');
  assert.equal(getCertificateRenewalReason(own, ['web.example.org'], nowMs), 'the certificate is not valid for web.example.org');
  assert.equal(getCertificateRenewalReason(undefined, names, nowMs), 'none is installed yet');
});

test('treats only a self-signed certificate as a root', () => {
  const rootOf = (text: string): boolean => (parseCertificateChain(text) ?? []).every((one) => isSelfSignedCertificate(one));
  assert.deepEqual([rootOf(home.certificate), rootOf(certificate)], [true, false]);
});

test('finds all certificates in surrounding text, and none if one is truncated', () => {
  const chance = new SeededRandom(21).stream('chatter');
  const pems = [certificate, home.certificate, other.certificate];
  const chatter = [
    '',
    '\n',
    'Certificate request self-signature verify OK\n',
    'subject=CN = x\n',
    '-----BEGIN',
    '\r\n',
    '-----END CERTIFICATE-----\n',
  ];
  for (let trial = 0; trial < 300; trial++) {
    const wanted = Array.from({ length: 1 + chance.int(3) }, () => chance.pick(pems));
    const text = wanted.map((pem) => `${chance.pick(chatter)}${pem}`).join('') + chance.pick(chatter);
    assert.deepEqual(
      parseCertificateChain(text)?.map(({ pem }) => pem),
      wanted,
      text,
    );
    const cut = chance.pick(pems).slice(0, -27 - chance.int(60));
    assert.equal(parseCertificateChain(`${chance.next() < 0.5 ? certificate : ''}${cut}`), undefined, cut);
  }
});
