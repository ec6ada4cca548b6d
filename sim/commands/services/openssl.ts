/** Simulates the key and signing request commands of `openssl`, and proxroll's scripts that wrap them. */
import { isIP } from 'node:net';
import {
  printOpensslRootCertificateScript,
  opensslSignScript,
  printStepCaRootCertificateScript,
  stepCaSignScript,
} from '../../../src/stages/certificates/clients/certificate-authority.ts';
import {
  restoreKeyPairScript,
  printCertificatesScript,
  savePemScript,
  generatePrivateKeyScript,
  installKeyPairScript,
} from '../../../src/stages/certificates/clients/key-files.ts';
import type { SimProcess, SimProgram } from '../../hosts/process.ts';
import { createSimAuthorities, generatePrivateKey } from '../../services/tls/certificates.ts';
import { getAuthorityFilePath } from '../../services/tls/web-server.ts';
import type { CertificateAuthoritySpec } from '../../world/spec.ts';
import { issueSimCertificate, derivePublicKey } from '../../services/tls/x509.ts';

const csrHeader = '-----BEGIN CERTIFICATE REQUEST-----';

interface SigningRequest {
  readonly subject: string;
  readonly names: readonly string[];
  readonly publicKey: string;
}

/** Simulates the script that creates a key file and runs `openssl req -new -newkey …`. */
function createSigningRequest(process: SimProcess): number {
  const { argv, node, world } = process;
  const getOption = (option: string): string => argv[argv.indexOf(option) + 1] ?? '';
  const key = generatePrivateKey(world);
  node.files.set(argv[4] ?? '', key);
  const names = getOption('-addext')
    .replace('subjectAltName=', '')
    .split(',')
    .map((name) => name.replace(/^(DNS|IP):/, ''));
  const request: SigningRequest = {
    subject: getOption('-subj').slice(1),
    names: [...names, ...node.extraCsrNames],
    publicKey: derivePublicKey(key),
  };
  process.out(csrHeader, Buffer.from(JSON.stringify(request)).toString('base64'), '-----END CERTIFICATE REQUEST-----');
  process.err('-----');
  return 0;
}

/** Simulates `openssl req` and `openssl pkey -pubout`. */
export function simulateOpenssl(process: SimProcess): number {
  const { argv, node } = process;
  if (argv[1] === 'req') return printSigningRequest(process);
  if (argv[1] !== 'pkey') return process.fail(1, `Invalid command '${argv[1] ?? ''}'; type "help" for a list.`);
  const file = argv[argv.indexOf('-in') + 1] ?? '';
  const key = node.files.get(file);
  if (key === undefined)
    return process.fail(
      1,
      `Could not open file or uri for loading key from ${file}`,
      `…:error:80000002:system library:file_open:No such file or directory:…`,
    );
  process.write(derivePublicKey(key));
  return 0;
}

/** `openssl req` prints the request again. With `-noout -text` it prints the parts that `-reqopt` does not suppress. */
function printSigningRequest(process: SimProcess): number {
  const { stdin } = process;
  if (!stdin.startsWith(csrHeader)) return process.fail(1, 'Unable to load X509 request');
  if (!process.argv.includes('-text')) {
    process.write(stdin);
    return 0;
  }
  const { subject, names } = parseSigningRequest(stdin);
  const alternatives = names.map((name) => (isIP(name) === 0 ? `DNS:${name}` : `IP Address:${name.toUpperCase()}`)).join(', ');
  process.out(
    `        Subject: ${subject}`,
    '        Attributes:',
    '            Requested Extensions:',
    '                X509v3 Subject Alternative Name: ',
    `                    ${alternatives}`,
  );
  return 0;
}

function parseSigningRequest(stdin: string): SigningRequest {
  return JSON.parse(Buffer.from(stdin.split('\n')[1] ?? '', 'base64').toString()) as SigningRequest;
}

