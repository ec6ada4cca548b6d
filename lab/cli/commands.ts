/** This file dispatches the commands that run inside the lab's namespaces. */
import { proveApplicationUpdates } from '../proofs/compose/prove-applications.ts';
import { proveAlertmanager } from '../proofs/alertmanager/prove.ts';
import { proveApplications } from '../proofs/applications/prove.ts';
import { proveApt } from '../proofs/apt/prove.ts';
import { proveBadUpdates } from '../proofs/bad-updates/prove.ts';
import { isProofName, type ProofName } from '../catalog.ts';
import { startCephCluster } from '../proofs/ceph/ceph-cluster.ts';
import { proveCeph } from '../proofs/ceph/prove.ts';
import { proveCertificates } from '../proofs/certificates/prove.ts';
import { LabCluster } from '../cluster/lab-cluster.ts';
import { proveRestarts } from '../proofs/restarts/prove.ts';
import { proveCompose } from '../proofs/compose/prove.ts';
import { proveDevices } from '../proofs/devices/prove.ts';
import { proveDistributions } from '../proofs/distributions/prove.ts';
import { proveExporters } from '../proofs/exporters/prove.ts';
import { proveGuests } from '../proofs/guests/prove.ts';
import { proveLoaders } from '../proofs/loaders/prove.ts';
import { proveMachines } from '../proofs/machines/prove.ts';
import { proveDrain } from '../proofs/maintenance/prove-drain.ts';
import { proveGuestRelease } from '../proofs/guest-release/prove.ts';
import { proveReleaseUpgrade } from '../proofs/maintenance/prove-release-upgrade.ts';
import { provePage } from '../proofs/page/prove.ts';
import { proveSystems } from '../proofs/patching/other-systems.ts';
import { provePatching } from '../proofs/patching/prove.ts';
import { proveSlowServices } from '../proofs/patching/slow-services.ts';
import { proveUpdateCommands } from '../proofs/patching/update-commands.ts';
import { proveHandover, provePatchedGuests } from '../proofs/patching/with-nodes.ts';
import { proveQuickBoots } from '../proofs/quick-boot/prove.ts';
import { proveDrainedUpgrade } from '../proofs/maintenance/prove-drained-upgrade.ts';
import { provePackageUpgrade } from '../proofs/nodes/prove-package-upgrade.ts';
import { proveRehearsal } from '../proofs/nodes/prove-rehearsal.ts';
import { proveRun } from '../proofs/nodes/prove-run.ts';
import { proveRealBoots } from '../proofs/real-boots/prove.ts';
import { proveRouters } from '../proofs/routers/prove.ts';
import { runLabSelfCheck } from './selfcheck.ts';
import { proveStorage } from '../proofs/storage/prove.ts';
import { proveSoftReboot } from '../proofs/nodes/prove-soft-reboot.ts';
import { proveFaultInCurrentLab } from '../proofs/trouble/runner.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../cluster/simulated-cluster.ts';
import type { LabRun } from '../isolation/lab-run.ts';
import type { LabRequest } from './request.ts';
import type { Verdict } from '../verification/verdict.ts';
import { proveUpdates } from '../proofs/updates/prove.ts';
import { proveHooks } from '../proofs/hooks/prove.ts';
import { proveApprovedVersions } from '../proofs/approved-versions/prove.ts';
import { proveCalendar } from '../proofs/schedules/prove-calendar.ts';
import { proveSchedules } from '../proofs/schedules/prove.ts';
import { proveNights } from '../proofs/patching/nights.ts';
import { proveProblemsUpgrade } from '../proofs/patching/problems-upgrade.ts';
import { proveOutages } from '../proofs/schedules/prove-outages.ts';
import { proveSetup } from '../proofs/setup/prove.ts';
import { proveRealUpdates } from '../proofs/real-updates/prove.ts';

/** The type ties this table to the catalog, so a proof cannot be run without being part of `prove-all`. */
const implementations: Readonly<Record<ProofName, (labRun: LabRun, request: LabRequest) => Promise<readonly Verdict[]>>> = {
  ceph: proveCeph,
  'real-boots': proveRealBoots,
  applications: proveApplications,
  'real-updates': proveRealUpdates,
  machines: proveMachines,
  patching: provePatching,
  'release-upgrade': proveReleaseUpgrade,
  'guest-release': proveGuestRelease,
  drain: proveDrain,
  routers: proveRouters,
  'bad-updates': proveBadUpdates,
  'approved-versions': proveApprovedVersions,
  'slow-services': proveSlowServices,
  'update-commands': proveUpdateCommands,
  setup: proveSetup,
  nights: proveNights,
  compose: proveCompose,
  'application-updates': proveApplicationUpdates,
  restarts: proveRestarts,
  distributions: proveDistributions,
  systems: (labRun, { deb, suite }) => proveSystems(labRun, deb, suite),
  'patched-guests': provePatchedGuests,
  handover: proveHandover,
  'package-upgrade': provePackageUpgrade,
  'drained-upgrade': proveDrainedUpgrade,
  'problems-upgrade': proveProblemsUpgrade,
  guests: (labRun, { deb, suite, record }) => proveGuests(labRun, deb, suite, record === true),
  'quick-boot': (_labRun, { suite, record }) => proveQuickBoots(suite, record === true),
  run: proveRun,
  apt: (labRun, { deb, suite, only, record }) => proveApt(labRun, deb, suite, only, record === true),
  trouble: (labRun, { deb, only, seed }) => proveFaultInCurrentLab(only[0] ?? '', labRun, deb, seed),
  page: provePage,
  updates: proveUpdates,
  loaders: (_labRun, { suite, record }) => proveLoaders(suite, record === true),
  storage: proveStorage,
  'soft-reboot': proveSoftReboot,
  devices: proveDevices,
  certificates: proveCertificates,
  exporters: proveExporters,
  alertmanager: proveAlertmanager,
  hooks: proveHooks,
  calendar: proveCalendar,
  outages: proveOutages,
  schedules: proveSchedules,
  rehearse: proveRehearsal,
};

/** Returns the exit code of the command, or `undefined` if the command is unknown. */
export async function runLabCommand(request: LabRequest, labRun: LabRun): Promise<number | undefined> {
  if (isProofName(request.command)) return printVerdictCounts(await implementations[request.command](labRun, request));
  switch (request.command) {
    case 'selfcheck':
      await runLabSelfCheck(labRun, request.suite, request.nodes);
      return 0;
    case 'up': {
      const cluster = request.ceph === true ? await startCephCluster(labRun) : await startPlainCluster(labRun, request);
      await attachSimulatedCluster(cluster, buildDefaultGuests(cluster.nodes.length));
      console.log('the lab is up; Ctrl-C ends it');
      return new Promise(() => undefined);
    }
    default:
      return undefined;
  }
}

async function startPlainCluster(labRun: LabRun, { suite, nodes }: LabRequest): Promise<LabCluster> {
  const cluster = await LabCluster.make({ suite, nodes, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  return cluster;
}

/** Prints the pass and fail counts that build.sh adds up, and returns the exit code. */
function printVerdictCounts(verdicts: readonly Verdict[]): number {
  const held = verdicts.filter((each) => each.held).length;
  console.log(`\n# pass ${held}\n# fail ${verdicts.length - held}`);
  return held === verdicts.length ? 0 : 1;
}
