import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MailError } from '../../src/ports/mail.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';

const sundayMs = Date.UTC(2026, 2, 8, 4);

/** Returns the kinds of the messages that Sunday's run sends, after the hourly check has had its chance on Saturday. */
async function passSunday(saturday: 'delivered' | 'undelivered' | 'not sent'): Promise<readonly string[]> {
  let isMailDown = saturday === 'undelivered';
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: { newKernel: '6.14.11-5-pve' } } },
    ownNode: 'pve1',
    config: 'time_zone: UTC\nschedule: sun 04:00',
    mail: {
      send: () => (isMailDown ? Promise.reject(new MailError('unreachable', 'no route')) : Promise.resolve()),
      probe: () => Promise.resolve(),
    },
  });
  program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
  program.nextStartMs = sundayMs;
  await program.clock.pass(sundayMs - 20 * 3_600_000 - program.clock.now());
  if (saturday !== 'not sent') assert.match((await program.calls(['notify', 'plan'])).out, /its plan was sent/);
  await program.clock.pass(sundayMs - program.clock.now());
  const kinds: string[] = [];
  program.onTold = (_receiver, { kind }) => void kinds.push(kind);
  [isMailDown, program.startedByTimer] = [false, true];
  await program.runs();
  return kinds.filter((kind) => kind === 'reboot' || kind === 'finished');
}

test('a reboot that a delivered notice has announced gets no message of its own', async () =>
  assert.deepEqual(await passSunday('delivered'), ['finished']));

for (const saturday of ['undelivered', 'not sent'] as const)
  test(`a reboot gets its own message if the notice was ${saturday}`, async () =>
    assert.deepEqual(await passSunday(saturday), ['reboot', 'finished']));
