/** This file describes an emulated host that has stopped answering. It needs neither the host's agent nor its disks to work. */
import { setTimeout as delay } from 'node:timers/promises';
import { stretchTimeoutMs } from '../machine-load.ts';
import type { AgentConnection } from './agent.ts';

export interface HungHost {
  readonly agent: AgentConnection | undefined;
  /** Sends a command to QEMU's monitor. */
  readonly tellMonitor: (command: string) => void;
  readonly readConsole: () => Promise<string>;
}

const listProcesses = ['ps', '--ppid', '2', '-p', '2', '--deselect', '-H', '-o', 'pid,stat,etime,time,wchan:24,args'];
/** These SysRq keys show every message, then the stack of the running task, then those of the blocked tasks. */
const sysrqKeys = ['9', 'l', 'w'];
const consoleCharacters = 24_000;

/** Returns the host's processes if its agent still answers, and the kernel's console with the stacks of the running and blocked tasks. */
export async function describeHungHost({ agent, tellMonitor, readConsole }: HungHost): Promise<string> {
  for (const key of sysrqKeys) {
    tellMonitor(`sendkey alt-sysrq-${key}`);
    await delay(stretchTimeoutMs(2_000));
  }
  const processes = await agent?.execute(listProcesses, '', stretchTimeoutMs(20_000));
  return [
    '--- processes',
    processes === undefined ? 'The agent does not answer.' : `${processes.stdout}${processes.stderr}`,
    '--- console',
    (await readConsole()).slice(-consoleCharacters),
  ].join('\n');
}
