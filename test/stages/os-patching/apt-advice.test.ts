import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShellHooks } from '../../../sim/runtime/shell.ts';
import { SimulatedProgram } from '../../cli/simulated-program.ts';

function createSite(hooks: readonly ShellHooks[] = []): Promise<SimulatedProgram> {
  return SimulatedProgram.make({
    world: { nodes: { pve1: {} }, guests: { 110: { kind: 'lxc', name: 'wifi', on: 'pve1', inside: {} } } },
    ownNode: 'pve1',
    config: 'guests: { policy: { all: shutdown }, patch: { wifi: { snapshot: false } } }',
    hooks,
  });
}

test("names the command that accepts a repository's new codename in a guest", async () => {
  const program = await createSite();
  const { inside } = program.world.guest(110);
  inside?.repositories.push({ uri: 'https://apt.example.org/', suite: 'stable', component: 'main' });
  inside?.apt.brokenRepositories.set('https://apt.example.org/', "changed its 'Codename' value from 'wifi-10.1' to 'wifi-10.2'");
  await program.runs();
  assert.match((await program.calls(['status'])).out, /apt-get update --allow-releaseinfo-change/);
});

for (const [stderr, isAdvised] of [
  ["E: Unmet dependencies. Try 'apt --fix-broken install' with no packages (or specify a solution).\n", true],
  ['E: Unable to correct problems, you have held broken packages.\n', false],
] as const)
  test(`${isAdvised ? 'advises' : 'does not advise'} --fix-broken for "${stderr.slice(3, 21)}"`, async () => {
    const stdout = 'The following packages have unmet dependencies:\n a : Depends: b but it is not installable\n';
    const hooks: ShellHooks = {
      after: ({ host, commands }, answers) => ({
        do: 'answer',
        answers: answers.map((answer, index) =>
          host.includes('110') && commands[index]?.argv.includes('dist-upgrade') === true ? { exitCode: 100, stdout, stderr } : answer,
        ),
      }),
    };
    const { out } = await (await createSite([hooks])).calls(['plan']);
    assert.deepEqual([out.includes('Depends:'), out.includes('apt-get --fix-broken install')], [true, isAdvised]);
  });
