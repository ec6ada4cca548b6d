/**
 * Runs proxroll with a marker in every string of the configuration and of the cluster. No private marker, which stands for an argument or a
 * query, may be stored, sent or shown. No marker at all may reach the bundle.
 *
 * `PROXROLL_MARKER_RUNS=5` gives each test five sets of private markers instead of one.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { brokenRepository, clusterDamage, harmlessFaults, heldNode, markerPattern, pausingFaults } from './marked-cluster.ts';
import { createMarkedSite, type MarkedSite } from './marked-site.ts';
import { choicesArbitrary, privateMarkerPattern, type Choices } from './private-markers.ts';
import { listLeaks, readCommandViews, readWebViews, recordCommands, type Views } from './views.ts';

/** These files on the hosts may contain private markers. */
const exemptPlaces: readonly RegExp[] = [
  // Hooks, `update` commands and apt write their own output, as `docs/secrets.md` says.
  /:\/run\/proxroll-hook-[\w-]+\.log$/,
  /:\/var\/lib\/proxroll-update\/[\w-]+\/log$/,
  /:journal of proxroll-refresh-/,
  // The peers need the receivers' URLs to report that proxroll's own node has not come back.
  /:\/run\/proxroll-guard-[\w-]+$/,
  // The faults write these.
  /:\/etc\/(proxroll\/hold|zqnodefile)$/,
];

function testWithMarkers(title: string, seed: number, check: (choices: Choices) => Promise<void>): void {
  const numRuns = Number(process.env['PROXROLL_MARKER_RUNS'] ?? 1);
  test(title, () =>
    fc.assert(fc.asyncProperty(choicesArbitrary, check), { seed, numRuns, endOnFailure: true, includeErrorInReport: true }),
  );
}

/** Searches the output of the commands, the web UI and the site's records for private markers, and returns all of them. */
async function assertNoPrivateMarker(site: MarkedSite, commands: readonly string[]): Promise<Views> {
  const views = { ...(await readCommandViews(site.program, commands)), ...(await readWebViews(site.program)), ...site.readRecords() };
  const searched = Object.entries(views).filter(([place]) => !exemptPlaces.some((pattern) => pattern.test(place)));
  assert.deepEqual(listLeaks(Object.fromEntries(searched), privateMarkerPattern), []);
  return views;
}

/** @param stored - The run's files must have these markers, or their absence from the bundle would prove nothing. */
async function assertNoMarkerIsBundled(site: MarkedSite, stored: string): Promise<{ readonly runFiles: string; readonly bundle: string }> {
  const runFiles = [...site.program.disk.files].flatMap(([path, text]) => (path.startsWith('runs/') ? [text] : [])).join();
  const bundle = await site.readBundle();
  assert.deepEqual(listLeaks({ bundle }, markerPattern), []);
  assert.deepEqual(
    stored
      .trim()
      .split(/\s+/)
      .filter((name) => !runFiles.includes(`zq${name}`)),
    [],
  );
  for (const kept of ['pve2', 'tzdata']) assert.ok(bundle.includes(kept), kept);
  return { runFiles, bundle };
}

function assertEchoIsMasked(views: Views): void {
  for (const place of ['log', 'messages', 'report', 'web UI /']) assert.match(views[place] ?? '', /got\s+\[secret\]/, place);
  assert.match(views['log'] ?? '', /the check http:\/\/:80\/zqmachinecheck\?… sha256:\w+ was already failing/);
}

testWithMarkers('no marker leaks from a run that fails because its commands exit with an error', 1, async (choices) => {
  const site = await createMarkedSite({ variant: 'command', failure: 'exit', choices });
  const { program } = site;
  program.written.set('copy.yaml', '# The twin of an earlier day');
  await assertNoPrivateMarker(site, [
    'plan',
    'plan --json',
    'config check',
    'notify test',
    'notify plan',
    'guests',
    'devices',
    'rehearse --json --save copy.yaml',
  ]);
  const copy = String(program.written.get('copy.yaml'));
  assert.deepEqual(listLeaks({ copy }, privateMarkerPattern), []);
  assert.match(copy, /update: \S+ [0-9a-f]{8}\n/);
  assert.equal(await program.runs(), 6);
  assertEchoIsMasked(await assertNoPrivateMarker(site, [...recordCommands, 'updates --json', 'metrics', 'reject']));
  assert.deepEqual([...site.executed].sort(), ['/srv/reload', '/srv/sign', '/srv/zqbefore']);
  await assertNoMarkerIsBundled(
    site,
    'guestoutput guestservice guestcontainer machinebroken nasmodule serverstore attic plainsite rejection',
  );
});

