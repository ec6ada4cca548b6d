/** Verifies that the snapshots, fix dates and paused guest rollback that a release has stored are taken over. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import { compareVersions } from '../../src/model/packages/version.ts';
import { createSiteWithPausedRollback } from '../builders/rollback-service.ts';

const folder = new URL('../released/', import.meta.url);

for (const release of readdirSync(folder).filter((version) => compareVersions(version, '0.9.0') >= 0))
  test(`finishes or repeats a guest rollback of ${release}, and takes over its snapshots and fix dates`, async () => {
    const site = await createSiteWithPausedRollback();
    const { program, messages } = site;
    const stored = JSON.parse(readFileSync(new URL(`${release}/rollback-state.json`, folder), 'utf8')) as Readonly<Record<string, string>>;
    program.disk.files.clear();
    for (const [path, text] of Object.entries(stored)) program.disk.files.set(path, text);
    const outputOf = async (command: string): Promise<string> => (await program.calls(command.split(' '))).out.replaceAll(/\s+/g, ' ');

    assert.match(await outputOf('history'), /20260302-0800-a0a0 \S+ \S+ paused/);
    if (release === '0.9.0') assert.match(await outputOf('cancel'), /cancelled/);
    // Run IDs are not random here, so a new run needs another minute.
    await program.clock.pass(60_000);
    const { exit, err } = await program.calls(release === '0.9.0' ? ['rollback', 'shop', '--yes'] : ['resume']);
    assert.equal(exit, Exit.ok, err);
    assert.match(await outputOf('rollback notes --dry-run'), /goes back to snapshot proxroll-20260302-0300-a0a0.* back to 2\.7\.1-2 /);
    assert.match(await outputOf('changes'), /kept until you delete it.*pct delsnapshot 111 proxroll-20260302-0600-a0a0-saved/);

    messages.length = 0;
    await site.passNights();
    await program.calls(['updates', '--refresh']);
    assert.deepEqual(
      messages.filter(({ code }) => code === 'exposure'),
      [],
    );
    const report = await outputOf('history --since 2026-03-01');
    assert.match(report, /libexpat1 \S+ 2026-03-02 2026-03-02/);
    assert.equal(report.match(/libexpat1 \S+ 2026-03-02 still open/g)?.length, 3);
    const describeGuests = (): readonly string[] =>
      program.world.guests.all.map(
        ({ name, inside, snapshots }) => `${name} ${inside?.apt.installed.get('libexpat1')} ${snapshots.length}`,
      );
    assert.deepEqual(describeGuests(), ['notes 2.7.1-2+deb13u1 1', 'wiki 2.7.1-2 1', 'shop 2.7.1-2 1', 'photos 2.7.1-2 0']);

    for (let night = 0; night < 6; night++) site.skipNight();
    await site.passNights();
    assert.deepEqual(describeGuests(), ['notes 2.7.1-2+deb13u1 0', 'wiki 2.7.1-2 1', 'shop 2.7.1-2 1', 'photos 2.7.1-2 0']);
  });
