import { activeMountsQuery, fstabMountsQuery } from '../../src/stages/pve/clients/mounts.ts';
import { thinPoolUsageQuery } from '../../src/clients/linux/thin-pool.ts';
import { kernelRouteQuery } from '../../src/stages/pve/clients/routes.ts';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { configuredRepositoriesQuery, heldPackagesQuery, fetchedRepositoriesQuery } from '../../src/clients/apt/apt-get.ts';
import { upgradeDownloadSizeQuery, upgradeSimulationQuery } from '../../src/clients/apt/simulation.ts';
import { CommandFailedError, readOnlyCommand } from '../../src/clients/core/command.ts';
import { pvestatdStatusQuery } from '../../src/clients/proxmox/cluster/status-broadcast.ts';
import { clusterResourcesQuery } from '../../src/clients/proxmox/cluster/cluster-resources.ts';
import { pmxcfsVersionQuery } from '../../src/stages/pve/clients/tasks.ts';
import { dpkgAuditQuery } from '../../src/clients/apt/dpkg.ts';
import { parseJsonOutput } from '../../src/clients/core/lenient-json.ts';
import { parseGuestConfig } from '../../src/clients/proxmox/guests/guest-config.ts';
import { haManagerStatusQuery, haResourcesQuery } from '../../src/clients/proxmox/ha-manager.ts';
import * as host from '../../src/clients/linux/host.ts';
import { corosyncLinksQuery, activeInterfaceNamesQuery } from '../../src/clients/linux/network.ts';
import { runningContainersQuery, guestStatusQuery } from '../../src/clients/proxmox/guests/qm-pct.ts';
import { clusterMembersQuery, guestLocationsQuery } from '../../src/clients/proxmox/cluster/pmxcfs.ts';
import { clusterTasksQuery } from '../../src/clients/proxmox/tasks.ts';
import { migrationPreconditionsQuery } from '../../src/stages/pve/clients/migration-preconditions.ts';
import { glusterBricksQuery, glusterVolumesQuery } from '../../src/stages/pve/clients/redundancy/glusterfs.ts';
import { textQuery, type Query } from '../../src/clients/core/query.ts';
import { quorumQuery } from '../../src/clients/proxmox/cluster/quorum.ts';
import type { Argv } from '../../src/ports/shell.ts';
import { readRecordings, toCommandResult, type CommandRecording } from '../support/recorded.ts';

const guestConfig = (kind: 'qemu' | 'lxc') => textQuery(clusterMembersQuery.command, (text) => parseGuestConfig(kind, text.split('\n')));
const accepted = textQuery(clusterMembersQuery.command, (text) => text);

