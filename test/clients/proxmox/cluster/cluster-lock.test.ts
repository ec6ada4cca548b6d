import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandFailedError } from '../../../../src/clients/core/command.ts';
import {
  expireStaleClusterLock,
  clusterLockHolderQuery,
  refreshClusterLock,
  removeClusterLock,
  createClusterLock,
  writeClusterLockHolderFile,
} from '../../../../src/clients/proxmox/cluster/cluster-lock.ts';
import { tryQuery } from '../../../../src/clients/core/query.ts';
import type { CommandResult, Shell } from '../../../../src/ports/shell.ts';
import { assertUnparsable, commandsOf, parsed, said } from '../../command-results.ts';

function at(answer: CommandResult) {
  const shell: Shell = { run: async () => answer, runAll: () => assert.fail('no batch here'), disconnect: async () => undefined };
  return { shell, host: { name: 'pve1', own: true } };
}
const failed = (stderr: string) => said('', { exitCode: 1, stderr });
const holder = { node: 'pve2', run: '20261122-0400-3fa9', bootId: 'b', sinceMs: 1795255137000 };

test('the lock is taken by the one whose folder was made, and busy for the other', async () => {
  assert.equal(await createClusterLock(at(said(''))), 'taken');
  assert.equal(await createClusterLock(at(failed("mkdir: cannot create directory '/etc/pve/priv/lock/proxroll': File exists"))), 'busy');
});

test('without quorum the lock is neither taken nor busy', () =>
  assert.rejects(
    createClusterLock(at(failed("mkdir: cannot create directory '/etc/pve/priv/lock/proxroll': Permission denied"))),
    CommandFailedError,
  ));

test('reports a failed refresh', () => assert.rejects(refreshClusterLock(at(failed('touch: Permission denied'))), CommandFailedError));

test('draws no conclusion from a request to expire an old lock', () => expireStaleClusterLock(at(failed('touch: Permission denied'))));

test('giving back a lock that is gone is no error', async () => {
  await removeClusterLock(at(failed('rmdir: failed to remove: No such file or directory')));
  await assert.rejects(removeClusterLock(at(failed('rmdir: Permission denied'))), CommandFailedError);
});

test('reads the lock holder as written, and treats no holder as free', async () => {
  const [written] = await commandsOf((own) => writeClusterLockHolderFile(own, holder));
  assert.deepEqual(parsed(clusterLockHolderQuery, written?.stdin ?? ''), holder);
  assert.deepEqual(await tryQuery(at(failed('cat: No such file or directory')), clusterLockHolderQuery), { known: true, value: 'free' });
  assert.equal((await tryQuery(at(failed('cat: Transport endpoint is not connected')), clusterLockHolderQuery)).known, false);
});

test('rejects a truncated holder file', () =>
  assertUnparsable(() => parsed(clusterLockHolderQuery, '{"node":"pve2"}'), {
    command: 'cat /etc/pve/priv/proxroll-holder.json',
    field: /^run$/,
  }));
