/** Simulates the scripts that read which code the processes have loaded. */
import type { SimProcess } from '../../hosts/process.ts';
import { formatSimTime } from './host-info.ts';

const interpretersByService: Readonly<Record<string, string>> = {
  'fail2ban.service': '/usr/bin/python3.13',
  'apache2.service': '/usr/lib/apache2/modules/libphp8.4.so',
};

/** Every library that was upgraded since the last boot is still in use by some process, and every interpreter has run since that boot. */
export function printLoadedFiles(process: SimProcess): number {
  const { apt, bootedAtMs, spec, services } = process.node;
  printClock(process);
  for (const [name, atMs] of apt.installedAtMs)
    if ((/^(lib|systemd$|dbus$)/.test(name) || spec.installedAfterBoot?.includes(name) === true) && atMs > bootedAtMs)
      process.out(`0 /usr/lib/${name}.so.1 (deleted)`);
  if (apt.installed.has('pve-manager')) process.out('0 /usr/bin/perl');
  for (const [service, path] of Object.entries(interpretersByService)) if (services.includes(service)) process.out(`0 ${path}`);
  return 0;
}

/** A package restarts its service, unless its name begins with `vendor-`. */
export function printServiceFiles(process: SimProcess): number {
  const { apt, bootedAtMs, services } = process.node;
  printClock(process);
  for (const [name, atMs] of apt.installedAtMs)
    if (name.startsWith('vendor-') && atMs > bootedAtMs && services.includes(`${name}.service`))
      process.out(`${name}.service 0 replaced /usr/bin/${name} (deleted)`);
  return 0;
}

function printClock(process: SimProcess): void {
  const { bootedAtMs, clockOffsetMs } = process.node;
  const nowMs = Math.floor(process.world.timers.now());
  process.out(`${formatSimTime('+%s.%N', Math.round(nowMs + clockOffsetMs), process.node)} ${Math.floor((nowMs - bootedAtMs) / 10)}`);
}
