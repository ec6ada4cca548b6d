import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../../engine/harness.ts';

test('breaks ties in the start order by VMID, whatever the size of the guests', async () => {
  const { log } = await runInlineScenario(`
intent: Guests must stop and start in the order of Proxmox VE
world: three-nodes
due: [pve2]
guests:
  100: { name: nas, on: pve2, memory: 8GiB, on-boot: false }
  102: { memory: 2GiB, on-boot: false }
  104: { kind: lxc, name: films, on: pve2, memory: 1GiB, on-boot: false }
  105: { name: docker, on: pve2, memory: 4GiB, on-boot: false }
  110: { name: router, on: pve2, memory: 4GiB, on-boot: false, config: { startup: order=1 } }
  111: { name: dns, on: pve2, memory: 1GiB, on-boot: false, config: { startup: order=1 } }
config: { guests: { policy: { all: shutdown } } }
expect: { run: finished, guests: { each: { running: true } } }
`);
  const listVmids = (action: string): readonly number[] =>
    log.flatMap((line) => new RegExp(`agent +(?:vm|ct) (\\d+) \\S+: ${action}`).exec(line)?.[1] ?? []).map(Number);
  assert.deepEqual(listVmids('shutting down'), [105, 104, 102, 100, 111, 110]);
  assert.deepEqual(listVmids('starting'), [110, 111, 100, 102, 104, 105]);
});
