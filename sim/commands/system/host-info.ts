/** Simulates small programs that report one fact about their host: `uname`, `date`, `timedatectl`, `hostname`, `busctl` and `true`. */
import type { SimProcess } from '../../hosts/process.ts';

export function simulateUname(process: SimProcess): number {
  const { node } = process;
  process.out(process.argv.includes('-r') ? node.runningKernel : 'Linux');
  return 0;
}

/** Simulates `date +%s%3N`, which prints the milliseconds since the epoch by the host's own clock. */
export function simulateDateCommand(process: SimProcess): number {
  const now = process.world.timers.now() + process.node.clockOffsetMs;
  const format = process.argv[1];
  process.out(format === '+%s%3N' ? `${Math.round(now)}` : format === '+%s' ? `${Math.floor(now / 1000)}` : process.world.longTime(now));
  return 0;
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
