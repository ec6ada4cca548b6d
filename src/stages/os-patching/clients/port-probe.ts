/** Tests whether a machine can open a TCP connection. It uses bash, because a minimal Debian has no netcat. */
import type { ServerAddress } from '../../../ports/net.ts';
import { commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { rawQuery, type Query } from '../../../clients/core/query.ts';

export const portProbeScript = ': >"/dev/tcp/$1/$2"';

/** The result is also false on a machine without bash. */
export function reachesPortQuery({ host, port }: ServerAddress): Query<boolean> {
  const command = readOnlyCommand(commandTimeoutsMs.systemd, 'timeout', '5', 'bash', '-c', portProbeScript, 'connect', host, `${port}`);
  return rawQuery(command, ({ exitCode }) => exitCode === 0);
}
