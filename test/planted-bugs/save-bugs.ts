/** Planted bugs that cost somebody's writes in a rollback. */
import type { Ports } from '../../src/ports/ports.ts';
import type { Argv } from '../../src/ports/shell.ts';
import type { PlantedBug } from './bugs.ts';
import { withRewrittenOutput, withShell } from './ports.ts';

interface ScenarioParts {
  readonly storage?: string;
  readonly services?: string;
  readonly patch?: string;
  readonly rest?: string;
}

function buildScenario({
  storage = 'thin',
  services = 'nginx.service',
  patch = '120: { name: shop, snapshot: true, update: update-shop }',
  rest = '',
}: ScenarioParts = {}): string {
  return `world: empty
nodes: { pve1: {} }
storages: { thin: { type: lvmthin, content: rootdir }, tank: { type: zfspool, content: rootdir } }
guests:
  120: { kind: lxc, name: shop, on: pve1, storage: ${storage}, inside: { services: [${services}], update-command: { breaks: [nginx.service] } } }
config: { guests: { patch: { ${patch} } } }
${rest}`;
}

/**
 * Runs one further command on the node, before the first that matches.
 *
 * @param buildArgv - It gets the name of the snapshot that was taken last.
 */
function withCommandBefore(pattern: RegExp, buildArgv: (snapshot: string) => Argv): (real: Ports) => Ports {
  return (real) => {
    let [snapshot, hasRun] = ['', false];
    return withShell(real, async (host, command, inner) => {
      const line = command.argv.join(' ');
      if (!hasRun && pattern.test(line)) {
        hasRun = true;
        await inner.run(host, { argv: buildArgv(snapshot), deadlineMs: 600_000, effect: 'changes' });
      }
      snapshot = /pct snapshot 120 (\S+)/.exec(line)?.[1] ?? snapshot;
      return inner.run(host, command);
    });
  };
}

export const plantedSaveBugs: readonly PlantedBug[] = [
  {
    invariant: 95,
    bug: 'a guest runs between its save and its rollback',
    scenario: buildScenario(),
    ports: withCommandBefore(/pct rollback/, () => ['pct', 'start', '120']),
  },
  {
    invariant: 95,
    bug: 'a save is deleted once the guest has gone back',
    scenario: buildScenario(),
    ports: withCommandBefore(/pct start/, (snapshot) => ['pct', 'delsnapshot', '120', snapshot]),
  },
  {
    invariant: 95,
    bug: 'a guest on ZFS goes back before its save',
    scenario: buildScenario({ storage: 'tank' }),
    ports: withCommandBefore(/pct shutdown/, (snapshot) => ['pct', 'rollback', '120', snapshot]),
  },
  {
    invariant: 96,
    bug: 'a database server is overlooked',
    scenario: buildScenario({
      services: 'nginx.service, postgresql.service',
      patch: 'all: { snapshot: true }, 120: { name: shop, update: update-shop }',
    }),
    ports: (real) => withRewrittenOutput(real, (_command, { stdout }) => stdout.replaceAll('postgresql', 'catalogue')),
  },
];
