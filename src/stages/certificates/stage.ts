/** This stage renews certificates from the administrator's own CA, installs them, and verifies what clients receive. */
import { CommandFailedError, UnparsableOutputError } from '../../clients/core/command.ts';
import { WebServiceError, serviceErrorToSkipReason } from '../../clients/core/web-service.ts';
import type { CertificateConfig } from '../../config/sections/certificates.ts';
import { parseCertificateChain, formatIsoDay, findIssuerChain, findUnconfiguredNames, getRenewalReason, type Certificate } from './x509.ts';
import type { MachinePatchStatus } from '../../model/metrics.ts';
import { certificateValidReason, type SkipReason } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import { ShellError } from '../../ports/shell.ts';
import { createMachineStep, buildMachineStepId } from '../../engine/run-context.ts';
import { catchAsSkipReason } from '../../engine/steps/failures.ts';
import type { Runtime, PlannedMachine, MachineStage, StagePlan } from '../../engine/runtime.ts';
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
  getCertificateDeployment,
  deleteUnusedKeysHandler,
  verifyCertificateHandler,
} from './steps/deploy.ts';
import { issueCertificateHandler } from './steps/issue.ts';

const name = 'certificates';
const steps = {
  issue: issueCertificateHandler,
  deploy: deployCertificateHandler,
  prove: verifyCertificateHandler,
  back: restoreCertificateHandler,
  tidy: deleteUnusedKeysHandler,
};

/** The prefix keeps a certificate apart from a machine of the same name. */
function formatCertificateTitle(certificate: string): string {
  return `certificate ${certificate}`;
}

function buildStep(certificate: string, word: keyof typeof steps, why: string): MachineStep {
  return { ...createMachineStep(name, formatCertificateTitle(certificate), word, steps[word], why), certificate };
}

/** The warning comes early, because it takes time to make every client trust a new CA. */
const caExpiryWarningMs = 90 * 86_400_000;

interface CertificateState {
  readonly target: CertificateTarget;
  readonly served: readonly ServedCertificate[];
  /** This is `undefined` if the CA cannot be reached. */
  readonly roots: readonly Certificate[] | undefined;
}

async function readCertificateState(
  certificate: string,
  said: CertificateConfig,
  site: Runtime,
  seen: ClusterState,
  root: () => Promise<string | undefined>,
): Promise<CertificateState | SkipReason> {
  try {
    const place = await openCertificateTarget(certificate, said, site, seen);
    const [shown, trusted] = await Promise.all([fetchServedCertificates(place, site.ports.net), root()]);
    return { target: place, served: shown, roots: trusted === undefined ? undefined : parseCertificateChain(trusted) };
  } catch (error) {
    if (error instanceof CertificateTargetError) return { why: error.why, lift: error.next };
    if (error instanceof WebServiceError) return serviceErrorToSkipReason(error);
    if (error instanceof ShellError || error instanceof CommandFailedError || error instanceof UnparsableOutputError)
      return { why: error.message };
    throw error;
  }
}

function planCertificate(
  certificate: string,
  said: CertificateConfig,
  { target: place, served: shown, roots }: CertificateState,
  site: Runtime,
): PlannedMachine | SkipReason {
  if (place.unconfiguredNames.length > 0)
    return {
      why: `${place.unconfiguredNames.join(', ')} would not be in the new one, and is served with this one`,
      lift: `name all that it is for: certificates.${certificate}.names`,
    };
  const now = getInstalledCertificate(place);
  const nowMs = site.ports.clock.now();
  const signers = roots === undefined ? undefined : findIssuerChain(place.certificate, roots);
  const [root] = roots ?? [];
  if (root !== undefined && roots?.every(({ validUntilMs: untilMs }) => untilMs <= nowMs) === true)
    return {
      why: `its authority ${root.subject} has expired on ${formatIsoDay(root.validUntilMs)}, so clients accept nothing that it signs`,
      lift: 'make a new authority, and have clients trust it',
    };
  const ending = [...(signers ?? [])].sort((a, b) => a.validUntilMs - b.validUntilMs)[0];
  const due =
    getRenewalReason(now, said.names, nowMs) ??
    (ending !== undefined && ending.validUntilMs <= nowMs ? `${ending.subject}, which has signed it, has expired` : undefined) ??
    (now !== undefined && roots !== undefined && signers === undefined
      ? `${now.issuer} has signed it, and another authority is named now`
      : undefined) ??
    (place.needsCaCertificate === true && now !== undefined && servesNewerCertificate(shown, now)
      ? 'clients get a newer one than its web interface shows'
      : undefined) ??
    (site.renew === true ? 'it was asked for' : undefined);
  const step = (word: keyof typeof steps, why: string): MachineStep => buildStep(certificate, word, why);
  const node = formatCertificateTitle(certificate);
  if (due !== undefined)
    return {
      stage: name,
      node,
      steps: [
        step('issue', due),
        step('deploy', 'installing the new certificate'),
        step('prove', 'checking which certificate clients get'),
        step('tidy', 'deleting old keys'),
      ],
      gets: [`a new certificate (${due})`],
    };
  const wrong = now === undefined ? [] : listServedCertificateMismatches(shown, now.fingerprint);
  // Clients may rely on the extra names, so only the administrator may drop them.
  const unwanted = findUnconfiguredNames(now?.names ?? [], said.names);
  if (unwanted.length > 0)
    return {
      why: `it is also valid for ${unwanted.join(', ')}, which the configuration does not name`,
      lift: `name them: certificates.${certificate}.names; or replace it now: proxroll run --stage certificates --renew`,
    };
  if (wrong.length === 0 && ending !== undefined && ending.validUntilMs < Math.min(now?.validUntilMs ?? 0, nowMs + caExpiryWarningMs))
    return {
      why: `its authority ${ending.subject} ends on ${formatIsoDay(ending.validUntilMs)}, and this certificate with it`,
      lift: 'make a new authority before that, and have clients trust it',
    };
  if (wrong.length === 0) return { why: certificateValidReason };
  return {
    stage: name,
    node,
    steps: [step('prove', `its server has not loaded it: ${wrong.join('; ')}`)],
    gets: ['its server reloads it'],
  };
}

