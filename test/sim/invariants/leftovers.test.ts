import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimedJournalEvent } from '../../../sim/invariants/history.ts';
import { checkTemporaryChangesReverted } from '../../../sim/invariants/journal.ts';
import { formatUnrevertedChange } from '../../../src/model/run/temporary-change.ts';
import { runInlineScenario } from '../../engine/harness.ts';

const change = { kind: 'lrm-blocked', node: 'pve2' } as const;
const made = { type: 'change.made', change } as const;
const reverted = { type: 'change.reverted', change } as const;
const report = (...outstanding: string[]) => ({ type: 'run.abandoned', outstanding }) as const;

for (const [situation, events, isAllowed] of [
  ['that the report lists', [made, report(String(formatUnrevertedChange(change)))], true],
  ['that the report omits', [made, report()], false],
  ['if the report lists only that of another node', [made, report(String(formatUnrevertedChange({ ...change, node: 'pve22' })))], false],
  ['that is journaled as released after the report', [made, report(String(formatUnrevertedChange(change))), reverted], false],
] as const)
  test(`${isAllowed ? 'accepts' : 'rejects'} a blocked LRM ${situation}`, async () => {
    const { history } = await runInlineScenario(
      'intent: The run must change nothing\nworld: three-nodes\ndue: []\nexpect: { run: finished }',
    );
    history.world.node('pve2').files.set('/etc/systemd/system/pve-ha-lrm.service.d/proxroll.conf', '');
    const journal = events.map((event): TimedJournalEvent => ({ at: 0, atMs: 0, wallMs: 0, by: 'pve1', event }));
    assert.equal(checkTemporaryChangesReverted({ ...history, journal }) === undefined, isAllowed);
  });
