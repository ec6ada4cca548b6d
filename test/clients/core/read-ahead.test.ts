import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readOnlyCommand } from '../../../src/clients/core/command.ts';
import { runQueryList, textQuery, tryQuery } from '../../../src/clients/core/query.ts';
import { readAhead } from '../../../src/clients/core/read-ahead.ts';
import type { Shell } from '../../../src/ports/shell.ts';

const ask = (name: string) => textQuery(readOnlyCommand(1000, 'cat', name), (text) => text);

test('answers from the first round trip, but asks again for what has failed, is new or concerns another machine', async () => {
  const trips: string[] = [];
  const runAll: Shell['runAll'] = (host, commands) => {
    trips.push(`${host.name}: ${commands.map(({ argv }) => argv[1]).join(' ')}`);
    return Promise.resolve(
      commands.map(({ argv }) => ({ exitCode: Number(argv[1] === 'bad'), stdout: `${argv[1]}`, stderr: '', tookMs: 0 })),
    );
  };
  const shell: Shell = { runAll, run: () => assert.fail('the answer is known'), disconnect: () => Promise.resolve() };
  const look = await readAhead({ shell, host: { name: 'wiki', own: false } }, ['a', 'b', 'bad'].map(ask));
  assert.deepEqual(await tryQuery(look, ask('b')), { known: true, value: 'b' });
  for (const names of [['b', 'a'], ['bad'], ['a', 'c'], ['c']]) await runQueryList(look, names.map(ask));
  await runQueryList({ ...look, host: { name: 'nas', own: false } }, [ask('a')]);
  assert.deepEqual(trips, ['wiki: a b bad', 'wiki: bad', 'wiki: a c', 'nas: a']);
});
