/** A node that has gone back to its previous kernel must not be reported as patched, whenever in the run that happens. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../engine/harness.ts';
import { cmd, rich } from '../../../src/model/text/rich-text.ts';

const [old, kernel] = ['6.14.11-4-pve', '6.14.11-5-pve'];

for (const [moment, step] of [
  ['before its turn has ended', 'pve/pve3/rejoin done'],
  ['after its turn', 'pve/pve2/upgrade done'],
] as const)
  test(`the run reports a node that leaves its new kernel ${moment}`, async () => {
    const { events } = await runInlineScenario(`
intent: A node that runs its old kernel again must be reported
world: three-nodes
due: []
nodes: { pve3: { new-kernel: ${kernel} }, pve2: { pending: [{ name: libc6, to: 2.41-13 }] } }
do:
  - { when: ${step}, person: pauses }
  - { when: +1m after run paused, person: boots-from-menu, node: pve3, kernel: ${old} }
  - { when: +20m after run paused, person: resumes }
expect: { run: finished, nodes: { pve3: { kernel: ${old} } } }
`);
    const end = events.find((event) => event.type === 'run.finished');
    assert.deepEqual(end?.unhealthy, [
      {
        subject: 'pve3',
        problem: rich`it has gone back to kernel ${old}; suspect: kernel ${kernel}; to keep that kernel off all nodes: ${cmd`proxroll rollback pve3`}`,
        causes: [
          { code: 'remark', headline: `it has gone back to kernel ${old}; suspect: kernel ${kernel}` },
          { code: 'remark', headline: '', advice: rich`to keep that kernel off all nodes: ${cmd`proxroll rollback pve3`}` },
        ],
      },
    ]);
  });
