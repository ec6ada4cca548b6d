/** Planted bugs in the backup that a guest gets instead of a snapshot. */
import type { Ports } from '../../src/ports/ports.ts';
import type { Argv } from '../../src/ports/shell.ts';
import type { PlantedBug } from './bugs.ts';
import { withRewrittenOutput, withShell } from './ports.ts';

interface ScenarioParts {
  readonly rootDisk?: string;
  readonly age?: string;
  readonly rest?: string;
}

function buildScenario({ rootDisk = 'thin', age = '3d', rest = '' }: ScenarioParts = {}): string {
  return `world: three-nodes
due: []
storages: { thin: { type: lvmthin, content: rootdir }, nas: { type: nfs, prune-backups: keep-last=1 } }
guests:
  201:
    { kind: lxc, name: media, on: pve2, storage: ${rootDisk}, config: { mp0: '/tank,mp=/media' }, backup: { storage: nas, age: ${age} },
      inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
config: { guests: { patch: { 201: { name: media, snapshot: if-possible, backup: nas } } } }
${rest}`;
}

const restoreScenario = buildScenario({ rest: 'do: [{ when: +1h after run finished, person: rolls-back, guest: 201 }]' });

function withChangedWord(from: string, to: string): (real: Ports) => Ports {
  return (real) =>
    withShell(real, (host, command, inner) => {
      const argv = command.argv.map((word) => (word === from && command.argv.includes('vzdump') ? to : word)) as unknown as Argv;
      return inner.run(host, { ...command, argv });
    });
}

function withoutProtection(real: Ports): Ports {
  return withShell(real, (host, command, inner) => {
    const argv = command.argv.map((word, index) => (command.argv[index - 1] === '--protected' ? '0' : word)) as unknown as Argv;
    return inner.run(host, { ...command, argv });
  });
}

/** Runs a command on the guest's node before vzdump, with the volume of the user's backup. */
function withCommandBeforeBackup(buildArgv: (volume: string) => Argv): (real: Ports) => Ports {
  return (real) => {
    let volume = '';
    return withShell(real, async (host, command, inner) => {
      if (command.argv.includes('vzdump')) await inner.run(host, { argv: buildArgv(volume), deadlineMs: 600_000, effect: 'changes' });
      const result = await inner.run(host, command);
      volume = /"volid":"([^"]+)"/.exec(result.stdout)?.[1] ?? volume;
      return result;
    });
  };
}

/** vzdump never runs, and the user's newest backup is listed with the notes and the time of the one that was asked for. */
function withBackupOfUser(real: Ports): Ports {
  let notes: string | undefined;
  return withShell(real, async (host, command, inner) => {
    const { argv } = command;
    if (argv.includes('vzdump')) {
      notes = argv[argv.indexOf('--notes-template') + 1];
      return { exitCode: 0, stdout: '', stderr: '', tookMs: 0 };
    }
    const result = await inner.run(host, command);
    const forged = `"notes":${JSON.stringify(notes)},"protected":1,"ctime":${Math.floor(real.clock.now() / 1000)}`;
    return notes === undefined ? result : { ...result, stdout: result.stdout.replace(/"ctime":\d+/, forged) };
  });
}

function withoutBackupLocks(real: Ports): Ports {
  return withRewrittenOutput(real, (_command, { stdout }) => stdout.replace('lock: backup\n', ''));
}

const scenario = buildScenario();

function withoutBackupJobs(real: Ports): Ports {
  return withRewrittenOutput(real, (_command, { stdout }) => stdout.replaceAll(/^\/etc\/pve\/jobs\.cfg:.*\n/gm, ''));
}

export const plantedBackupBugs: readonly PlantedBug[] = [
  {
    invariant: 78,
    bug: "vzdump applies the storage's retention",
    scenario: scenario.replace('inside:', 'other-backups: [{ storage: nas, age: 9d }], inside:'),
    ports: withChangedWord('keep-all=1', 'keep-last=1'),
  },
  { invariant: 78, bug: "a backup counts in the user's retention", scenario, ports: withoutProtection },
  { invariant: 78, bug: 'a backup goes to another storage', scenario, ports: withChangedWord('nas', 'local') },
  {
    invariant: 78,
    bug: "the user's backup is deleted to make room",
    scenario,
    ports: withCommandBeforeBackup((volume) => ['pvesm', 'free', volume]),
  },
  { invariant: 78, bug: 'a backup is restored', scenario, ports: withCommandBeforeBackup((volume) => ['pct', 'restore', '900', volume]) },
  {
    invariant: 49,
    bug: "Proxmox VE's restore sees the guest's disks",
    scenario: restoreScenario,
    ports: (real) =>
      withShell(real, (host, command, inner) => {
        const argv = command.argv.map((word) => (word === 'memory: 128' ? 'rootfs: thin:vm-201-disk-0,size=8G' : word)) as unknown as Argv;
        return inner.run(host, { ...command, argv });
      }),
  },
  {
    invariant: 49,
    bug: 'a replaced volume is overlooked',
    scenario: restoreScenario,
    ports: (real) =>
      withRewrittenOutput(real, (_command, { stdout }) => stdout.replace('"vmid":201,"volid":"thin:vm-201-disk-0"', '"volid":""')),
  },
  {
    invariant: 79,
    bug: "the user's recent backup is taken for the run's own",
    scenario: buildScenario({ age: '2h' }),
    ports: withBackupOfUser,
  },
  {
    invariant: 80,
    bug: 'the lock of a killed vzdump is overlooked',
    scenario: buildScenario({ rest: 'do: [{ when: start, guest: 201, next-backup: is-killed }]' }),
    ports: withoutBackupLocks,
  },
  {
    invariant: 81,
    bug: 'a node reboots when its backup job is due',
    scenario: 'world: lone-node\nconfig: { guests: { policy: shutdown } }\nbackup-jobs: [{ storage: local, after: 2m }]',
    ports: withoutBackupJobs,
  },
  {
    invariant: 81,
    bug: 'a guest migrates when its backup job is due',
    scenario: 'world: three-nodes\ndue: [pve2]\nbackup-jobs: [{ storage: local, after: 20s }]',
    ports: withoutBackupJobs,
  },
  {
    invariant: 36,
    bug: 'a backup freezes a guest that the confirmed plan leaves running',
    scenario: buildScenario({ rest: 'approved: shown' }),
    ports: withChangedWord('snapshot', 'suspend'),
  },
];
