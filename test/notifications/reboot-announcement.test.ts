/** Tests that "about to reboot" leaves while the guests still run, because its delivery may depend on one of them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { presetWorlds } from '../../sim/world/presets.ts';
import { sendControlRequest } from '../../src/engine/requests/control-requests.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import type { Mailer } from '../../src/ports/mail.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';

/** Patches a single node whose container 120 is the name server. Each mail takes `deliveryMs`, and arrives only if 120 still runs then. */
async function createSite(settings: string, deliveryMs = 20_000) {
  const announcements: { readonly message: NotificationMessage; hasArrived?: boolean }[] = [];
  const send: Mailer['send'] = async () => {
    const latest = announcements.find(({ hasArrived }) => hasArrived === undefined);
    await new Promise<void>((resolve) => program.world.timers.after(deliveryMs, resolve));
    if (latest !== undefined) latest.hasArrived = program.world.guest(120).up;
  };
  const program: SimulatedProgram = await SimulatedProgram.make({
    world: presetWorlds['lone-node'] ?? { nodes: {} },
    ownNode: 'pve1',
    config: `${settings}\nreceivers: { root: { kind: mail, to: [root], about: [reboot] } }`,
    mail: { send, probe: () => Promise.reject(new Error('no probe is expected')) },
  });
  program.onTold = (_receiver, message) => announcements.push({ message });
  return { program, announcements };
}

const newKernel = '6.14.11-4-pve → 6.17.4-2-pve';
const shutdown = 'guests.policy.all: shutdown';

for (const [when, settings, packages, kernel] of [
  ['they are shut down for the reboot', shutdown, /^\d+ installed/, [newKernel]],
  ['they are shut down before the upgrade', `${shutdown}\ndrain: always`, /^\d+ to be installed first/, []],
  ['they go down with the node', 'guests.policy.all: leave', /^\d+ installed/, [newKernel]],
] as const)
  test(`announces a reboot once, while the guests run, if ${when}`, async () => {
    const { program, announcements } = await createSite(settings);
    assert.equal(await program.runs(), 0);
    assert.deepEqual(
      announcements.map(({ message, hasArrived }) => [message.outcome, hasArrived]),
      [['pve1 is about to reboot', true]],
    );
    const getFacts = (wanted: string) => announcements[0]?.message.facts.flatMap(({ name, value }) => (name === wanted ? [value] : []));
    assert.deepEqual(getFacts('guest'), ['vm 101 (home) will be down during the reboot', 'ct 120 (dns) will be down during the reboot']);
    assert.deepEqual(getFacts('kernel'), kernel);
    assert.match(String(getFacts('packages')), packages);
    assert.match(String(getFacts('root file system')), / free$/);
  });

test('stops the guests within a minute although the receiver hangs', async () => {
  const { program } = await createSite(shutdown, 600_000);
  let wasUpAfterAMinute: boolean | undefined;
  program.onTold = () => program.world.timers.after(60_000, () => (wasUpAfterAMinute = program.world.guest(120).up));
  assert.equal(await program.runs(), 0);
  assert.equal(wasUpAfterAMinute, false);
});

for (const policy of ['shutdown', 'leave'])
  test(`obeys a pause during that wait, and announces the reboot again afterwards, under the policy ${policy}`, async () => {
    const { program, announcements } = await createSite(`guests.policy.all: ${policy}`);
    const stops: number[] = [];
    program.world.log.listen(({ event }) => event.type === 'guest.stopped' && stops.push(event.vmid));
    program.onRunEvent = ({ type }) => {
      if (type === 'reboot.announced' && announcements.length === 0)
        program.world.timers.after(5000, () => void sendControlRequest(program.disk.open(), 'pause'));
    };
    await program.runs();
    assert.deepEqual([stops, announcements.length], [[], 1]);
    await program.calls(['resume']);
    assert.equal(await program.ends(), 0);
    assert.deepEqual(
      announcements.map(({ hasArrived }) => hasArrived),
      [true, true],
    );
  });
