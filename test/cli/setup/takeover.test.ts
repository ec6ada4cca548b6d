/** The fixture is what the released program wrote in two setups, the second with `--nodes schedule`. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { container, SetupSite } from './setup-site.ts';

const written = readFileSync(new URL('written-by-0.10.0.yaml', import.meta.url), 'utf8');
const own = '# My settings\nkeep_runs: 50\n';
const vm = { kind: 'qemu', config: { agent: '1' } } as const;

function createSite(config: string): Promise<SetupSite> {
  const guests = [
    container('web'),
    container('docker', { containers: ['immich-server-1', 'immich-redis-1'], files: { '/opt/immich/compose.yaml': '' } }),
    container('proxy', {}, { tags: ['community-script'] }),
    container('dns', { services: ['pihole-FTL.service'] }),
    container('crm', {}, vm),
    container('mon', { system: 'fedora' }, vm),
  ];
  return SetupSite.create(guests, config);
}

test('offers the earlier answers as the defaults, and can withdraw every line', async () => {
  const site = await createSite(written);
  const { exit, questions } = await site.setUp(['n', 'n', 'n', 'n', '']);
  assert.deepEqual(questions, [
    'Patch the guests every night? [Y/n]',
    'Check them every day, and only tell you about their updates? [Y/n]',
    'Patch and reboot the server on a schedule? [Y/n]',
    'Keep sending notifications to the receiver mail? [Y/n]',
    'Where do notifications go? [root]',
  ]);
  assert.deepEqual([exit, site.program.config], [0, own]);
});

test('joins the entries of a guest, and updates no further application without a new answer', async () => {
  const site = await createSite(written);
  await site.setUp(undefined, '--nodes', 'schedule');
  assert.deepEqual(site.listSettings().slice(5, 11), [
    'patch:',
    'type:ct: { snapshot: if-possible, backup: local }',
    "docker: { snapshot: keep, backup: local, update: 'recipe:docker-compose /opt/immich' }",
    'crm: { snapshot: if-possible, backup: local }',
    "proxy: { update: 'recipe:community-scripts' }",
    "dns: { update: 'recipe:pihole', checks: ['dns:///example.org'] }",
  ]);
  assert.doesNotMatch(site.program.config, /Not suggested again|Repeated sections|discards/);
});

for (const [answer, count] of [
  ['no', undefined],
  ['yes', 2],
] as const)
  test(`--applications ${answer} replaces the recipes`, async () => {
    const site = await createSite(written);
    const { exit } = await site.setUp(undefined, '--applications', answer);
    assert.deepEqual(
      [exit, /recipe:/.test(site.program.config), site.program.config.match(/applications: update/g)?.length],
      [0, false, count],
    );
  });

test('leaves what the owner has edited or added', async () => {
  const edits = [
    ['[daily 03:00]', '[daily 05:00]'],
    ['crm: { snapshot: if-possible', 'crm: { snapshot: keep'],
    ['keep_snapshot_days: 3', 'keep_snapshot_days: 5'],
  ] as const;
  const site = await createSite(
    `${edits.reduce((text, [from, to]) => text.replace(from, to), written)}# Later.\nguests.policy.110: block\n`,
  );
  await site.setUp(undefined, '--guests', 'no', '--nodes', 'manual', '--applications', 'no', '--messages', 'root');
  assert.deepEqual(site.listSettings(), [
    'keep_runs: 50',
    'keep_snapshot_days: 5',
    'guests:',
    'patch:',
    'crm: { snapshot: keep, backup: local }',
    'schedules:',
    'nightly: { schedule: [daily 05:00], stages: [guests] }',
    'guests.policy.110: block',
  ]);
  assert.match(site.program.config, /^# Later\.$/m);
});

test("withdraws the second entry of a guest that the owner's first one excludes", async () => {
  const site = await createSite(written.replace(/docker: .*/, 'docker: false'));
  assert.match((await site.program.calls(['plan', 'docker'])).out.replaceAll(/\s+/g, ' '), /disagree about whether to patch it/);
  await site.setUp(undefined, '--nodes', 'schedule');
  assert.deepEqual(
    site.listSettings().filter((line) => line.includes('docker')),
    ['docker: false'],
  );
});
