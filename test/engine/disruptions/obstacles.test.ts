import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CancelRequestedError } from '../../../src/engine/requests/control-requests.ts';
import { waitForObstaclesToClear, type Obstacle } from '../../../src/engine/disruptions/obstacles.ts';
import { PauseError } from '../../../src/model/run/pause.ts';
import { EngineHarness } from '../harness.ts';

function createObstacle(kind: Obstacle['kind'], timeoutS: number): Obstacle {
  const pause = new PauseError('check.blocked', { headline: kind, evidence: '', advice: '' });
  return { kind, waitingFor: `the ${kind}`, advice: `fix the ${kind}`, timeoutMs: timeoutS * 1000, pause };
}

const alert = createObstacle('alert', 60);
const dependency = createObstacle('dependency', 120);

async function startWaiting(find: (atS: number) => Obstacle | undefined) {
  const harness = await EngineHarness.create();
  const getS = (): number => Math.round(harness.elapsedMs / 1000);
  return { harness, getS, waiting: waitForObstaclesToClear('pve2', async () => find(getS()), harness.context) };
}

for (const [clearsAtS, hasWaited] of [
  [0, false],
  [15, true],
] as const)
  test(`reports a wait of ${clearsAtS} s as ${hasWaited ? 'making answers stale' : 'no wait'}, and does not warn`, async () => {
    const { harness, getS, waiting } = await startWaiting((atS) => (atS < clearsAtS ? alert : undefined));
    assert.deepEqual([await harness.drive(waiting), getS(), harness.events], [hasWaited, clearsAtS, []]);
  });

test('warns about each obstacle with its own limit, and withdraws the warnings', async () => {
  const { harness, waiting } = await startWaiting((atS) => (atS < 30 ? alert : atS < 60 ? dependency : undefined));
  await harness.drive(waiting);
  assert.deepEqual(harness.events.slice(0, 2), [
    { type: 'warned', subject: 'pve2', headline: 'waiting up to 1 min for the alert', advice: 'fix the alert', isWait: true },
    { type: 'warned', subject: 'pve2', headline: 'waiting up to 2 min for the dependency', advice: 'fix the dependency', isWait: true },
  ]);
  assert.deepEqual(harness.context.state().warnings, []);
});

for (const [title, find, kind, timeoutS] of [
  ['pauses at once for an obstacle that will not go away', () => createObstacle('dependency', 0), 'dependency', 0],
  ['gives a later obstacle its full time', (atS: number) => (atS < 50 ? alert : dependency), 'dependency', 170],
  ['is not held forever by two alternating obstacles', (atS: number) => (atS % 10 === 0 ? alert : dependency), 'alert', 60],
] as const)
  test(title, async () => {
    const { harness, getS, waiting } = await startWaiting(find);
    assert.deepEqual([(await harness.driveToPause(waiting)).reason.headline, getS()], [kind, timeoutS]);
  });

test('ends for a cancel, even if the obstacle clears at the same moment', async () => {
  const { harness, waiting } = await startWaiting((atS) => (atS < 10 ? alert : undefined));
  harness.after(9000, () => harness.request('cancel'));
  await assert.rejects(harness.drive(waiting), CancelRequestedError);
});
