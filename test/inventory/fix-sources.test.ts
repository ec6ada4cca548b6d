/** Checks over several days what an owner learns of a machine whose repositories cannot show its missing fixes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SimNode } from '../../sim/hosts/node.ts';
import type { OsSpec } from '../../sim/world/spec.ts';
import { formatPlainTextBody } from '../../src/model/notifications/message.ts';
import { container, installUnattended } from '../engine/schedules/unattended-site.ts';

async function install(inside: OsSpec = {}, entry = 'true') {
  const settings = `guests.patch: { type:ct: ${entry} }\nschedules: { nightly: { schedule: [daily 03:00], targets: [type:ct] } }`;
  const site = await installUnattended({ nodes: { pve1: {} }, guests: { 110: { ...container('wiki', 'pve1'), inside } } }, '', settings);
  const system = site.world.guest(110).inside;
  assert.ok(system);
  return {
    ...site,
    system,
    readDetails: async (name = 'wiki') => (await site.type(`updates ${name}`)).output.replaceAll(/\s+/g, ' '),
    listWarnings: () => site.messages.filter(({ severity }) => severity !== 'info'),
  };
}

function setSecuritySuite({ repositories }: SimNode, suite: string): void {
  for (const [index, one] of repositories.entries()) if (one.suite.endsWith('-security')) repositories[index] = { ...one, suite };
}

test('a guest with the security suite of another release is unknown and reported, until that is repaired', async () => {
  const site = await install();
  setSecuritySuite(site.system, 'bookworm-security');
  site.publishFix();
  await site.until(18);
  const command = "echo 'deb http://deb.debian.org/debian-security trixie-security main' > /etc/apt/sources.list.d/00-security.list";
  assert.match(await site.readDetails(), /unknown .* why unknown it has no security repository for trixie /);
  assert.deepEqual(
    site.listWarnings().map((message) => [message.outcome, formatPlainTextBody(message).includes(command)]),
    [['wiki cannot be checked for security fixes', true]],
  );
  setSecuritySuite(site.system, 'trixie-security');
  await site.until(20);
  assert.deepEqual(site.listUnfixed(), []);
  assert.match(await site.readDetails(), /^ct 110 \(wiki\): up to date/);
});

test('a node without its security suite is unknown too', async () => {
  const site = await install();
  setSecuritySuite(site.world.node('pve1'), 'trixie-backports');
  await site.until(10);
  assert.match(await site.readDetails('pve1'), /^pve1: unknown .* it has no security repository for trixie .* run on pve1: echo /);
});

function freeze({ apt, repositories }: SimNode, pattern: RegExp): void {
  for (const { uri } of repositories) if (pattern.test(uri)) apt.publishedAtMs.set(uri, Date.parse('2025-04-07'));
}

test('a node with a frozen Proxmox mirror is unknown, and still gets the fixes of Debian', async () => {
  const site = await installUnattended({ nodes: { pve1: {} }, guests: {} }, '', 'schedules: { nightly: { schedule: [daily 03:00] } }');
  const node = site.world.node('pve1');
  freeze(node, /proxmox/);
  site.repositories.publishSecurityFix('bash', [node]);
  await site.until(11);
  assert.equal(site.repositories.findOldestMissingFix(node), undefined);
  const details = (await site.type('updates pve1')).output.replaceAll(/\s+/g, ' ');
  assert.match(details, /^pve1: unknown .* Proxmox VE repository has published nothing since 2025-04-07 .* synchronize/);
});

test('dismissing the source of microcode does not silence a mirror that freezes later', async () => {
  const site = await install();
  const node = site.world.node('pve1');
  node.apt.installed.set('amd64-microcode', '3.20250311.1');
  await site.until(14);
  assert.match(await site.readDetails('pve1'), /add non-free-firmware to the components of Debian's trixie and trixie-security/);
  assert.match((await site.type('dismiss pve1 --reason later')).output, /no reminder/);
  freeze(node, /proxmox/);
  await site.until(17);
  assert.match((await site.type('status')).output, /1 machine needs attention[^]*published\s+nothing/);
  // The email comes a week after the last one about this machine.
  await site.until(21);
  assert.match(site.listWarnings().map(formatPlainTextBody).join(), /published\s+nothing/);
});

for (const [system, source, name] of [
  ['alpine', 'https://dl-cdn.alpinelinux.org/alpine/v3.23/main', 'main'],
  ['fedora', 'updates', 'updates'],
] as const)
  test(`a guest with ${system} is unknown while its mirror is frozen`, async () => {
    const site = await install({ system });
    site.system.apt.publishedAtMs.set(source, Date.parse('2025-11-01'));
    await site.until(10);
    assert.match(await site.readDetails(), new RegExp(`: unknown .* its ${name} repository has published nothing since 2025-11-01`));
    site.system.apt.publishedAtMs.clear();
    await site.until(11);
    assert.match(await site.readDetails(), /: up to date/);
  });

test('planted bug: the invariant notices an inventory that forgets the missing source', async () => {
  const site = await install();
  const { disk } = site.program;
  const open = disk.open.bind(disk);
  disk.open = (...args) => {
    const store = open(...args);
    const write = store.write.bind(store);
    store.write = (path, text, ...rest) => write(path, text.replaceAll('"missingFixSource"', '"forgotten"'), ...rest);
    return store;
  };
  setSecuritySuite(site.system, 'bookworm-security');
  site.publishFix();
  await assert.rejects(site.until(12), /day 11: wiki is called up to date, but cannot see a fix/);
});

const alpine = (version: string, ...repositories: readonly string[]) => ({
  '/etc/os-release': `ID=alpine\nVERSION_ID=${version}.2\nPRETTY_NAME="Alpine Linux v${version}"\n`,
  '/etc/apk/repositories': repositories.map((path) => `https://mirror.example.org/alpine/${path}\n`).join(''),
});
const docker = { docker: '28.3.3-r3' };

for (const [title, inside, expected] of [
  [
    'ends with the next release',
    { files: alpine('3.22', 'v3.22/main', 'v3.22/community'), installed: docker },
    /out of support .* community/,
  ],
  [
    'does not count without a package from it',
    { files: alpine('3.22', 'v3.22/main', 'v3.22/community') },
    /up to date .* until 2027-05-01/,
  ],
  ['is current on the newest release', { files: alpine('3.23', 'v3.23/main', 'v3.23/community'), installed: docker }, /: up to date/],
  ['does not replace main', { files: alpine('3.23', 'v3.22/main', 'v3.23/community') }, /: unknown .* no main repository for v3\.23/],
] as const)
  test(`Alpine's community repository ${title}`, async () => {
    const site = await install({ system: 'alpine', ...inside });
    await site.until(10);
    assert.match(await site.readDetails(), expected);
  });

const centos = { '/etc/os-release': 'ID="centos"\nID_LIKE="rhel fedora"\nVERSION_ID="9"\nPRETTY_NAME="CentOS Stream 9"\n' };
const update = (name: string, origin: string) => ({ name, from: '0:1-1', to: '0:2-1', origin });

test("upgrade: security does not pass over a base system without advisories in silence, despite EPEL's", async () => {
  const pending = [update('openssh-server', 'baseos'), update('htop', 'epel')];
  const site = await install({ system: 'fedora', files: centos, pending }, '{ upgrade: security }');
  await site.until(11);
  assert.match(site.listWarnings().map(formatPlainTextBody).join(), /its\s+repositories\s+do\s+not\s+identify\s+security\s+updates/);
  assert.match(await site.readDetails(), /until 2027-05-31/);
});

test('with dnf, an update that no advisory describes is unclassified', async () => {
  const pending = [update('curl', 'updates/security'), update('vim', 'updates'), update('docker-ce', 'docker-ce-stable')];
  const site = await install({ system: 'fedora', pending });
  await site.until(10);
  assert.match((await site.type('updates')).output, /wiki.* 3 +1 \+1\?/);
});

const debian10 = { '/etc/os-release': 'ID=debian\nVERSION_ID="10"\nVERSION_CODENAME=buster\nPRETTY_NAME="Debian 10"\n' };

for (const [title, pattern] of [
  ['its security repository', /security/],
  ['all its repositories', /./],
] as const)
  test(`an ended release that has lost ${title} is one problem`, async () => {
    const site = await install({ files: debian10 });
    for (const { uri } of site.system.repositories) if (pattern.test(uri)) site.system.apt.brokenRepositories.set(uri, '404  Not Found');
    await site.until(19);
    assert.deepEqual(
      site.listWarnings().map(({ outcome }) => outcome),
      ['wiki runs a release without support'],
    );
  });
