import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestOperation, RunEvent } from '../../../../src/model/run/event.ts';
import { buildClusterMap, parseClusterLayout, type ClusterLayout } from '../../../../src/web/views/node-cards/cluster-map-data.ts';
import { began, beganAtMs, plan, step, toRunState, type TimedEvent } from '../../../report/run-fixtures.ts';
import type { MachineStepName } from '../../../../src/model/plan/machine-steps.ts';

const layout: ClusterLayout = {
  takenAtMs: beganAtMs,
  nodes: ['pve1', 'pve2', 'pve3'],
  guests: [
    { vmid: 101, title: 'vm 101 (db)', node: 'pve2' },
    { vmid: 102, title: 'vm 102 (mail)', node: 'pve2' },
    { vmid: 103, title: 'vm 103 (old)', node: 'pve2', isStopped: true },
  ],
};

const guest = { vmid: 101, title: 'vm 101 (db)' };
const leave = (how: GuestOperation, to = 'pve3', kind: 'qemu' | 'lxc' = 'qemu'): RunEvent => ({
  type: 'guest.leaving',
  ...guest,
  kind,
  from: 'pve2',
  to,
  how,
});
const arrive = (on: string): RunEvent => ({ type: 'guest.arrived', ...guest, on, tookMs: 1 });
const change = (kind: 'guest-stopped' | 'guest-left'): RunEvent => ({
  type: 'change.made',
  change: { kind, ...guest, guest: 'qemu', home: 'pve2' },
});
const start = (kind: 'drain' | 'reboot' | 'return'): readonly RunEvent[] => [
  { type: 'steps.planned', wave: 'before:pve2', steps: [step('pve2', kind)] },
  { type: 'step.started', step: `pve/pve2/${kind}`, why: '', remembered: {} },
];
const done = { type: 'step.done', how: 'ran', tookMs: 1 } as const;
const patch = (kind: MachineStepName): readonly RunEvent[] => {
  const id = `guests/${guest.title}/${kind}`;
  return [
    {
      type: 'steps.planned',
      wave: `turn:${guest.title}`,
      steps: [{ id, machine: guest.title, kind: `guests:${kind}`, why: '', awaited: '', guest: { kind: 'qemu', vmid: 101 } }],
    },
    { type: 'step.started', step: id, why: '', remembered: {} },
  ];
};
const haDrained: readonly RunEvent[] = [
  ...start('drain'),
  { ...done, step: 'pve/pve2/drain', managed: [{ vmid: 102, kind: 'qemu', title: 'vm 102 (mail)', on: 'pve1' }] },
];
const gatePause: RunEvent = { type: 'run.paused', step: 'pve/pve2/reboot', code: 'reboot.unsafe', headline: '', evidence: '', advice: '' };

const cases: readonly (readonly [title: string, events: readonly RunEvent[], vmid: number, expected: string])[] = [
  ['an untouched guest', [], 101, 'pve2 running'],
  ['a live migration', [leave('live-migration')], 101, 'pve2 moving moving to pve3'],
  ['a finished migration', [leave('live-migration'), arrive('pve3')], 101, 'pve3 away from pve2'],
  ['a failed migration', [leave('live-migration'), { type: 'guest.stays', ...guest, on: 'pve2', detail: '' }], 101, 'pve2 running'],
  ['a restart migration', [leave('restart-migration', 'pve3', 'lxc')], 101, 'pve2 down restarting on pve3'],
  ['a container that is copied with its disks', [leave('disk-migration', 'pve3', 'lxc')], 101, 'pve2 down restarting on pve3'],
  ['a guest that was shut down', [change('guest-stopped'), leave('shutdown', 'pve2'), arrive('pve2')], 101, 'pve2 down shut down'],
  ['a guest that is starting', [change('guest-stopped'), leave('start', 'pve2')], 101, 'pve2 down starting'],
  ['a guest that has started', [change('guest-stopped'), leave('start', 'pve2'), arrive('pve2')], 101, 'pve2 running'],
  ['a guest on a rebooting node', [change('guest-left'), ...start('reboot')], 101, 'pve2 down down with its node'],
  [
    'a guest whose node has just booted',
    [change('guest-left'), ...start('reboot'), { ...done, step: 'pve/pve2/reboot' }],
    101,
    'pve2 down starting',
  ],
  ['a guest whose node may not reboot', [change('guest-left'), ...start('reboot'), gatePause], 101, 'pve2 running'],
  ['a stopped guest on a rebooting node', start('reboot'), 103, 'pve2 stopped'],
  ['a guest that is being upgraded', patch('upgrade'), 101, 'pve2 updating installing updates'],
  ['a guest that restarts after its upgrade', patch('restart'), 101, 'pve2 down restarting'],
  ['an HA guest during the drain', start('drain'), 102, 'pve2 moving being moved by HA'],
  ['an HA guest after the drain', [...haDrained, ...start('reboot')], 102, 'pve1 away from pve2'],
  ['an HA guest that is returning', [...haDrained, ...start('return')], 102, 'pve1 moving being moved back by HA'],
];

for (const [title, events, vmid, expected] of cases)
  test(`maps ${title}`, () => {
    const state = toRunState([began, [1, { type: 'plan.made', plan }], ...events.map((event, index): TimedEvent => [index + 2, event])]);
    const mapped = buildClusterMap(state, layout).guests.find((other) => other.vmid === vmid);
    assert.equal([mapped?.node, mapped?.state, mapped?.activity].join(' ').trim(), expected);
  });

test('reads no layout from a damaged snapshot', () => {
  for (const text of ['', '{"nodes":', 'null', '{"takenAtMs":1,"nodes":[],"guests":{"known":false}}'])
    assert.equal(parseClusterLayout(text), undefined);
});

test('does not show a node as down after its reboot was called off', () => {
  const change = { kind: 'osds-stopped', node: 'pve2', osds: [2], bootId: 'b2' } as const;
  const stopped: readonly RunEvent[] = [...start('reboot'), { type: 'change.made', change }];
  const listRebootingNodes = (events: readonly RunEvent[]) =>
    buildClusterMap(toRunState([began, ...events.map((event): TimedEvent => [10, event])]), layout).rebootingNodes;
  assert.deepEqual(listRebootingNodes(stopped), ['pve2']);
  assert.deepEqual(listRebootingNodes([...stopped, { type: 'change.reverted', change, rebootCalledOff: true }]), []);
});
