/** A state directory, a clock and a timer, for the code that decides which run starts. All times are on Sunday, 1 March 2026, in UTC. */
import assert from 'node:assert/strict';
import { CallFaultInjector } from '../../../sim/runtime/call-faults.ts';
import { SimHttp } from '../../../sim/runtime/http.ts';
import { createSimNet } from '../../../sim/runtime/net.ts';
import { createSimShell } from '../../../sim/runtime/shell.ts';
import { SimDisk } from '../../../sim/runtime/store.ts';
import type { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { parseConfigText } from '../../../src/config/load.ts';
import { Journal } from '../../../src/engine/journal/journal.ts';
import type { Runtime } from '../../../src/engine/context/runtime.ts';
import type { RunEvent, RunEventPayload } from '../../../src/model/run/event.ts';
import type { PauseCode } from '../../../src/model/run/pause.ts';
import { patchRunStages } from '../../../src/stages/index.ts';
import { createTestWorld } from '../../sim/test-world.ts';
import type { World } from '../../../sim/world/world.ts';

export function at(time: string): number {
  return Date.parse(`2026-03-01T${time}Z`);
}

export function formatTime(ms = 0): string {
  return new Date(ms).toISOString().slice(11, 16);
}

export class ScheduleSite {
  /** It starts at 04:00. */
  readonly clock: VirtualClock;
  readonly files: SimDisk['files'];
  readonly world: World;
  readonly runtime: Runtime;
  #runCount = 0;

  /** @param timer - What `systemctl show proxroll.timer` prints. */
  constructor(configYaml: string, timer = 'ActiveState=active\nRandomizedDelayUSec=0\n') {
    const { world, clock } = createTestWorld({ nodes: { pve1: {} }, guests: {} });
    const [disk, faults] = [new SimDisk(clock), new CallFaultInjector()];
    faults.arm({ command: 'show proxroll.timer', times: Infinity, does: { kind: 'exits', exitCode: 0, stdout: timer, stderr: '' } });
    const shell = createSimShell(world, { ownNode: 'pve1', hooks: [faults] });
    const loaded = parseConfigText(`time_zone: UTC\n${configYaml}`, 'config.yaml');
    this.world = world;
    this.clock = clock;
    this.files = disk.files;
    this.runtime = {
      ports: { shell, http: new SimHttp(clock), net: createSimNet(world), store: disk.open(), clock, random: world.random },
      config: 'config' in loaded ? loaded.config : assert.fail(JSON.stringify(loaded)),
      stages: patchRunStages,
      version: 'test',
    };
  }

  async advanceTo(time: string): Promise<void> {
    await this.clock.pass(at(time) - this.clock.now());
  }

  /** Journals a run that begins at this time, and returns its id. */
  async addJournal(time: string, began: Partial<RunEventPayload<'run.began'>>, events: readonly RunEvent[]): Promise<string> {
    await this.advanceTo(time);
    const run = await this.addRun('interrupted', began);
    await this.addEvents(`${time}:01`, run, events);
    return run;
  }

  async addEvents(time: string, run: string, events: readonly RunEvent[]): Promise<void> {
    const { clock } = this;
    await this.advanceTo(time);
    const journal = await clock.drive(Journal.open(this.runtime.ports.store, clock, run));
    for (const event of events) await clock.drive(journal.record(event));
  }

  damageJournal(run: string): void {
    const path = `runs/${run}/journal.jsonl`;
    this.files.set(path, this.files.get(path)?.replace('\n', '\ngarbage\n') ?? '');
  }

  /** Journals an unfinished run, and returns its id. */
  async addRun(state: PauseCode | 'interrupted', began: Partial<RunEventPayload<'run.began'>> = {}): Promise<string> {
    const { clock } = this;
    const run = `20260301-0400-000${++this.#runCount}`;
    const header = { run, node: 'pve1', bootId: 'b1', version: 'test', cluster: 'prod', only: [], ...began };
    const journal = await clock.drive(Journal.begin(this.runtime.ports.store, clock, { type: 'run.began', ...header }));
    if (state !== 'interrupted')
      await clock.drive(journal.record({ type: 'run.paused', code: state, headline: '', evidence: '', advice: '' }));
    return run;
  }
}
