/** This stage renews certificates from the administrator's own CA, installs them, and verifies what clients receive. */
import { CommandFailedError, UnparsableOutputError } from '../../clients/core/command.ts';
import { WebServiceError, webServiceErrorToSkipReason } from '../../clients/core/web-service.ts';
import type { CertificateConfig } from '../../config/sections/certificates.ts';
import {
  parseCertificateChain,
  formatIsoDay,
  findIssuerChain,
  findUnconfiguredCertificateNames,
  getCertificateRenewalReason,
  type Certificate,
} from './x509.ts';
import type { MachinePatchStatus } from '../../model/metrics.ts';
import { certificateNotDueReason, type SkipReason } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import { ShellError } from '../../ports/shell.ts';
import { createMachineStep, type MachineStepHandlers } from '../../engine/context/step-handler.ts';
import { buildMachineStepId } from '../../engine/turns/step-ids.ts';
import { runOrReturnSkipReason } from '../../engine/errors/failures.ts';
import type { Runtime, PlannedMachine, MachinePatchStage, StagePlan } from '../../engine/context/runtime.ts';
import { readCaCertificateIfReachable } from './signing.ts';
import { CertificateTargetError, type CertificateTarget } from './targets/target.ts';
import {
  getInstalledCertificate,
  openCertificateTarget,
  fetchServedCertificates,
  servesNewerCertificate,
  listServedCertificateMismatches,
  type ServedCertificate,
} from './served-certificates.ts';
import {
  restoreCertificateHandler,
  deployCertificateHandler,
  getCertificateDeploymentRecord,
  deleteUnusedKeysHandler,
  verifyCertificateHandler,
} from './steps/deploy.ts';
import { issueCertificateHandler } from './steps/issue.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

const name = 'certificates';
const steps = {
  issue: issueCertificateHandler,
  deploy: deployCertificateHandler,
  prove: verifyCertificateHandler,
  back: restoreCertificateHandler,
  tidy: deleteUnusedKeysHandler,
} satisfies MachineStepHandlers;

/** Returns the certificate's title in reports. The prefix distinguishes it from a machine of the same name. */
function formatCertificateTitle(certificate: string): string {
  return `certificate ${certificate}`;
}

function buildStep(certificate: string, stepWord: keyof typeof steps, why: string): MachineStep {
  return { ...createMachineStep(name, formatCertificateTitle(certificate), stepWord, steps[stepWord], why), certificate };
}

/** How long before a CA expires proxroll starts warning. The period is long, because it takes time to make every client trust a new CA. */
const caExpiryWarningMs = 90 * 86_400_000;

interface CertificateState {
  readonly target: CertificateTarget;
  readonly served: readonly ServedCertificate[];
  /** The CA's root certificates, or `undefined` if the CA cannot be reached. */
  readonly roots: readonly Certificate[] | undefined;
}

async function readCertificateState(
  certificate: string,
  settings: CertificateConfig,
  runtime: Runtime,
  cluster: ClusterState,
  readRoot: () => Promise<string | undefined>,
): Promise<CertificateState | SkipReason> {
  try {
    const target = await openCertificateTarget(certificate, settings, runtime, cluster);
    const [served, rootPem] = await Promise.all([fetchServedCertificates(target, runtime.ports.net), readRoot()]);
    return { target, served, roots: rootPem === undefined ? undefined : parseCertificateChain(rootPem) };
  } catch (error) {
    if (error instanceof CertificateTargetError) return { blocker: 'unreadable', why: error.why, remedy: error.advice };
    if (error instanceof WebServiceError) return webServiceErrorToSkipReason(error);
    if (error instanceof ShellError || error instanceof CommandFailedError || error instanceof UnparsableOutputError)
      return { blocker: 'unreadable', why: error.message };
    throw error;
  }
}

