/**
 * Records what each run does in the world, and checks the simulator's invariants at its end. They expect a world that begins with the run,
 * so every run gets an empty log. That also keeps their cost from growing with the year.
 */
import { parse } from 'yaml';
import { logSimRejections } from '../../sim/cluster/rejections.ts';
import type { AgentProcessStart, OperatorRequest, RunHistory, TimedJournalEvent } from '../../sim/invariants/history.ts';
import { listBrokenInvariants } from '../../sim/invariants/index.ts';
import { getStepCausingEvent } from '../../sim/invariants/journal.ts';
import { findWrittenSchedule, flattenSchedule } from '../../sim/invariants/schedule-settings.ts';
import type { SimAptState } from '../../sim/packages/apt-state.ts';
import { captureWorldSpec } from '../../sim/world/capture-spec.ts';
import type { TimedWorldCommand, WorldLogEntry } from '../../sim/world/events.ts';
import { configSchema } from '../../src/config/schema.ts';
import type { Plan } from '../../src/model/plan/plan.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import type { SimulatedProgram } from '../cli/simulated-program.ts';
import type { Observations, Occurrence, RunStart } from './observations.ts';
import { renamedSuffix } from './schedules.ts';
import { ownNode, type ProcessResult, type ServiceStart } from './systemd.ts';

interface RecordedRun {
  readonly id: string;
  readonly schedule: string;
  readonly config: AgentProcessStart['config'];
  readonly journal: TimedJournalEvent[];
  readonly processes: AgentProcessStart[];
  readonly approvedPlan: Plan | undefined;
  readonly requests: OperatorRequest[];
  /** The updates that each node had pending at the end of its turn. */
  readonly pendingAfterTurn: Map<SimAptState, SimAptState['pending']>;
  readonly holders: Map<number, string | undefined>;
  /** The nodes that a waiting run had in HA maintenance when this one began. That run answers for them. */
  readonly maintenance: readonly string[];
}

/** A paused run, with the world's log as it was when another run began. */
interface WaitingRun {
  readonly run: RecordedRun;
  readonly facts: readonly WorldLogEntry[];
  readonly commands: readonly TimedWorldCommand[];
}

export class RunRecorder {
  approvedPlan: Plan | undefined;
  #service: ServiceStart = { atMs: 0, by: 'timer' };
  #run: RecordedRun | undefined;
  readonly #waiting = new Map<string, WaitingRun>();

