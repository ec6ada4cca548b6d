/** Runs the printed protection against a guest's links with the real mount and tar, in a namespace of its own. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatLinkProtection } from '../../../../src/stages/os-patching/saved-state/retrieval-advice.ts';

function runUnshared(script: string) {
  return spawnSync('unshare', ['--map-root-user', '--mount', 'sh', '-c', script], { encoding: 'utf8' });
}

// The option needs util-linux 2.38, which Proxmox VE 8 has.
const skip = runUnshared(`mount -t tmpfs -o nosymfollow probe '${tmpdir()}'`).status !== 0;

test("tar cannot follow a link of any of the copy's volumes into the node's files", { skip }, (context) => {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'proxroll-links-')));
  context.after(() => rmSync(folder, { recursive: true }));
  const { stdout, stderr } = runUnshared(`
    set -e
    mount -t tmpfs node '${folder}' && cd '${folder}'
    mkdir node root data copy 'root/my data'
    touch node/secret root/photo
    ln -s "$PWD/node" root/link && ln -s "$PWD/node" data/link
    mount --bind root copy && mount --bind data 'copy/my data'
    list() { for path in "$@"; do echo "$path:" $(tar -C "$path" -c . 2>/dev/null | tar -t 2>/dev/null | grep -o 'secret\\|photo'); done; }
    list copy/link 'copy/my data/link'
    ${String(formatLinkProtection(`${folder}/copy`))}
    list copy/link 'copy/my data/link' copy data/link`);
  const [before, after] = [
    ['copy/link: secret', 'copy/my data/link: secret'],
    ['copy/link:', 'copy/my data/link:', 'copy: photo', 'data/link: secret'],
  ];
  assert.deepEqual([stdout.trimEnd().split('\n'), stderr], [[...before, ...after], '']);
});
