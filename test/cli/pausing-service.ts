/** A simulated installation whose service can be made to look active for some more queries, as it does while it is still pausing. */
import { threeNodeWorld } from '../../sim/world/presets.ts';
import { SimulatedProgram } from './simulated-program.ts';

interface PausingService {
  /** Its runs pause after the first node. */
  readonly service: SimulatedProgram;
  readonly stayActiveFor: (queries: number) => void;
}

export async function createPausingService(): Promise<PausingService> {
  let remaining = 0;
  const active = { do: 'answer', answers: [{ exitCode: 0, stdout: 'ActiveState=active\nExecMainStatus=0\n', stderr: '' }] } as const;
  const service = await SimulatedProgram.make({
    world: threeNodeWorld,
    ownNode: 'pve1',
    config: 'after_first_node: wait\nnodes: { pve1: { patch: false } }\n',
    hooks: [
      {
        before: ({ commands }) =>
          commands[0]?.argv.join(' ').startsWith('systemctl show proxroll.service') === true && remaining-- > 0 ? active : undefined,
      },
    ],
  });
  return { service, stayActiveFor: (queries) => void (remaining = queries) };
}
