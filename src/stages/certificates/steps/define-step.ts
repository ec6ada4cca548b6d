/** Defines a step that works on one certificate. Its server is looked up before every call, because a guest may have migrated. */
import { WebServiceError } from '../../../clients/core/web-service.ts';
import type { CertificateConfig } from '../../../config/sections/certificates.ts';
import type { StepMemo } from '../../../model/run/event.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { StepTraits } from '../../../model/plan/step-traits.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { RunContext, StepHandler, StepProbeResult, MachineStepHandler } from '../../../engine/run-context.ts';
import { CertificateTargetError, type CertificateTarget } from '../targets/target.ts';
import { openCertificateTarget } from '../served-certificates.ts';

export interface CertificateStepInput {
  readonly step: MachineStep;
  readonly context: RunContext;
  readonly settings: CertificateConfig;
  readonly target: CertificateTarget;
}

export interface CertificateStepDefinition<R extends StepMemo> {
  remember?(on: CertificateStepInput): Promise<R>;
  run(on: CertificateStepInput, remembered: R): Promise<void>;
  satisfied(on: CertificateStepInput, remembered: R): Promise<StepProbeResult>;
}

/**
 * An error that only the administrator can fix ends the turn of that certificate.
 *
 * @param what Completes the headline of a failure, such as `was not renewed`.
 */
export function defineCertificateStep<R extends StepMemo>(
  about: Omit<StepTraits, 'attempts' | 'work'>,
  what: string,
  { remember, run, satisfied }: CertificateStepDefinition<R>,
): MachineStepHandler {
  const failed = (step: MachineStep, seen: string, next: string): PauseError => {
    return new PauseError('certificate.failed', { what: `${step.node} ${what}`, seen, next });
  };
  const found = async <T>(step: MachineStep, context: RunContext, act: (on: CertificateStepInput) => Promise<T>): Promise<T> => {
    const name = step.certificate ?? '';
    const said = context.runtime.config.certificates[name];
    if (said === undefined) throw failed(step, 'the configuration does not name it any more', `name it again: certificates.${name}`);
    try {
      return await act({
        step,
        context,
        settings: said,
        target: await openCertificateTarget(name, said, context.runtime, context.getClusterState()),
      });
    } catch (error) {
      if (error instanceof CertificateTargetError) throw failed(step, error.why, error.next);
      if (error instanceof WebServiceError && error.kind === 'refused') throw failed(step, error.message, error.next);
      throw error;
    }
  };
  const handler: StepHandler<MachineStep, R> = {
    remember: (step, context) => found(step, context, async (on) => (await remember?.(on)) ?? ({} as R)),
    run: (step, remembered, context) => found(step, context, (on) => run(on, remembered)),
    probe: (step, remembered, context) => found(step, context, (on) => satisfied(on, remembered)),
    pollMs: 2000,
    onTimeout: (step, seen, next = 'fix that, then: proxroll run --stage certificates') => {
      const { code, reason } = failed(step, seen, next);
      return { code, reason };
    },
  };
  return { ...(handler as unknown as StepHandler<MachineStep>), traits: { ...about, attempts: 'other', work: 'certificates' } };
}
