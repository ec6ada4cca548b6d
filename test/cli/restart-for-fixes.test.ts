/** What the setting `restart_for_fixes` does with security fixes that are installed but not in use. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toSimPendingPackage } from '../../sim/packages/apt-state.ts';
import type { GuestSpec, PackageSpec } from '../../sim/world/spec.ts';
import { getTrackedFixesPath } from '../../src/engine/cves/unused-fixes.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import { SimulatedProgram } from './simulated-program.ts';

const origin = 'Debian-Security:13/stable-security';
const library: PackageSpec = { name: 'libssl3t64', from: '3.5.1-1', to: '3.5.1-2', origin };
const tool: PackageSpec = { name: 'curl', from: '8.14.1-1', to: '8.14.1-2', origin };
const plain: PackageSpec = { name: 'tzdata', from: '1', to: '2', origin: 'Debian:13.2/stable' };

/** Container 120 is enrolled, and container 121 is not. Both get the same updates. */
async function createProgram(
  settings: string,
  onNode: readonly PackageSpec[],
  inGuests: readonly PackageSpec[] = [],
  more: Partial<GuestSpec> = {},
) {
  const container = { kind: 'lxc', on: 'pve2', inside: { pending: inGuests }, ...more } as const;
  const program = await SimulatedProgram.make({
    world: {
      name: 'prod',
      nodes: { pve1: {}, pve2: { pending: onNode }, pve3: {} },
      guests: { 120: { ...container, name: 'web' }, 121: { ...container, name: 'db' } },
    },
    ownNode: 'pve1',
    config: `${settings}\nguests: { patch: { 120: web } }\nreceivers: { admin: { kind: mail, to: [root] } }\n`,
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  const messages: NotificationMessage[] = [];
  program.onTold = (_receiver, message) => messages.push(message);
  const show = async (command: string) => {
    const { out, err } = await program.calls(command.split(' '));
    await program.ends();
    return `${out} ${err}`.replaceAll(/\s+/g, ' ');
  };
  const listEvents = () => program.world.log.entries.map(({ event }) => event);
  return {
    program,
    show,
    listReboots: () => listEvents().flatMap((event) => (event.type === 'node.asked-to-reboot' ? [event.node] : [])),
    listStops: () => listEvents().flatMap((event) => (event.type === 'guest.stopped' ? [event.vmid] : [])),
    listWarnings: () => messages.flatMap(({ severity, outcome }) => (severity === 'info' ? [] : [outcome])),
  };
}

test('by default, a fix on a node is reported once and raises no alert, but stays visible', async () => {
  const { program, show, listReboots, listWarnings } = await createProgram('', [library]);
  await program.runs();
  assert.equal(listWarnings().length, 1);
  await program.runs();
  assert.match(await show('plan'), /pve2 .*the security fix for libssl3t64 is not in use/);
  const { apt } = program.world.node('pve2');
  apt.unseen.push(toSimPendingPackage(plain, apt.installed));
  await program.runs();
  assert.match(await show('status --verbose'), /pve2 done, 1 package/);
  assert.equal(listWarnings().length, 1);
  assert.deepEqual(listReboots(), []);
  assert.match(await show('updates --refresh pve2'), /proxroll run --reboot-only --node pve2/);
  const metrics = await show('metrics');
  assert.match(metrics, /proxroll_node_reboot_due\{[^}]*"pve2"[^}]*"system"[^}]*\} 1/);
  assert.match(metrics, /proxroll_reboot_unplanned\{[^}]*"pve2"[^}]*\} 0/);
  assert.doesNotMatch(metrics, /proxroll_node_reboot_due_since_timestamp_seconds\{/);
});

