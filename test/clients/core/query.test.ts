import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandFailedError, UnparsableOutputError } from '../../../src/clients/core/command.ts';
import { bootIdQuery, osCodenameQuery, uptimeQuery } from '../../../src/clients/linux/host.ts';
import { clusterMembersQuery, guestLocationsQuery } from '../../../src/clients/proxmox/cluster/pmxcfs.ts';
import { runQuery, runQueryList, runQueries } from '../../../src/clients/core/query.ts';
import type { Shell } from '../../../src/ports/shell.ts';
import { ShellError } from '../../../src/ports/shell.ts';
import { createReplayShell, readRecordings } from '../../support/recorded.ts';
import { said } from '../command-results.ts';

const host = { name: 'pve1', own: true };

function shellSaying(...answers: readonly ReturnType<typeof said>[]): Shell {
  return {
    run: async () => answers[0] ?? said(''),
    runAll: async () => answers,
    disconnect: async () => undefined,
  };
}

test('runs a query against recorded output', async () => {
  const at = { host, shell: createReplayShell(readRecordings('pve-9.2')) };
  assert.equal((await runQuery(at, clusterMembersQuery)).ownNode, 'pve1');
  const { members, guests } = await runQueries(at, { members: clusterMembersQuery, guests: guestLocationsQuery });
  assert.ok(members.known && members.value.ownNode === 'pve1');
  assert.ok(guests.known && guests.value.some(({ vmid }) => vmid === 100));
});

test('marks an unparsable batch result as unknown without affecting the others', async () => {
  const at = { host, shell: shellSaying(said('nonsense'), said('12.50 3.1\n'), said('', { exitCode: 1, stderr: 'cat: broken' })) };
  const [bootId, uptime, codename] = await runQueryList(at, [bootIdQuery, uptimeQuery, osCodenameQuery]);
  assert.deepEqual(uptime, { known: true, value: 12.5 });
  assert.ok(!bootId.known && /pve1.*boot id.*nonsense/.test(bootId.why));
  assert.ok(!codename.known && /cat: broken \(exit code 1 from/.test(codename.why));
});

test('marks a result missing from a batch as unknown', async () => {
  const [, uptime] = await runQueryList({ host, shell: shellSaying(said('x')) }, [bootIdQuery, uptimeQuery]);
  assert.ok(!uptime.known && /no result was returned/.test(uptime.why));
});

test('propagates a missing response as a failure instead of a result', async () => {
  const failure = new ShellError('unreachable', 'pve1', ['cat'], 'no route');
  const shell: Shell = { ...shellSaying(), runAll: () => Promise.reject(failure) };
  await assert.rejects(runQueryList({ host, shell }, [uptimeQuery]), failure);
});

test('asked alone, failures are thrown', async () => {
  await assert.rejects(runQuery({ host, shell: shellSaying(said('')) }, uptimeQuery), UnparsableOutputError);
  await assert.rejects(runQuery({ host, shell: shellSaying(said('', { exitCode: 2 })) }, uptimeQuery), CommandFailedError);
});

test('does not hide a parser bug as an unknown value', async () => {
  const broken = { command: uptimeQuery.command, parse: () => assert.fail('a bug') };
  await assert.rejects(runQueryList({ host, shell: shellSaying(said('1')) }, [broken]), assert.AssertionError);
});
