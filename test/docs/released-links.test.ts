/** Old messages, alert rules and copied configurations outlive their release, so whatever they refer to must still exist. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { readRepositoryFile } from '../../docgen/existing-files.ts';
import { renderManual } from '../../docgen/manual/manual.ts';

/** Releases have shipped these pages, or name them in their messages, man pages and example configurations, all without an anchor. */
const releasedPages: readonly string[] = `
  alertmanager applications certificates checks configuration dashboards dependencies exporters extras first-run guest-updates guests guide
  hooks installation json limits machines messages metrics monitoring network-devices nodes notifications packages patching-guests
  patching-machines problems recommended rehearse rehearsing running schedule tasks troubleshooting`
  .trim()
  .split(/\s+/);

/** The notifications and alert rules of releases up to 0.9.0 link to these anchors of `/pve-docs/proxroll.html`. */
const releasedAnchors: readonly string[] = `
  0 1 2 3 4 5 6 alerts approval apt-holds archive-space asked backup-server backups balancer.failed boot-facts boot-loader boot-space
  canaries canary.failed canary.not-tried ceph ceph.restart certificate.failed check.blocked clean-up.failed clocks cluster.held
  cluster.unready config-names corosync-config dpkg drain.deadline drain.no-target drain.refused end-of-support exposure failed-kernel
  failed-units fetch.failed first-node.done foreign.unparsable guard.failed guest-locks guest-moves guest-policy guest-state guest.lost
  guest.unresponsive ha hold hook.failed host.silent kernel-pin kernel-series lead-node leftovers lock lock.lost maintenance.deadline
  memory new-kernel next-boot node-health node.drained node.kernel-error online packages plan.moved protect.failed proxlb proxpatch
  pve8to9 quorum reboot-due reboot.deadline reboot.old-kernel reboot.refused reboot.unsafe refresh.failed rejoin.deadline
  rejoin.kernel-error release-applications release-boot release-ceph release-host release-interfaces release-packages release-sources
  release-space release-sysctl release-unfinished release-version replaced-programs repositories restart-risk return.deadline
  return.failed rollback rollback.failed root-space run.deadline schedule service.killed services skipped-work ssh storage-redundancy
  storage-servers storages subscription tasks trial.failed unattended-upgrades undo.failed undrain.not-ready upgrade.deadline
  upgrade.failed upgrade.incomplete versions window window.closed zfs`
  .trim()
  .split(/\s+/);

function listFiles(folder: string, pattern: RegExp): readonly string[] {
  return readdirSync(new URL(`../../${folder}/`, import.meta.url), { recursive: true, encoding: 'utf8' })
    .filter((name) => pattern.test(name))
    .map((name) => `${folder}/${name}`);
}

const pages = listFiles('docs', /\.md$/);
const redirects = [
  ...readRepositoryFile('debian/proxroll.links').matchAll(/^\/usr\/share\/doc\/proxroll\/(\S+) \/usr\/share\/doc\/proxroll\/(\S+)$/gm),
].map(([, target = '', oldPath = '']) => ({ target, oldPath }));
const releasedPaths = releasedPages.map((name) => `docs/${name}.md`);

test('every page that a release has named is installed, as a link if it has moved', () => {
  assert.deepEqual(
    releasedPaths.filter((path) => !pages.includes(path)),
    redirects.map(({ oldPath }) => oldPath),
  );
  assert.match(readRepositoryFile('debian/proxroll.install'), /^docs\/\*\.md usr\/share\/doc\/proxroll\/docs$/m);
  assert.ok((JSON.parse(readRepositoryFile('package.json')) as { files: string[] }).files.includes('docs/*.md'));
  for (const example of ['etc/config.yaml', 'etc/household.yaml'])
    assert.ok(readRepositoryFile('debian/proxroll.examples').split('\n').includes(example), example);
});

test('every anchor that a release has linked to exists', () => {
  const html = renderManual(fileURLToPath(new URL('../..', import.meta.url)));
  assert.deepEqual(
    releasedAnchors.filter((anchor) => !html.includes(` id="${anchor}">`)),
    [],
  );
});

test('the old name of a page leads to an existing page', () => {
  assert.deepEqual(
    redirects.filter(({ target }) => !pages.includes(target)),
    [],
  );
});

test("today's program and manual refer to real pages, not to old names", () => {
  const named = ['README.md', 'SECURITY.md', ...listFiles('src', /\.ts$/), ...listFiles('etc', /\.yaml$/)].flatMap(
    (file) => readRepositoryFile(file).match(/\bdocs\/[\w/-]+\.md/g) ?? [],
  );
  assert.deepEqual(
    named.filter((page) => !pages.includes(page)),
    [],
  );
});
