/** Tests what `config check` says about a valid file that does not do what its author expects. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { container, installUnattended } from '../../engine/schedules/unattended-site.ts';

async function check(config: string): Promise<string> {
  const { exit, output } = await (await installUnattended({}, '', config)).type('config check');
  const lines = output.split('\n').filter((line) => /^\/etc\/proxroll\/config.yaml:\d/.test(line));
  return [exit, ...lines.map((line) => line.replace(/^\S+ /, ''))].join(' | ');
}

const containers = 'guests.patch: { type:ct: true, tag:frozen: never }\n';
const weekly = 'schedules:\n  weekly: { schedule: [sun 04:00] }\n';

for (const [title, config, expected] of [
  [
    'says that reboot reaches no guest',
    `${containers}reboot: never`,
    '0 | reboot: never applies only to nodes. For guests, add "reboot: never" under guests.patch to type:ct',
  ],
  [
    'says that clean_up reaches no guest',
    `${containers}clean_up: autoremove`,
    '0 | clean_up: autoremove applies only to nodes. For guests, add "clean_up: autoremove" under guests',
  ],
  ['is silent while no guest is patched', 'reboot: never\nclean_up: autoremove', '0'],
  ['is silent about a value that reaches guests', `${containers}clean_up: none`, '0'],
  [
    'is silent once guests have their own values',
    'guests: { clean_up: kernels, patch: { type:ct: { reboot: when-needed } } }\nreboot: never\nclean_up: autoremove',
    '0',
  ],
  ['is silent if every schedule decides', `${containers}reboot: never\nschedules: { a: { schedule: [sun 04:00], reboot: never } }`, '0'],
  [
    'refuses the placeholder of a folder',
    "guests.patch: { wiki: { update: 'recipe:docker-compose /FOLDER' } }",
    '2 | guests.patch.wiki.update: replace the placeholder /FOLDER with your own value',
  ],
  [
    'refuses the placeholder of a storage',
    'guests.patch: { wiki: { backup: STORAGE } }',
    '2 | guests.patch.wiki.backup: replace the placeholder STORAGE with your own value',
  ],
  ['accepts the variables of a shell', "guests.patch: { wiki: { update: 'PATH=/opt:$PATH NAME=a /opt/FOLDER/up $USER@ADDRESS' } }", '0'],
  [
    'warns of two schedules that do the same',
    `${weekly}  monthly: { schedule: [first sunday 04:00] }`,
    '0 | schedules.monthly: it does the same as schedule weekly, and starts at the same time. Remove one of them',
  ],
  ['accepts other work or another day', `${weekly}  a: { schedule: [sun 04:00], stages: [guests] }\n  b: { schedule: [wed 04:00] }`, '0'],
] as const)
  test(`config check ${title}`, async () => assert.equal(await check(config), expected));

test('a placeholder keeps only its own guest from being patched', async () => {
  const site = await installUnattended(
    { nodes: { pve1: {} }, guests: { 110: container('wiki', 'pve1'), 111: container('apps', 'pve1') } },
    '',
    `guests.patch: { type:ct: true, apps: { update: 'recipe:docker-compose /FOLDER' } }
schedules: { nightly: { schedule: [daily 03:00], stages: [guests] } }`,
  );
  site.publishFix();
  await site.until(11);
  assert.deepEqual(site.listUnfixed(), [111]);
  assert.match(JSON.stringify(site.messages), /its setting update still has the placeholder \/FOLDER/);
});
