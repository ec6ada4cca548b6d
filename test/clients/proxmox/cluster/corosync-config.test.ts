import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandFailedError } from '../../../../src/clients/core/command.ts';
import { corosyncConfiguredVotesQuery, corosyncConfigQuery } from '../../../../src/clients/proxmox/cluster/corosync-config.ts';
import { readClusterMembers } from '../../../../src/clients/proxmox/cluster/pmxcfs.ts';
import type { Shell } from '../../../../src/ports/shell.ts';
import { readRecording } from '../../../support/recorded.ts';
import { assertUnparsable, parsed, said } from '../../command-results.ts';

const [shared, local] = ['/etc/pve/corosync.conf', '/etc/corosync/corosync.conf'];
const command = `grep -H . ${shared} ${local}`;
const recorded = readRecording('pve-9.2', 'cat-corosync-conf').stdout;

/** Formats a file as grep prints it, with its path before every non-empty line. */
function grepped(path: string, text: string): string {
  const lines = text.split('\n').filter((line) => line !== '');
  return lines.map((line) => `${path}:${line}\n`).join('');
}

const missing = (path: string) => `grep: ${path}: No such file or directory\n`;
const file = {
  version: 3,
  clusterName: 'testclu',
  nodes: ['pve1', 'pve2', 'pve3'].map((name, at) => ({ name, nodeId: at + 1 })),
};

test('the cluster and the node have the same configuration', () =>
  assert.deepEqual(parsed(corosyncConfigQuery, grepped(shared, recorded) + grepped(local, recorded)), { cluster: file, local: file }));

test('a node without a cluster has no configuration', () =>
  assert.deepEqual(parsed(corosyncConfigQuery, '', { exitCode: 2, stderr: missing(shared) + missing(local) }), {}));

test('distinguishes a missing copy from an existing one', () =>
  assert.deepEqual(parsed(corosyncConfigQuery, grepped(shared, recorded), { exitCode: 2, stderr: missing(local) }), { cluster: file }));

test('reads the configured votes and quorum device, and defaults to one vote', () => {
  const votes = (text: string) => parsed(corosyncConfiguredVotesQuery, grepped(shared, text), { exitCode: 2, stderr: missing(local) });
  const named = (...counts: readonly number[]) => counts.map((count, at) => ({ name: `pve${at + 1}`, votes: count }));
  assert.deepEqual(votes(recorded), { nodes: named(1, 1, 1), device: false });
  const uneven = recorded.replace('quorum_votes: 1', 'quorum_votes: 3').replace('    quorum_votes: 1\n', '');
  const device = uneven.replace('quorum {\n', 'quorum {\n  device {\n    model: net\n    votes: 1\n  }\n');
  assert.deepEqual(votes(device), { nodes: named(3, 1, 1), device: true });
  assert.equal(votes(recorded.replace('quorum {\n', 'quorum {\n  # device {\n')).device, false);
  assertUnparsable(() => votes(recorded.replace('quorum_votes: 1', 'quorum_votes: many')), {
    command,
    field: /^\/etc\/pve\/corosync\.conf$/,
  });
});

test('ignores lines that are commented out', () => {
  const text = `# config_version: 9\n${recorded}`;
  assert.equal(parsed(corosyncConfigQuery, grepped(shared, text), { exitCode: 2, stderr: missing(local) }).cluster?.version, 3);
});

test('uses addresses when the list has no names, like Proxmox VE', () => {
  const text = recorded.replace('    name: pve1\n', '');
  const names = parsed(corosyncConfigQuery, grepped(local, text), { exitCode: 2, stderr: missing(shared) }).local?.nodes.map(
    ({ name }) => name,
  );
  assert.deepEqual(names, ['10.99.0.11', 'pve2', 'pve3']);
});

test('does not treat an unreadable file as missing', () =>
  assert.throws(
    () =>
      parsed(corosyncConfigQuery, grepped(local, recorded), {
        exitCode: 2,
        stderr: `grep: ${shared}: Transport endpoint is not connected\n`,
      }),
    CommandFailedError,
  ));

test('does not treat a sudo warning as an error reading a file', () => {
  const stderr = `sudo: unable to resolve host pve2: Name or service not known\n${missing(local)}`;
  assert.deepEqual(parsed(corosyncConfigQuery, grepped(shared, recorded), { exitCode: 2, stderr }), { cluster: file });
  assert.throws(() => parsed(corosyncConfigQuery, '', { exitCode: 2 }), CommandFailedError);
});

test('accepts an IPv6 address in place of a name', () => {
  const text = recorded.replace('    name: pve1\n', '').replace('10.99.0.11', 'fd00::11');
  assert.equal(
    parsed(corosyncConfigQuery, grepped(local, text), { exitCode: 2, stderr: missing(shared) }).local?.nodes[0]?.name,
    'fd00::11',
  );
});

test('rejects a node name that a shell would interpret', () => {
  const text = grepped(shared, recorded.replace('name: pve1', 'name: pve1;id'));
  assertUnparsable(() => parsed(corosyncConfigQuery, text, { exitCode: 2, stderr: missing(local) }), {
    command,
    field: /^\/etc\/pve\/corosync\.conf$/,
  });
});

test('rejects a configuration without a version', () =>
  assertUnparsable(() => parsed(corosyncConfigQuery, grepped(shared, 'totem {\n}\n'), { exitCode: 2, stderr: missing(local) }), {
    command,
    field: /^\/etc\/pve\/corosync\.conf$/,
  }));

const alone = '{"nodename":"pve1","version":1}';

function ownNode(config: ReturnType<typeof said>): Parameters<typeof readClusterMembers>[0] {
  const shell: Shell = {
    run: (_host, { argv }) => Promise.resolve(argv[0] === 'cat' ? said(alone) : config),
    runAll: () => Promise.reject(new Error('nobody asks several things at once here')),
    disconnect: () => Promise.resolve(),
  };
  return { shell, host: { name: 'this node', own: true } };
}

test('treats a node without members or a corosync configuration as standalone', async () => {
  const answer = said('', { exitCode: 2, stderr: missing(shared) + missing(local) });
  assert.deepEqual(await readClusterMembers(ownNode(answer)), { kind: 'lone', ownNode: 'pve1' });
});

for (const path of [shared, local])
  test(`treats a node with ${path} but no members as a member without quorum`, async () => {
    const answer = said(grepped(path, recorded), { exitCode: 2, stderr: missing(path === shared ? local : shared) });
    const members = await readClusterMembers(ownNode(answer));
    assert.ok(members.kind === 'cluster');
    assert.equal(members.quorate, false);
    assert.deepEqual(
      members.nodes.map(({ name, online }) => [name, online]),
      [
        ['pve1', true],
        ['pve2', false],
        ['pve3', false],
      ],
    );
    assert.ok(members.noContactReason?.includes(`${path} lists pve1, pve2, pve3`));
  });
