/**
 * Simulates the commands that inspect and control exporters: their services, metrics and command lines (recorded from Debian 12
 * and 13).
 */
import { fetchMetricsScript } from '../../../src/stages/exporters/clients/exporter-service.ts';
import { exporterNames, getExporterPackageName, type ExporterName } from '../../../src/model/packages/exporter.ts';
import {
  getExporterCommandLine,
  findExporterSocket,
  getSimExporterState,
  getExporterPid,
  startSimExporter,
  stopSimExporter,
  getExporterUnitName,
} from '../../services/exporters.ts';
import type { SimProcess } from '../../hosts/process.ts';

/** Handles `systemctl` for an exporter's service. */
export function simulateExporterSystemctl(process: SimProcess, verb: string, kind: ExporterName): number {
  const { world, node } = process;
  const unit = getExporterUnitName(kind);
  const state = getSimExporterState(node, kind);
  if (verb === 'show') return showExporterUnit(process, kind);
  if (state === 'absent') return process.fail(5, `Failed to ${verb} ${unit}: Unit ${unit} not found.`);
  if (verb === 'restart' || (verb === 'start' && state !== 'running')) startSimExporter(world, node, kind);
  // Stopping a failed unit leaves it in the failed state.
  if (verb === 'stop' && state !== 'failed') stopSimExporter(node, kind);
  if (verb === 'reset-failed' && state === 'failed') stopSimExporter(node, kind);
  if (verb === 'enable') node.enabledServices = [...new Set([...node.enabledServices, unit])];
  if (verb === 'disable') node.enabledServices = node.enabledServices.filter((name) => name !== unit);
  return 0;
}

const unitStates = {
  running: ['active', 'running'],
  trying: ['activating', 'auto-restart'],
  failed: ['failed', 'failed'],
  down: ['inactive', 'dead'],
  absent: ['inactive', 'dead'],
} as const;

/** Prints the properties in the order that systemd uses. */
function showExporterUnit(process: SimProcess, kind: ExporterName): number {
  const { node } = process;
  const state = getSimExporterState(node, kind);
  const [active, sub] = unitStates[state];
  process.out(
    `MainPID=${state === 'running' ? getExporterPid(kind) : 0}`,
    `LoadState=${state === 'absent' ? 'not-found' : 'loaded'}`,
    `ActiveState=${active}`,
    `SubState=${sub}`,
    `UnitFileState=${state === 'absent' ? '' : node.enabledServices.includes(getExporterUnitName(kind)) ? 'enabled' : 'disabled'}`,
  );
  return 0;
}

/** Returns the output of `ps -o args= -p PID` for an exporter. */
export function listExporterCommandLines({ node, argv }: SimProcess): readonly string[] {
  const pid = Number(argv.at(-1));
  return exporterNames.flatMap((kind) =>
    getExporterPid(kind) === pid && getSimExporterState(node, kind) === 'running' ? [getExporterCommandLine(node, kind)] : [],
  );
}

/** Returns the exporters' lines in the output of `ss -H -l -t -n -p`. */
export function formatExporterSockets({ node }: SimProcess): readonly string[] {
  return exporterNames.flatMap((kind) => {
    const listening = findExporterSocket(node, kind);
    if (listening === undefined) return [];
    const { address, port } = listening;
    const program = getExporterPackageName(kind).slice(0, 15);
    const places = address === '*' ? `        *:${port}       *:*` : `${address}:${port} 0.0.0.0:*`;
    return [`LISTEN 0      4096   ${places} users:(("${program}",pid=${getExporterPid(kind)},fd=3))`];
  });
}

/** Simulates `timeout 10 bash -c SCRIPT metrics ADDRESS PORT NAME`, which fetches an exporter's metrics. */
export function simulateMetricsProbe(process: SimProcess): number {
  const [, , shell, , script, , address = '', port = '', name = ''] = process.argv;
  if (shell !== 'bash' || script !== fetchMetricsScript) return process.fail(2, 'bash: this world knows other scripts only');
  const present = exporterNames.find((kind) => {
    const listening = findExporterSocket(process.node, kind);
    return listening?.port === Number(port) && [address, '*'].includes(listening.address);
  });
  if (present === undefined)
    return process.fail(7, `metrics: connect: Connection refused`, `metrics: line 1: /dev/tcp/${address}/${port}: Connection refused`);
  process.out('HTTP/1.0 200 OK\r');
  const own = `${present}_exporter_build_info`;
  if (own === name) process.out(`${own}{branch="debian/sid",goarch="amd64",goos="linux",goversion="go1.24.4",tags="unknown"} 1`);
  return 0;
}
