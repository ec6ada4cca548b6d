/** Simulates the scripts that read which code the processes have loaded. */
import type { SimProcess } from '../../hosts/process.ts';
import { formatSimTime } from './host-info.ts';
import { findUnrestartedProgram } from '../../packages/service-restarts.ts';

const interpretersByService: Readonly<Record<string, string>> = {
  'fail2ban.service': '/usr/bin/python3.13',
  'apache2.service': '/usr/lib/apache2/modules/libphp8.4.so',
};

/**
 * Every library that was upgraded since the last boot is still in use by some process, and every interpreter has run since that boot. So
 * is a program whose package does not restart it.
 */
export function printLoadedFiles(process: SimProcess): number {
  const { apt, bootedAtMs, spec, services } = process.node;
  printClock(process);
  for (const [name, atMs] of apt.installedAtMs) {
    if (atMs <= bootedAtMs) continue;
    if (/^(lib|systemd$|dbus$)/.test(name) || spec.installedAfterBoot?.includes(name) === true)
      process.out(`0 /usr/lib/${name}.so.1 (deleted)`);
    const program = findUnrestartedProgram(process.node, name);
    if (program !== undefined) process.out(`0 /usr/bin/${program} (deleted)`);
  }
  if (apt.installed.has('pve-manager')) process.out('0 /usr/bin/perl');
  for (const [service, path] of Object.entries(interpretersByService)) if (services.includes(service)) process.out(`0 ${path}`);
  return 0;
}

/** No simulated service has a script among its arguments. */
export function printServiceFiles(process: SimProcess): number {
  printClock(process);
  return 0;
}

function printClock(process: SimProcess): void {
  const { bootedAtMs, clockOffsetMs } = process.node;
  const nowMs = Math.floor(process.world.timers.now());
  process.out(`${formatSimTime('+%s.%N', Math.round(nowMs + clockOffsetMs), process.node)} ${Math.floor((nowMs - bootedAtMs) / 10)}`);
}
