/** Installs proxroll on a reference site, turns its timer on, and lets the site's calendar pass. */
import { setJournalCacheSize } from '../../src/engine/journal/journal.ts';
import { MailError } from '../../src/ports/mail.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { startBackupJob } from './backup-job.ts';
import { watchBlindMachines } from './blind-machines.ts';
import { formatEvent, getEventKind, type CalendarEvent } from './calendar.ts';
import { Life } from './life.ts';
import { LiteralOwner } from './literal-owner.ts';
import { dayMs, formatLocalTime, hourMs, repeatDaily, toInstantMs, withSiteTimeZone } from './local-time.ts';
import { Observations } from './observations.ts';
import { Owner } from './owner.ts';
import { toReceivedMessage } from './received-message.ts';
import { RunRecorder } from './run-recorder.ts';
import { readSiteSchedules } from './schedules.ts';
import { receiverOrigin, type YearSite } from './sites.ts';
import { readStatus } from './status-reading.ts';
import { ownNode, SimSystemd } from './systemd.ts';
import { recordUnfixedDays } from './unfixed-days.ts';
import { WorldSampler } from './world-sampler.ts';
import { KeptSnapshotJudge } from './kept-snapshots.ts';

export interface YearOptions {
  readonly site: YearSite;
  /** It shifts the releases, and draws the owner's late answers. */
  readonly seed: number;
  readonly events: readonly CalendarEvent[];
  /** proxroll is installed on this day. Earlier events that still last begin on it. */
  readonly firstDay: number;
  readonly days: number;
  /** True if the owner knows nothing, and types what the messages say. */
  readonly isOwnerLiteral?: boolean | undefined;
  /** Receives each event, message and output as it happens. */
  readonly writeDiary?: ((entry: string) => void) | undefined;
}

const internalErrorExit = 1;
/** Proxmox VE also rotates its task index. */
const keptTasks = 1500;

export async function simulateDays(options: YearOptions): Promise<Observations> {
  const { site, firstDay, days } = options;
  const seen = new Observations(readSiteSchedules(site.config));
  const sendMail = (): Promise<void> =>
    canDeliver(seen) ? Promise.resolve() : Promise.reject(new MailError('unreachable', 'connection refused'));
  const program = await SimulatedProgram.make({
    world: { ...site.world },
    ownNode,
    config: site.config,
    services: { [receiverOrigin]: () => ({ status: canDeliver(seen) ? 200 : 503, headers: {}, body: '{}' }) },
    mail: { send: sendMail, probe: sendMail },
  });
  const passUntil = (day: number): Promise<void> => program.clock.pass(toInstantMs(day, '13:00') - program.clock.now());
  setJournalCacheSize(80);
  await withSiteTimeZone(async () => {
    // The owner has made backups for some weeks before proxroll is installed.
    await passUntil(firstDay - 25);
    startBackupJob(program.world, site.backupJob, seen);
    await passUntil(firstDay);
    startSite(options, program, seen);
    await passUntil(firstDay + days);
    seen.endMs = program.clock.now();
  }).finally(() => setJournalCacheSize(1));
  return seen;
}

function canDeliver({ conditions }: Observations): boolean {
  return !conditions.some(({ preventsMessages, untilMs }) => preventsMessages === true && untilMs === Infinity);
}

