/** The status lines were recorded from apt 2.6 while it installed four packages and removed one. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { parseAptProgress, aptStatusAwkScript } from '../../../../src/stages/debian/clients/apt-status.ts';
import { source } from '../../../clients/command-results.ts';

const cases: readonly (readonly [string, ReturnType<typeof parseAptProgress>])[] = [
  ['0 0 ', undefined],
  ['0 0 dlstatus:2:25.0000:Retrieving file 2 of 4', { action: 'downloading', count: 2, of: 4 }],
  ['0 0 dlstatus:1:9.0565:Retrieving file 1 of 3 (4min 40s remaining)', { action: 'downloading', count: 1, of: 3 }],
  ['3 0 pmstatus:delta:23.5294:Preparing delta (amd64)', { action: 'unpacking', name: 'delta', count: 3 }],
  ['3 0 pmstatus:delta:35.2941:Installing delta (amd64)', { action: 'unpacking', name: 'delta', count: 3 }],
  ['4 1 pmstatus:beta:47.0588:Preparing to configure beta (amd64)', { action: 'setting up', name: 'beta', count: 1 }],
  ['4 4 pmstatus:alpha:94.1176:Installed alpha (amd64)', { action: 'setting up', name: 'alpha', count: 4 }],
  ['0 0 pmstatus:gamma:0.0000:Preparing for removal of gamma (amd64)', { action: 'removing', name: 'gamma' }],
  ['0 0 pmstatus:gamma:80.0000:Completely removed gamma (amd64)', { action: 'removing', name: 'gamma' }],
  ['4 4 pmstatus:man-db:94.1176:Running post-installation trigger man-db (amd64)', { action: 'running triggers of', name: 'man-db' }],
  ['4 4 pmstatus:man-db:94.1176:Noting disappearance of man-db (amd64)', undefined],
  ['1 0 pmstatus:\u001b[2J:1.0000:Preparing \u001b[2J (amd64)', undefined],
];

test('reads the progress from the last status line', () => {
  for (const [text, doing] of cases) assert.deepEqual(parseAptProgress(`${text}\n`, source), doing, text);
});

/** apt 2.6 upgrades three packages, and installs one. */
const channel = `dlstatus:1:0.0000:Retrieving file 1 of 4
dlstatus:2:25.0000:Retrieving file 2 of 4
dlstatus:2:25.0000:Retrieving file 2 of 4
dlstatus:2:25.0000:Retrieving file 2 of 4
dlstatus:3:50.0000:Retrieving file 3 of 4
dlstatus:3:50.0000:Retrieving file 3 of 4
dlstatus:3:50.0000:Retrieving file 3 of 4
dlstatus:4:75.0000:Retrieving file 4 of 4
dlstatus:4:75.0000:Retrieving file 4 of 4
dlstatus:4:100.0000:Retrieving file 4 of 4
pmstatus:dpkg-exec:0.0000:Running dpkg
pmstatus:alpha:0.0000:Preparing alpha (amd64)
pmstatus:alpha:5.8824:Unpacking alpha (amd64)
pmstatus:alpha:11.7647:Installing alpha (amd64)
pmstatus:beta:11.7647:Preparing beta (amd64)
pmstatus:beta:17.6471:Unpacking beta (amd64)
pmstatus:beta:23.5294:Installing beta (amd64)
pmstatus:delta:23.5294:Preparing delta (amd64)
pmstatus:delta:29.4118:Unpacking delta (amd64)
pmstatus:delta:35.2941:Installing delta (amd64)
pmstatus:gamma:35.2941:Preparing gamma (amd64)
pmstatus:gamma:41.1765:Unpacking gamma (amd64)
pmstatus:gamma:47.0588:Installing gamma (amd64)
pmstatus:dpkg-exec:47.0588:Running dpkg
pmstatus:beta:47.0588:Preparing to configure beta (amd64)
pmstatus:beta:52.9412:Configuring beta (amd64)
pmstatus:beta:58.8235:Installed beta (amd64)
pmstatus:gamma:58.8235:Preparing to configure gamma (amd64)
pmstatus:gamma:64.7059:Configuring gamma (amd64)
pmstatus:gamma:70.5882:Installed gamma (amd64)
pmstatus:delta:70.5882:Preparing to configure delta (amd64)
pmstatus:delta:76.4706:Configuring delta (amd64)
pmstatus:delta:82.3529:Installed delta (amd64)
pmstatus:alpha:82.3529:Preparing to configure alpha (amd64)
pmstatus:alpha:88.2353:Configuring alpha (amd64)
pmstatus:alpha:94.1176:Installed alpha (amd64)
`;

test('reports a count that never decreases and never exceeds the number of packages', () => {
  let before = { action: '', count: 0 };
  // The output is cut at arbitrary points, even within a line.
  for (let end = 0; end <= channel.length; end += 17) {
    const { stdout } = spawnSync('awk', [aptStatusAwkScript], { input: channel.slice(0, end), encoding: 'utf8' });
    const { action, count = 0 } = parseAptProgress(stdout, source) ?? before;
    assert.ok(count <= 4 && (action !== before.action || count >= before.count), `${end}: ${stdout}`);
    before = { action, count };
  }
  assert.deepEqual(before, { action: 'setting up', count: 4 });
});
