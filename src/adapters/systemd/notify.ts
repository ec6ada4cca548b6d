/** Sends messages to systemd with systemd-notify(1), because Node.js cannot write to a Unix datagram socket. */
import { COMMAND_ENV } from '../shell/environment.ts';
import { runLocalProgram } from '../process/local-program.ts';

export interface SystemdNotifyOptions {
  /** The value of systemd's NOTIFY_SOCKET environment variable. If it is not set, no messages are sent. */
  readonly socket: string | undefined;
  /**
   * Called the first time a message cannot be sent to systemd. Later failures are not reported, because they are harmless and would fill
   * the log.
   */
  readonly onFailure: (error: Error) => void;
}

/** Returns a function that sends one message to systemd. The function's promise never rejects. */
export function createSystemdNotifier({ socket, onFailure }: SystemdNotifyOptions): (message: string) => Promise<void> {
  let hasFailed = false;
  return async (message) => {
    if (socket === undefined) return;
    try {
      const env = { ...COMMAND_ENV, NOTIFY_SOCKET: socket };
      const { exitCode, stderr } = await runLocalProgram(['systemd-notify', message], { env, timeoutMs: 10_000 });
      if (exitCode !== 0) throw new Error(stderr.trim());
    } catch (error) {
      if (!hasFailed) onFailure(error as Error);
      hasFailed = true;
    }
  };
}
