/** Runs the real ucf in a scratch folder, with the environment of an upgrade. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { aptUpgradeEnvironment } from '../../../src/clients/apt/apt-get.ts';

// Without root, ucf only pretends.
const skip = !existsSync('/usr/bin/ucf') || process.getuid?.() !== 0;

for (const options of [[], ['--three-way']])
  test(`${['ucf', ...options].join(' ')} replaces a file that nobody has edited, and keeps an edited one`, { skip }, (t) => {
    const root = mkdtempSync(`${tmpdir()}/ucf-`);
    t.after(() => rmSync(root, { recursive: true }));
    for (const folder of ['etc', 'state']) mkdirSync(`${root}/${folder}`);
    const databases = ['answers', 'templates'].map((name) => `Name: ${name}\nDriver: File\nFilename: ${root}/${name}.dat\n`);
    writeFileSync(`${root}/debconf.conf`, ['Config: answers\nTemplates: templates\n', ...databases].join('\n'));
    const env = { ...aptUpgradeEnvironment, PATH: '/usr/sbin:/usr/bin:/bin', DEBCONF_SYSTEMRC: `${root}/debconf.conf` };
    const ship = (text: string): void => {
      writeFileSync(`${root}/shipped`, text);
      for (const name of ['edited', 'untouched'])
        execFileSync('ucf', [...options, '--state-dir', `${root}/state`, `${root}/shipped`, `${root}/etc/${name}`], { env, stdio: 'pipe' });
    };
    ship('old\n');
    writeFileSync(`${root}/etc/edited`, 'mine\n');
    ship('new\n');
    assert.deepEqual(
      readdirSync(`${root}/etc`).map((name) => `${name}: ${readFileSync(`${root}/etc/${name}`, 'utf8')}`),
      ['edited: mine\n', 'edited.ucf-dist: new\n', 'untouched: new\n'],
    );
  });