test('none restarts no guest, until the printed command is run', async () => {
  const { program, show, listStops, listWarnings } = await createProgram('restart_for_fixes: none', [], [library]);
  assert.doesNotMatch(await show('plan'), /may restart/);
  await program.runs();
  assert.match(await show('status --verbose'), /but restart_for_fixes is set to none; next: proxroll run --reboot-only --stage guests/);
  await program.runs();
  assert.equal(listWarnings().length, 1);
  assert.deepEqual(listStops(), []);
  assert.match(await show('updates --refresh 120'), /on pve2: pct reboot 120/);
  assert.match(await show('metrics'), /proxroll_reboot_unplanned\{[^}]*"ct 120[^}]*\} 0/);
  await show('run --reboot-only --stage guests --yes');
  assert.deepEqual(listStops(), [120]);
});

test('none still restarts a guest for a core package', async () => {
  const libc = { name: 'libc6', from: '2.41-12', to: '2.41-13', origin };
  const { program, listStops } = await createProgram('restart_for_fixes: none', [], [libc]);
  await program.runs();
  assert.deepEqual(listStops(), [120]);
});

test('all announces the reboot for a fix that only its changelog names, and performs it once', async () => {
  const fix = { ...library, origin: 'Debian:13.2/stable', changelog: ['CVE-2026-1111'] };
  const { program, show, listReboots, listWarnings } = await createProgram('restart_for_fixes: all', [fix]);
  assert.match(await show('plan'), /reboot: if old code of libssl3t64 is still in use after the upgrade/);
  await show('run --yes');
  await program.runs();
  assert.deepEqual(listReboots(), ['pve2']);
  assert.deepEqual(listWarnings(), []);
});

test('all disturbs no guest for a fix that is in use after the upgrade', async () => {
  const { program, show, listReboots, listStops } = await createProgram('restart_for_fixes: all', [tool]);
  await program.runs();
  assert.match(await show('status --verbose'), /pve2 done, 1 package, not rebooted/);
  assert.deepEqual([listReboots(), listStops()], [[], []]);
});

test('all yields to reboot: never, and reboots the node once that is lifted', async () => {
  const { program, listReboots } = await createProgram('restart_for_fixes: all\nreboot: never', [library]);
  await program.runs();
  assert.deepEqual(listReboots(), []);
  program.config = 'restart_for_fixes: all\n';
  await program.runs();
  assert.deepEqual(listReboots(), ['pve2']);
});

test('a planned restart for a fix is dropped if none is set during a pause', async () => {
  const { program, show, listStops } = await createProgram('restart_for_fixes: none', [], [library]);
  await program.runs();
  for (const { apt } of program.world.nodes) apt.unseen.push(toSimPendingPackage(plain, apt.installed));
  program.config = 'after_first_node: wait\nguests: { patch: { 120: web } }\n';
  assert.match(await show('plan'), /restart \(the security fix for libssl3t64 is not in use\)/);
  await program.runs();
  assert.match(await show('status'), /paused/);
  program.config = `${program.config}restart_for_fixes: none\n`;
  await show('resume');
  assert.match(await show('status --verbose'), /3 nodes.* patched/);
  assert.deepEqual(listStops(), []);
});

test('a container under HA restarts once for its fix, and is under HA afterwards', async () => {
  const { program, show, listStops, listWarnings } = await createProgram('', [], [library], { ha: {} });
  await program.runs();
  await program.runs();
  assert.deepEqual([listStops(), listWarnings(), program.world.ha.services.find('ct:120')?.requested], [[120], [], 'started']);
  assert.match(await show('updates --refresh --json'), /"needRestart": ?0/);
});

test('the plan and the summary count the guests that leave for a reboot that only a fix needs', async () => {
  const { show, listReboots } = await createProgram('restart_for_fixes: all', [library], [], { ha: { state: 'started' } });
  assert.match(await show('plan'), /moves 2 guests, .* moved with a short restart: ct 120 \(web\), ct 121 \(db\)/);
  await show('run --yes');
  assert.deepEqual(listReboots(), ['pve2']);
  assert.match(await show('status --verbose'), /2 of 2 guests moved/);
});

test('a damaged record of fixes keeps a restart due, until the guest has restarted', async () => {
  const { program, show, listStops } = await createProgram('restart_for_fixes: none', [], [library]);
  await program.runs();
  for (const damage of ['[{"name":"libssl', '{}']) {
    program.disk.files.set(getTrackedFixesPath('ct 120 (web)'), damage);
    assert.match(await show('updates --refresh 120'), /the security fix for libssl3t64 is not in use/, damage);
  }
  await show('run --reboot-only --stage guests --yes');
  assert.deepEqual(listStops(), [120]);
  program.disk.files.set(getTrackedFixesPath('ct 120 (web)'), '');
  assert.match(await show('updates --refresh 120'), /up to date/);
});
