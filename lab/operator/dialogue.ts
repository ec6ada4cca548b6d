/** Runs a command in a pseudo-terminal on the first node, and types at its prompts as a person would. */
import { stripVTControlCharacters } from 'node:util';
import { execa } from 'execa';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import { getFirstNodeAddress, operatorCommandTimeoutMs } from './terminal.ts';

export const ctrlC = '\u0003';
export const enter = '\r';

export interface Dialogue {
  readonly exitCode: number | undefined;
  readonly screen: string;
  readonly questions: readonly string[];
}

const promptPattern = /^(.*\?) \[[^\]]+\] $/;

/** @param answers - The keys for each prompt in turn. Any further prompt gets Ctrl-C. */
export async function typeInTerminal(cluster: LabCluster, command: string, answers: readonly string[] = []): Promise<Dialogue> {
  const script = `stty cols 100 rows 40; export TERM=xterm; ${command}`;
  const argv = ['-tt', ...cluster.ssh.argv(getFirstNodeAddress(cluster)), '--', script];
  const child = execa('ssh', argv, { reject: false, timeout: operatorCommandTimeoutMs });
  const questions: string[] = [];
  let [output, answeredLines] = ['', 0];
  const readLines = (): string[] => stripVTControlCharacters(output).replaceAll('\r', '').split('\n');
  child.stdout.on('data', (chunk: Buffer) => {
    output += chunk.toString();
    const lines = readLines();
    const question = promptPattern.exec(lines.at(-1) ?? '')?.[1];
    if (question === undefined || lines.length === answeredLines) return;
    answeredLines = lines.length;
    child.stdin.write(answers[questions.length] ?? ctrlC);
    questions.push(question);
  });
  const { exitCode } = await child;
  const screen = readLines().join('\n');
  console.log(`\nroot@pve1:~# ${command}\n${screen}${exitCode === 0 ? '' : `(exit code ${exitCode})\n`}`);
  return { exitCode, screen, questions };
}
