import { createSystemdNotifier, type SystemdNotifyOptions } from './notify.ts';

/**
 * Pings systemd's watchdog five times per timeout. systemd ends this process if a whole timeout passes without a ping.
 *
 * @param timeoutMs The unit's `WatchdogSec=`.
 * @returns a function that stops the pings.
 */
export function startWatchdogPings(options: SystemdNotifyOptions, timeoutMs: number): () => void {
  if (options.socket === undefined) return () => {};
  const notify = createSystemdNotifier(options);
  const timer = setInterval(() => void notify('WATCHDOG=1'), timeoutMs / 5);
  return () => clearInterval(timer);
}
