/** This file opens a shell on a host of a lab that is running in another terminal. */
import { spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { listActiveLabRuns } from '../isolation/lab-run.ts';
import { LabSsh } from '../hosts/ssh.ts';
import { getHostAddress } from '../hosts/network.ts';
import { LabUnavailableError } from '../tools.ts';

/**
 * Returns the exit code of the shell.
 *
 * @param words The command to run on the host. If it is empty, the shell is interactive.
 */
export async function openHostShell(host: string, words: readonly string[]): Promise<number> {
  const [labRun, another] = await listActiveLabRuns();
  if (labRun === undefined) throw new LabUnavailableError('no lab is up');
  if (another !== undefined) throw new LabUnavailableError(`more than one lab is up: ${labRun.name}, ${another.name}`);
  const index = Number(/^pve(\d)$/.exec(host)?.[1]);
  if (Number.isNaN(index)) throw new LabUnavailableError(`hosts of the lab are called pve1, pve2, …, not ${host}`);
  const first = await findLabInitProcess(labRun.pid);
  const terminal = words.length === 0 ? ['-t'] : [];
  const ssh = [
    'ssh',
    ...terminal,
    ...new LabSsh(labRun.folder).argv(getHostAddress(index)),
    ...(words.length === 0 ? [] : ['--', ...words]),
  ];
  const child = spawn('nsenter', [`--target=${first}`, '--mount', '--net', '--pid', '--', ...ssh], { stdio: 'inherit' });
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code) => resolve(code ?? 1));
  });
}

/** Returns the pid of the first process in the lab's namespaces. It is the child of `unshare`, which is a child of the run's owner. */
async function findLabInitProcess(owner: number): Promise<string> {
  const children = async (pid: string) => (await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8')).trim().split(' ');
  for (const child of await children(String(owner))) {
    if (child === '' || !(await readFile(`/proc/${child}/comm`, 'utf8')).startsWith('unshare')) continue;
    const [first] = await children(child);
    if (first !== undefined && first !== '') return first;
  }
  throw new LabUnavailableError('the lab is starting or ending');
}
