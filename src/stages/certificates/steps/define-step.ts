/** Defines a step that works on one certificate. Its server is looked up before every call, because a guest may have migrated. */
import { WebServiceError } from '../../../clients/core/web-service.ts';
import type { CertificateConfig } from '../../../config/sections/certificates.ts';
import type { StepCrashRecoveryData } from '../../../model/run/event.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { StepKindProperties } from '../../../model/plan/step-traits.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { StepHandler, StepProbeResult, MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { CertificateTargetError, type CertificateTarget } from '../targets/target.ts';
import { openCertificateTarget } from '../served-certificates.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';

export interface CertificateStepInput {
  readonly step: MachineStep;
  readonly context: RunContext;
  readonly settings: CertificateConfig;
  readonly target: CertificateTarget;
}

export interface CertificateStepDefinition<R extends StepCrashRecoveryData> {
  remember?(input: CertificateStepInput): Promise<R>;
  run(input: CertificateStepInput, memo: R): Promise<void>;
  satisfied(input: CertificateStepInput, memo: R): Promise<StepProbeResult>;
}

/**
 * Creates the handler for a certificate step. If an error needs the administrator's attention, only this certificate fails, and the run
 * continues with the other certificates.
 *
 * @param what - The end of the failure headline, such as `was not renewed`.
 */
export function defineCertificateStep<R extends StepCrashRecoveryData>(
  traits: Omit<StepKindProperties, 'attempts' | 'work'>,
  what: string,
  { remember, run, satisfied }: CertificateStepDefinition<R>,
): MachineStepHandler {
  const createFailure = (step: MachineStep, evidence: string, advice: RichText): PauseError => {
    return new PauseError('certificate.failed', { headline: `${step.machine} ${what}`, evidence, advice });
  };
  const withTarget = async <T>(step: MachineStep, context: RunContext, action: (input: CertificateStepInput) => Promise<T>): Promise<T> => {
    const name = step.certificate ?? '';
    const settings = context.runtime.config.certificates[name];
    if (settings === undefined)
      throw createFailure(step, 'the certificate is no longer in the configuration', `add certificates.${name} to the configuration again`);
    try {
      return await action({
        step,
        context,
        settings,
        target: await openCertificateTarget(name, settings, context.runtime, context.getClusterState()),
      });
    } catch (error) {
      if (error instanceof CertificateTargetError) throw createFailure(step, error.why, error.advice);
      if (error instanceof WebServiceError && error.kind === 'refused') throw createFailure(step, error.message, error.advice);
      throw error;
    }
  };
  const handler: StepHandler<MachineStep, R> = {
    remember: (step, context) => withTarget(step, context, async (input) => (await remember?.(input)) ?? ({} as R)),
    run: (step, memo, context) => withTarget(step, context, (input) => run(input, memo)),
    probe: (step, memo, context) => withTarget(step, context, (input) => satisfied(input, memo)),
    pollMs: 2000,
    onTimeout: (step, evidence, advice = rich`fix the problem, then run: ${cmd`proxroll run --stage certificates`}`) => {
      const { code, reason } = createFailure(step, evidence, advice);
      return { code, reason };
    },
  };
  return { ...(handler as unknown as StepHandler<MachineStep>), traits: { ...traits, attempts: 'other', work: 'certificates' } };
}
