/** Tests the first run without a configuration, on a single node and on three nodes with guests on local disks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { homeLabWorld, singleNodeWorld, twoNodeWorld } from '../../sim/world/presets.ts';
import { FakeTerminal } from '../report/fake-terminal.ts';
import { skipUnlessInstalled } from '../support/required-programs.ts';
import { TmuxTerminal } from '../support/tmux-terminal.ts';
import { SimulatedProgram, type InteractiveTerminal } from './simulated-program.ts';
import { bundleProgram } from '../support/bundled-program.ts';

const config = '# Mine.\nwindows: []';

/** Simulates a user who gives these answers. */
function person(...answers: readonly string[]): InteractiveTerminal & { readonly out: FakeTerminal } {
  const out = new FakeTerminal({ columns: 100, isTerminal: false });
  const left = [...answers];
  return {
    out,
    err: out,
    prompt: (question) => {
      const answer = left.shift();
      out.write(`${question}${answer ?? ''}\n`);
      return Promise.resolve(answer);
    },
    onInterrupt: () => () => undefined,
  };
}

test('run offers to shut down guests that cannot migrate, saves the choice and finishes', async () => {
  const service = await SimulatedProgram.make({ world: homeLabWorld, ownNode: 'pve1', config });
  const checked = await service.calls(['check']);
  assert.equal(checked.exit, 3);
  assert.match(checked.out, /^A run cannot start: 1 reason\.\n\n {2}blocker {2}6 guests have local disks and cannot move: vm 101/);
  const asked = person('y', 'y');
  assert.equal((await service.calls(['run'], asked)).exit, 0);
  assert.match(
    asked.out.written,
    /each is then\sdown for about 5 to 10 min\. The same then goes for any new guest that cannot move\. This adds the\sfollowing to \/etc\/proxroll\/config\.yaml:\n\n {4}guests\.policy\.all: migrate-or-shutdown\n/,
  );
  assert.match(asked.out.written, /\nReady: 3 nodes, 33 packages, 3 reboots, no estimate yet\.\nStart this run\? \[y\/N\] y\n/);
  assert.equal(await service.ends(), 0);
  assert.equal(
    service.config,
    `${config}\n# Guests that proxroll shuts down while their node reboots.\nguests.policy.all: migrate-or-shutdown\n`,
  );
  assert.match((await service.calls(['status', '--verbose'])).out, /: 3 nodes patched in [^]*pve1 {2}done, 11 packages, rebooted/);
});

test('run starts and writes nothing when the choice is declined, and explains what to do', async () => {
  const service = await SimulatedProgram.make({ world: homeLabWorld, ownNode: 'pve1', config });
  const asked = person('n');
  assert.equal((await service.calls(['run'], asked)).exit, 3);
  assert.match(
    asked.out.written,
    /Shut them down for the reboot\? \[y\/N\] n\n[^]*\nA run cannot start: 1 reason\.[^]*guests\.policy\.all: migrate-or-shutdown/,
  );
  assert.deepEqual([service.config, await service.ends()], [config, undefined]);
});

test('run does not prompt without a terminal', async () => {
  const service = await SimulatedProgram.make({ world: homeLabWorld, ownNode: 'pve1', config });
  const { exit, out } = await service.calls(['run', '--yes']);
  assert.match(out, /A run cannot start: 1 reason\.[^]*guests\.policy\.all: migrate-or-shutdown/);
  assert.deepEqual([exit, service.config], [3, config]);
});

test('run does not offer a setting that it cannot append to the file', async () => {
  const service = await SimulatedProgram.make({ world: homeLabWorld, ownNode: 'pve1', config: '{ windows: [] }' });
  const asked = person();
  assert.equal((await service.calls(['run'], asked)).exit, 3);
  assert.doesNotMatch(asked.out.written, /\[y\/N\]/);
});

test('estimates the duration of a later run from the first run', async () => {
  const service = await SimulatedProgram.make({ world: homeLabWorld, ownNode: 'pve1', config: 'guests.policy.all: shutdown' });
  assert.equal(await service.runs(), 0);
  const { out } = await service.calls(['check']);
  assert.match(out, /^Ready: nothing to do/);
  assert.match((await service.calls(['plan', '--reboot-only'])).out, /\nReady: 3 nodes, 3 reboots, about \d+ min\.\n/);
});

