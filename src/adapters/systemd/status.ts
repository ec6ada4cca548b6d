/** Sets the status line that `systemctl status` shows. */
import { joinLines } from '../../logging/log-line.ts';
import { createSystemdNotifier, type SystemdNotifyOptions } from './notify.ts';

/**
 * Returns a function that sets the service's status line in the background. If updates arrive faster than they can be sent, only the latest
 * one is kept.
 */
export function createSystemdStatusReporter(options: SystemdNotifyOptions): (status: string) => void {
  const notify = createSystemdNotifier(options);
  let pending: string | undefined;
  let isSending = false;
  const sendPending = async (): Promise<void> => {
    isSending = true;
    while (pending !== undefined) {
      const status = pending;
      pending = undefined;
      await notify(`--status=${status}`);
    }
    isSending = false;
  };
  return (status) => {
    pending = joinLines(status).replaceAll('\0', '');
    if (!isSending) void sendPending();
  };
}