function planCertificate(
  certificate: string,
  settings: CertificateConfig,
  { target, served, roots }: CertificateState,
  runtime: Runtime,
): PlannedMachine | SkipReason {
  if (target.unconfiguredNames.length > 0)
    return {
      blocker: 'settings',
      why: `the current certificate is also used for ${target.unconfiguredNames.join(', ')}, which the new one would not cover`,
      remedy: `list all host names of the certificate in certificates.${certificate}.names`,
    };
  const installed = getInstalledCertificate(target);
  const nowMs = runtime.ports.clock.now();
  const issuers = roots === undefined ? undefined : findIssuerChain(target.certificate, roots);
  const [root] = roots ?? [];
  if (root !== undefined && roots?.every(({ validUntilMs: untilMs }) => untilMs <= nowMs) === true)
    return {
      blocker: 'authority',
      why: `the CA ${root.subject} expired on ${formatIsoDay(root.validUntilMs)}, so clients reject every certificate it signs`,
      remedy: 'create a new CA and install it on your clients',
    };
  const earliestIssuer = [...(issuers ?? [])].sort((a, b) => a.validUntilMs - b.validUntilMs)[0];
  const renewalReason =
    getCertificateRenewalReason(installed, settings.names, nowMs) ??
    (earliestIssuer !== undefined && earliestIssuer.validUntilMs <= nowMs
      ? `its issuer ${earliestIssuer.subject} has expired`
      : undefined) ??
    (installed !== undefined && roots !== undefined && issuers === undefined
      ? `it was issued by ${installed.issuer}, but a different CA is configured now`
      : undefined) ??
    (target.needsCaCertificate === true && installed !== undefined && servesNewerCertificate(served, installed)
      ? 'clients receive a newer certificate than the one stored in Nginx Proxy Manager'
      : undefined) ??
    (runtime.renew === true ? 'renewal requested with --renew' : undefined);
  const step = (stepWord: keyof typeof steps, why: string): MachineStep => buildStep(certificate, stepWord, why);
  const node = formatCertificateTitle(certificate);
  if (renewalReason !== undefined)
    return {
      stage: name,
      machine: node,
      steps: [
        step('issue', renewalReason),
        step('deploy', 'installing the new certificate'),
        step('prove', 'checking which certificate clients receive'),
        step('tidy', 'deleting old keys'),
      ],
      plannedWork: [`a new certificate (${renewalReason})`],
    };
  const mismatches = installed === undefined ? [] : listServedCertificateMismatches(served, installed.fingerprint);
  // Clients may rely on names that the installed certificate covers but the configuration omits, so a renewal must not drop them
  // automatically.
  const unwanted = findUnconfiguredCertificateNames(installed?.names ?? [], settings.names);
  if (unwanted.length > 0)
    return {
      blocker: 'settings',
      why: `the certificate also covers ${unwanted.join(', ')}, which the configuration does not list`,
      remedy: rich`add the names to certificates.${certificate}.names, or replace the certificate now: ${cmd`proxroll run --stage certificates --renew`}`,
    };
  if (
    mismatches.length === 0 &&
    earliestIssuer !== undefined &&
    earliestIssuer.validUntilMs < Math.min(installed?.validUntilMs ?? 0, nowMs + caExpiryWarningMs)
  )
    return {
      blocker: 'authority',
      why: `the CA ${earliestIssuer.subject} expires on ${formatIsoDay(earliestIssuer.validUntilMs)}, after which clients will reject this certificate`,
      remedy: 'create a new CA before that date and install it on your clients',
    };
  if (mismatches.length === 0) return certificateNotDueReason;
  return {
    stage: name,
    machine: node,
    steps: [step('prove', `the server has not loaded the certificate: ${mismatches.join('; ')}`)],
    plannedWork: ['a server reload to activate the certificate'],
  };
}

async function mapCertificates<T extends object>(
  runtime: Runtime,
  cluster: ClusterState,
  transform: (certificate: string, settings: CertificateConfig, state: Awaited<ReturnType<typeof readCertificateState>>) => T,
) {
  // Most certificates share one CA, so each CA is queried only once.
  const roots = new Map<string, Promise<string | undefined>>();
  const readRootOnce = ({ ca }: CertificateConfig): Promise<string | undefined> => {
    const key = JSON.stringify(ca);
    const pending = roots.get(key) ?? readCaCertificateIfReachable(ca, { ports: runtime.ports, config: runtime.config, cluster });
    roots.set(key, pending);
    return pending;
  };
  return Promise.all(
    Object.entries(runtime.config.certificates).map(async ([certificate, settings]) => {
      const subject = formatCertificateTitle(certificate);
      const result = await runOrReturnSkipReason(subject, runtime, async () =>
        transform(certificate, settings, await readCertificateState(certificate, settings, runtime, cluster, () => readRootOnce(settings))),
      );
      return 'why' in result ? { subject, ...result } : result;
    }),
  );
}

export const certificatesStage: MachinePatchStage = {
  name,
  steps,
  plan: async (runtime, cluster): Promise<StagePlan> => {
    const plans = await mapCertificates(runtime, cluster, (certificate, settings, state) => {
      const planned = 'why' in state ? state : planCertificate(certificate, settings, state, runtime);
      return 'why' in planned ? { subject: formatCertificateTitle(certificate), ...planned } : planned;
    });
    return {
      machines: plans.flatMap((result) => ('steps' in result ? [result] : [])),
      skippedMachines: plans.flatMap((result) => ('steps' in result ? [] : [result])),
    };
  },
  // A server reads all its certificates when it reloads, and fails on a key pair that is half written.
  getMaxConcurrency: () => 1,
  listConfiguredMachines: ({ certificates: all }) => Object.keys(all).map(formatCertificateTitle),
  readPatchStatus: async (runtime, cluster) => {
    const all = await mapCertificates(runtime, cluster, (certificate, _settings, state): readonly MachinePatchStatus[] => {
      if ('why' in state) return [];
      const { target, roots = [] } = state;
      // Clients reject a certificate as soon as one of its issuers has expired.
      const issuerExpiriesMs = (findIssuerChain(target.certificate, roots) ?? []).map(({ validUntilMs: untilMs }) => untilMs);
      const expires = state.served.flatMap((entry) =>
        'certificate' in entry ? [{ name: entry.name, atMs: Math.min(entry.certificate.validUntilMs, ...issuerExpiriesMs) }] : [],
      );
      return [{ machine: formatCertificateTitle(certificate), stage: name, packages: 0, security: 0, restartDue: false, expires }];
    });
    return all.flatMap((result) => ('why' in result ? [] : result));
  },
  undo: (step, { reason }, context) => {
    const certificate = step.certificate ?? '';
    const deleteKeys = buildStep(certificate, 'tidy', 'deleting old keys');
    const deployed = getCertificateDeploymentRecord(step, context);
    const next = reason.advice;
    if (deployed === undefined && context.state().steps.get(buildMachineStepId(name, step.machine, 'issue')) === undefined)
      return undefined;
    if (deployed === undefined || deployed.before === '')
      return {
        steps: [deleteKeys],
        undone: { code: 'turn.undone', headline: 'the certificate that clients receive was not changed', advice: next },
      };
    return {
      steps: [buildStep(certificate, 'back', 'the new certificate does not work'), deleteKeys],
      undone: { code: 'turn.undone', headline: 'the previous certificate was restored', advice: next },
    };
  },
};