function startSite(options: YearOptions, program: SimulatedProgram, seen: Observations): void {
  const { site, seed, events, firstDay, isOwnerLiteral = false, writeDiary } = options;
  const { world, clock } = program;
  const note = (text: string): void => writeDiary?.(`${formatLocalTime(clock.now())}  ${text.trimEnd().replaceAll(/\n+/g, '\n    ')}\n`);
  const recordError = (text: string): void => {
    note(text);
    seen.errors.push({ atMs: clock.now(), text });
  };
  const attempt = (title: string, action: () => void): void => {
    try {
      note(title);
      action();
    } catch (error) {
      recordError(`${title.split('\n', 1).join('')}: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`);
    }
  };
  const systemd = new SimSystemd(program);
  const recorder = new RunRecorder(program, seen);
  const owner = new Owner(program, systemd, recorder, seen, seed, note);
  const literalOwner = isOwnerLiteral ? new LiteralOwner(program, systemd, recorder, owner, seen, seed, note) : undefined;
  if (!isOwnerLiteral) owner.beginRoutine();
  const life = new Life(site, program, owner, seen, note);
  const sampler = new WorldSampler(life, seen);
  const keptSnapshots = new KeptSnapshotJudge(life, seen);
  program.caller = 'root';
  program.onTold = (_receiver, notification) => {
    sampler.sampleDamage();
    if (!canDeliver(seen)) return;
    const message = toReceivedMessage(notification, world);
    seen.messages.push(message);
    literalOwner?.receive(message);
    keptSnapshots.judgeMessage(message.text);
    note(`message (${message.kind}, ${message.severity}): ${message.mail}`);
  };
  world.log.listen(({ isPrinted, subject, text }) => {
    if (isPrinted) note(`world: ${subject} ${text}`);
  });
  life.recipes.onUpdate = () => recorder.recordChange();
  systemd.onServiceStart = (start) => recorder.recordServiceStart(start);
  systemd.onServiceEnd = (result) => {
    attempt(`the service exits with ${result.exit}\n${result.output}`, () => recorder.recordServiceEnd(result));
    sampler.sampleDamage();
    keptSnapshots.noteNewSnapshots();
    // A run makes the new copy before it deletes the old one, and the reboot of its own node can lie in between.
    if (result.exit === 'killed') return;
    sampler.sampleCopies();
    sampler.sampleFixes();
  };
  systemd.onProcessEnd = (argv, { exit, output }) => {
    if (exit === internalErrorExit) recordError(`proxroll ${argv.join(' ')} has crashed: ${output.slice(-400)}`);
    if (argv[0] === 'cancel') attempt('the run is cancelled', () => recorder.checkEndedRun(output));
  };
  const observeNoon = async (): Promise<void> => {
    sampler.sampleDamage();
    sampler.sampleFixes();
    keptSnapshots.judgeDay();
    const status = await readStatus(systemd, world);
    seen.statuses.push(status);
    note(`proxroll status exits with ${status.exit}\n${status.text}`);
  };
  recordUnfixedDays(world, systemd, sampler.fixes, seen);
  watchBlindMachines(world, systemd, sampler.fixes, (text) => seen.brokenInvariants.push({ atMs: clock.now(), text }));
  repeatDaily(clock, '12:00', () => void observeNoon());
  repeatDaily(clock, '01:00', () => {
    sampler.sampleSettings();
    program.metricsTexts.length = 0;
    program.status.length = 0;
    world.tasks.all.splice(0, world.tasks.all.length - keptTasks);
  });
  for (const event of events) if (event.until >= firstDay) scheduleEvent(event, firstDay, life, attempt);
  life.repositories.startReleases(seed * 37);
  systemd.enableTimers();
}

function scheduleEvent(event: CalendarEvent, firstDay: number, life: Life, attempt: (title: string, action: () => void) => void): void {
  const { world, repositories } = life;
  const { name, subject, day, until, nodeNight } = event;
  const kind = getEventKind(name);
  const runAt = (atMs: number, title: string, action: () => void): void =>
    void world.timers.after(atMs - world.timers.now(), () => {
      const guest = world.guests.find(Number(subject));
      // Nobody can touch a guest while its node is down.
      if (guest !== undefined && world.node(guest.node).power !== 'up') runAt(world.timers.now() + dayMs, title, action);
      else attempt(`${title} ${formatEvent(event)}`, action);
    });
  // The events of guests follow those of nodes, which have then had time to boot.
  const getEveningMs = (on: number): number => toInstantMs(Math.max(on, firstDay), '19:00') + (/^\d/.test(subject) ? hourMs : 0);
  if (nodeNight !== undefined && kind.needsReboot === true)
    runAt(getEveningMs(nodeNight - 5), 'a kernel is released before', () => repositories.publishKernel());
  runAt(getEveningMs(day), 'event', () => {
    const end = kind.begin(life, subject);
    if (end) runAt(getEveningMs(until), 'end of', end);
  });
}
