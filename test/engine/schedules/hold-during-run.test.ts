import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { container, installUnattended, newKernel } from './unattended-site.ts';

const nodes = { pve1: {}, pve2: { newKernel }, pve3: { newKernel } };

function listEndings(events: readonly RunEvent[]): readonly string[] {
  return events.flatMap((event) => (event.type === 'run.abandoned' ? [event.postponed?.code ?? '', ...event.outstanding] : [])).map(String);
}

test('a hold lets the node in progress finish, and ends the run before the next', async () => {
  const site = await installUnattended({ nodes });
  const rebooted: string[] = [];
  site.world.onNodeDown.add((node) => {
    rebooted.push(node);
    site.world.node('pve1').files.set('/etc/proxroll/maintenance', 'until: 2026-04-06\n');
  });
  await site.until(11);
  assert.deepEqual([rebooted, site.listPauses(), listEndings(site.events)], [['pve2'], [], ['cluster.held']]);
  const { exit, output } = await site.type('status --verbose');
  assert.match(output, /postponed: pve3 was not started: a hold on the cluster began/);
  assert.equal(exit, 0);
});

test('a guest that the run has waited for is patched only after the hold', async () => {
  const site = await installUnattended({ nodes: { pve1: {} }, guests: { 110: container('wiki', 'pve1'), 111: container('git', 'pve1') } });
  await site.until(10);
  site.publishFix();
  site.world.guest(111).lock = 'backup';
  await site.type('hold --cluster --from 2026-04-06T03:30 --until 2026-04-07');
  await site.until(11, '03:40');
  site.world.guest(111).lock = undefined;
  await site.until(11);
  assert.deepEqual([site.listUnfixed(), site.listPauses(), listEndings(site.events)], [[111], [], ['cluster.held']]);
  await site.until(12);
  assert.deepEqual(site.listUnfixed(), []);
});

test('a hold that begins during the hook before a node keeps that node unchanged', async () => {
  const site = await installUnattended({ nodes }, 'hooks.slow: { for: nodes, before: /usr/local/sbin/slow }');
  site.world.node('pve1').files.set('/usr/local/sbin/slow', '#!/bin/sh\nsleep 240');
  await site.type('hold --cluster --from 2026-04-05T04:03');
  await site.until(10);
  assert.deepEqual([site.events.filter(({ type }) => type === 'node.done'), listEndings(site.events)], [[], ['cluster.held']]);
});
