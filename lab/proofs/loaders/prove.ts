/** The `loaders` proof boots real boot loaders to find out which of them clear a one-time boot entry before they start it. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { formatVerdicts } from '../../verification/report.ts';
import type { Suite } from '../../suite.ts';
import type { Verdict } from '../../verification/verdict.ts';
import { createEfiVariablesFile, buildGrubDisk, grubLayouts, buildSystemdBootDisk } from './disk.ts';
import { powerCycleEmulator } from './machine.ts';
import { bootLoaderOutcomes, type BootLoaderOutcomeRow } from './outcomes.ts';
import { prepareEmulatorTools, type EmulatorTools } from '../../vm/tools.ts';

/** Prints one line for each loader and compares the results with `outcomes.json`. */
export async function proveLoaders(suite: Suite, record: boolean): Promise<readonly Verdict[]> {
  const tools = await prepareEmulatorTools(suite);
  const rows: BootLoaderOutcomeRow[] = [await withTemporaryFolder((folder) => observeSystemdBoot(folder, tools))];
  for (const layout of grubLayouts)
    rows.push(
      await withTemporaryFolder(async (folder) => {
        const disk = await buildGrubDisk(folder, layout, tools);
        return observeThreeBoots(`GRUB, /boot on ${layout}`, folder, disk, await createEfiVariablesFile(folder, tools), tools);
      }),
    );
  for (const { loader, boots, complaint } of rows)
    console.log(`${suite}: ${loader}: ${boots.join(', then ')}${complaint === undefined ? '' : ` (${complaint})`}`);
  if (record) await bootLoaderOutcomes.record(suite, rows);
  const verdicts = await bootLoaderOutcomes.compare(suite, rows);
  console.log(formatVerdicts(verdicts));
  return verdicts;
}

/** The firmware's shell sets the EFI variable that the running system would set on a real node. */
async function observeSystemdBoot(folder: string, tools: EmulatorTools): Promise<BootLoaderOutcomeRow> {
  const variables = await createEfiVariablesFile(folder, tools);
  await powerCycleEmulator(folder, await buildSystemdBootDisk(folder, 'setter', tools), variables, tools);
  return observeThreeBoots('systemd-boot', folder, await buildSystemdBootDisk(folder, 'loader', tools), variables, tools);
}

/** Boots the machine three times, with a power cut after each boot. */
async function observeThreeBoots(
  loader: string,
  folder: string,
  disk: string,
  variables: string,
  tools: EmulatorTools,
): Promise<BootLoaderOutcomeRow> {
  const boots: string[] = [];
  let firstError: string | undefined;
  for (let boot = 1; boot <= 3; boot++) {
    const { said, complaint } = await powerCycleEmulator(folder, disk, variables, tools);
    boots.push(said.replace(/ boots$/, ''));
    firstError ??= complaint;
  }
  return { loader, boots, ...(firstError === undefined ? {} : { complaint: firstError }) };
}

/** Calls `work` with a new temporary folder and removes the folder afterwards. */
export async function withTemporaryFolder<T>(work: (folder: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'proxroll-loaders-'));
  try {
    return await work(folder);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
