/** Sets up container 110 (dhcp) on pve2, which has "Start at boot" and is stopped right before the reboot of that node. */
import type { Step } from '../../../../../src/model/plan/step.ts';
import type { RunEvent } from '../../../../../src/model/run/event.ts';
import { EngineHarness, type HarnessOptions } from '../../../../engine/harness.ts';

export const dhcp = { vmid: 110, kind: 'lxc', title: 'ct 110 (dhcp)' } as const;
export const leftChange = { kind: 'guest-left', vmid: 110, guest: 'lxc', title: dhcp.title, home: 'pve2' } as const;
export const left: RunEvent = { type: 'change.made', change: leftChange };

/** Says that these guests were running when the turn of pve2 began. */
export function planRejoin(onBoot?: readonly number[]): RunEvent {
  const step = { id: 'pve/pve2/rejoin', kind: 'rejoin', machine: 'pve2', why: '', before: { storages: [], onBoot } } as unknown as Step;
  return { type: 'steps.planned', wave: 'after:pve2', steps: [step] };
}

export interface SiteOptions extends HarnessOptions {
  /** Further keys of the guest, and further guests. */
  readonly guestYaml?: string;
  readonly othersYaml?: string;
  readonly events?: readonly RunEvent[];
  /** What somebody has asked Proxmox VE to do with the guest. It is stopped in the end, whatever the last request was. */
  readonly requests?: readonly ('start' | 'stop')[];
  readonly hasOpenShutdown?: true;
}

export async function addTask(harness: EngineHarness, type: string, vmid: number): Promise<void> {
  const { world } = harness;
  world.tasks.end(world.tasks.start(world.node('pve2'), type, `${vmid}`), 'OK');
  await harness.advance(2000);
}

export async function createSite({
  guestYaml = '',
  othersYaml = '',
  events = [],
  requests = [],
  hasOpenShutdown,
  ...options
}: SiteOptions = {}): Promise<EngineHarness> {
  const harness = await EngineHarness.fromScenario(
    `guests: { 110: { kind: lxc, name: dhcp, on: pve2, status: stopped, ${guestYaml} }, ${othersYaml} }`,
    options,
  );
  for (const request of requests) await addTask(harness, `vz${request}`, 110);
  const record = { title: dhcp.title, guest: { kind: 'lxc', vmid: 110, name: 'dhcp' }, ignoredShutdown: { atMs: harness.clock.now() } };
  if (hasOpenShutdown) harness.disk.files.set('inventory/machines.json', JSON.stringify({ machines: [record] }));
  await harness.record(...events);
  harness.events.length = 0;
  return harness;
}
