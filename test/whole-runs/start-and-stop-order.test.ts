/** Whole runs in which proxroll itself stops and starts the guests of a node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../engine/harness.ts';

/** Returns the seconds from the start of the first guest to the start of each guest, by VMID. */
async function measureStarts(guests: string): Promise<(vmid: number) => number> {
  const { history } = await runInlineScenario(`
intent: The guests must run again
world: three-nodes
due: [pve2]
guests:
${guests}
config: { guests: { policy: { all: shutdown } } }
expect: { run: finished, guests: { each: { running: true } } }
`);
  const starts = history.facts.flatMap(({ event, atMs }) =>
    event.type === 'guest.runs' && event.how === 'started' ? [{ vmid: event.vmid, atMs }] : [],
  );
  return (vmid) => ((starts.find((start) => start.vmid === vmid)?.atMs ?? Number.NaN) - (starts[0]?.atMs ?? Number.NaN)) / 1000;
}

test('a startup delay holds back the guests of a later order, and the higher VMIDs of the same order', async () => {
  const startS = await measureStarts(`
  102: { on-boot: false, config: { startup: order=1 } }
  111: { name: files, on: pve2, on-boot: false, config: { startup: 'order=1,up=120' } }
  112: { name: wiki, on: pve2, on-boot: false, config: { startup: 'order=1,up=60' } }
  113: { name: blog, on: pve2, on-boot: false, config: { startup: 'up=900' } }`);
  assert.ok(startS(102) < 10 && startS(111) < 10);
  for (const [waitedS, delayS] of [
    [startS(112) - startS(111), 120],
    [startS(113) - startS(112), 60],
  ] as const)
    assert.ok(waitedS >= delayS && waitedS < delayS + 20, `waited ${waitedS} s instead of ${delayS} s`);
});

test('a guest keeps running if the eight that are asked before it refuse to shut down', async () => {
  const refusing = [112, 113, 114, 115, 116, 117, 118, 119];
  await runInlineScenario(`
intent: No guest must be stopped for a reboot that eight others prevent
world: three-nodes
due: [pve2]
guests:
${refusing.map((vmid) => `  ${vmid}: { on: pve2, memory: 1GiB }`).join('\n')}
config: { guests: { policy: { all: shutdown } } }
do:
${refusing.map((vmid) => `  - { when: start, guest: ${vmid}, does: ignores-shutdown }`).join('\n')}
expect: { run: paused, guests: { each: { running: true, interruptions: 0 } } }
`);
});
