/** Runs an `update` command that calls the real apt from a script of its own. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { upgradeSimulationQuery } from '../../../../src/clients/apt/simulation.ts';
import { runCommandOrThrow, type HostShell } from '../../../../src/clients/core/command.ts';
import { runQuery } from '../../../../src/clients/core/query.ts';
import type { WithheldVersion } from '../../../../src/model/packages/package-set.ts';
import { startUpdateJobCommand, updateJobStateQuery } from '../../../../src/stages/os-patching/clients/update-job.ts';
import { skipWithoutApt, withPrivateAptRoot } from '../../../clients/apt/private-root.ts';

const skip = existsSync('/run/systemd/system') && process.getuid?.() !== 0 ? 'only root may start a systemd unit' : skipWithoutApt;
const packages = {
  installed: ['docker-ce 5:28.5.1-1', 'curl 1', 'vim 1'],
  offered: ['docker-ce 5:29.0.0-1', 'curl 2', 'vim 2'],
  preferences: 'Package: vim\nPin: version 2\nPin-Priority: -1\n',
};
const pins = [{ package: 'docker-ce', version: '*29.0*', cause: 'rejected', reason: '' }] as const;

async function startJob(shell: HostShell, root: string, command: string, jobPins: readonly WithheldVersion[] = pins) {
  const [run, parent] = [`pins-${root.slice(-6)}`, `${root}/jobs`];
  await runCommandOrThrow(shell, startUpdateJobCommand({ run, command, timeoutS: 600, pins: jobPins }, parent));
  const read = () => runQuery(shell, updateJobStateQuery(run, parent));
  const waitForEnd = async () => {
    while ((await read()).kind === 'working') await delay(200);
    return read();
  };
  return { folder: `${parent}/${run}`, waitForEnd };
}

describe('the pins of an update command', { skip, concurrency: true }, () => {
  test("bind a script that calls apt itself, together with the machine's own pins, and end with the command", () =>
    withPrivateAptRoot(packages, async (shell, root) => {
      writeFileSync(`${root}/update.sh`, `apt-get -s dist-upgrade | awk '/^Inst/ { print $2 }'\n`);
      const { folder, waitForEnd } = await startJob(shell, root, `sh ${root}/update.sh`);
      assert.deepEqual(await waitForEnd(), { kind: 'exited', exitCode: 0, output: ['curl'] });
      assert.equal(readFileSync(`${folder}/apt.conf`, 'utf8'), '');
    }));

  test('may be as many as the list of rejections allows', () =>
    withPrivateAptRoot(packages, async (shell, root) => {
      const others = Array.from({ length: 1999 }, (_, index) => ({ ...pins[0], package: `libexample-package-${index}` }));
      const { waitForEnd } = await startJob(shell, root, `apt-get -s dist-upgrade | awk '/^Inst/ { print $2 }'`, [...others, ...pins]);
      assert.deepEqual(await waitForEnd(), { kind: 'exited', exitCode: 0, output: ['curl'] });
    }));

  test("do not bind the machine's apt after a crash", () =>
    withPrivateAptRoot(packages, async (shell, root) => {
      const { waitForEnd } = await startJob(shell, root, 'kill -KILL $PPID');
      assert.equal((await waitForEnd()).kind, 'interrupted');
      const { changes } = await runQuery(shell, upgradeSimulationQuery);
      assert.deepEqual(changes.map(({ name }) => name).sort(), ['curl', 'docker-ce']);
      assert.deepEqual([...readdirSync(`${root}/etc/apt/preferences.d`), ...readdirSync(`${root}/etc/apt/apt.conf.d`)], []);
    }));
});