/** Maps each recorded command to the query that parses it, including variants that print the same output. */
const readers: readonly (readonly [command: RegExp, query: Query<unknown>])[] = [
  [/^cat \/etc\/pve\/\.members$/, clusterMembersQuery],
  [/^cat \/etc\/pve\/\.vmlist$/, guestLocationsQuery],
  [/^cat \/etc\/pve\/\.rrd$/, pvestatdStatusQuery],
  [/^cat \/etc\/pve\/\.version$/, pmxcfsVersionQuery],
  [/^(corosync-quorumtool( -s)?|pvecm status)$/, quorumQuery],
  [/^pvesh get \/cluster\/resources /, clusterResourcesQuery],
  [/^pvesh get \/cluster\/ha\/status\/manager_status /, haManagerStatusQuery],
  [/^pvesh get \/cluster\/ha\/resources /, haResourcesQuery],
  [/^pvesh get \/cluster\/tasks /, clusterTasksQuery],
  // proxroll reads the storage configuration from its file instead.
  [/^pvesh get \/storage /, accepted],
  [/^pvesh get \/nodes\/\S+\/qemu\/\d+\/migrate /, migrationPreconditionsQuery('pve1', 'qemu', 100)],
  [/^pvesh get \/nodes\/\S+\/lxc\/\d+\/migrate /, migrationPreconditionsQuery('pve1', 'lxc', 200)],
  [/^qm status \d+/, guestStatusQuery({ kind: 'qemu', vmid: 100 })],
  [/^pct status \d+/, guestStatusQuery({ kind: 'lxc', vmid: 200 })],
  [/^pct list$/, runningContainersQuery],
  [/^qm config \d+$/, guestConfig('qemu')],
  [/^pct config \d+$/, guestConfig('lxc')],
  [/^pveversion$/, accepted],
  [/^ha-manager crm-command node-maintenance /, accepted],
  [/^apt-get -s dist-upgrade$/, upgradeSimulationQuery],
  [/^apt-get --print-uris /, upgradeDownloadSizeQuery({})],
  [/^apt-get indextargets --no-release-info /, configuredRepositoriesQuery],
  [/^apt-get indextargets --format /, fetchedRepositoriesQuery],
  [/^apt-mark showhold$/, heldPackagesQuery],
  [/^dpkg --audit$/, dpkgAuditQuery],
  [/^df /, host.nodeFileSystemsQuery],
  [/^cat \/proc\/meminfo$/, host.hostMemoryQuery],
  [/^cat \/etc\/os-release$/, host.osCodenameQuery],
  [/^cat \/proc\/uptime$/, host.uptimeQuery],
  [/^date /, host.hostTimeQuery],
  [/^stat -c %s \/etc\/subscription$/, host.hasSubscriptionKeyQuery],
  [/^cat \/run\/reboot-required\.pkgs$/, host.rebootRequiredPackagesQuery],
  [/^ip .*link show$/, activeInterfaceNamesQuery],
  [/^ip -json route get /, kernelRouteQuery('192.0.2.9')],
  [/^findmnt --task 1 /, activeMountsQuery],
  [/^findmnt --fstab --list /, fstabMountsQuery],
  [/^lvs .* pve\/(data|gone)$/, thinPoolUsageQuery('pve/data')],
  // The report of an inactive pool has no usage, which its query rejects.
  [/^lvs .* pve\/idle$/, accepted],
  [/^corosync-cfgtool -s$/, corosyncLinksQuery],
  [/^cat \/etc\/pve\/corosync\.conf$/, accepted],
  [/^gluster --mode=script volume info$/, glusterVolumesQuery],
  [/^gluster --mode=script volume heal gv0 info summary$/, glusterBricksQuery('gv0')],
  [/^head -v /, host.holdFilesQuery(['/etc/proxroll/hold'])],
];

/** These recordings are failures, and the queries must report them as such. */
const failures = new Set([
  'corostop-pve2-own-pvecm-status.txt',
  'corostop-pve2-own-quorumtool.txt',
  'ha-maint-unknown-node.txt',
  'lvs-missing.txt',
  'pct-config-unknown.txt',
  'pmxcfsdown-pvesh-cluster-resources.txt',
  'q-noquorum-ha-crm-maint.txt',
  'qm-config-unknown.txt',
]);

function readerOf(recording: CommandRecording): Query<unknown> {
  const found = readers.find(([command]) => command.test(recording.command));
  assert.ok(found, `no client reads ${recording.command}`);
  return found[1];
}

for (const version of ['pve-9.2', 'debian-12'])
  for (const recording of readRecordings(version)) {
    const query = readerOf(recording);
    // A standalone node is never queried for quorum. The recording only shows what it would print.
    if (failures.has(recording.name) || recording.name === 'pvecm-status-no-cluster.txt')
      test(`${version}/${recording.name} is a failure that names node and exit code`, () =>
        assert.throws(
          () => query.parse(toCommandResult(recording), recording.node),
          (error: unknown) =>
            error instanceof Error &&
            error.message.includes(recording.node) &&
            (error instanceof CommandFailedError || recording.stdout === ''),
        ));
    else
      test(`${version}/${recording.name} can be read`, () =>
        assert.notEqual(query.parse(toCommandResult(recording), recording.node), undefined));
  }

/** No client runs the remaining recorded commands, or only their exit code is used. */
for (const recording of readRecordings('pve-9.2-unread')) {
  const { name, command, node, exitCode, stdout, stderr } = recording;
  const json = / --output-format json$/.test(command) && /^[[{"]/.test(stdout);
  const query = textQuery(readOnlyCommand(1_000, ...(command.split(' ') as unknown as Argv)), (text, source) =>
    json ? parseJsonOutput(z.unknown(), text, source) : text,
  );
  if (exitCode === 0)
    test(`pve-9.2-unread/${name} is an answer${json ? ' in JSON' : ''}`, () =>
      assert.notEqual(query.parse(toCommandResult(recording), node), undefined));
  else
    test(`pve-9.2-unread/${name} fails with the node, the exit code and the error of the command`, () =>
      assert.throws(
        () => query.parse(toCommandResult(recording), node),
        ({ message }: Error) =>
          message.startsWith(`${node}: `) &&
          message.includes(`${(stderr.trim() === '' ? stdout : stderr).trim().split('\n').at(-1) ?? ''} (exit code ${exitCode} from `),
      ));
}