/** Simulates `runuser -u USER -- COMMAND`, which runs the signing scripts as the authority's own user. */
export function simulateRunuser(process: SimProcess): number {
  const [, , user = '', , , , script, , ...args] = process.argv;
  const { authority } = process.node;
  if (authority === undefined || user !== (authority.user ?? 'ca'))
    return process.fail(1, `runuser: user ${user} does not exist or the user entry does not contain all the required fields`);
  if (script === stepCaSignScript && authority.step !== true)
    return process.fail(1, 'step is missing, or another program than the one of smallstep');
  if (script === printOpensslRootCertificateScript || script === printStepCaRootCertificateScript) {
    const file = getAuthorityFilePath({ user, ...(args[0] === undefined ? {} : { certificate: args[0] }) }, 'certificate');
    const found =
      script === printStepCaRootCertificateScript
        ? createSimAuthorities(process.world, authority).root.certificate
        : process.node.files.get(file);
    if (found === undefined) return process.fail(1, `cat: ${file}: No such file or directory`);
    process.write(found);
    return 0;
  }
  if (script !== opensslSignScript && script !== stepCaSignScript) return process.fail(2, 'sh: 0: this world knows other scripts only');
  const [certificate = '', key = '', days = '397'] = args;
  const named = script === opensslSignScript ? { certificate, key } : {};
  const missing = (['certificate', 'key'] as const)
    .map((which) => getAuthorityFilePath({ user, ...named }, which))
    .find((file) => script === opensslSignScript && !process.node.files.has(file));
  if (missing !== undefined) return process.fail(1, `Could not open file or uri for loading private key of CA from ${missing}`);
  return signRequest(process, Number(days), { ...authority, step: script === stepCaSignScript });
}

function signRequest(process: SimProcess, days: number, authority: CertificateAuthoritySpec): number {
  const { step, dropsNames, addsNames = [] } = authority;
  const { stdin, world } = process;
  if (!stdin.startsWith(csrHeader)) return process.fail(1, 'Unable to load X509 request');
  const { names, publicKey } = parseSigningRequest(stdin);
  const { root, intermediate: between } = createSimAuthorities(world, authority);
  const fromMs = world.timers.now();
  const wanted = {
    names: [...(dropsNames === true ? names.slice(0, 1) : names), ...addsNames],
    publicKey,
    fromMs,
    untilMs: fromMs + days * 86_400_000,
  };
  process.write(step === true ? `${issueSimCertificate(between, wanted)}${between.certificate}` : issueSimCertificate(root, wanted));
  process.out('proxroll: authority');
  process.write(root.certificate);
  if (step !== true) process.err('Certificate request self-signature ok');
  return 0;
}

/** The implementations of the key file scripts that `sh -c` runs, by script text. */
export const simulatedKeyScripts: ReadonlyMap<string, SimProgram> = new Map<string, SimProgram>([
  [
    printCertificatesScript,
    (process) => {
      const text = process.node.files.get(process.argv[4] ?? '') ?? '';
      process.write((text.match(/-----BEGIN CERTIFICATE-----[^]*?-----END CERTIFICATE-----\n/g) ?? []).join(''));
      return 0;
    },
  ],
  [generatePrivateKeyScript, createSigningRequest],
  [
    savePemScript,
    ({ node, argv, stdin }) => {
      const [, , , , file = '', , key = ''] = argv;
      node.files.set(file, `${stdin}${key === '' ? '' : (node.files.get(key) ?? '')}`);
      return 0;
    },
  ],
  [installKeyPairScript, (process) => replaceFiles(process, 5, 3)],
  [restoreKeyPairScript, (process) => replaceFiles(process, 4, 2)],
]);

/** Replaces files. The arguments come in groups of target and source, with an optional third path for a backup. */
function replaceFiles({ node: { files }, argv }: SimProcess, first: number, args: 2 | 3): number {
  for (let index = first; index < argv.length; index += args) {
    const [file = '', from = '', before] = argv.slice(index, index + args);
    const next = files.get(from);
    if (next === undefined) continue;
    const old = files.get(file);
    if (before !== undefined && old !== undefined) files.set(before, old);
    files.set(file, next);
    files.delete(from);
  }
  return 0;
}
