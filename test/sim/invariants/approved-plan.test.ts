import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listBrokenInvariants } from '../../../sim/invariants/index.ts';
import { runScenario } from '../../../sim/scenario/runner.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { runProxrollAgent } from '../scenario-agent.ts';

const planGrows = `intent: A confirmed run must do more than its plan only if that is accepted
world: three-nodes
due: [pve2]
approved: shown
config: { guests: { default: shutdown } }
expect: { run: finished }
do:
  - { when: pve/pve2/fetch started, guest: 130, appears-on: pve2 }
  - { when: pve/pve2/fetch done, apt: repository-moves, on: [pve2], packages: [{ name: lxcfs, to: 6.9.9 }] }
  - { when: pve/pve2/fetch done, person: refreshes-lists, node: pve2 }
`;

test('allows a package and a guest beyond the confirmed plan only if the operator has accepted them', async () => {
  const paused = await runScenario(parseScenario(planGrows, 'grows'), runProxrollAgent);
  const [id = ''] = /plan\/[0-9a-f]{12}/.exec(paused.log.join('\n')) ?? [];
  const accepts = `${planGrows}  - { when: +1m after run paused, person: accepts, findings: [${id}] }\n`;
  const { problems, history } = await runScenario(parseScenario(accepts, 'accepts'), runProxrollAgent);
  assert.deepEqual(problems, []);

  const processes = history.processes.map((process) => ({ ...process, accept: [] }));
  assert.deepEqual(listBrokenInvariants({ ...history, processes }), [
    'invariant 21 (nothing changes without the required approval): lxcfs 6.9.9 was installed on pve2, but is not in the approved plan',
    'invariant 36 (an approved plan names every guest that the run stops): vm 130 (vm130) was shut down, but the approved plan does not announce that',
  ]);
});
