import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { runScenario } from '../../../sim/scenario/runner.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { isTestCaseSelected, runsAllTestCases } from '../../runner/test-sampling.ts';
import { runProxrollAgent } from '../../sim/scenario-agent.ts';

const unit = readFileSync(new URL('../../../systemd/proxroll.service', import.meta.url), 'utf8');
const allowedMs = Number(/^TimeoutStopSec=(\d+)$/m.exec(unit)?.[1] ?? '0') * 1000;

const scenario = parseScenario(
  readFileSync(new URL('../../scenarios/ha-guests-follow-maintenance/scenario.yaml', import.meta.url), 'utf8'),
  'ha-guests-follow-maintenance.yaml',
);

/** Stops the process at the given call, and returns how many milliseconds it kept running and how it ended. */
async function stoppedAt(call: number, hung?: string): Promise<{ readonly ms: number; readonly end: string } | undefined> {
  let signalledAtMs: number | undefined;
  let elapsed = () => 0;
  let ended: { ms: number; end: string } | undefined;
  let calls = 0;
  await runScenario(
    scenario,
    async (ports, life) => {
      elapsed = () => ports.clock.elapsed();
      const ending = await runProxrollAgent(ports, life);
      if (signalledAtMs !== undefined)
        ended ??= { ms: elapsed() - signalledAtMs, end: ending.kind === 'paused' ? (ending.code ?? '') : ending.kind };
      return ending;
    },
    {
      hooks: [
        ({ person, world }) => ({
          before: () => {
            if (++calls !== call) return undefined;
            signalledAtMs = elapsed();
            if (hung !== undefined) world.node(hung).hung = true;
            person({ kind: 'terminates' });
            return undefined;
          },
        }),
      ],
    },
  );
  return ended;
}

for (const [what, hung, stride] of [
  ['whatever the run is doing', undefined, 13],
  ['even when a node hangs at that moment', 'pve2', 7],
] as const)
  test(`honours systemctl stop within TimeoutStopSec, ${what}`, async () => {
    const slow: string[] = [];
    let callCount = 0;
    for (let at = 0; ; at++) {
      if (!isTestCaseSelected(at)) continue;
      const call = 5 + at * stride;
      const stopped = await stoppedAt(call, hung);
      if (stopped === undefined) break;
      callCount += 1;
      if (stopped.ms > allowedMs * 0.9 || !['asked', 'leaving', 'finished', 'blocked'].includes(stopped.end))
        slow.push(`call ${call}: ${stopped.end} after ${stopped.ms / 1000} s`);
    }
    assert.deepEqual(slow, []);
    assert.ok(callCount > (runsAllTestCases ? 10 : 1), `${callCount}`);
  });
