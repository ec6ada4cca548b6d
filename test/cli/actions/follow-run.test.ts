/** Tests following a run while systemd, the service or the whole node goes away. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FollowRunResult } from '../../../src/cli/interfaces.ts';
import { followRunJournal } from '../../../src/cli/actions/follow-run.ts';
import type { CommandResult, ShellCommand, Shell } from '../../../src/ports/shell.ts';
import { Journal, getJournalPath } from '../../../src/engine/journal/journal.ts';
import { writeResumeMarker } from '../../../src/engine/stored-runs/stored-runs.ts';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { untilPaused, untilReboot, type TimedEvent } from '../../report/run-fixtures.ts';

const run = '20261122-0400-3fa9';
const says = (stdout: string): CommandResult => ({ exitCode: 0, stdout, stderr: '', tookMs: 1 });
const complains = (stderr: string): CommandResult => ({ exitCode: 1, stdout: '', stderr, tookMs: 1 });
const service = (state: string, more = '') => says(`ActiveState=${state}\nExecMainStatus=0\nInvocationID=1\n${more}`);
const closed = complains('Failed to get properties: Connection closed');

/** In this journal pve2 executes the run and is about to reboot. */
const atOwnReboot = untilReboot.map(([seconds, event]): TimedEvent => [
  seconds,
  event.type === 'run.began' ? { ...event, node: 'pve2', bootId: 'b2' } : event,
]);

interface Setting {
  readonly told: readonly TimedEvent[];
  /** systemd gives one of these answers each second, and then keeps repeating the last one. */
  readonly states: readonly CommandResult[];
  /** The reboot is scheduled at this time. */
  readonly orderedAtMs?: number;
  /** These entries are written to the journal at the end of the given second. */
  readonly later?: readonly [second: number, line: string];
}

async function follows({
  told,
  states,
  orderedAtMs = Infinity,
  later,
}: Setting): Promise<{ readonly end: FollowRunResult; readonly atMs: number }> {
  const clock = new VirtualClock();
  const store = new SimDisk(clock).open();
  const answer = ({ argv }: ShellCommand): CommandResult => {
    const isOrdered = clock.elapsed() >= orderedAtMs;
    if (argv.includes('is-system-running')) return says('running\n');
    if (argv.some((word) => word.endsWith('.timer')))
      return says(isOrdered ? 'LoadState=loaded\nActiveState=active\nSubState=waiting\n' : 'LoadState=not-found\nActiveState=inactive\n');
    return states[Math.min(Math.floor(clock.elapsed() / 1000), states.length - 1)] ?? closed;
  };
  const shell: Shell = {
    run: (_host, command) => Promise.resolve(answer(command)),
    runAll: (_host, commands) => Promise.resolve(commands.map(answer)),
    disconnect: () => Promise.resolve(),
  };
  const following = async () => {
    const [[, began], ...rest] = told as readonly [TimedEvent, ...TimedEvent[]];
    assert.ok(began.type === 'run.began');
    const journal = await Journal.begin(store, clock, began);
    for (const [, event] of rest) await journal.record(event);
    await writeResumeMarker(store, run);
    if (later !== undefined) clock.after(later[0] * 1000, () => void store.append(getJournalPath(run), later[1]));
    return followRunJournal({ shell, host: { name: 'pve2', own: true } }, { store, clock }, '0.1.0', () => undefined, [
      new AbortController().signal,
    ]);
  };
  return { end: await clock.drive(following(), 3_600_000), atMs: clock.elapsed() };
}

test('stops following in the half second between the reboot command and the end of all sessions', async () => {
  const { end, atMs } = await follows({ told: atOwnReboot, states: [service('active')], orderedAtMs: 7300 });
  assert.equal(end.kind, 'ended');
  assert.ok(atMs >= 7300 && atMs < 7700, `after ${atMs} ms`);
});

test('does not report an error when systemd shuts down with its node', async () => {
  const { end } = await follows({ told: atOwnReboot, states: [service('active'), service('active'), closed] });
  assert.equal(end.kind, 'ended');
});

test('retries while systemd re-executes, and reports only a persistent error', async () => {
  const { end } = await follows({ told: untilPaused, states: [service('active'), closed, closed, closed, service('inactive')] });
  assert.ok(end.kind === 'ended' && end.state.phase === 'paused');
  await assert.rejects(follows({ told: untilReboot, states: [service('active'), closed] }), /Connection closed/);
});

test('keeps following a service that restarts, and stops when it stays down', async () => {
  const restarts = [service('active'), service('inactive', 'Job=812\n'), service('failed'), service('active'), closed];
  await assert.rejects(follows({ told: untilReboot, states: restarts }), /Connection closed/);
  const { end, atMs } = await follows({ told: untilReboot, states: [service('active'), service('failed')] });
  assert.ok(end.kind === 'ended' && end.state.phase === 'running');
  assert.ok(atMs > 10_000);
});

test('asks the user to follow again once another release writes the journal', async () => {
  const resumed: TimedEvent = [210, { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: '0.9.0' }];
  const told = [...untilReboot, resumed];
  await assert.rejects(
    follows({ told, states: [service('active')], later: [3, '{"v":5,"seq":99,"at":1,"event":{"type":"new"}}\n'] }),
    /proxroll was upgraded to 0\.9\.0 during the run, and the run continues with that version; keep watching the run with: proxroll status --follow/,
  );
});
