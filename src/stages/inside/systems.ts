/** Systems without apt, and how they are patched. */
import {
  apkRefreshArgv,
  apkSimulationQuery,
  apkUpgradeArgv,
  dnfRefreshArgv,
  dnfSecurityQuery,
  dnfUpgradeArgv,
  dnfUpgradesQuery,
  pacmanCountQuery,
  rpmInstalledQuery,
  rpmKernels,
  zypperCountQuery,
} from './tools/other-packages.ts';
import { mustRun, type At } from '../../clients/at.ts';
import { clockQuery, uptimeQuery } from '../../clients/host.ts';
import { packageRoomQuery } from '../../clients/inside.ts';
import { runningKernelQuery } from '../../clients/kernel.ts';
import { plainRoomQuery } from './tools/openrc.ts';
import { askNamed, ask, type Query } from '../../clients/query.ts';
import type { FileSystemFacts } from '../../model/node.ts';
import type { PackageSet } from '../../model/packages.ts';
import { allKnown, known, mapReading, type Reading } from '../../model/reading.ts';
import type { Argv } from '../../ports/shell.ts';
import { aptFailureOf } from '../../clients/apt.ts';
import { causeIn } from '../../clients/cause.ts';
import { forgetPlainJob, plainJobLog, plainJobQuery, startPlainJob } from './tools/plain-job.ts';
import { dropJob, jobState, startJob, type JobState } from '../debian/unit-job.ts';

/** Long work in a guest, which runs on without a connection: a systemd unit, or a process if there is no systemd. */
export interface Jobs {
  /** No effect while it runs. */
  start(on: At, name: string, argv: Argv): Promise<void>;
  state(on: At, name: string): Promise<JobState>;
  /** After its end. */
  drop(on: At, name: string, ended: 'succeeded' | 'failed'): Promise<void>;
}

const unitJobs: Jobs = { start: startJob, state: jobState, drop: dropJob };

const plainJobs: Jobs = {
  start: async (on, name, argv) => {
    if ((await ask(on, plainJobQuery(name))).kind === 'working') return;
    await mustRun(on, forgetPlainJob(name));
    await mustRun(on, startPlainJob(name, argv));
  },
  state: async (on, name) => {
    const state = await ask(on, plainJobQuery(name));
    if (state.kind !== 'ended') return { kind: state.kind };
    if (state.exitCode === 0) return { kind: 'succeeded' };
    const log = await ask(on, plainJobLog(name));
    return { kind: 'failed', log, cause: causeIn(log), failure: aptFailureOf({ stdout: log, stderr: '' }), killed: state.exitCode > 128 };
  },
  drop: async (on, name) => void (await mustRun(on, forgetPlainJob(name))),
};

export interface OtherSystem {
  /** From `ID` and `ID_LIKE` of its os-release. */
  readonly family: string;
  readonly tool: 'dnf' | 'apk';
  /** Whether it marks security updates. */
  readonly tellsSecurity: boolean;
  readonly jobs: Jobs;
  /** Whether its jobs are systemd units. */
  readonly needsSystemd: boolean;
  readonly refreshArgv: Argv;
  upgradeArgv(set: PackageSet): Argv;
  look(on: At): Promise<Packages>;
}

export interface Packages {
  readonly pending: Reading<PackageSet>;
  /** Installed since its last start. */
  readonly changed: Reading<readonly string[]>;
  /** Packages with the running kernel. */
  readonly kernels: Reading<readonly string[]>;
  readonly room: Reading<readonly FileSystemFacts[]>;
}

const fedora: OtherSystem = {
  family: 'fedora',
  tool: 'dnf',
  tellsSecurity: true,
  jobs: unitJobs,
  needsSystemd: true,
  refreshArgv: dnfRefreshArgv(),
  upgradeArgv: ({ changes }) => dnfUpgradeArgv(changes),
  look: async (on) => {
    const { room, ...said } = await askNamed(on, {
      upgrades: dnfUpgradesQuery,
      security: dnfSecurityQuery,
      installed: rpmInstalledQuery,
      nowMs: clockQuery,
      uptimeS: uptimeQuery,
      running: runningKernelQuery,
      room: packageRoomQuery,
    });
    const all = allKnown(said);
    return {
      room,
      pending: mapReading(all, ({ upgrades, security, installed }) => {
        const versions = new Map(installed.map(({ name, version }) => [name, version]));
        const isSecurity = new Set(security.map(({ name, to }) => `${name}=${to}`));
        const changes = upgrades.map(({ name, to, origin }) => {
          const from = versions.get(name);
          return {
            name,
            ...(from === undefined ? {} : { from }),
            to,
            origin: isSecurity.has(`${name}=${to}`) ? `${origin}/security` : origin,
          };
        });
        return { changes, removals: [], keptBack: [] };
      }),
      kernels: mapReading(all, ({ installed, running }) => rpmKernels(installed, running)),
      changed: mapReading(all, ({ installed, nowMs, uptimeS }) =>
        installed.filter(({ installedAtS }) => installedAtS > nowMs / 1000 - uptimeS).map(({ name }) => name),
      ),
    };
  },
};

const alpine: OtherSystem = {
  family: 'alpine',
  tool: 'apk',
  tellsSecurity: false,
  jobs: plainJobs,
  needsSystemd: false,
  refreshArgv: apkRefreshArgv(),
  upgradeArgv: apkUpgradeArgv,
  // apk does not record when packages were installed.
  look: async (on) => {
    const { running, ...said } = await askNamed(on, { pending: apkSimulationQuery, room: plainRoomQuery, running: runningKernelQuery });
    // `6.12.8-0-lts` is from linux-lts.
    return { ...said, changed: known([]), kernels: mapReading(running, (release) => [`linux-${release.replace(/.*-/s, '')}`]) };
  },
};

export const otherSystems: readonly OtherSystem[] = [fedora, alpine];

/** Systems whose updates are only counted; their owner installs them. */
export const countedSystems: readonly { readonly family: string; readonly upgrade: string; readonly query: Query<number> }[] = [
  { family: 'arch', upgrade: 'pacman -Syu', query: pacmanCountQuery },
  { family: 'suse', upgrade: 'zypper update', query: zypperCountQuery },
];
