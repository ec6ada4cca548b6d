/** Builds the journal of a timer's run that meets an obstacle in the turn of pve2. */
import { buildNodeStepId, type Step } from '../../../../src/model/plan/step.ts';
import type { RunEvent } from '../../../../src/model/run/event.ts';
import type { Finding } from '../../../../src/model/run/finding.ts';
import type { NodeLimit } from '../../../../src/model/run/node-limit.ts';
import type { TemporaryChange } from '../../../../src/model/run/temporary-change.ts';
import { buildPackageSet } from '../../../builders/plans.ts';
import { EngineHarness } from '../../../engine/harness.ts';

export const obstacle = { headline: 'it is stuck', evidence: 'exit code 1', advice: 'proxroll resume' };

export async function createTimerRun(events: readonly RunEvent[], yaml = '{}'): Promise<EngineHarness> {
  const harness = await EngineHarness.fromScenario(yaml, { began: { trigger: 'timer' } });
  await harness.record(...events);
  return harness;
}

export function buildStepEvents(kind: 'upgrade' | 'reboot' | 'rejoin', status: 'planned' | 'started' | 'done'): readonly RunEvent[] {
  const id = buildNodeStepId('pve2', kind);
  const events: readonly RunEvent[] = [
    { type: 'steps.planned', wave: 'turn:pve2', steps: [{ id, kind, machine: 'pve2', why: '', set: buildPackageSet() } as Step] },
    { type: 'step.started', step: id, why: '', remembered: {} },
    { type: 'step.done', step: id, how: 'ran', tookMs: 0 },
  ];
  return events.slice(0, { planned: 1, started: 2, done: 3 }[status]);
}

export function buildLimitEvent(skips: NodeLimit['skips']): RunEvent {
  return { type: 'warned', subject: 'pve2', headline: '', advice: '', limit: { ...obstacle, nodes: ['pve2'], skips } };
}

export function buildChangeEvent(change: TemporaryChange): RunEvent {
  return { type: 'change.made', change };
}

export function buildTurnEnd(node: string, more: Partial<Extract<RunEvent, { type: 'node.done' }>> = {}): RunEvent {
  return { type: 'node.done', machine: node, packages: 1, rebooted: false, left: [], ...more };
}

export function buildBlocker(check: string, subject = 'pve2'): Finding {
  return { ...obstacle, check, subject, severity: 'blocker' };
}

export const guardSet = buildChangeEvent({ kind: 'guard', node: 'pve3', awaited: 'pve2', unit: 'guard' });
export const osdsStopped = buildChangeEvent({ kind: 'osds-stopped', node: 'pve2', osds: [1], bootId: 'b1' });
export const nooutSet = buildChangeEvent({ kind: 'noout', node: 'pve2' });
export const stoppedVm = { kind: 'guest-stopped', vmid: 102, guest: 'qemu', title: 'vm 102 (db)', home: 'pve2' } as const;
