/** This file reads what the emulated node has recorded, and compares it with what it should have. */
import { getKernelRelease, listProxmoxPackages, type ReleaseName } from '../../packages/proxmox-packages.ts';
import type { ReportedStatus } from '../../operator/resume.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import type { EmulatedNode } from './node.ts';

/** One line of the log that `files/usr/local/lib/proxroll-lab/connect` writes. */
export interface RecordedBoot {
  readonly bootId: string;
  readonly release: string;
  /** The output of `uname -v`, which names the Debian kernel behind the release. */
  readonly build: string;
  readonly commandLine: string;
  /** The packages that were not completely installed at that boot, as `STATUS:NAME`. */
  readonly unfinished: readonly string[];
}

export async function readBoots({ host }: EmulatedNode): Promise<readonly RecordedBoot[]> {
  const lines = (await host.run(['cat', '/var/log/proxroll-lab/boots.log'])).split('\n').slice(0, -1);
  return lines.map((line) => {
    const [bootId = '', release = '', build = '', commandLine = '', unfinished = ''] = line.split('\t');
    return { bootId, release, build, commandLine, unfinished: unfinished.match(/\S+/g) ?? [] };
  });
}

/** Lists the differences from one boot of each of these kernels, in this order. Only GRUB puts BOOT_IMAGE on the command line. */
export function findUnexpectedBoots(boots: readonly RecordedBoot[], expected: readonly ReleaseName[]): readonly string[] {
  const seen = boots.map(({ release }) => release).join(', ');
  const countDistinct = (key: 'bootId' | 'build') => new Set(boots.map((boot) => boot[key])).size;
  return [
    ...(seen === expected.map((name) => getKernelRelease('trixie', name)).join(', ') ? [] : [`the node booted ${seen}`]),
    ...(countDistinct('bootId') === boots.length ? [] : ['two boots have the same id']),
    ...(countDistinct('build') === new Set(expected).size ? [] : [`the node ran ${countDistinct('build')} of Debian's kernels`]),
    ...boots
      .filter(({ release, commandLine }) => !commandLine.startsWith(`BOOT_IMAGE=/boot/vmlinuz-${release} root=/dev/mapper/pve-root `))
      .map(({ commandLine }) => `the command line was ${commandLine}`),
  ];
}

/** These verdicts must hold after each run. */
export async function verifyRunEnd(
  { host, world }: EmulatedNode,
  { phase, paused, temporaryChanges }: ReportedStatus,
): Promise<readonly Verdict[]> {
  const installed = (await host.run(['dpkg-query', '-W', '-f=${Package} ${Version} ${db:Status-Status}\\n'])).split('\n');
  const stubs = listProxmoxPackages('trixie', 'v2');
  const audit = await host.try(['dpkg', '--audit']);
  const damaged = await host.try(['dpkg', '--verify', ...stubs.map(({ name }) => name)]);
  const failedUnits = await host.run(['systemctl', 'list-units', '--failed', '--no-legend', '--plain']);
  const listLines = (text: string) => text.match(/\S.*/g) ?? [];
  return [
    createVerdict('the run has finished', phase === 'finished' ? [] : [`it is ${phase}: ${paused?.headline ?? ''}`]),
    createVerdict(
      'every package of the new release is installed',
      stubs.map(({ name, version }) => `${name} ${version} installed`).filter((line) => !installed.includes(line)),
    ),
    createVerdict(
      'dpkg is consistent, and the files have their checksums',
      listLines(`${audit.stdout}${audit.stderr}${damaged.stdout}${damaged.stderr}`),
    ),
    createVerdict('every guest runs, and no temporary change is left', [
      ...world.guests.on('pve1').flatMap(({ title, status }) => (status === 'running' ? [] : [`${title} is ${status}`])),
      ...temporaryChanges.map(({ description }) => description),
    ]),
    createVerdict('no unit has failed', listLines(failedUnits)),
  ];
}
