/** This file does what an administrator does on the emulated node. It starts proxroll as rarely as it can, because each start is slow. */
import { readFile } from 'node:fs/promises';
import { parseProxrollStatus, type ReportedStatus } from '../../operator/resume.ts';
import { nodeName, type EmulatedNode } from './node.ts';

export const runDeadlineMs = 20 * 60_000;

/**
 * Runs a command and prints it with its output.
 *
 * @throws Error if it fails, unless the node has gone down meanwhile.
 */
export async function runAsOperator({ host }: EmulatedNode, ...argv: readonly [string, ...string[]]): Promise<void> {
  const { exitCode, stdout, stderr } = await host.try(argv, { timeoutMs: runDeadlineMs });
  console.log(`\nroot@${nodeName}:~# ${argv.join(' ')}\n${stdout}${stderr}${exitCode === 0 ? '' : `(exit code ${exitCode})\n`}`);
  if (exitCode !== 0 && exitCode !== 255) throw new Error(`the lab cannot go on: ${argv.join(' ')} failed with exit code ${exitCode}`);
}

export async function installProxroll(node: EmulatedNode, deb: string): Promise<void> {
  await waitUntilIdle(node);
  await node.host.writeFile('/root/proxroll.deb', await readFile(deb));
  await runAsOperator(node, 'dpkg', '--install', '/root/proxroll.deb');
  await node.host.writeFile('/etc/proxroll/config.yaml', 'guests:\n  policy: { all: shutdown }\n');
  await node.host.run(['sync']);
}

/** Waits until systemd has no job and proxroll's service has ended. A node that is rebooting is not idle. */
export async function waitUntilIdle(node: EmulatedNode): Promise<void> {
  const isIdle = async () => {
    // The cgroup is the cheapest sign of a running service.
    if ((await node.host.try(['test', '-e', '/sys/fs/cgroup/system.slice/proxroll.service'])).exitCode !== 1) return false;
    const { stdout } = await node.host.try(['systemctl', 'show', '--property=SystemState,NJobs']);
    return /^SystemState=(running|degraded)$/m.test(stdout) && /^NJobs=0$/m.test(stdout);
  };
  // One answer is not enough, because the service may start between its two commands, or ask for a reboot that is still to come.
  let idlePolls = 0;
  await node.pollAcrossReboots(`${nodeName} to be idle`, runDeadlineMs, async () => {
    idlePolls = (await isIdle()) ? idlePolls + 1 : 0;
    return idlePolls === 3 ? true : undefined;
  });
}

/** Waits until the run has finished or paused, prints what the service has logged since the last call, and returns proxroll's status. */
export async function waitForRunEnd(node: EmulatedNode): Promise<ReportedStatus> {
  await waitUntilIdle(node);
  await runAsOperator(node, 'journalctl', '--unit=proxroll.service', '--cursor-file=/root/cursor', '--no-hostname');
  return parseProxrollStatus(await node.host.try(['proxroll', 'status', '--json']), nodeName);
}
