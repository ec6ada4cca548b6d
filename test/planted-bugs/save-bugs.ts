/** Planted bugs that cost somebody's writes in a rollback. */
import type { Ports } from '../../src/ports/ports.ts';
import type { Argv } from '../../src/ports/shell.ts';
import type { PlantedBug } from './bugs.ts';
import { withRewrittenOutput, withShell } from './ports.ts';

interface ScenarioParts {
  readonly storage?: string;
  readonly services?: string;
  readonly patch?: string;
  readonly mount?: string;
  readonly rest?: string;
}

function buildScenario({
  storage = 'thin',
  services = 'nginx.service',
  patch = '120: { name: shop, snapshot: true, update: update-shop }',
  mount = '',
  rest = '',
}: ScenarioParts = {}): string {
  return `world: empty
nodes: { pve1: {} }
storages: { thin: { type: lvmthin, content: rootdir }, tank: { type: zfspool, content: rootdir } }
guests:
  120: { kind: lxc, name: shop, on: pve1, storage: ${storage}, config: { ${mount} }, inside: { services: [${services}], update-command: { breaks: [nginx.service] } } }
${rest}
config: { guests: { patch: { ${patch} } } }`;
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

const sharedScenario = buildScenario({
  mount: "mp0: 'thin:vm-120-disk-1,mp=/data,size=4G'",
  rest: "  121: { kind: lxc, name: sorter, on: pve1, storage: thin, config: { mp1: 'thin:vm-120-disk-1,mp=/in,size=4G' } }",
});

function withoutLines(pattern: RegExp): (real: Ports) => Ports {
  return (real) => withRewrittenOutput(real, (_command, { stdout }) => stdout.replaceAll(pattern, ''));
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
    invariant: 95,
    bug: 'the save on ZFS overlooks a volume',
    scenario: buildScenario({ storage: 'tank', mount: "mp0: 'tank:subvol-120-disk-1,mp=/data,size=4G'" }),
    ports: withoutLines(/^.*mp0: .*\n/gm),
  },
  {
    invariant: 95,
    bug: 'another container writes to a shared volume during its rollback',
    scenario: sharedScenario,
    ports: withoutLines(/^.*mp1: .*\n/gm),
  },
  { invariant: 96, bug: 'a shared volume is overlooked', scenario: sharedScenario, ports: withoutLines(/^.*mp1: .*\n/gm) },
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
