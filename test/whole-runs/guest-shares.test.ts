/** Whole runs with a file server in a guest, and a client that mounts its share by itself. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../engine/harness.ts';

const libc = 'pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }]';
const fstab = (options: string): string => `files: { /etc/fstab: "//10.98.0.112/films /mnt/films cifs ${options} 0 0\\n" }`;
const writer = (timing: string): string =>
  `services: [smbd.service, nginx.service], work: [{ writer: alice, of: /srv/report.odt, ${timing} }]`;

async function run(yaml: string): Promise<string> {
  return (await runInlineScenario(`intent: The clients of a file server must come to no harm\n${yaml}`)).log.join('\n');
}

function rebootWithNas(startsAtBoot: boolean, config = '{}', faults = '', nasConfig = '{}'): Promise<string> {
  return run(`
world: lone-node
guests:
  111: { kind: lxc, name: media, on: pve1, storage: local, on-boot: ${startsAtBoot}, config: ${config}, inside: { pending: [], ${fstab('nofail')} } }
  112: { kind: lxc, name: nas, on: pve1, storage: local, on-boot: ${startsAtBoot}, config: ${nasConfig}, inside: { answers-after: 90s, services: [smbd.service] } }
config: { guests: { policy: { all: shutdown }, patch: { 111: { name: media } } } }
do: [${faults}]
expect: { run: finished, nodes: { pve1: { reboots: 1 } }, guests: { each: { running: true, interruptions: 1 } } }
`);
}

test('a client stops before a server that is not patched, and starts once that answers', async () => {
  const log = await rebootWithNas(false);
  assert.match(log, /ct 111 \(media\).* stopped[^]*ct 112 \(nas\).* shutting down/);
  assert.doesNotMatch(log, /no longer mounted/);
});

test('the start order that check advises gives a client its share at the boot', async () => {
  assert.doesNotMatch(await rebootWithNas(true, '{}', '', '{ startup: "order=1,up=120" }'), /no longer mounted|started without/);
});

test('a client that starts before its server keeps "Start at boot", and gets its share afterwards', async () => {
  const log = await rebootWithNas(true);
  assert.match(log, /it started without \/mnt\/films/);
  assert.doesNotMatch(log, /no longer mounted|Start at boot/);
});

test('a nofail share that cannot be mounted afterwards is reported', async () => {
  const fault = '{ when: pve/pve1/reboot done, call: lies, times: 1000, command: mount /mnt/films, says: "" }';
  assert.match(await rebootWithNas(true, '{ startup: order=1 }', fault), /ct 111 \(media\): \/mnt\/films is no longer mounted/);
});

const openFile = {
  service_path: '/srv',
  filename: 'film.mkv',
  opens: { 1: { server_id: { pid: '7' }, access_mask: { WRITE_DATA: true } } },
};

const endlessSmbWriter = `call: lies, times: 1000, command: smbstatus, says: '${JSON.stringify({ sessions: {}, open_files: { openFile } })}'`;
const nfsClient = '{ when: run began, call: lies, times: 1000, command: state established, says: "0 0 192.0.2.5:2049 192.0.2.7:890" }';

const nasWith = (inside: string): string => `112: { kind: lxc, name: nas, on: pve1, storage: local, inside: { ${inside} } }`;

function runWithNas(due: string, guests: string, policy: string, faults: string, expected: string): Promise<string> {
  return run(`
world: lone-node
trigger: timer
due: [${due}]
guests: { ${guests} }
config: { deadlines: { drain: 20 }, guests: { policy: { all: ${policy} }, patch: { ${guests.includes('111:') ? '111: { name: media }, ' : ''}112: { name: nas } } } }
do: [${faults}]
expect: { run: finished, ${expected} }
`);
}

for (const [action, due, pending, policy] of [
  ['shutdown', 'pve1', 'pending: []', 'shutdown'],
  ['shutdown', 'pve1', 'pending: []', 'leave'],
  ['restart', '', libc, 'shutdown'],
] as const)
  for (const [protocol, service, fault] of [
    ['SMB', 'smbd', `{ when: run began, ${endlessSmbWriter} }`],
    ['NFS', 'nfs-server', nfsClient],
  ] as const)
    test(`the ${action} of a server with the policy ${policy} is ${protocol === 'SMB' ? 'postponed for an SMB writer' : 'not postponed for an NFS mount'}`, async () => {
      const interruptions = protocol === 'SMB' ? 0 : 1;
      const expected = `guests: { 112: { running: true, interruptions: ${interruptions} } }`;
      const log = await runWithNas(due, nasWith(`${pending}, services: [${service}.service]`), policy, fault, expected);
      assert.equal(/somebody is writing to \/srv\/film.mkv.* --accept 112\/clients/.test(log), protocol === 'SMB');
    });

test('a transfer that begins while the other guests stop calls the reboot off', async () => {
  const guests = `111: { kind: lxc, name: media, on: pve1, storage: local, inside: { pending: [], ${fstab('nofail')} } }, ${nasWith('pending: [], services: [smbd.service]')}`;
  const expected =
    'nodes: { pve1: { reboots: 0 } }, guests: { 111: { running: true, interruptions: 1 }, 112: { running: true, interruptions: 0 } }';
  const log = await runWithNas('pve1', guests, 'shutdown', `{ when: pve/pve1/stop-guests started, ${endlessSmbWriter} }`, expected);
  assert.match(log, /T\+00:0\d:.*ct 111 +started[^]*--accept 112\/clients/);
});

test('a writer that goes down with the node does not postpone its reboot', async () => {
  const sessions = { 1: { server_id: { pid: '7' }, remote_machine: '10.98.0.111' } };
  const fault = `{ when: run began, call: lies, times: 1000, command: smbstatus, says: '${JSON.stringify({ sessions, open_files: { openFile } })}' }`;
  const guests = `111: { kind: lxc, name: media, on: pve1, storage: local, inside: { pending: [] } }, ${nasWith('pending: [], services: [smbd.service]')}`;
  await runWithNas(
    'pve1',
    guests,
    'shutdown',
    fault,
    'nodes: { pve1: { reboots: 1 } }, guests: { each: { running: true, interruptions: 1 } }',
  );
});

test('a writer that begins during the upgrade postpones the update command', async () => {
  const log = await run(`
world: lone-node
due: []
guests: { ${nasWith('pending: [{ name: tzdata, from: 2025a-1, to: 2025b-1 }], services: [smbd.service], update-command: { for: 5s }')} }
config: { guests: { patch: { 112: { name: nas, snapshot: true, update: update-nas } } } }
do: [{ when: package tzdata changes in guest 112, ${endlessSmbWriter} }]
expect: { run: finished, guests: { 112: { interruptions: 0 } } }
`);
  assert.match(log, /its update command was not run, because somebody is writing[^]*\(nas\)\/prove: done/);
  assert.doesNotMatch(log, /update-app: started/);
});

function moveByHa(inside: string, faults = ''): Promise<string> {
  return run(`
world: three-nodes
due: [pve2]
guests: { 112: { kind: lxc, name: nas, on: pve2, ha: { state: started }, inside: { pending: [], ${inside} } } }
config: { guests: { patch: { 112: { name: nas } } } }
do: [${faults}]
expect: { run: finished, guests: { 112: { running: true, at-home: true, interruptions: 2 } } }
`);
}

test('HA moves a file server after its writer has finished', async () => {
  assert.doesNotMatch(await moveByHa(writer('for: 3m')), /cut off/);
});

test('HA does not move a file server whose writer outlasts the wait', async () => {
  const log = await run(`
world: three-nodes
trigger: timer
due: [pve2]
guests: { 112: { kind: lxc, name: nas, on: pve2, ha: { state: started }, inside: { pending: [], ${writer('for: 9h')} } } }
config: { deadlines: { drain: 20 }, guests: { patch: { 112: { name: nas } } } }
expect: { run: finished, nodes: { pve2: { reboots: 0 } }, guests: { 112: { running: true, at-home: true, interruptions: 0 } } }
`);
  assert.match(log, /alice at 192.0.2.7 is writing.* --accept 112\/clients/);
});

test('a client is not rolled back because its file server is', async () => {
  const log = await run(`
world: lone-node
due: []
guests:
  110: { kind: lxc, name: wiki, on: pve1, storage: local, inside: { ${libc} } }
  111: { kind: lxc, name: media, on: pve1, storage: local, inside: { ${libc}, update-command: { for: 90s }, ${fstab('_netdev')} } }
  112:
    { kind: lxc, name: nas, on: pve1, storage: local,
      inside: { pending: [], answers-after: 2m, services: [smbd.service], update-command: { for: 30s, exit-code: 1, breaks: [smbd.service] } } }
config:
  guests:
    patch: { 110: { name: wiki }, 111: { name: media, snapshot: true, update: update-media }, 112: { name: nas, snapshot: true, update: update-nas } }
expect: { run: finished, guests: { 111: { interruptions: 1 }, 112: { interruptions: 1 } } }
`);
  assert.doesNotMatch(log, /no longer mounted/);
});

test('a client that restarts without its nofail share keeps its update and its snapshot', async () => {
  const log = await run(`
world: lone-node
due: []
guests:
  111: { kind: lxc, name: media, on: pve1, storage: local, inside: { ${libc}, files: { /etc/fstab: "nas:/films /mnt/films nfs nofail 0 0\\n" } } }
config: { guests: { patch: { 111: { name: media, snapshot: true } } } }
do:
  - { when: guests/ct 111 (media)/restart done, call: lies, times: 1000, command: cat /proc/self/mounts, says: "/dev/sda1 / ext4 rw 0 0\\n" }
expect: { run: finished, guests: { 111: { interruptions: 1, snapshots: 1 } } }
`);
  assert.match(log, /\/mnt\/films is no longer mounted/);
});

for (const options of ['_netdev', 'nofail'])
  test(`a client whose service fails without its share (${options}) is not rolled back`, async () => {
    const log = await run(`
world: lone-node
due: []
guests:
  111: { kind: lxc, name: media, on: pve1, storage: local,
         inside: { ${libc}, services: [nginx.service], update-command: { for: 5s, breaks: [nginx.service] }, ${fstab(options)} } }
  112: { kind: lxc, name: nas, on: pve1, storage: local, inside: { pending: [], services: [smbd.service] } }
config: { guests: { patch: { 111: { name: media, snapshot: true, update: update-media } } } }
do: [{ when: guests/ct 111 (media)/upgrade done, person: kills-guest, guest: 112 }]
expect: { run: finished, guests: { 111: { interruptions: 1, snapshots: 1 }, 112: { running: false, interruptions: 1 } } }
`);
    assert.doesNotMatch(log, /roll-back/);
    assert.match(log, /check that the server of \/mnt\/films answers/);
  });

const killNas = '{ when: guests/ct 111 (media)/snapshot done, person: kills-guest, guest: 112 }';
const dockerVolume = '//nas/films /var/lib/docker/volumes/films/_data cifs rw,addr=10.98.0.112 0 0';
const mountVolume = `{ when: guests/ct 111 (media)/refresh done, call: lies, times: 1000, command: cat /proc/self/mounts, says: "/dev/sda1 / ext4 rw 0 0\\n${dockerVolume}\\n" }`;

function breakClient(inside: string, events: readonly string[], expected: string, nas = 'services: [smbd.service]'): Promise<string> {
  return run(`
world: lone-node
due: []
guests:
  111: { kind: lxc, name: media, on: pve1, storage: local,
         inside: { ${libc}, services: [nginx.service], update-command: { for: 5s, breaks: [nginx.service] }, ${inside} } }
  112: { kind: lxc, name: nas, on: pve1, storage: local, inside: { pending: [], ${nas} } }
config: { guests: { patch: { 111: { name: media, snapshot: true, update: update-media } } } }
do: [${events.join(', ')}]
expect: { run: finished, guests: { ${expected} } }
`);
}

for (const [what, inside, events, restarts] of [
  ['an automount', fstab('x-systemd.automount'), [killNas], 1],
  ['a Docker volume', 'files: {}', [mountVolume, killNas], 1],
  ['a package that fails', `failing: [libc6], ${fstab('_netdev')}`, [killNas], 0],
] as const)
  test(`a client with ${what} is not rolled back while its file server is down`, async () => {
    const expected = `111: { running: true, interruptions: ${restarts}, snapshots: 1 }, 112: { running: false, interruptions: 1 }`;
    assert.match(await breakClient(inside, events, expected), /its file server 10\.98\.0\.112:445 does not answer/);
  });

test('a file server that was already down before the turn does not prevent a rollback', async () => {
  const expected = '111: { running: true, interruptions: 2, snapshots: 1 }';
  const log = await breakClient(fstab('x-systemd.automount'), [], expected, 'services: []');
  assert.match(log, /rolled back to its snapshot and works again/);
});

const shareByName = fstab('x-systemd.automount').replace('10.98.0.112', 'nas');

test('a client is not rolled back during the outage of a file server that only the client can reach', async () => {
  const expected = '111: { running: true, interruptions: 1, snapshots: 1 }, 112: { running: false, interruptions: 1 }';
  assert.match(await breakClient(shareByName, [killNas], expected), /its file server nas:445 does not answer/);
});

for (const [what, inside, nas] of [
  ['still answers', fstab('x-systemd.automount'), 'services: [smbd.service]'],
  ['answers only the client', shareByName, 'services: [smbd.service]'],
  ['is down, but its share is only mounted by hand', fstab('noauto'), 'services: []'],
  ['is the client itself, as localhost', shareByName.replace('nas', 'localhost'), 'services: []'],
] as const)
  test(`a broken client is rolled back if its file server ${what}`, async () => {
    const log = await breakClient(inside, [], '111: { running: true, interruptions: 2, snapshots: 1 }', nas);
    assert.match(log, /was rolled back to its snapshot and works again/);
  });

test('a file server that mounts its own share is rolled back', async () => {
  const log = await run(`
world: lone-node
due: []
guests:
  112: { kind: lxc, name: nas, on: pve1, storage: local,
         inside: { pending: [], services: [smbd.service], update-command: { for: 5s, exit-code: 1, breaks: [smbd.service] }, ${fstab('x-systemd.automount')} } }
config: { guests: { patch: { 112: { name: nas, snapshot: true, update: update-nas } } } }
expect: { run: finished, guests: { 112: { running: true, interruptions: 1, snapshots: 1 } } }
`);
  assert.match(log, /was rolled back to its snapshot and works again/);
});

test('a file server under guests.patch is patched after its writer has finished', async () => {
  await run(`
world: lone-node
due: []
guests: { 112: { kind: lxc, name: nas, on: pve1, storage: local, inside: { ${libc}, ${writer('for: 8m')} } } }
config: { guests: { patch: { 112: { name: nas, snapshot: true } } } }
expect: { run: finished, guests: { 112: { interruptions: 1, snapshots: 0 } } }
`);
});

test('a writer that never finishes delays the update by ten minutes', async () => {
  const log = await run(`
world: lone-node
due: []
guests:
  112: { kind: lxc, name: nas, on: pve1, storage: local, inside: { pending: [{ name: tzdata, from: 2025a-1, to: 2025b-1 }], ${writer('for: 9h')} } }
config: { guests: { patch: { 112: { name: nas, snapshot: true } } } }
expect: { run: finished, guests: { 112: { interruptions: 0, snapshots: 0 } } }
`);
  assert.doesNotMatch(log, /cut off/);
  assert.match(log, /T\+00:1[01]:.*\(nas\)\/upgrade: done/);
});

test('a file server under guests.patch is not rolled back under a writer', async () => {
  const log = await run(`
world: lone-node
due: []
guests:
  112: { kind: lxc, name: nas, on: pve1, storage: local, inside: { pending: [], update-command: { for: 3m, exit-code: 1, breaks: [nginx.service] }, ${writer('after: 2m, for: 1h')} } }
config: { guests: { patch: { 112: { name: nas, snapshot: true, update: update-nas } } } }
expect: { run: finished, guests: { 112: { running: true, interruptions: 0, snapshots: 1 } } }
`);
  assert.match(log, /a rollback would discard that work: alice/);
});

test('a file server under guests.patch stops for its node after its writer has finished', async () => {
  await run(`
world: lone-node
guests: { 112: { kind: lxc, name: nas, on: pve1, storage: local, inside: { pending: [], ${writer('for: 4m')} } } }
config: { guests: { policy: { all: shutdown }, patch: { 112: { name: nas } } } }
expect: { run: finished, nodes: { pve1: { reboots: 1 } } }
`);
});

test('a backup job that falls due during a transfer goes before the reboot', async () => {
  const log = await run(`
world: lone-node
storages: { usb: { type: dir, content: backup } }
backup-jobs: [{ storage: usb, after: 62m }]
guests: { 112: { kind: lxc, name: nas, on: pve1, storage: local, inside: { pending: [], ${writer('for: 61m')} } } }
config: { guests: { policy: { all: shutdown }, patch: { 112: { name: nas } } } }
expect: { run: finished, nodes: { pve1: { reboots: 1 } } }
`);
  assert.match(log, /backup to usb ends[^]*stop-guests: started/);
});

test('a container moves home once the server of its share answers', async () => {
  const log = await run(`
world: three-nodes
due: [pve2]
guests:
  111: { kind: lxc, name: media, on: pve2, inside: { pending: [], ${fstab('_netdev')} } }
  112: { name: nas, on: pve2, storage: local, inside: { answers-after: 2m, services: [smbd.service] } }
config: { guests: { policy: { 112: shutdown }, patch: { 111: { name: media } } } }
expect: { run: finished, guests: { each: { running: true, at-home: true } } }
`);
  assert.doesNotMatch(log, /no longer mounted/);
});
