/** Sets up container 120 (shop) with the journals, snapshots and record of earlier updates. Night 1 is 1 February 2026. */
import { createMachineStep } from '../../../../src/engine/context/step-handler.ts';
import type { MachineStepName } from '../../../../src/model/plan/machine-steps.ts';
import type { MachineStep } from '../../../../src/model/plan/step.ts';
import { Journal } from '../../../../src/engine/journal/journal.ts';
import type { GuestCopy } from '../../../../src/model/records/guest-copy.ts';
import type { MachineRecord } from '../../../../src/model/records/machine-record.ts';
import type { RunEvent } from '../../../../src/model/run/event.ts';
import { buildPackageSet, buildTestMachinePlan, buildTestPlan } from '../../../builders/plans.ts';
import { handlers, type GuestTurn } from '../guest-turn.ts';
import { getNightMs, getRun } from '../copies/recorded-copies.ts';
import { createStoredGuest, type StoredGuestOptions } from '../saved-state/stored-guest.ts';

export const title = 'ct 120 (shop)';

export interface UpdatedGuestOptions extends StoredGuestOptions {
  /** Each night has upgraded nginx from the version of its number to the next. */
  readonly nights?: readonly ('snapshot' | 'no snapshot' | 'rolled back')[];
  /** The nights in which the guest had an entry under `machines`. */
  readonly machineNights?: readonly number[];
  readonly record?: Partial<MachineRecord> | 'none';
}

export async function createUpdatedGuest({
  nights = ['snapshot'],
  machineNights = [],
  record = {},
  ...options
}: UpdatedGuestOptions = {}): Promise<GuestTurn> {
  const turn = await createStoredGuest(options);
  const { harness, guest } = turn;
  const copies: GuestCopy[] = [];
  for (const [index, kind] of nights.entries()) {
    const [night, run] = [index + 1, getRun(index + 1)];
    if (kind === 'snapshot') copies.push({ run, atMs: getNightMs(night), name: `proxroll-${run}`, state: 'kept' });
    const began = { counter: night, run, node: 'pve1', bootId: 'b1', version: 'test', cluster: 'prod', only: [] };
    const journal = await harness.drive(Journal.begin(harness.runtime.ports.store, harness.clock, { type: 'run.began', ...began }));
    for (const event of listEvents(turn, night, machineNights.includes(night) ? 'machines' : 'guests', kind === 'rolled back'))
      await harness.drive(journal.record(event));
  }
  guest.snapshots = copies.flatMap(({ name }) => name ?? []);
  const lastTurn = { run: getRun(nights.length), atMs: getNightMs(nights.length), result: 'verified' };
  const machines = record === 'none' ? [] : [{ title, guest: { kind: 'lxc', vmid: 120, name: 'shop' }, lastTurn, copies, ...record }];
  harness.disk.files.set('inventory/machines.json', JSON.stringify({ version: 2, hasMarkedAdvice: true, lastRunCounter: 9, machines }));
  return turn;
}

function listEvents(turn: GuestTurn, night: number, stage: 'guests' | 'machines', isRolledBack: boolean): readonly RunEvent[] {
  const buildStep = (name: MachineStepName): MachineStep => ({
    ...turn.buildStep(name),
    ...createMachineStep(stage, title, name, handlers.restart, ''),
  });
  const set = buildPackageSet({ changes: [{ name: 'nginx', origin: 'Debian', from: `${night}`, to: `${night + 1}` }] });
  const steps = [buildStep('look'), buildStep('snapshot'), { ...buildStep('upgrade'), set }];
  const all = isRolledBack ? [...steps, buildStep('roll-back')] : steps;
  return [
    { type: 'plan.made', plan: buildTestPlan({ nodePlans: [], machines: [buildTestMachinePlan({ stage, machine: title, steps, set })] }) },
    { type: 'steps.planned', wave: `turn:${title}`, steps: all },
    ...all.flatMap(({ id }): readonly RunEvent[] => [
      { type: 'step.started', step: id, why: '', remembered: {} },
      { type: 'step.done', step: id, how: 'ran', tookMs: 0, detail: `proxroll-${getRun(night)}` },
    ]),
    { type: 'run.finished', patched: [], left: [] },
  ];
}