  constructor(
    private readonly program: SimulatedProgram,
    private readonly seen: Observations,
  ) {
    program.onRunEvent = (event, id) => this.#recordRunEvent(event, id);
    program.world.log.listen((fact) => this.#recordFact(fact));
  }

  findPauseForPerson(): (Occurrence & { readonly run: string }) | undefined {
    return [...[...this.#waiting.values()].map(({ run }) => run), this.#run ?? []].flat().flatMap(({ id, journal }) => {
      const last = journal.filter(({ event }) => /^run\.(paused|resumed|abandoned)$/.test(event.type)).at(-1);
      if (last?.event.type !== 'run.paused' || last.event.code === 'window.closed') return [];
      return [{ run: id, atMs: last.atMs, text: `${last.event.code}: ${last.event.headline}` }];
    })[0];
  }

  recordCancelRequest(id: string): void {
    (this.#waiting.get(id)?.run ?? this.#run)?.requests.push({ atMs: this.program.clock.now(), kind: 'cancel' });
  }

  recordChange(): void {
    if (this.#run !== undefined) this.seen.changingRuns.add(this.#run.id);
  }

  recordServiceStart(start: ServiceStart): void {
    this.#service = start;
    this.seen.serviceActivity.push({ fromMs: start.atMs, untilMs: Infinity });
  }

  recordServiceEnd({ output }: ProcessResult): void {
    for (const activity of this.seen.serviceActivity.slice(-1)) activity.untilMs = this.program.clock.now();
    this.checkEndedRun(output);
  }

  checkEndedRun(output: string): void {
    const run = this.#run;
    if (run === undefined) return;
    const atMs = this.program.clock.now();
    for (const process of run.processes) process.endedAtMs ??= atMs;
    if (!run.journal.some(({ event }) => event.type === 'run.finished' || event.type === 'run.abandoned')) return;
    this.#run = undefined;
    // A run does not answer for updates that were released during a pause, after a node's turn.
    const current = [...run.pendingAfterTurn.keys()].map((apt) => [apt, apt.pending] as const);
    for (const [apt, earlier] of run.pendingAfterTurn)
      apt.pending = apt.pending.filter(({ name }) => earlier.some((one) => one.name === name));
    try {
      this.seen.brokenInvariants.push(...listBrokenInvariants(this.#buildHistory(run, output)).map((text) => ({ atMs, text })));
    } finally {
      // The next run looks for the saved writes again, but does not answer for those that are lost already.
      this.program.world.contents.forget(this.program.world.contents.listLost());
      for (const [apt, pending] of current) apt.pending = pending;
    }
  }

  #recordRunEvent(event: RunEvent, id: string): void {
    const { world, clock } = this.program;
    if (event.type === 'run.began') this.#run = this.#beginRun(id, event.schedule?.name ?? 'default');
    else if (this.#run?.id !== id) this.#run = this.#continueWaitingRun(id);
    const run = this.#run;
    if (event.type === 'run.began' || event.type === 'run.resumed')
      this.#recordStart(run, event.type === 'run.began' ? 'began' : 'resumed');
    run.journal.push({ at: world.log.entries.length, atMs: clock.now(), wallMs: clock.now(), by: ownNode, event });
    const apt = event.type === 'node.done' ? world.findNode(event.machine)?.apt : undefined;
    if (apt !== undefined) run.pendingAfterTurn.set(apt, apt.pending);
    if (event.type === 'warned' && event.headline.includes('for the backup job')) this.seen.runsDuringBackup.add(run.id);
    if (event.type === 'step.started' && world.guests.all.some(({ lockedForBackupOf }) => lockedForBackupOf === 'user'))
      this.seen.runsDuringBackup.add(run.id);
  }

  #recordStart({ id, schedule, config, processes, journal }: RecordedRun, kind: RunStart['kind']): void {
    const { by, atMs: serviceStartMs } = this.#service;
    const atMs = this.program.clock.now();
    processes.push({ atMs, isStartedByTimer: by === 'timer', config });
    // A run that continues after the reboot of its own node has never stopped.
    if (kind === 'resumed' && by === 'boot' && journal.at(-1)?.event.type !== 'run.paused') return;
    this.seen.starts.push({
      run: id,
      schedule: schedule.replace(renamedSuffix, ''),
      kind,
      atMs,
      serviceStartMs,
      isByPerson: by === 'person',
    });
  }

  #recordFact({ event, index, atMs }: WorldLogEntry): void {
    const { world } = this.program;
    if (getStepCausingEvent(event) !== undefined) this.#run?.holders.set(index, world.pmxcfs.made.get('priv/lock/proxroll')?.owner);
    if (event.type === 'package.changed' || event.type === 'node.asked-to-reboot') this.recordChange();
    if (event.type !== 'guest.went-back') return;
    this.recordChange();
    this.seen.rollbacks.push({ atMs, text: `${event.title} is rolled back`, machine: event.title, wasHealthy: event.wasWell });
  }

  #beginRun(id: string, schedule: string): RecordedRun {
    const { world } = this.program;
    this.#replaceLog([], []);
    Object.assign(world.spec, { guests: Object.fromEntries(world.guests.all.map(({ vmid, spec }) => [vmid, spec])) });
    Object.assign(world.spec, { guests: captureWorldSpec(world).guests });
    for (const guest of world.guests.all) {
      guest.meantToRun = guest.up;
      guest.interruptions.length = 0;
      // A run answers for the services that it has found running. Earlier damage is judged by `status` and the messages.
      if (guest.inside !== undefined)
        Object.assign(guest, { spec: { ...guest.spec, inside: { ...guest.spec.inside, services: guest.inside.services } } });
    }
    logSimRejections(world);
    const written = (parse(this.program.config) ?? {}) as RecordedRun['config'];
    const config = flattenSchedule(written, findWrittenSchedule(written, schedule));
    const maintenance = [...world.ha.nodes.values()].flatMap(({ name, requested }) => (requested ? name : []));
    return {
      id,
      schedule,
      config,
      journal: [],
      processes: [],
      requests: [],
      pendingAfterTurn: new Map(),
      holders: new Map(),
      maintenance,
      approvedPlan: this.approvedPlan,
    };
  }

  #continueWaitingRun(id: string): RecordedRun {
    const waiting = this.#waiting.get(id);
    if (waiting === undefined) throw new Error(`an event was journaled for run ${id}, which is not unfinished`);
    this.#waiting.delete(id);
    this.#replaceLog(waiting.facts, waiting.commands);
    logSimRejections(this.program.world);
    return waiting.run;
  }

  /** An unfinished run keeps the log that is replaced. */
  #replaceLog(facts: WaitingRun['facts'], commands: WaitingRun['commands']): void {
    const { log, backups } = this.program.world;
    backups.forgetHistory();
    const earlier = { facts: log.entries.splice(0, Infinity, ...facts), commands: log.commands.splice(0, Infinity, ...commands) };
    if (this.#run !== undefined) this.#waiting.set(this.#run.id, { run: this.#run, ...earlier });
  }

  #buildHistory({ id, config, journal, processes, requests, holders, maintenance, approvedPlan }: RecordedRun, output: string): RunHistory {
    const { world, clock, disk } = this.program;
    const text = disk.files.get(`runs/${id}/journal.jsonl`);
    if (text === undefined) throw new Error(`run ${id} has left no journal`);
    const approvals = approvedPlan === undefined ? [] : [{ journalLength: 0, plan: approvedPlan }];
    return {
      world,
      facts: world.log.entries,
      journal,
      processes,
      holders,
      atStart: { maintenance, noout: [] },
      finished: journal.some(({ event }) => event.type === 'run.finished'),
      endMs: clock.now(),
      stuck: false,
      requests,
      handovers: [],
      admission: { isTimer: processes[0]?.isStartedByTimer === true, isConfirmed: false, approvals },
      config: configSchema.parse(config),
      printed: `${output}${text}`,
      onDisk: { by: ownNode, text },
    };
  }
}
