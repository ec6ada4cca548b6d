/** An owner makes a deliberate choice, and types the last command of the message that asks about it. Weeks pass with the real timers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { selectTestCases } from '../runner/test-sampling.ts';
import { repeatDaily } from '../year/local-time.ts';
import { securityOrigin } from '../year/repositories.ts';
import { container, withHomeSite, type HomeSite, type HomeSiteOptions } from './home-site.ts';

interface Choice extends HomeSiteOptions {
  readonly command: string;
  readonly make: (site: HomeSite) => unknown;
  /** Publishes further fixes behind the same obstacle. */
  readonly publish: (site: HomeSite) => unknown;
  readonly addCause: (site: HomeSite) => unknown;
  readonly news: RegExp;
  /** What `status` says in the meantime. */
  readonly shown?: RegExp;
}

const dismissed = /Nothing needs attention.*\(dismissed\).*Dismissed by root on .*: on purpose\./;
const library = 'libssl3t64';
const buster = 'PRETTY_NAME="Debian GNU/Linux 10 (buster)"\nVERSION_ID="10"\nVERSION_CODENAME=buster\nID=debian\n';
const appliance = { guests: { 100: container('appliance', { files: { '/etc/os-release': buster } }) } };
const vm: HomeSiteOptions = {
  world: { guests: { 100: { ...container('lab'), kind: 'qemu', config: { agent: '1' } }, 101: container('wiki') } },
  edit: (config) => config.replace('  patch:\n', '$&    type:vm: true\n'),
};
const publishToGuest = ({ repositories, guest }: HomeSite): unknown => repositories.publishSecurityFix(library, [guest]);
const publishToNodes = ({ repositories, world }: HomeSite): unknown => repositories.publishSecurityFix(library, world.nodes);

function archiveRepositories({ guest }: HomeSite): void {
  for (const { uri } of guest.repositories) guest.apt.brokenRepositories.set(uri, '404  Not Found');
}

function holdPackage(name: string, node?: string): (site: HomeSite) => void {
  return ({ repositories, world, guest }) => {
    const system = node === undefined ? guest : world.node(node);
    repositories.publishSecurityFix(name, [system]);
    system.apt.held.push(name);
  };
}

const choices: Readonly<Record<string, Choice>> = {
  'an old appliance with archived repositories': {
    world: appliance,
    command: 'proxroll dismiss 100',
    make: archiveRepositories,
    publish: () => undefined,
    addCause: ({ guest }) => guest.files.set('/etc/os-release', buster.replaceAll('10', '9').replaceAll('buster', 'stretch')),
    news: /Debian.* 9/,
  },
  'patching the nodes by hand': {
    edit: (config) => config.replace(/^ *weekly:.*\n/m, ''),
    command: 'proxroll dismiss pve1',
    make: publishToNodes,
    publish: ({ repositories, world }) => repositories.publishSecurityFix('libexpat1', world.nodes),
    addCause: holdPackage('sudo', 'pve1'),
    news: /sudo is blocked by a package hold/,
  },
  'a version that was taken back': {
    command: 'proxroll dismiss 100',
    make: async (site) => {
      site.repositories.publish([site.guest], { name: 'nginx', to: '9.0-1', origin: securityOrigin, changelog: ['CVE-2026-4242'] });
      await site.passDays(1);
      const { exit, output } = await site.type('proxroll rollback 100 --yes');
      assert.equal(exit, 0, output);
    },
    publish: publishToGuest,
    addCause: holdPackage('sudo'),
    news: /sudo is blocked by a package hold/,
  },
  'a lab VM that runs only on Saturdays': {
    shown: /Not checked: 1 stopped/,
    ...vm,
    command: 'proxroll dismiss 100',
    make: (site) => {
      const { world, program } = site;
      const halt = (): void => void (world.guest(100).up && world.guests.halt(world.guest(100), 'operator'));
      publishToGuest(site);
      halt();
      repeatDaily(program.clock, '22:00', halt);
      repeatDaily(program.clock, '06:00', (day) => void (day % 7 === 2 && world.guests.start(world.guest(100), world.node('pve1'))));
    },
    publish: ({ repositories, guest }) => repositories.publishSecurityFix('libexpat1', [guest]),
    addCause: holdPackage('sudo'),
    news: /sudo is blocked by a package hold/,
  },
  'a cold spare node': {
    world: { nodes: { pve1: {}, pve2: {}, pve3: {} } },
    command: 'proxroll dismiss pve1 pve2 pve3',
    make: (site) => {
      publishToNodes(site);
      site.world.boot.reboot(site.world.node('pve3'), 'poweroff');
    },
    publish: publishToNodes,
    addCause: ({ world }) => {
      world.nodeCameUp('pve3');
      world.node('pve3').apt.held.push(library);
    },
    news: /pve3 lacks security fixes.*blocked by a package hold/s,
  },
  'a VM without its agent': {
    ...vm,
    command: 'proxroll dismiss 100',
    make: ({ world }) => void (world.guest(100).hangs = true),
    publish: publishToGuest,
    addCause: ({ world, guest }) => {
      world.guest(100).hangs = false;
      guest.apt.held.push(library);
    },
    news: /blocked by a package hold/,
  },
  'a held package': {
    command: 'proxroll dismiss 100',
    make: holdPackage(library),
    publish: publishToGuest,
    addCause: holdPackage('sudo'),
    news: /sudo are blocked by a package hold/,
  },
  'a pinned kernel': {
    command: 'proxroll dismiss pve1',
    world: { nodes: { pve1: { pinnedKernel: '6.14.11-4-pve' } } },
    make: ({ repositories }) => repositories.publishKernel(),
    publish: ({ repositories }) => repositories.publishKernel(),
    addCause: holdPackage('sudo', 'pve1'),
    news: /sudo is blocked by a package hold/,
  },
};

for (const [title, { command, make, publish, addCause, news, shown = dismissed, ...options }] of selectTestCases(Object.entries(choices)))
  test(`${title} is silent after the command that its message names, until a new cause appears`, () =>
    withHomeSite(options, async (site) => {
      await site.passDays(1);
      await make(site);
      let reminder: { readonly mail: string; readonly push: string } | undefined;
      for (let day = 0; day < 30 && reminder === undefined; day++)
        reminder = (await site.passDays(1)).find(({ mail }) => mail.includes('proxroll dismiss'));
      const named = reminder?.mail.split('\n').at(-1)?.trim() ?? assert.fail('no message names the command');
      assert.deepEqual([named, reminder?.push.split('\n').at(-1)?.trim()], [command, command], reminder?.mail);
      assert.equal((await site.type(named, '--reason', 'on purpose')).exit, 0);

      for (const days of [16, 16]) {
        await publish(site);
        assert.deepEqual(await site.passDays(days), []);
      }
      const status = await site.type('proxroll status');
      assert.match(status.output.replaceAll(/\s+/g, ' '), shown);
      assert.equal(status.exit, 0);

      await addCause(site);
      assert.match((await site.passDays(8)).map(({ mail }) => mail).join('\n'), news);
    }));
