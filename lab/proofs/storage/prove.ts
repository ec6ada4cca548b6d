/** The `storage` proof compares the simulator with real LVM-thin and OpenZFS, and then runs proxroll on them. */
import type { LabRequest } from '../../cli/request.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { formatVerdicts, printHeading } from '../../verification/report.ts';
import type { Verdict } from '../../verification/verdict.ts';
import { VmHost } from '../../vm/host.ts';
import { prepareVmImage, type VmImage } from '../../vm/image.ts';
import { prepareZfsLayer } from '../../vm/zfs-layer.ts';
import { compareSequence } from './compare.ts';
import { recordSequence } from './record.ts';
import { readStorageRecordings, writeStorageRecordings } from './recordings.ts';
import { runTrial, type TrialResult } from './run-trial.ts';
import { sequences, type Sequence } from './sequences.ts';
import { trials } from './trials.ts';
import { runRestartCase, restartCases } from './restarts.ts';
import { runSavedWritesTrial } from './run-saved-writes.ts';
import { savedWritesTrials } from './saved-writes.ts';

export async function prepareStorageImage(): Promise<VmImage> {
  return prepareVmImage([await prepareZfsLayer()]);
}

export async function proveStorage({ folder }: LabRun, { only, record }: LabRequest): Promise<readonly Verdict[]> {
  const names = [...Object.keys(sequences), ...Object.keys(trials), ...Object.keys(restartCases), ...Object.keys(savedWritesTrials)];
  const unknown = only.find((name) => !names.includes(name));
  if (unknown !== undefined) throw new Error(`the storage proof has no part ${unknown}. Its parts are ${names.join(', ')}.`);
  const host = await VmHost.start({ image: await prepareStorageImage(), folder, blankDisksMib: [2048, 2048] });
  const verdicts: Verdict[] = [];
  try {
    for (const name of names.filter((part) => only.length === 0 || only.includes(part))) {
      const [sequence, trial, savedWrites] = [sequences[name], trials[name], savedWritesTrials[name]];
      const restartCase = restartCases[name];
      printHeading(name);
      const found = [
        ...(sequence === undefined ? [] : await proveSequence(host, name, sequence, record === true)),
        ...(trial === undefined ? [] : printTrial(await runTrial(host, trial))),
        ...(savedWrites === undefined ? [] : printTrial(await runSavedWritesTrial(host, savedWrites))),
        ...(restartCase === undefined ? [] : await runRestartCase(host, restartCase, folder)),
      ];
      console.log(formatVerdicts(found));
      verdicts.push(...found);
    }
  } catch (error) {
    // A kernel panic ends QEMU, and the failed command cannot say why.
    if (!host.isOn) console.log((await host.readConsole()).slice(-8_000));
    throw error;
  } finally {
    await host.stop();
  }
  return verdicts;
}

async function proveSequence(host: VmHost, name: string, sequence: Sequence, record: boolean): Promise<readonly Verdict[]> {
  const recording = await recordSequence(host, sequence);
  if (record) {
    const versions = await host.run(['sh', '-ec', 'uname -sr; dpkg-query -W lvm2; echo zfs "$(modinfo -F version zfs)"']);
    const stored = { ...readStorageRecordings().sequences, [name]: recording };
    writeStorageRecordings({ versions: versions.trim().replaceAll('\t', ' ').split('\n'), sequences: stored });
  }
  return (await compareSequence(sequence, recording)).map(({ command, difference }) => ({
    obligation: command,
    held: difference === undefined,
    seen: `\n${difference ?? ''}`,
  }));
}

function printTrial({ log, verdicts }: TrialResult): readonly Verdict[] {
  console.log(log.join('\n'));
  return verdicts;
}