test('run offers to shut down the guests of a single node so that it can reboot', async () => {
  const service = await SimulatedProgram.make({ world: singleNodeWorld, ownNode: 'pve1', config });
  const asked = person('y', 'y');
  assert.equal((await service.calls(['run'], asked)).exit, 0);
  assert.match(
    asked.out.written.replaceAll(/\s+/g, ' '),
    /pve1 would have to be rebooted manually: there is no other node that could host vm 101 \(home\) and ct 120 \(dns\)\. proxroll can shut them down while their node reboots: each is then down for about 5 to 10 min\./,
  );
  assert.match(asked.out.written, /\nReady: 1 node, 11 packages, 1 reboot, no estimate yet\.\nStart this run\? \[y\/N\] y\n/);
  assert.equal(await service.ends(), 0);
  assert.match(service.config, /\nguests\.policy\.all: migrate-or-shutdown\n$/);
  assert.match((await service.calls(['status', '--verbose'])).out, /: 1 node patched in [^]*pve1 {2}done, 11 packages, rebooted/);
});

test('patches a single node without rebooting when its guests have to stay up', async () => {
  const service = await SimulatedProgram.make({ world: singleNodeWorld, ownNode: 'pve1', config });
  assert.equal((await service.calls(['run'], person('n', 'y'))).exit, 0);
  assert.equal(await service.ends(), 0);
  assert.equal(service.config, config);
  assert.match((await service.calls(['status', '--verbose'])).out, /pve1 {2}work remaining, 11 packages, not rebooted/);
});

test('check gives one reason on two nodes, with the setting that allows a run', async () => {
  const check = async (config: string) =>
    (await (await SimulatedProgram.make({ world: twoNodeWorld, ownNode: 'pve1', config })).calls(['check'])).out;
  assert.match(await check(config), /^A run cannot start: 1 reason\.\n[^]*\n\naccept_quorum_loss: true\n\n {11}also: pve2\n/);
  assert.match(await check(`${config}\naccept_quorum_loss: true`), /^Ready: 2 nodes, /);
});

test('does not prompt about rebooting a single node that needs no reboot', async () => {
  const world = { ...singleNodeWorld, nodes: { pve1: { pending: [{ name: 'pve-manager', to: '9.1.2', bytes: 1 }] } } };
  const service = await SimulatedProgram.make({ world, ownNode: 'pve1', config });
  const asked = person('n');
  await service.calls(['run'], asked);
  assert.match(asked.out.written, /\nReady: 1 node, 1 package, no estimate yet\.\nStart this run\? \[y\/N\] n\n/);
  assert.doesNotMatch(asked.out.written, /Shut/);
});

for (const [world, shown] of [
  [
    'home-nodes',
    {
      ready: /^Ready: 3 nodes, 33 packages, 3 reboots, no estimate yet\.\nStart this run\? \[y\/N\]/m,
      end: /^The last run ended at \S+\. 3 nodes were patched\./m,
      check: /^\$ proxroll check\nA run cannot start: 1 reason\./m,
    },
  ],
  [
    'lone-node',
    {
      ready: /^Ready: 1 node, 11 packages, 1 reboot, no estimate yet\.\nStart this run\? \[y\/N\]/m,
      end: /^The last run ended at \S+\. pve1 was patched\./m,
      check: /^\$ proxroll check\nReady: 1 node, 11 packages, no estimate yet, 1 warning\./m,
    },
  ],
] as const)
  test(
    `from check to a finished run nothing must be typed in a real terminal but answers: ${world}`,
    { skip: skipUnlessInstalled('tmux') },
    async () => {
      const screen = new TmuxTerminal();
      const program = await bundleProgram('test/cli/first-run-here.ts');
      await screen.runs(100, 50, `'${process.execPath}' '${program}' ${world}`);
      try {
        await screen.shows(/^Shut them down for the reboot\? \[y\/N\]/m);
        await screen.types('y\n');
        await screen.shows(shown.ready);
        await screen.types('y\n');
        await screen.shows(shown.end, /^left with 0/m);
        const seen = await screen.everything();
        assert.match(seen, shown.check);
        assert.match(seen, /^pve1 is rebooting, which ends this session\./m);
      } finally {
        await screen.close();
      }
    },
  );
