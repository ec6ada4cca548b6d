import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareRuns, formatRunComparison } from '../../../src/report/history/run-history.ts';
import { getNodePatchHistory, formatNodePatchHistory } from '../../../src/report/history/node-history.ts';
import type { RunState } from '../../../src/engine/journal/run-state.ts';
import { at, toRunState, untilFinished, untilReboot, type TimedEvent } from '../run-fixtures.ts';

const plain = { width: 80, colour: false };

/** The same story a week later, with another version of openssl. */
function weekLater(): RunState {
  const reported = untilFinished.map(([seconds, event]): TimedEvent => [
    seconds + 7 * 86_400,
    JSON.parse(
      JSON.stringify(event).replaceAll('20261122-0400-3fa9', '20261129-0400-77aa').replaceAll('deb13u1', 'deb13u2'),
    ) as TimedEvent[1],
  ]);
  return toRunState(reported);
}

test('shows when a node was last patched, by which run, and the version changes', () => {
  const works = getNodePatchHistory([toRunState(untilFinished), weekLater()], 'pve2');
  assert.equal(
    formatNodePatchHistory('pve2', works, true, plain),
    `pve2 was last patched 2026-11-29 04:03 by run 20261129-0400-77aa: 2 packages, 2
of them security, rebooted, 6 min 30 s
  package                    before   after
  proxmox-kernel-6.14.8-pve  new      6.14.8-1         security
  openssl                    3.5.1-1  3.5.1-1+deb13u2  security

2026-11-22 04:03  run 20261122-0400-3fa9: 2 packages, 2 of them security,
                  rebooted, 6 min 30 s
  package                    before   after
  proxmox-kernel-6.14.8-pve  new      6.14.8-1         security
  openssl                    3.5.1-1  3.5.1-1+deb13u1  security
`,
  );
});

test('does not count a node as patched when its upgrade was not seen to finish', () => {
  assert.deepEqual(getNodePatchHistory([toRunState(untilReboot.slice(0, 13))], 'pve2'), []);
  assert.equal(getNodePatchHistory([toRunState(untilReboot)], 'pve2')[0]?.rebooted, false);
  assert.equal(getNodePatchHistory([toRunState(untilReboot)], 'pve2')[0]?.atMs, at(200));
  assert.match(formatNodePatchHistory('pve9', [], false, plain), /mentions a node named pve9/);
});

test('shows only the versions and times that differ between two runs', () => {
  const text = formatRunComparison(compareRuns(toRunState(untilFinished), weekLater()), plain);
  assert.match(text, /^- run 20261122-0400-3fa9, 2026-11-22 04:00, finished after 6 min 43 s\n\+ run 20261129-0400-77aa/);
  assert.match(text, /openssl: 3\.5\.1-1\+deb13u1, then 3\.5\.1-1\+deb13u2/);
  assert.doesNotMatch(text, /proxmox-kernel|middle time/);
});
