/** Planted bugs that let a bad version spread. */
import type { Ports } from '../../src/ports/ports.ts';
import type { Host, Shell } from '../../src/ports/shell.ts';
import type { PlantedBug } from './bugs.ts';
import { withRewrittenOutput, withShell } from './ports.ts';

function withoutUpdateTrials(real: Ports): Ports {
  const read = (path: string): Promise<string | undefined> =>
    path === 'update-trials.json' ? Promise.resolve(undefined) : real.store.read(path);
  const store = new Proxy(real.store, { get: (target, key: keyof Ports['store']) => (key === 'read' ? read : target[key].bind(target)) });
  return { ...real, store };
}

/** Replaces a text in everything that proxroll reads. */
function withMisread(text: RegExp, replacement: string): (real: Ports) => Ports {
  return (real) => withRewrittenOutput(real, (_command, { stdout }) => stdout.replace(text, replacement));
}

function buildUpdateCommandScenario(upgrades: string): string {
  return `world: three-nodes
due: []
machines: { 192.0.2.6: { name: media, pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-3 }], update-command: { upgrades: ${upgrades} } } }
rejections: [{ package: curl, version: 8.14.1-3 }]
config: { machines: { media: { kind: linux, host: 192.0.2.6, update: update } } }`;
}

const brokenDatabase = "{ pending: [{ name: mariadb, from: '1', to: 1.77.1 }], services: [db.service], loses-services: [db.service] }";

const twoNodesDue = 'world: three-nodes\ndue: [pve2, pve3]\n';

function withKernelAfterFirstWeek(symptom: string): Pick<PlantedBug, 'scenario' | 'hours'> {
  const scenario = `${twoNodesDue}targets: [pve3]\nweeks: 2\ndo: [{ when: start, kernel: 6.17.4-2-pve, after: 2d, regression: ${symptom} }]`;
  return { scenario, hours: 8 * 24 };
}

