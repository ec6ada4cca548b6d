/** Simulates small programs that report one fact about their host: `uname`, `date`, `timedatectl`, `hostname`, `busctl` and `true`. */
import type { SimProcess } from '../../hosts/process.ts';

export function simulateUname(process: SimProcess): number {
  const { node } = process;
  process.out(process.argv.includes('-r') ? node.runningKernel : 'Linux');
  return 0;
}

/** Simulates `date` by the host's own clock. No width is applied to `%N`, as in uutils 0.8, and BusyBox does not know `%N` at all. */
export function simulateDateCommand(process: SimProcess): number {
  const nowMs = Math.round(process.world.timers.now() + process.node.clockOffsetMs);
  const format = process.argv[1];
  process.out(format?.startsWith('+%s') === true ? formatSimTime(format, nowMs, process.node) : process.world.longTime(nowMs));
  return 0;
}

export function formatSimTime(format: string, nowMs: number, { system }: SimProcess['node']): string {
  const seconds = format.slice(1).replace('%s', `${Math.floor(nowMs / 1000)}`);
  return system === 'alpine' ? seconds : seconds.replace(/%\d*N/, `${nowMs % 1000}000000`.padStart(9, '0'));
}

export function simulateTimedatectl(process: SimProcess): number {
  const { clockSynchronised } = process.node;
  const value = clockSynchronised ? 'yes' : 'no';
  process.out(process.argv.includes('--value') ? value : `NTPSynchronized=${value}`);
  return 0;
}

/** No systemd timer is scheduled in the simulator, so this prints the maximum value, which systemd uses for "never". */
export function simulateBusctl(process: SimProcess): number {
  process.out('t 18446744073709551615');
  return 0;
}

export function simulateHostname(process: SimProcess): number {
  process.out(process.node.name);
  return 0;
}

export function simulateTrueCommand(): number {
  return 0;
}
