/** Planted bugs in how named schedules take turns. */
import type { Ports } from '../../src/ports/ports.ts';
import type { Argv } from '../../src/ports/shell.ts';
import type { PlantedBug } from './bugs.ts';
import { withShell } from './ports.ts';

const formatScenario = (nodes: string, guests: string): string => `world: lone-node
days: 1
guests:
  201: { kind: lxc, name: wiki, on: pve1, on-boot: true, inside: { pending: [{ name: nano, from: 8.4-1, to: 8.4-2 }] } }
config:
  time_zone: UTC
  guests: { policy: shutdown, patch: { 201: wiki } }
  schedules:
    nodes: { schedule: sun 05:00, stages: [nodes]${nodes} }
    guests: { schedule: sun 05:00, targets: [201]${guests} }`;

/** Changes what the program reads from the files of the state folder whose path matches. */
function withRewrittenFile(pattern: RegExp, rewrite: (text: string) => string): (real: Ports) => Ports {
  return (real) => {
    const read = async (path: string): Promise<string | undefined> => {
      const text = await real.store.read(path);
      return text !== undefined && pattern.test(path) ? rewrite(text) : text;
    };
    const store = new Proxy(real.store, { get: (target, key: keyof Ports['store']) => (key === 'read' ? read : target[key].bind(target)) });
    return { ...real, store };
  };
}

/** Loses the writes to the state folder that match. */
function withLostWrites(isLost: (path: string, text: string) => boolean): (real: Ports) => Ports {
  return (real) => {
    const write = (path: string, text: string): Promise<void> => (isLost(path, text) ? Promise.resolve() : real.store.write(path, text));
    const store = new Proxy(real.store, {
      get: (target, key: keyof Ports['store']) => (key === 'write' ? write : target[key].bind(target)),
    });
    return { ...real, store };
  };
}

const nano = 'pending: [{ name: nano, from: 8.4-1, to: 8.4-2 }]';

/** The second window allows a retry. */
export const formatRetryScenario = (faults: string): string => `world: lone-node
days: 1
guests:
  201: { kind: lxc, name: wiki, on: pve1, inside: { ${nano} } }
  202: { kind: lxc, name: mail, on: pve1, inside: { ${nano} } }
config:
  time_zone: UTC
  guests: { patch: { 'type:ct': true } }
  schedules: { guests: { schedule: sun 05:00, stages: [guests], windows: [sun 05:00-07:00, sun 09:00-11:00] } }
do: [${faults}]`;

/** A nightly run patches a guest while pve2 is drained. */
const besideDrainScenario = `world: three-nodes
due: []
days: 1
drain: pve2
guests:
  201: { kind: lxc, name: wiki, on: pve1, inside: { ${nano} } }
config:
  time_zone: UTC
  guests: { patch: { 201: wiki } }
  schedules: { guests: { schedule: sun 06:00, targets: [201] } }
do: [{ when: +4h after run drained, person: undrains, node: pve2 }]`;

/** Runs a command on pve1 when the packages of the guest are downloaded. */
function withStrayCommand(...argv: Argv): (real: Ports) => Ports {
  return (real) =>
    withShell(real, async (host, command, inner) => {
      if (host.name.includes('wiki') && command.argv.join(' ').includes('--download-only'))
        await inner.run({ name: 'pve1', own: true }, { argv, deadlineMs: 600_000, effect: 'changes' });
      return inner.run(host, command);
    });
}

export const plantedScheduleBugs: readonly PlantedBug[] = [
  {
    invariant: 34,
    bug: 'a run beside a drain moves a guest to the drained node',
    scenario: besideDrainScenario,
    hours: 25,
    ports: withStrayCommand('qm', 'migrate', '101', 'pve2', '--online'),
  },
  {
    invariant: 7,
    bug: 'a run beside a drain leaves a guest stopped',
    scenario: besideDrainScenario,
    hours: 25,
    ports: withStrayCommand('qm', 'shutdown', '101'),
  },
  {
    invariant: 75,
    bug: 'repeats a run in which only one of two refreshes has failed',
    scenario: formatRetryScenario('{ when: start, call: fails, as: unreachable, host: ct 201 (wiki), command: systemd-run, times: 999 }'),
    ports: withRewrittenFile(/^schedule-queue/, (text) => text.replace(/"triedAtMs":\d+/, `"triedAtMs":${Date.UTC(2026, 2, 1, 8)}`)),
  },

  {
    invariant: 75,
    bug: 'does not continue a run at the date that its pause has named',
    scenario: formatScenario(', windows: [sun 04:00-05:05, sun 09:00-11:00]', ''),
    hours: 25,
    ports: withLostWrites((path) => path === 'wake-at'),
  },
  {
    invariant: 75,
    bug: 'runs the waiting schedule after a cancellation',
    scenario: `${formatScenario('', '')}\ndo: [{ when: +3610s after start, person: stops }]`,
    ports: withLostWrites((path, text) => path === 'schedule-queue.json' && text.includes('"waiting":[]') && !text.includes('"starting"')),
  },
  {
    invariant: 75,
    bug: 'forgets the schedule that was waiting for another one',
    scenario: formatScenario('', ''),
    hours: 25,
    ports: withRewrittenFile(/^schedule-queue/, (text) => text.replace(/"waiting":\[.*?\]/, '"waiting":[]')),
  },
  {
    invariant: 75,
    bug: 'runs the first schedule again instead of the one that is waiting',
    scenario: formatScenario('', ''),
    ports: withRewrittenFile(/^schedule-queue/, (text) => text.replace('"guests"', '"nodes"')),
  },
  {
    invariant: 75,
    bug: 'upgrades the node during the run of a schedule for a guest',
    scenario: formatScenario(', upgrade: none', ''),
    ports: withStrayCommand('apt-get', '-y', 'dist-upgrade'),
  },
];
