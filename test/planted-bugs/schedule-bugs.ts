/** Planted bugs in how named schedules take turns. */
import type { Ports } from '../../src/ports/ports.ts';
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

export const plantedScheduleBugs: readonly PlantedBug[] = [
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
    ports: (real) =>
      withShell(real, async (host, command, inner) => {
        if (host.name.includes('wiki') && command.argv.join(' ').includes('--download-only'))
          await inner.run({ name: 'pve1', own: true }, { argv: ['apt-get', '-y', 'dist-upgrade'], deadlineMs: 600_000, effect: 'changes' });
        return inner.run(host, command);
      }),
  },
];