testWithMarkers('no marker leaks from a run that fails because its commands time out', 2, async (choices) => {
  const site = await createMarkedSite({ variant: 'env', failure: 'timeout', choices, overrides: heldNode });
  assert.equal(await site.program.runs(['run', '--service', '--stage', 'guests', '--stage', 'machines', '--stage', 'certificates']), 6);
  assertEchoIsMasked(await assertNoPrivateMarker(site, recordCommands));
  assert.deepEqual([...site.executed].sort(), ['/srv/sign', '/srv/test', '/srv/zqbefore']);
  await assertNoMarkerIsBundled(site, 'machineoutput archivestore hold');
});

testWithMarkers("no marker leaks from a run that finishes after rebooting proxroll's own node", 3, async (choices) => {
  const site = await createMarkedSite({ variant: 'credential', failure: 'exit', choices, ownNode: 'pve2', faults: harmlessFaults });
  assert.equal(await site.program.runs(['run', '--service', '--node', 'pve2']), 0);
  await assertNoPrivateMarker(site, recordCommands);
  assert.deepEqual(site.listUnusedFaults(), []);
  const files = site.program.world.nodes.flatMap((node) => [...node.files.keys()]);
  assert.deepEqual(
    files.filter((path) => path.startsWith('/run/proxroll-guard')),
    [],
  );
  const { runFiles, bundle } = await assertNoMarkerIsBundled(
    site,
    'alert stderr vm managed storage zpool bridge snapshot share driver cephpool',
  );
  assert.ok(runFiles.includes('https://zqvendor.example/[secret]/deb/'));
  assert.ok(!runFiles.includes('zqentitlement'));
  for (const kept of [
    '"name":"tzdata","from":"2025a-1","to":"2025b-1"',
    '"step":"pve/pve2/reboot"',
    '"plugin":"nfs"',
    '"uri":"http://download.proxmox.com/debian/pve"',
    'pve2 will need a reboot after its upgrade',
    'Setting up tzdata (2025b-1)',
    '"105": "shutdown"',
  ])
    assert.ok(bundle.includes(kept), kept);
});

testWithMarkers('no marker leaks from a refused start, a paused run or its cancellation', 4, async (choices) => {
  const site = await createMarkedSite({ variant: 'file', failure: 'exit', choices, faults: pausingFaults });
  assert.equal(await site.program.runs(), 4);
  await assertNoPrivateMarker(site, recordCommands);
  assert.deepEqual(site.listUnusedFaults(), []);

  const damaged = await createMarkedSite({
    variant: 'file',
    failure: 'exit',
    choices,
    overrides: clusterDamage,
    faults: [brokenRepository],
  });
  assert.equal(await damaged.program.runs(), 3);
  const shown = Object.values(await assertNoPrivateMarker(damaged, ['check --json', 'why-not', 'updates --refresh'])).join();
  for (const quoted of ['zqaudit', 'zqvendor', 'zqrulevalue', 'zqhold', 'zqapterror']) assert.ok(shown.includes(quoted), quoted);

  // No run can begin on the damaged cluster, so the paused one goes on there.
  for (const [path, text] of site.program.disk.files) damaged.program.disk.files.set(path, text);
  assert.equal(await damaged.program.runs(), 4);
  await readCommandViews(damaged.program, ['cancel --no-follow']);
  await damaged.program.ends();
  const { status = '' } = await assertNoPrivateMarker(damaged, ['status']);
  assert.match(status, /cancelled/);
  await assertNoMarkerIsBundled(damaged, 'bootunit kernelunit laterunit nic port oops regression audit');
});
