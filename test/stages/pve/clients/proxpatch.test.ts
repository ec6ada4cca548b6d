import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { competingServicesQuery, proxpatchConfigQuery } from '../../../../src/stages/pve/clients/proxpatch.ts';
import { parsed } from '../../../clients/command-results.ts';

const missing = 'LoadState=not-found\nActiveState=inactive\nUnitFileState=\n';
const unit = (active: string, file: string, options = '') =>
  `ExecStart={ path=/usr/bin/proxpatch ; argv[]=/usr/bin/proxpatch${options} ; ignore_errors=no }\nLoadState=loaded\nActiveState=${active}\nUnitFileState=${file}\n`;

const services: readonly (readonly [title: string, output: string, expected: object | undefined])[] = [
  ['is not installed', missing, undefined],
  ['is running', unit('active', 'disabled'), { service: 'active' }],
  ['is starting', unit('activating', 'enabled'), { service: 'active' }],
  ['still runs after its removal', 'LoadState=not-found\nActiveState=active\nUnitFileState=\n', { service: 'active' }],
  ['is stopped but enabled', unit('inactive', 'enabled'), { service: 'enabled' }],
  ['has failed but is enabled', unit('failed', 'enabled'), { service: 'enabled' }],
  ['is masked', 'LoadState=masked\nActiveState=inactive\nUnitFileState=masked\n', { service: 'off' }],
  ['has its own file', unit('inactive', 'disabled', ' -d -c /root/p.yaml'), { service: 'off', configPath: '/root/p.yaml' }],
  ['has the long option', unit('inactive', 'disabled', ' --config=/root/p.yaml'), { service: 'off', configPath: '/root/p.yaml' }],
];
for (const [title, output, expected] of services)
  test(`recognizes a ProxPatch service that ${title}`, () =>
    assert.deepEqual(parsed(competingServicesQuery, `${missing}\n${output}`).proxpatch, expected));

test('tells ProxLB from ProxPatch', () =>
  assert.deepEqual(parsed(competingServicesQuery, `${unit('active', 'enabled')}\n${missing}`), { isProxlbActive: true }));

test('rejects output that lacks one of the units', () => {
  for (const output of ['', missing]) assert.throws(() => parsed(competingServicesQuery, output), /ActiveState/);
});

const path = '/etc/proxpatch/config.yaml';
const notFound = { exitCode: 1, stderr: "head: cannot open '/etc/proxpatch/proxpatch.yaml' for reading: No such file or directory\n" };
const readFile = (text: string) => parsed(proxpatchConfigQuery(), `==> ${path} <==\n${text}`, notFound);
const defaults = { path, deactivateProxlb: false, excludedNodes: [] };

const files: readonly (readonly [text: string, expected: object | string])[] = [
  ['', defaults],
  ['# nothing\n', defaults],
  ['ssh_user: root\nexcluded_nodes:\nother: [1]\n', defaults],
  [
    'ssh_user: patch\ndeactivate_proxlb: true\nexcluded_nodes:\n  - 01\n  - "a], reboot: [b"\n',
    { path, user: 'patch', deactivateProxlb: true, excludedNodes: ['01'] },
  ],
  ['ssh_user: "a\\nreboot: always"\n', `${path} has an invalid ssh_user`],
  ['- a\n', `${path} has an invalid structure`],
  ['a: [', `${path} is not valid YAML`],
  ['#'.repeat(8192), `${path} is too large`],
];
for (const [text, expected] of files)
  test(`reads the configuration ${JSON.stringify(text.slice(0, 40))}`, () =>
    assert.deepEqual(readFile(text), typeof expected === 'string' ? { known: false, why: expected } : { known: true, value: expected }));

test('finds no configuration if the files are missing, and fails if one is unreadable', () => {
  assert.equal(parsed(proxpatchConfigQuery(), '', notFound), undefined);
  assert.throws(() => parsed(proxpatchConfigQuery(), '', { exitCode: 1, stderr: 'head: cannot open: Permission denied\n' }));
});

test('never throws, whatever the file contains', () => {
  const pieces = fc.constantFrom('ssh_user', 'excluded_nodes', ': ', '\n', '- ', '[', '{', '&a ', '*a', '!!x ', '"', '? ', '---', '  ');
  fc.assert(
    fc.property(fc.array(pieces), (text) => void readFile(text.join(''))),
    { seed: 1, numRuns: 200 },
  );
});
