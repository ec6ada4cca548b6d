/** Runs real jobs on a small file system, with a stand-in for each container engine. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { execa } from 'execa';
import { startUpdateJobCommand, updateJobStateQuery } from '../../../../src/stages/os-patching/clients/update-job.ts';

const skip = existsSync('/run/systemd/system') ? 'a systemd unit would not find the stand-ins' : false;
const prepare = `mkdir -p bin opt/app/data var/log var/lib/dpkg; echo 1 | tee opt/app/server opt/app/index.php var/lib/dpkg/status images
ln -s 1.0 opt/app/current; printf '#!/bin/sh\\ncat %s/images\\n' "$PWD" | tee bin/docker bin/podman; chmod +x opt/app/server bin/*`;

describe('the comparison of the software around a command', { skip, concurrency: true }, () => {
  for (const [what, command, isSame] of [
    ['does nothing', 'true', true],
    ['fails at once', 'false', true],
    ['downloads the same program again', 'cp -p opt/app/server new; touch new; mv new opt/app/server', true],
    ['only writes data and logs', 'echo 2 | tee opt/app/data/app.db var/log/update.sh', true],
    ['replaces a program', 'echo 2 >opt/app/server', false],
    ['replaces a source file', 'echo 2 >opt/app/index.php', false],
    ['switches a link', 'ln -sfn 2.0 opt/app/current', false],
    ['installs a package', 'echo 2 >var/lib/dpkg/status', false],
    ['pulls an image', 'echo 2 >images', false],
  ] as const)
    test(`finds ${isSame ? 'no' : 'a'} change if it ${what}`, async (context) => {
      const folder = await mkdtemp(join(tmpdir(), 'proxroll-software-'));
      context.after(() => rm(folder, { recursive: true }));
      const options = { cwd: folder, env: { PATH: `${folder}/bin:/usr/bin:/bin` } };
      await execa('sh', ['-ec', prepare], options);
      const parent = `${folder}/var/lib/proxroll-update`;
      const job = { run: 'a', command: `cd ${folder}; ${command}`, timeoutS: 600, comparedRoot: `${folder}/` };
      const { argv, stdin = '' } = startUpdateJobCommand(job, parent);
      await execa(argv[0], argv.slice(1), { ...options, input: stdin });
      const query = updateJobStateQuery('a', parent);
      const read = async () => {
        const { stdout } = await execa(query.command.argv[0], query.command.argv.slice(1));
        return query.parse({ exitCode: 0, stdout, stderr: '', tookMs: 0 }, 'here');
      };
      while ((await read()).kind === 'working') await delay(200);
      const ended = await read();
      assert.deepEqual([ended.kind, 'hasSameSoftware' in ended], ['exited', isSame]);
    });
});
