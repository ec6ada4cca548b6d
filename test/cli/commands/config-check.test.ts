/** Tests how `config check` verifies the machines that the configuration names, both on a node and elsewhere. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfigText } from '../../../src/config/load.ts';
import { runFakeCli } from '../fake-environment.ts';

const configFile = '/etc/proxroll/config.yaml';
const named = `nodes: { pve9: { patch: false } }
guests:
  policy: { 101: migrate, 199: shutdown }
  patch: { 110: dns1, 111: web, 112: db }
  patch: { tag:auto: true, tag:nightli: true }
machines:
  nas: { kind: omv, host: 192.0.2.5 }
  backup: { kind: pbs, vmid: 198, name: pbs }
certificates:
  web:
    names: [web.home.arpa]
    ca: authority
    files: { on: 110, certificate: /etc/web.crt, key: /etc/web.key, reload: nginx }
exporters:
  node: { on: [nass, nas, pve1, 110] }
`;
const cluster = {
  '/etc/pve/.members': JSON.stringify({
    nodename: 'pve1',
    cluster: { name: 'home', version: 3, quorate: 1 },
    nodelist: { pve1: { id: 1, online: 1, ip: '192.0.2.11' }, pve2: { id: 2, online: 0 } },
  }),
  '/etc/pve/.vmlist': JSON.stringify({
    ids: { 101: { node: 'pve1', type: 'qemu' }, 110: { node: 'pve2', type: 'lxc' }, 111: { node: 'pve1', type: 'qemu' } },
  }),
  '/etc/pve/nodes/pve1/qemu-server/101.conf': 'name: web\ntags: nightly;db\n\n[before]\nname: old\n',
  '/etc/pve/nodes/pve2/lxc/110.conf': 'hostname: dns1\n',
  '/etc/pve/nodes/pve1/qemu-server/111.conf': 'name: mail\n',
};

async function checked(text: string, files: Readonly<Record<string, string>>) {
  const all: Readonly<Record<string, string>> = { ...files, [configFile]: text };
  const nothing = { host: 'pve1', receivers: [], logins: {}, problems: [], redact: String };
  const { exit, out } = await runFakeCli(['config', 'check'], {
    environment: {
      readConfig: () => Promise.resolve(parseConfigText(text, configFile)),
      readText: (file) => (all[file] === undefined ? Promise.reject(new Error('ENOENT')) : Promise.resolve(all[file])),
      loadReceivers: () =>
        Promise.resolve({ ...nothing, deliver: () => Promise.reject(new Error('nobody')), probe: () => Promise.resolve(undefined) }),
    },
  });
  return { exit, lines: out.trimEnd().split('\n') };
}

test('reports each unknown name with its line number when run on a node', async () => {
  const { exit, lines } = await checked(named, cluster);
  assert.deepEqual(
    lines.map((line) => line.replace(`${configFile}:`, '')),
    [
      '1:10: nodes.pve9: no node is called pve9: did you mean pve1?',
      '3:27: guests.policy.199: no guest has the VMID 199',
      '4:23: guests.patch.111: guest 111 is called mail, not web; web is 101',
      '4:33: guests.patch.112: no guest has the VMID 112',
      '8:24: machines.backup.vmid: no guest has the VMID 198',
      '12:5: certificates.web.ca: there is no node and no entry under machines named authority: the nodes are pve1, pve2',
      '15:11: exporters.node.on: there is no node and no entry under machines named nass: did you mean nas?',
      '5:12: guests.patch.tag:auto: no guest has the tag auto',
      '5:28: guests.patch.tag:nightli: no guest has the tag nightli: did you mean nightly?',
    ],
  );
  assert.equal(exit, 2);
});

test('warns about a tag that no guest has, without rejecting it', async () => {
  const { exit, lines } = await checked('guests: { patch: { tag:auto: true } }\n', cluster);
  assert.equal(exit, 0);
  assert.deepEqual(lines.slice(-1), [`${configFile}:1:20: guests.patch.tag:auto: no guest has the tag auto`]);
});

test('notes that nodes and guests were not checked when not run on a node', async () => {
  const { exit, lines } = await checked(named, {});
  assert.equal(exit, 0);
  assert.equal(lines[0], 'The configuration is valid:');
  assert.equal(
    lines.at(-1),
    `${configFile} names nodes, guests or tags that could not be checked here; to check that they exist, run this command as root on a node`,
  );
});

test('reports no unknown names when the node has no cluster information', async () => {
  const lone = { ...cluster, '/etc/pve/.members': '{"nodename": "pve1"}' };
  const { exit } = await checked('nodes: { pve2: { patch: false } }\n', { ...lone, '/etc/pve/corosync.conf': 'totem {}' });
  assert.equal(exit, 0);
  assert.equal((await checked('nodes: { pve2: { patch: false } }\n', lone)).exit, 2);
});

test('compares selectors with the guests, and says nothing about pools that it cannot read', async () => {
  const text = 'guests:\n  policy: { mial: block, pool:prd: leave }\n  patch: { tag:db: true, tag:nightly: false }\n';
  const lines = [
    `${configFile}:2:13: guests.policy.mial: no guest is called mial: did you mean mail?`,
    `${configFile}:3:12: vm 101 (web): guests.patch.tag:db and guests.patch.tag:nightly disagree about whether to patch it: decide with guests.patch.101: web or guests.patch.101: false, or remove one of the tags from the guest`,
  ];
  assert.deepEqual(await checked(text, cluster), { exit: 2, lines });
  assert.deepEqual((await checked(text, { ...cluster, '/etc/pve/user.cfg': 'user:root@pam:1:0:::::\npool:prod::101::\n' })).lines, [
    ...lines,
    `${configFile}:2:26: guests.policy.pool:prd: no guest is in the pool prd: did you mean prod?`,
  ]);
});

test('an empty group is only a note if it looks like no typo and its schedule has another target', async () => {
  const exits: unknown[] = [];
  for (const targets of ['dns1, tag:spare', 'dns1, tag:nightli', 'tag:spare']) {
    const text = `guests.patch: { 110: dns1 }\nschedules.daily: { schedule: daily 03:00, targets: [${targets}] }`;
    exits.push((await checked(text, cluster)).exit);
  }
  assert.deepEqual(exits, [0, 2, 2]);
});

test('refuses all as the target of a schedule', async () => {
  const { exit, lines } = await checked('schedules.again: { schedule: daily 03:00, targets: [all] }', cluster);
  assert.match(lines.join('\n'), /schedules\.again\.targets: the target all is ambiguous/);
  assert.equal(exit, 2);
});

test('reports each unusable target of a schedule with its line, and a schedule that misses its own windows', async () => {
  const text = `guests: { patch: { 110: dns1 } }
windows: daily 02:00-05:00
schedules:
  nightly:
    schedule: daily 03:00
    targets:
      - dns1
      - dns2
      - tag:web
      - 111
      - nodes
  monthly:
    schedule: first sun 03:00
    windows: sat 02:00-05:00
`;
  const { exit, lines } = await checked(text, cluster);
  assert.deepEqual(
    lines.map((line) => line.replace(`${configFile}:`, '').replace(/: (correct|to enrol) .*/, '')),
    [
      '13:5: schedules.monthly.schedule: no run can ever start, because no maintenance window is open at first Sun of the month 03:00; change schedule or windows',
      '8:9: schedules.nightly.targets: no node, guest or machine matches dns2: did you mean dns1?',
      '10:9: schedules.nightly.targets: the configuration does not select vm 111 (mail) for patching',
      '11:9: schedules.nightly.targets: no node, guest or machine matches nodes: for that stage, write stages: [nodes]',
      '9:9: schedules.nightly.targets: no guest matches the target tag:web',
    ],
  );
  assert.equal(exit, 2);
});

