/** Takes a simulated cluster with HA and Ceph to Proxmox VE 9, with the proxroll commands that the release check prints. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { upgradeNodeToPve9 } from '../../../sim/packages/release-change.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import type { ReleaseAssessment } from '../../../src/stages/pve/release-upgrade/assess.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const withCeph = (osd: number) => ({ osds: [osd], installed: { 'ceph-common': '19.2.2-pve1~bpo12+1' } });
const scenario = {
  intent: 'The printed commands must upgrade every node',
  world: 'three-nodes-pve8',
  due: [],
  nodes: { pve1: withCeph(0), pve2: withCeph(1), pve3: withCeph(2) },
  guests: { 102: { ha: { state: 'started' } } },
  expect: { run: 'finished' },
};

test('is ready at every stage while the nodes are upgraded one by one', async () => {
  const { world } = parseScenario(JSON.stringify(scenario), 'release.yaml');
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config: 'ssh_user: root' });
  const stages: string[] = [];
  const check = async () => {
    const { exit, out } = await program.calls(['check', '--release', '9', '--json', '--accept', 'cluster/unpinned-interfaces/eno1']);
    const { findings, sequence } = JSON.parse(out) as ReleaseAssessment;
    assert.equal(exit, 0, JSON.stringify([stages, findings], undefined, 1));
    stages.push(sequence[0] === undefined ? 'done' : `${sequence[0].node} ${sequence[0].phase}`);
    return sequence;
  };
  for (const { node, steps } of await check())
    for (const { command } of steps) {
      if (command.startsWith('proxroll ')) {
        const { exit, out, err } = await program.calls(command.split(' ').slice(1));
        assert.equal(exit, 0, `${command}\n${out}${err}`);
      } else if (command.startsWith('systemd-run ')) upgradeNodeToPve9(program.world, program.world.node(node));
      else if (command === 'systemctl reboot') program.world.boot.reboot(program.world.node(node));
      else continue;
      // The upgrade restarts corosync, and a reboot takes minutes.
      await program.clock.drive(program.clock.sleep(10 * 60_000), 3_600_000);
      if (!command.startsWith('proxroll check')) await check();
    }
  assert.deepEqual(stages, [
    ...['pve3', 'pve2', 'pve1'].flatMap((node) => ['not-started', 'drained', 'upgraded', 'rebooted'].map((phase) => `${node} ${phase}`)),
    'done',
  ]);
});