async function mapCertificates<T extends object>(
  site: Runtime,
  seen: ClusterState,
  act: (certificate: string, said: CertificateConfig, standing: Awaited<ReturnType<typeof readCertificateState>>) => T,
) {
  // Most certificates share one CA, so each CA is queried only once.
  const roots = new Map<string, Promise<string | undefined>>();
  const rootOf = ({ ca }: CertificateConfig): Promise<string | undefined> => {
    const key = JSON.stringify(ca);
    const asked = roots.get(key) ?? readCaCertificateIfReachable(ca, { ports: site.ports, config: site.config, seen });
    roots.set(key, asked);
    return asked;
  };
  return Promise.all(
    Object.entries(site.config.certificates).map(async ([certificate, said]) => {
      const subject = formatCertificateTitle(certificate);
      const answer = await catchAsSkipReason(subject, site, async () =>
        act(certificate, said, await readCertificateState(certificate, said, site, seen, () => rootOf(said))),
      );
      return 'why' in answer ? { subject, ...answer } : answer;
    }),
  );
}

export const certificatesStage: MachineStage = {
  name,
  steps,
  plan: async (site, seen): Promise<StagePlan> => {
    const plans = await mapCertificates(site, seen, (certificate, said, standing) => {
      const planned = 'why' in standing ? standing : planCertificate(certificate, said, standing, site);
      return 'why' in planned ? { subject: formatCertificateTitle(certificate), ...planned } : planned;
    });
    return { machines: plans.flatMap((one) => ('steps' in one ? [one] : [])), left: plans.flatMap((one) => ('steps' in one ? [] : [one])) };
  },
  listConfiguredMachines: ({ certificates: all }) => Object.keys(all).map(formatCertificateTitle),
  readPatchStatus: async (site, seen) => {
    const all = await mapCertificates(site, seen, (certificate, _said, standing): readonly MachinePatchStatus[] => {
      if ('why' in standing) return [];
      const { target: place, roots = [] } = standing;
      // Clients reject a certificate as soon as one of its issuers has expired.
      const ends = (findIssuerChain(place.certificate, roots) ?? []).map(({ validUntilMs: untilMs }) => untilMs);
      const expires = standing.served.flatMap((one) =>
        'certificate' in one ? [{ name: one.name, atMs: Math.min(one.certificate.validUntilMs, ...ends) }] : [],
      );
      return [{ machine: formatCertificateTitle(certificate), stage: name, packages: 0, security: 0, restartDue: false, expires }];
    });
    return all.flatMap((one) => ('why' in one ? [] : one));
  },
  undo: (step, { reason }, context) => {
    const certificate = step.certificate ?? '';
    const away = buildStep(certificate, 'tidy', 'deleting old keys');
    const deployed = getCertificateDeployment(step, context);
    const next = reason.next;
    if (deployed === undefined && context.state().steps.get(buildMachineStepId(name, step.node, 'issue')) === undefined) return undefined;
    if (deployed === undefined || deployed.before === '')
      return { steps: [away], undone: `what clients are shown was not changed; next: ${next}` };
    return {
      steps: [buildStep(certificate, 'back', 'the new certificate does not work'), away],
      undone: `the one before is in use again; next: ${next}`,
    };
  },
};
