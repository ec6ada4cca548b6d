/** Follows the security fix of a library in a guest from pending to running, through one run and without a manual step. */
import { readFile } from 'node:fs/promises';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import { runServiceToEnd } from '../../operator/service.ts';
import { captureAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import type { DebianPackage } from '../../packages/proxmox-packages.ts';
import { buildChangelogFile, formatChangelog } from '../updates/packages.ts';
import { printHeading } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import type { BootedGuestSystem } from './systems.ts';

const cveId = 'CVE-2026-90004';
const libraryPath = '/usr/lib/x86_64-linux-gnu/liblab.so.1';
const unit = `[Service]\nEnvironment=LD_PRELOAD=${libraryPath}\nExecStart=/usr/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n`;

/** The library is a copy of zlib. As with any library, its upgrade does not restart the service that has loaded it. */
async function buildLibraryPackage(version: '1.0-1' | '1.0-2'): Promise<DebianPackage> {
  const fix = version === '1.0-2' ? [['liblab1', version, `Fix ${cveId}.`] as const] : [];
  return {
    name: 'liblab1',
    version,
    files: [
      { path: libraryPath, text: await readFile('/usr/lib/x86_64-linux-gnu/libz.so.1') },
      { path: '/usr/lib/systemd/system/lab-library-user.service', text: unit },
      buildChangelogFile('liblab1', formatChangelog(...fix, ['liblab1', '1.0-1', 'Initial release.'])),
    ],
  };
}

/** @param system - An enrolled guest that is up to date. */
export async function verifyLibraryFix(cluster: LabCluster, system: BootedGuestSystem): Promise<readonly Verdict[]> {
  printHeading('a library fix goes from pending to running in one run');
  const { name } = system.guest;
  const read = async (script: string) => (await captureAsOperator(cluster, script)).stdout.replaceAll(/\s+/g, ' ');
  const readState = async () =>
    /\b(pending|installed|running)\b/.exec((await read(`proxroll updates --cve ${cveId}`)).split(name)[1] ?? '')?.[1];
  await cluster.repository.add([await buildLibraryPackage('1.0-1')]);
  await cluster.ssh.run(system.address, 'apt-get -q update && apt-get -q -y install liblab1 && systemctl enable --now lab-library-user');
  await cluster.repository.add([await buildLibraryPackage('1.0-2')]);
  await runAsOperatorOrThrow(cluster, 'systemctl start proxroll-updates.service');
  const [before, plan, boots] = [await readState(), await read('proxroll plan --stage guests'), system.boots];

  await runServiceToEnd(cluster);
  const [after, report, details] = [await readState(), await read('proxroll report --verbose'), await read(`proxroll updates ${name}`)];
  const mapped = await cluster.ssh.run(system.address, 'grep liblab /proc/"$(systemctl show --value -p MainPID lab-library-user)"/maps');
  const expect = (text: string, pattern: RegExp) => (pattern.test(text) ? [] : [`${pattern.source} is not in: ${text}`]);
  return [
    createVerdict(
      'the plan announces the restart for the library fix',
      expect(plan, /may restart \(if old code of liblab1 is still in use/),
    ),
    createVerdict('the library fix goes from pending to running in one run', expect(`${before} ${after}`, /^pending running$/)),
    createVerdict(`${name} restarted once for the fix, and its service has loaded the new library`, [
      ...(system.boots === boots + 1 ? [] : [`${system.boots - boots} restarts`]),
      ...(mapped.includes('(deleted)') ? [mapped] : []),
    ]),
    createVerdict('the report gives the reason for the restart, and no further one is needed', [
      ...expect(report, /restart \(the security fix for liblab1 is not in use\)/),
      ...expect(details, /restart:? not needed/),
    ]),
  ];
}
