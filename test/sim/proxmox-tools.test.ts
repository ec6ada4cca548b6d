/** Judges the limit on Proxmox VE's Perl tools by the calls that arrive on the simulated node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createSimShell, type ShellCall, type ShellHooks } from '../../sim/runtime/shell.ts';
import { runScenario } from '../../sim/scenario/runner.ts';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { threeNodeWorld } from '../../sim/world/presets.ts';
import { readOnlyCommand, splitCommandLineAtSpaces } from '../../src/clients/core/command.ts';
import type { Host } from '../../src/ports/shell.ts';
import { runProxrollAgent } from './scenario-agent.ts';
import { createTestWorld } from './test-world.ts';

/** Also finds a tool inside a script, which the product's own rule would miss. */
function mentionsPerlTool({ host, commands }: ShellCall): boolean {
  const tool = /(^|[\s;|&(])(qm|pct|ha-manager|pvesh|pvecm|pvesm|pvesr|pvenode|pveversion|pve-firewall)(\s|$)/;
  return host === 'pve1' && commands.some(({ argv }) => argv[0] !== 'systemd-run' && tool.test(argv.join(' ')));
}

const scenario = `
intent: Guests that leave the node of proxroll together, and are patched together, must not start several Perl tools at once
world: three-nodes
guests:
  102: { on: pve1 }
  104: { on: pve1, memory: 2GiB, ha: { state: started } }
  120: { kind: lxc, name: a, on: pve1, inside: &pending { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }] } }
  121: { kind: lxc, name: b, on: pve1, inside: *pending }
  122: { kind: lxc, name: c, on: pve1, inside: *pending }
config: { guests: { patch: { 120: a, 121: b, 122: c } } }
expect: { run: finished }
`;

test('a run starts one Perl tool at a time on its own node, and still migrates guests in parallel', async () => {
  const running = new Set<ShellCall>();
  const tools = new Set<string | undefined>();
  let mostTools = 0;
  const counter: ShellHooks = {
    before: (call) => {
      if (!mentionsPerlTool(call)) return undefined;
      tools.add(call.commands[0]?.argv[0]);
      mostTools = Math.max(mostTools, running.add(call).size);
      return undefined;
    },
    after: (call) => void running.delete(call),
  };
  const { problems, world } = await runScenario(parseScenario(scenario, 'inline scenario'), runProxrollAgent, { hooks: [() => counter] });
  assert.deepEqual(problems, []);
  assert.deepEqual([...tools].sort(), ['ha-manager', 'perl', 'pvesh', 'pvesm']);
  assert.equal(mostTools, 1);
  const moves = world.log.entries.map(({ event }) => event).filter((event) => 'vmid' in event && [101, 102].includes(event.vmid));
  assert.deepEqual(
    moves.slice(0, 2).map(({ type }) => type),
    ['migration.started', 'migration.started'],
  );
});

const own: Host = { name: 'pve1', own: true };

/** Starts all commands at once, and returns when each of them ended. A command with the argument `hang` times out after 30 s. */
async function listEndTimesMs(calls: readonly (readonly [Host, string])[]): Promise<readonly number[]> {
  const { world, clock } = createTestWorld(threeNodeWorld);
  const hang: ShellHooks = { before: ({ commands }) => (commands[0]?.argv.includes('hang') === true ? { do: 'never' } : undefined) };
  const shell = createSimShell(world, { ownNode: 'pve1', hooks: [hang] });
  const ends = calls.map(async ([host, line]) => {
    await Promise.allSettled([shell.run(host, readOnlyCommand(30_000, ...splitCommandLineAtSpaces(line)))]);
    return clock.elapsed();
  });
  return clock.drive(Promise.all(ends));
}

test('a hung tool delays only other local tools, and only until its timeout', async () => {
  const ends = await listEndTimesMs([
    [own, 'pvesh get hang'],
    [own, 'qm status 101'],
    [own, 'touch -c -r /etc/pve/priv/lock/proxroll /etc/pve/priv/lock/proxroll'],
    [own, 'systemd-run --unit=proxroll-guest-101 -- qm reboot 101'],
    [{ name: 'pve2', own: false }, 'qm status 102'],
  ]);
  assert.deepEqual(ends, [30_000, 30_650, 10, 10, 710]);
});

test('a long command in a guest delays neither a tool nor a command in another guest', async () => {
  const guest = (vmid: number): Host => ({ name: `vm ${vmid}`, own: false, through: { node: own, kind: 'qemu', vmid } });
  const ends = await listEndTimesMs([
    [guest(101), 'apt-get hang'],
    [own, 'qm status 101'],
    [guest(104), 'true'],
  ]);
  assert.deepEqual(ends, [30_000, 650, 330]);
});

test('many queries of one kind do not keep another tool waiting', async () => {
  const queries = Array.from({ length: 50 }, () => [own, 'pvesh get /version --output-format json'] as const);
  const ends = await listEndTimesMs([...queries, [own, 'qm status 101']]);
  assert.deepEqual(ends.slice(-2), [40_650, 1450]);
});
