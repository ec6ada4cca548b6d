/** Sends messages to systemd with systemd-notify(1), because Node.js cannot write to a Unix datagram socket. */
import { COMMAND_ENV } from '../shell/environment.ts';
import { runLocalProgram } from '../process/local-program.ts';

export interface SystemdNotifyOptions {
  /** This is the value of NOTIFY_SOCKET. Nothing is sent if it is unset. */
  readonly socket: string | undefined;
  /** This is called for the first failure only, because a missed message is no reason to stop a run or to fill the log. */
  readonly onFailure: (error: Error) => void;
}

/** @returns a function that sends one message and never rejects. */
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
