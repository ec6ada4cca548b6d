/** The owner, who approves plans and answers paused runs, often days late. They start no patch run, so a lost start shows as a late fix. */
import type { SimGuest } from '../../sim/guests/guest.ts';
import { RandomStream } from '../../sim/runtime/random.ts';
import { readApprovedPlan } from '../../src/engine/approval/approval.ts';
import type { SimulatedProgram } from '../cli/simulated-program.ts';
import { isApprovalOutdated } from './fix-rules.ts';
import { getDayNumber, isFirstSunday, repeatDaily } from './local-time.ts';
import { holdsAt, includesMachine, type Observations, type Occurrence } from './observations.ts';
import type { RunRecorder } from './run-recorder.ts';
import type { SimSystemd } from './systemd.ts';

const answerDelaysInDays = [0, 0, 0, 1, 1, 2, 3, 5];

export class Owner {
  /** What the owner does about a pause before answering it. */
  readonly repairs: ((pause: Occurrence) => Promise<void>)[] = [];
  /** The guests that the owner restores if they are broken, each with the version that they then blame. */
  readonly restorable = new Map<SimGuest, { readonly name: string; readonly version: string }>();
  #hasRoutine = false;
  #absences = 0;
  #reasonsNotToApprove = 0;
  /** The day from which the owner means to approve a plan. */
  #approvalDay = Infinity;
  #readCount = 0;
  readonly #resumedRuns = new Set<string>();

  constructor(
    private readonly program: SimulatedProgram,
    private readonly systemd: SimSystemd,
    private readonly recorder: RunRecorder,
    private readonly seen: Observations,
    private readonly seed: number,
    private readonly note: (text: string) => void,
  ) {}

  /** Without this, the owner only makes the repairs that end the events. */
  beginRoutine(): void {
    this.#hasRoutine = true;
    repeatDaily(this.program.clock, '09:00', (day) => void this.#beginDay(day));
  }

  goAway(): () => void {
    this.#absences++;
    return () => void this.#absences--;
  }

  stopApproving(): () => void {
    this.#reasonsNotToApprove++;
    return () => void this.#reasonsNotToApprove--;
  }

  /** Only damage to a node, or a risk to data, needs a person. For any other pause, a retry or a skip would have done. A second pause is cancelled. */
  async answerPause(): Promise<void> {
    const pause = this.recorder.findPauseForPerson();
    if (pause === undefined || !this.#hasRoutine) return;
    for (const repair of this.repairs) await repair(pause);
    const isNeeded = this.seen.conditions.some((condition) => condition.needsPerson === true && holdsAt(condition, pause.atMs));
    this.seen.actions.push({ atMs: pause.atMs, text: `answers the pause ${pause.text}`, isNeeded });
    if (this.#resumedRuns.has(pause.run)) this.recorder.recordCancelRequest(pause.run);
    await this.#type(...(this.#resumedRuns.has(pause.run) ? ['cancel'] : ['resume', '--now']));
    this.#resumedRuns.add(pause.run);
  }

  async #beginDay(day: number): Promise<void> {
    const { clock, config } = this.program;
    if (config.includes('approved-plans') && isFirstSunday(day + 4)) this.#approvalDay = this.#drawAnswerDay(day);
    const isUnusable = this.seen.conditions.some(
      (one) => holdsAt(one, clock.now()) && one.preventsMessages === true && one.kind === 'obstacle',
    );
    if (this.#absences > 0 || isUnusable) return;
    const pause = this.recorder.findPauseForPerson();
    if (pause !== undefined && day >= this.#drawAnswerDay(getDayNumber(pause.atMs))) await this.answerPause();
    await this.#restoreBrokenGuests();
    this.#readMessages(day);
    if (day >= this.#approvalDay && this.#reasonsNotToApprove === 0) await this.#approve();
  }

  /** Naming the culprit frees the security fixes that went back with it. */
  async #restoreBrokenGuests(): Promise<void> {
    const { world, clock } = this.program;
    for (const [guest, { name, version }] of this.restorable) {
      const isBroken = (): boolean => (guest.inside?.failedUnits.length ?? 0) > 0;
      if (!isBroken() || !world.node(guest.node).alive || this.recorder.findPauseForPerson() !== undefined) continue;
      this.restorable.delete(guest);
      this.seen.actions.push({ atMs: clock.now(), text: `restores ${guest.title}`, isNeeded: true });
      const { exit } = await this.#type('rollback', `${guest.vmid}`, '--yes');
      if (exit === 0 && !isBroken()) await this.#type('reject', name, version, '--machine', `${guest.vmid}`);
      else this.seen.errors.push({ atMs: clock.now(), text: `proxroll rollback has not repaired ${guest.title} (exit code ${exit})` });
    }
  }

  /** If a warning asks for it, the owner renews an approval that their own changes have outdated. */
  #readMessages(day: number): void {
    const { messages, approvalsMs } = this.seen;
    const approvedAtMs = approvalsMs.at(-1) ?? Infinity;
    const isAsked = messages
      .slice(this.#readCount)
      .some(
        ({ atMs, severity, text }) =>
          severity !== 'info' && text.includes('proxroll approve') && isApprovalOutdated(this.seen, approvedAtMs, atMs),
      );
    this.#readCount = messages.length;
    if (isAsked) this.#approvalDay = Math.min(this.#approvalDay, this.#drawAnswerDay(day));
  }

  /** Without a plan, the owner tries again on the next day. That is needless unless every node has an obstacle. */
  async #approve(): Promise<void> {
    const { world, clock, disk } = this.program;
    const atMs = clock.now();
    const plan = await this.#type('plan', '--schedule', 'monthly');
    const obstacles = this.seen.conditions.filter((condition) => holdsAt(condition, atMs));
    const isNeeded = world.nodes.every(({ name }) => obstacles.some(({ preventsUpdate }) => includesMachine(preventsUpdate, name)));
    // A blocked plan is worth approving only if some node can be patched.
    const digest = (isNeeded ? /--plan (\w{12})/ : /(?:--plan|proxroll approve) (\w{12})/).exec(plan.output)?.[1];
    const result = digest === undefined ? plan : await this.#type('approve', digest);
    if (result.exit !== 0) {
      const reason = /^\s*(?:blocke[rd]|error)\b.*/im.exec(result.output)?.[0].trim() ?? `exit code ${result.exit}`;
      return void this.seen.actions.push({ atMs, text: `gets no plan to approve: ${reason}`, isNeeded });
    }
    this.#approvalDay = Infinity;
    this.seen.approvalsMs.push(atMs);
    this.seen.actions.push({ atMs, text: 'approves the monthly plan', isNeeded: true });
    this.recorder.approvedPlan = (await readApprovedPlan(disk.open(), 'monthly'))?.plan;
  }

  /** Each day has its own stream, so that a replay of some days draws the same delays. */
  #drawAnswerDay(day: number): number {
    return day + new RandomStream(`${this.seed}/answers/${day}`, false).pick(answerDelaysInDays);
  }

  async #type(...argv: readonly string[]): ReturnType<SimSystemd['run']> {
    const result = await this.systemd.run(argv);
    this.note(`proxroll ${argv.join(' ')} exits with ${result.exit}\n${result.output}`);
    return result;
  }
}
