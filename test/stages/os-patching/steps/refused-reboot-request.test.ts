import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShellHooks } from '../../../../sim/runtime/shell.ts';
import { SimulatedProgram } from '../../../cli/simulated-program.ts';

test('a machine whose reboot request seems to fail, but which reboots, counts as restarted', async () => {
  let requests = 0;
  const refuse: ShellHooks = {
    after: ({ host, commands: [command] }) => {
      if (host !== 'nas' || command?.argv[0] !== 'systemd-run' || !command.argv.includes('reboot')) return undefined;
      requests++;
      return {
        do: 'answer',
        answers: [{ exitCode: 1, stdout: '', stderr: 'Failed to start transient timer unit: Transaction is destructive' }],
      };
    },
  };
  const program = await SimulatedProgram.make({
    world: {
      nodes: { pve1: {} },
      machines: { '192.0.2.5': { name: 'nas', pending: [{ name: 'linux-image-6.12.57+deb13-amd64', to: '6.12.57-1' }] } },
    },
    ownNode: 'pve1',
    config: 'machines: { nas: { kind: linux, host: 192.0.2.5 } }\nattempts: { other: 1 }\n',
    hooks: [refuse],
  });
  assert.equal(await program.runs(), 0, program.log);
  assert.match(program.log, /nas: finished restarting \(rebooted\)/);
  assert.equal(requests, 1);
});
