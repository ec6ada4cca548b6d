/** This file runs fault proofs, each in its own lab and possibly several at once, and summarizes their verdicts. */
import { open, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { runInLabNamespaces } from '../../isolation/namespaces.ts';
import { withLabRun } from '../../isolation/lab-run.ts';
import { printHeading, printSection, formatSeconds, formatTable, formatVerdicts } from '../../verification/report.ts';
import { exists } from '../../tools.ts';
import { createVerdict } from '../../verification/verdict.ts';
import { findFaultProof, faultProofs } from './proofs.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { Verdict } from '../../verification/verdict.ts';

export interface FaultProofRequest {
  readonly deb: string;
  /** The names of the proofs to run. An empty list runs all of them. */
  readonly only: readonly string[];
  readonly seed: number;
  /** The number of labs that run at the same time. The default is two. */
  readonly atOnce?: number;
}

interface FaultProofResult {
  readonly name: string;
  readonly tookMs: number;
  readonly verdicts: readonly Verdict[];
}

/** The process inside the namespaces writes its verdicts to this file for the process outside. */
const verdictsFileName = 'verdicts.json';

export function findUnknownFaultProofs(only: readonly string[]): readonly string[] {
  return only.filter((name) => findFaultProof(name) === undefined);
}

/** Runs the selected proofs and returns the exit code. */
export async function runFaultProofs(request: FaultProofRequest, stop: AbortSignal): Promise<number> {
  const names = faultProofs.map(({ name }) => name).filter((name) => request.only.length === 0 || request.only.includes(name));
  const { atOnce = 2 } = request;
  const waiting = [...names];
  const results: FaultProofResult[] = [];
  const beganMs = Date.now();
  const work = async () => {
    for (let name = waiting.shift(); name !== undefined && !stop.aborted; name = waiting.shift())
      results.push(await runFaultProofInNewLab(name, request, stop, names.length > 1 && atOnce > 1));
  };
  await Promise.all(Array.from({ length: atOnce }, work));
  if (stop.aborted) return 130;
  printSummary(
    names.flatMap((name) => results.filter((each) => each.name === name)),
    Date.now() - beganMs,
  );
  return results.every(({ verdicts }) => verdicts.every(({ held }) => held)) ? 0 : 1;
}

/**
 * Runs one proof inside the lab's namespaces and saves its verdicts.
 *
 * @throws Error if the proof cannot be performed.
 */
export async function proveFaultInCurrentLab(name: string, labRun: LabRun, deb: string, seed: number): Promise<readonly Verdict[]> {
  const proof = findFaultProof(name);
  if (proof === undefined) throw new Error(`the lab has no trouble called ${name}`);
  printHeading(`trouble ${name}: ${proof.title}`);
  const prove = await proof.prove();
  const verdicts = await prove({ labRun, deb, seed });
  printSection(`obligations of ${name}`, formatVerdicts(verdicts));
  await writeFile(join(labRun.folder, verdictsFileName), JSON.stringify(verdicts));
  return verdicts;
}

/**
 * Runs one proof in its own lab.
 *
 * @param bufferOutput Whether to print the output only at the end, because other proofs run at the same time.
 */
function runFaultProofInNewLab(
  name: string,
  { deb, seed }: FaultProofRequest,
  stop: AbortSignal,
  bufferOutput: boolean,
): Promise<FaultProofResult> {
  return withLabRun(async (labRun) => {
    const beganMs = Date.now();
    const outputFile = bufferOutput ? await open(join(labRun.folder, 'output'), 'w+') : undefined;
    const args = ['trouble', deb, '--only', name, '--seed', String(seed)];
    const exitCode = await runInLabNamespaces(labRun, args, stop, outputFile?.fd).finally(() => outputFile?.close());
    if (outputFile !== undefined) process.stdout.write(await readFile(join(labRun.folder, 'output'), 'utf8'));
    return { name, tookMs: Date.now() - beganMs, verdicts: await readVerdicts(labRun, exitCode) };
  });
}

async function readVerdicts(labRun: LabRun, exitCode: number): Promise<readonly Verdict[]> {
  const path = join(labRun.folder, verdictsFileName);
  if (await exists(path)) return JSON.parse(await readFile(path, 'utf8')) as Verdict[];
  return [createVerdict('the proof ran to completion', [`it broke off with exit code ${exitCode}`])];
}

function printSummary(results: readonly FaultProofResult[], tookMs: number): void {
  printHeading(`troubles, ${formatSeconds(tookMs)} in all`);
  const held = (verdicts: readonly Verdict[]) => verdicts.filter((each) => each.held).length;
  console.log(
    formatTable(
      ['trouble', 'time', 'obligations', 'held'],
      results.map(({ name, tookMs: own, verdicts }) => [name, formatSeconds(own), String(verdicts.length), String(held(verdicts))]),
    ),
  );
  const broken = results.flatMap(({ name, verdicts }) =>
    verdicts.filter((each) => !each.held).map((each) => ({ ...each, obligation: `${name}: ${each.obligation}` })),
  );
  if (broken.length > 0) printSection('what did not hold', formatVerdicts(broken));
}
