/** Applies the rules of `silence-rules.ts` to a test that lets days pass without the year's events and owner. */
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import type { SimulatedProgram } from '../cli/simulated-program.ts';
import { watchBlindMachines } from './blind-machines.ts';
import { FixTracker, type PatchPolicy } from './fix-tracker.ts';
import { allMachines, Observations, type Condition } from './observations.ts';
import { toReceivedMessage } from './received-message.ts';
import type { Repositories } from './repositories.ts';
import { readSiteSchedules } from './schedules.ts';
import { listLateReports } from './silence-rules.ts';
import type { SimSystemd } from './systemd.ts';
import { recordUnfixedDays } from './unfixed-days.ts';
import { getDayNumber } from './local-time.ts';

export class SilenceWatch {
  readonly seen: Observations;
  readonly #falseAllClears: string[] = [];
  readonly #scheduleHolds: { machine: string; fromDay: number; untilDay: number; waitsFor: 'owner' | 'end of hold' }[] = [];

  constructor(
    private readonly program: SimulatedProgram,
    systemd: SimSystemd,
    repositories: Repositories,
  ) {
    this.seen = new Observations(readSiteSchedules(program.config));
    const fixes = new FixTracker(program.world, readPatchPolicy(program), this.seen.exposures);
    repositories.onFixMissing = (system, fix) => fixes.add(system, fix);
    systemd.onProcessEnd = ([command], { exit }) => {
      if (command === 'approve' && exit === 0) this.seen.approvalsMs.push(program.clock.now());
    };
    recordUnfixedDays(program.world, systemd, fixes, this.seen);
    watchBlindMachines(program.world, systemd, fixes, (text, day) => this.#falseAllClears.push(`day ${day}: ${text}`));
  }

  receive(message: NotificationMessage): void {
    this.seen.messages.push(toReceivedMessage(message, this.program.world));
  }

  /** States why proxroll cannot name any machine, as an event of the year would. Returns a function that ends the outage. */
  beginOutage(text: string): () => void {
    const { clock } = this.program;
    const outage: Condition = {
      kind: 'obstacle',
      machine: allMachines,
      text,
      preventsMessages: true,
      fromMs: clock.now(),
      untilMs: Infinity,
    };
    this.seen.conditions.push(outage);
    return () => void (outage.untilMs = clock.now());
  }

  /** States that the schedule of a machine is on hold from now on, which the world does not show. */
  noteScheduleHold(machine: string, untilDay: number, waitsFor: 'owner' | 'end of hold'): void {
    this.#scheduleHolds.push({ machine, fromDay: getDayNumber(this.program.clock.now()), untilDay, waitsFor });
  }

  listViolations(): readonly string[] {
    for (const [index, unfixed] of this.seen.unfixedDays.entries())
      for (const { machine, fromDay, untilDay, waitsFor } of this.#scheduleHolds)
        if (unfixed.exposure.machine === machine && fromDay <= unfixed.day && unfixed.day < untilDay)
          this.seen.unfixedDays[index] = { ...unfixed, waitsFor };
    return [...listLateReports(this.seen).map(({ text }) => text), ...this.#falseAllClears];
  }
}

/** It knows the forms that these tests use. */
function readPatchPolicy(program: SimulatedProgram): PatchPolicy {
  return {
    selects: ({ kind, vmid, name }) =>
      kind === 'lxc' && program.config.includes('type:ct: ') && !new RegExp(`(${vmid}|${name}): never`).test(program.config),
    restartsForLibraries: (guest) => guest !== undefined || program.config.includes('restart_for_fixes: all'),
    needsApproval: (guest) => guest === undefined && program.config.includes('approved-plans'),
  };
}
