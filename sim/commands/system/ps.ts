/** Simulates `ps` for the columns that proxroll reads: each process's cgroup, age and command line (seen with procps 4.0). */
import { exporterNames } from '../../../src/model/packages/exporter.ts';
import { getSimExporterState, getExporterPid, getExporterUnitName } from '../../services/exporters.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { listExporterCommandLines } from '../services/exporters.ts';

export function simulatePs(process: SimProcess): number {
  const { world, node } = process;
  if (process.argv.includes('-p')) {
    const lines = listExporterCommandLines(process);
    process.out(...lines);
    return lines.length === 0 ? 1 : 0;
  }
  if (process.argv.includes('pid=,ppid=,cgroup=')) return printProcessOwners(process);
  if (process.argv.includes('pid=,ppid=,etimes=,comm=')) return printPrograms(process);
  if (process.argv.includes('pid=,ppid=,lstart=,args=')) return printStartTimes(process);
  const row = (sinceMs: number, args: string): string => `${Math.floor((world.timers.now() - sinceMs) / 1000)}`.padStart(7) + ` ${args}`;
  const units = [...node.units.values()].filter((unit) => unit.process !== undefined);
  process.out(
    row(node.bootedAtMs, '/sbin/init'),
    ...units.map(({ argv }) => row(world.timers.now(), `/usr/bin/${argv.join(' ')}`)),
    ...[...node.apt.scripts].map(([name, sinceMs]) => row(sinceMs, `/bin/sh /var/lib/dpkg/info/${name} configure`)),
  );
  return 0;
}

/** PID 1 re-executes itself in a soft reboot, so it stays as old as the kernel. */
function printPrograms(process: SimProcess): number {
  const { world, node } = process;
  const kernelMs = node.kernelAtMs ?? node.bootedAtMs;
  const row = (pid: number, parent: number, sinceMs: number, name: string): string =>
    `${`${pid}`.padStart(7)} ${`${parent}`.padStart(7)} ${`${Math.floor((world.timers.now() - sinceMs) / 1000)}`.padStart(7)} ${name}`;
  process.out(
    row(1, 0, kernelMs, 'systemd'),
    row(2, 0, kernelMs, 'kthreadd'),
    row(3, 2, kernelMs, 'kworker/0:0'),
    ...node.services.map((name, index) => row(300 + index, 1, node.bootedAtMs, name.replace(/\.service$/, ''))),
    ...[...node.survivors].map((path, index) => row(900 + index, 1, kernelMs, path.replace(/^.*\//, ''))),
  );
  return 0;
}

/** No simulated machine has workers of pm2 or cron. */
function printStartTimes(process: SimProcess): number {
  const format = (atMs: number): string => new Date(atMs).toUTCString().replace(/^(\w+), (\d+) (\w+) (\d+) (\S+) GMT$/, '$1 $3 $2 $5 $4');
  process.out(
    `      1       0 ${format(process.node.bootedAtMs)} /sbin/init`,
    `   9000       1 ${format(process.world.timers.now())} ps -e`,
  );
  return 0;
}

/** The PIDs match those that the simulated `ss` prints. */
function printProcessOwners(process: SimProcess): number {
  process.out('      1       0 0::/init.scope');
  for (const [index, name] of process.node.services.entries())
    process.out(`${300 + index}`.padStart(7) + `       1 0::/system.slice/${name}`);
  for (const kind of exporterNames)
    if (getSimExporterState(process.node, kind) === 'running')
      process.out(`${getExporterPid(kind)}`.padStart(7) + `       1 0::/system.slice/${getExporterUnitName(kind)}`);
  return 0;
}