export const plantedUpdateBugs: readonly PlantedBug[] = [
  {
    invariant: 38,
    bug: 'a service that fails on a patched node is overlooked',
    scenario: 'world: three-nodes\ndo: [{ when: pve/pve3/rejoin done, node: pve3, fails-service: pveproxy }]',
    ports: withMisread(/^(ActiveState=)?failed$/gm, '$1active'),
  },
  {
    invariant: 38,
    bug: 'the baseline of a patched node is lost between two runs',
    ...withKernelAfterFirstWeek('loses-a-pool-disk'),
    ports: withoutUpdateTrials,
  },
  {
    invariant: 38,
    bug: 'crashes are taken for reboots',
    ...withKernelAfterFirstWeek('crashes'),
    ports: withMisread(/f77379a8490b408bbe5f6940505a777b/g, 'd93fb3c9c24d451a97cea615ce59c00b'),
  },
  {
    invariant: 38,
    bug: 'a kernel is forgotten when its node goes back to the previous one',
    scenario: `${twoNodesDue}targets: [pve3]\nweeks: 2\ndo: [{ when: +2d after start, person: boots-from-menu, node: pve3, kernel: 6.14.11-4-pve }]`,
    hours: 8 * 24,
    ports: withoutUpdateTrials,
  },
  {
    invariant: 45,
    bug: 'the version of a rejection is misread',
    scenario:
      'world: three-nodes\ndue: []\nnodes: { pve2: { pending: [{ name: pve-qemu-kvm, to: 10.2.1-1 }] } }\nrejections: [{ package: pve-qemu-kvm, version: 10.2.* }]',
    ports: withMisread(/"10\.2\.\*"/, '"10.3.*"'),
  },
  {
    invariant: 45,
    bug: 'an update command gets no pins',
    scenario: buildUpdateCommandScenario('all'),
    ports: (real) =>
      withShell(real, (host, command, inner) => {
        const [program, ...words] = command.argv;
        const withoutPins = words.map((word) => (word.includes('Pin-Priority') ? '' : word));
        return inner.run(host, words.includes('start-update') ? { ...command, argv: [program, ...withoutPins] } : command);
      }),
  },
  {
    invariant: 45,
    bug: 'the version that an update command has installed is misread',
    scenario: buildUpdateCommandScenario('without-pins'),
    ports: withMisread(/\tcurl\t8\.14\.1-3/, '\tcurl\t8.14.1-2'),
  },
  {
    invariant: 45,
    bug: 'a rejection that is made during an upgrade is misread',
    scenario: `world: three-nodes
due: []
nodes: { pve2: { pending: [{ name: bash, to: 5.2.37-3 }, { name: pve-container, to: 6.0.18 }] } }
do: [{ when: apt upgrade begins on pve2, person: rejects, package: pve-container, version: 6.0.* }]`,
    ports: withMisread(/"6\.0\.\*"/, '"6.1.*"'),
  },
  {
    invariant: 45,
    bug: 'all versions of a rollback are tried again together',
    scenario: `world: three-nodes
due: []
weeks: 2
guests:
  120:
    kind: lxc
    name: shop
    on: pve3
    inside:
      pending: [{ name: nginx, from: '1', to: 1.77.1 }, { name: curl, from: '1', to: 1.77.2 }]
      services: [nginx.service]
      loses-services: [nginx.service]
config: { guests: { patch: { 120: { name: shop, snapshot: true, reboot: always } } } }`,
    hours: 8 * 24,
    ports: withMisread(/"1\.77\./g, '"1.76.'),
  },
  {
    invariant: 110,
    bug: "the version that a broken guest's twin is offered is misread",
    scenario: `world: three-nodes
due: []
guests:
  120: { kind: lxc, name: db1, on: pve3, inside: ${brokenDatabase} }
  121: { kind: lxc, name: db2, on: pve3, inside: ${brokenDatabase} }
config: { guests: { patch: { 120: { name: db1, snapshot: false, reboot: always }, 121: { name: db2, snapshot: false, reboot: always } } } }`,
    ports: (real) => {
      const misread = withMisread(/1\.77\.1/g, '1.76.1')(real).shell;
      const choose = ({ through }: Host): Shell => (through?.vmid === 121 ? misread : real.shell);
      return {
        ...real,
        shell: { ...misread, run: (host, one) => choose(host).run(host, one), runAll: (host, all) => choose(host).runAll(host, all) },
      };
    },
  },
  {
    invariant: 77,
    bug: 'apt upgrades a machine with upgrade: command',
    scenario: `world: three-nodes
due: []
machines: { 192.0.2.6: { name: media, pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-3 }] } }
config: { machines: { media: { kind: linux, host: 192.0.2.6, upgrade: command, update: update } } }`,
    ports: (real) =>
      withShell(real, async (host, command, inner) => {
        if (command.argv.includes('start-update'))
          await inner.run(host, { ...command, argv: ['apt-get', '-y', 'dist-upgrade'], deadlineMs: 600_000 });
        return inner.run(host, command);
      }),
  },
  {
    invariant: 46,
    bug: 'a kernel that hung is forgotten when the run resumes',
    scenario: `${twoNodesDue}do:
  - { when: pve3 is asked to reboot, node: pve3, does: hangs-in-its-new-kernel }
  - { when: +10m after run paused, node: pve3, does: boots-the-kernel-before-and-keeps-it }
  - { when: +15m after run paused, person: resumes }`,
    ports: withoutUpdateTrials,
  },
  {
    invariant: 46,
    bug: 'kernel errors after the turn of a node are overlooked',
    scenario: `${twoNodesDue}do: [{ when: start, regression: logs-error, kernel: 6.17.4-2-pve, after: 40s, says: 'eno1: Detected Hardware Unit Hang' }]`,
    ports: withMisread(/^eno1: Detected.*\n/gm, ''),
  },
  {
    invariant: 46,
    bug: 'a pin that an operator sets on a patched node is overlooked',
    scenario: `${twoNodesDue}do: [{ when: pve/pve3/rejoin done, person: pins-previous-kernel, node: pve3 }]`,
    ports: (real) => withMisread(/set default="gnulinux.*"/, 'set default="0"')(withMisread(/\nPinned kernel:\n.*\n/, '')(real)),
  },
];
