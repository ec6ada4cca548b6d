/** In the `soft-reboot` proof, the only upgrade is a newer version of Debian's libc6. All programs must restart, and no kernel may boot. */
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { verifySecondRunIsIdle, verifyTemporaryChangesReverted } from '../verification/after-run.ts';
import { LabCluster } from '../cluster/lab-cluster.ts';
import { run } from '../command.ts';
import { gatherEvidence } from '../verification/gather-evidence.ts';
import { installProxroll } from '../operator/install.ts';
import { runAsOperator } from '../operator/terminal.ts';
import {
  formatBootTable,
  formatGuestTable,
  printHeading,
  formatQuorumLog,
  printSection,
  formatSeconds,
  formatVerdicts,
} from '../verification/report.ts';
import { prepareBaseFileSystem } from '../rootfs.ts';
import { runServiceToEnd } from '../operator/service.ts';
import { prepareTools } from '../tools.ts';
import { verifyGuestsRunOnOriginalNodes, findOverlappingTurns, findQuorumLosses, createVerdict } from '../verification/verdict.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../cluster/simulated-cluster.ts';
import type { LabRun } from '../isolation/lab-run.ts';
import type { NodeProofOptions } from './prove-run.ts';
import type { Verdict } from '../verification/verdict.ts';

export async function proveSoftReboot(labRun: LabRun, plan: NodeProofOptions): Promise<readonly Verdict[]> {
  const { suite, nodes } = plan;
  // Without a long firmware delay, a full reboot would be as fast as a soft reboot.
  const cluster = await LabCluster.make({ suite, nodes, firmwareMs: 30_000 }, labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, buildDefaultGuests(nodes));
  const beganMs = Date.now();
  await installProxroll(cluster, plan);
  await appendFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), 'reboot_by: auto\n');
  const version = await publishNewerLibc(await prepareBaseFileSystem(suite, await prepareTools()), cluster);
  const each = async (script: string) =>
    Promise.all(cluster.nodes.map(async ({ name, address }) => `${name}: ${(await cluster.ssh.run(address, script)).trim()}`));
  await each('apt-get -q --error-on=any update');
  await runAsOperator(cluster, 'proxroll plan');

  const startedMs = Date.now();
  const { phase } = await runServiceToEnd(cluster);
  const tookMs = Date.now() - startedMs;
  const evidence = await gatherEvidence(cluster, world, beganMs);
  const wrong = async (script: string, right: string) => (await each(script)).filter((line) => !line.endsWith(`: ${right}`));
  const verdicts = [
    createVerdict('the run finished', phase === 'finished' ? [] : [`it is ${phase}`]),
    createVerdict('every node has the newer libc6', await wrong("dpkg-query -W -f='${Version}' libc6", version)),
    createVerdict('no process uses the old libc6', await wrong("grep -ls 'libc.so.6 (deleted)' /proc/[0-9]*/maps | wc -l", '0')),
    createVerdict(
      'every node did one soft reboot and no full reboot',
      [...evidence.boots].flatMap(([host, [first = '', ...later]]) =>
        later.length === 1 && later[0] === `${first}+1` ? [] : [`${host}: ${[first, ...later].join(' ')}`],
      ),
    ),
    ...verifyGuestsRunOnOriginalNodes(evidence),
    createVerdict('no two nodes were down at the same time', findOverlappingTurns({ ...evidence, changes: [] })),
    createVerdict('quorum was never lost', findQuorumLosses(evidence)),
    ...(await verifyTemporaryChangesReverted(cluster)),
    ...(phase === 'finished' ? await verifySecondRunIsIdle(cluster, world, evidence) : []),
  ];
  printHeading(`proof: soft reboots, ${suite}, ${nodes} nodes`);
  printSection('boots', formatBootTable(evidence));
  if (nodes > 1) printSection("corosync's own quorum log", formatQuorumLog(evidence, startedMs));
  printSection('guests', formatGuestTable(evidence));
  printSection(
    'journalctl -u proxroll',
    await cluster.ssh.run(cluster.node('pve1').address, 'journalctl -u proxroll --no-pager --output=short'),
  );
  printSection('figures', `  the run took ${formatSeconds(tookMs)}`);
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

/** Rebuilds libc6 from its installed files with a higher version, publishes it, and returns that version. */
async function publishNewerLibc(base: string, cluster: LabCluster): Promise<string> {
  const [tree, info] = [join(cluster.folder, 'libc6'), join(base, 'var/lib/dpkg/info')];
  const status = await readFile(join(base, 'var/lib/dpkg/status'), 'utf8');
  const [about = ''] = /^Package: libc6\n(?:.+\n)+/m.exec(status) ?? [];
  const version = `${/^Version: (.+)$/m.exec(about)?.[1] ?? '0'}+lab1`;
  await mkdir(join(tree, 'DEBIAN'), { recursive: true });
  const control = about
    .replace(/^Status: .*\n/m, '')
    .replace(/^Conffiles:\n(?: .*\n)+/m, '')
    .replace(/^Version: .*$/m, `Version: ${version}`);
  await writeFile(join(tree, 'DEBIAN/control'), control);
  // The file list includes documentation that was never unpacked, so missing files are skipped.
  const copy = `cd "$1" && sed 's:^/::' "$2/libc6:amd64.list" | while read -r path; do [ ! -e "$path" ] || echo "$path"; done |
    tar -c --no-recursion -T - | tar -x -C "$3"
  for name in conffiles postinst postrm preinst shlibs symbols triggers; do cp "$2/libc6:amd64.$name" "$3/DEBIAN/$name"; done`;
  await run(['sh', '-e', '-c', copy, 'copy', base, info, tree]);
  const archive = join(cluster.folder, `libc6_${version}_amd64.deb`);
  await run(['dpkg-deb', '--root-owner-group', '-Zgzip', '--build', tree, archive]);
  await cluster.repository.take(archive);
  return version;
}
