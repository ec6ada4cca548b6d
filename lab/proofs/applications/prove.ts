/**
 * The `applications` proof scores proxroll's verdicts on updates of real applications, which `cases.ts` lists.
 *
 * A run stops after a few broken guests, and restarts only one at a time. Each case therefore gets a run of its own, and several single
 * nodes work through the cases side by side.
 */
import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB } from '../../../sim/world/spec.ts';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { Suite } from '../../suite.ts';
import { formatSeconds, formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { listPackages } from './applications.ts';
import { applicationCases, selectCases, type ApplicationCase } from './cases.ts';
import { prepareLayers } from './layers.ts';
import { buildNeedrestartLayer, needrestartPackages } from './needrestart.ts';
import { writeRecording } from './recording.ts';
import { runCase, type CaseResult, type Site } from './run-case.ts';
import { formatCases, formatRestarts, formatScore, formatWarnings, getOutcome, verifyCase, verifyNoArchiveStays } from './score.ts';

const defaultNodeCount = 15;

function hasSecurityFix(cases: readonly ApplicationCase[]): boolean {
  return cases.some(({ isSecurityFix }) => isSecurityFix);
}

function getVmid({ name }: ApplicationCase): number {
  return 100 + Object.keys(applicationCases).indexOf(name);
}

export async function downloadApplications(suite: Suite, only: readonly string[]): Promise<void> {
  const cases = selectCases(suite, only);
  const packageLists = cases.map(({ application }) => listPackages(application, suite));
  await prepareLayers(suite, hasSecurityFix(cases) ? [...packageLists, needrestartPackages] : packageLists);
}

export async function proveApplications(labRun: LabRun, request: LabRequest): Promise<readonly Verdict[]> {
  const { deb, suite, only, record, atOnce = defaultNodeCount } = request;
  printHeading(`real applications, ${suite}`);
  const cases = selectCases(suite, only);
  const extraLayers = hasSecurityFix(cases) ? [await buildNeedrestartLayer(suite, labRun)] : [];
  const first = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  const finished: CaseResult[] = [];
  const labFailures: string[] = [];
  const runShare = async (share: readonly ApplicationCase[], site: Site): Promise<void> => {
    for (const testCase of share) {
      try {
        const result = await runAndPrintCase(testCase, site);
        if (record === true && testCase.meetsTransfer !== true) writeRecording(suite, testCase.name, result.journal, result.exchanges);
        finished.push(result);
      } catch (error) {
        console.error(`${testCase.name}:`, error);
        labFailures.push(testCase.name);
      }
    }
  };
  const running: Promise<void>[] = [];
  // The nodes start one after the other, which spreads the load.
  for (let index = 1; index <= Math.min(atOnce, cases.length); index++) {
    const share = cases.filter((_, position) => position % atOnce === index - 1);
    const cluster = index === 1 ? first : await first.makeSeparateNode(index, labRun);
    running.push(runShare(share, { ...(await startNode(cluster, `pve${index}`, share, deb)), labRun, extraLayers }));
  }
  await Promise.all(running);

  const results = cases.flatMap((testCase) => finished.filter((result) => result.testCase === testCase));
  const verdicts = [createVerdict('every case could be run', labFailures), ...results.map(verifyCase), verifyNoArchiveStays(results)];
  printSection('cases', formatCases(results));
  printSection('restarts', formatRestarts(results));
  printSection('warnings about kept updates', formatWarnings(results));
  printSection('score', formatScore(results));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

async function startNode(
  cluster: LabCluster,
  name: string,
  cases: readonly ApplicationCase[],
  deb: string,
): Promise<Pick<Site, 'cluster' | 'node' | 'world'>> {
  const node = cluster.node(name);
  await cluster.start();
  const specs = cases.map(
    (testCase) => [getVmid(testCase), { on: name, name: testCase.name, kind: 'lxc', memoryBytes: 512 * MiB }] as const,
  );
  const world = await attachSimulatedCluster(cluster, Object.fromEntries(specs));
  // A guest that serves DNS would wait for the node's other name server, which the lab does not have.
  await writeFile(join(node.host.root, 'etc/resolv.conf'), '');
  await cp(deb, join(node.host.root, 'root/proxroll.deb'));
  await cluster.ssh.run(node.address, 'dpkg --force-unsafe-io --install /root/proxroll.deb');
  return { cluster, node, world };
}

async function runAndPrintCase(testCase: ApplicationCase, site: Site): Promise<CaseResult> {
  const startedMs = Date.now();
  const result = await runCase(testCase, getVmid(testCase), site);
  console.log(`${testCase.name}: ${getOutcome(result)} after ${formatSeconds(Date.now() - startedMs)}`);
  if (!verifyCase(result).held || !verifyNoArchiveStays([result]).held) {
    printSection(`${testCase.name}: proxroll's log`, result.serviceLog);
    printSection(`${testCase.name}: the guest's log`, result.updated.log);
  }
  return result;
}