for (const [update, note] of [
  ['pihole', 'this runs the program pihole; for the shipped recipe, write recipe:pihole'],
  ['docker-compose /opt/a', 'this runs the program docker-compose; for the shipped recipe, write recipe:docker-compose'],
  ['recipe:docker-compose /opt/a/compose.yaml', 'name the folder that holds the Compose file, not the file'],
  ['recipe:docker-compose /opt/a, /opt/b', 'separate the folders with spaces, not commas'],
  ['recipe:docker-compose /opt/a,/opt/b', 'separate the folders with spaces, not commas'],
  ['recipe:docker-compose /opt/a /opt/b', undefined],
  ['recipe: pihole', undefined],
  ['pihole -up', undefined],
  ['docker-compose -f /opt/a/compose.yaml pull', undefined],
])
  test(`accepts "update: ${update}" ${note === undefined ? 'without' : 'with'} a note`, async () => {
    const text = `guests: { patch: { dns1: { update: '${update}' } } }\nmachines: { pi: { kind: linux, host: pi, update: '${update}' } }`;
    const { exit, lines } = await checked(text, cluster);
    const expected = [`${configFile}:1:28: guests.patch.dns1.update: ${note}`, `${configFile}:2:42: machines.pi.update: ${note}`];
    assert.deepEqual([exit, lines.filter((line) => line.startsWith(configFile))], [0, note === undefined ? [] : expected]);
  });
