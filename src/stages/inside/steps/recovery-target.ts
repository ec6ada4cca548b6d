/** Tells the last health check how to probe a guest or machine that was patched. */
import { ownAddressesQuery, startQuery } from '../../../clients/inside.ts';
import { askNamed } from '../../../clients/query.ts';
import type { MachineTrack } from '../../../model/plan.ts';
import { valueOr } from '../../../model/reading.ts';
import { at, type Context } from '../../../run/context.ts';
import type { RecoveryTarget } from '../../../run/recovery-gate.ts';
import { answering } from './answering.ts';
import { findMachine, notedAtLook } from './on-machine.ts';

const shellProbe = 'its shell';

export function getRecoveryTarget({ node, steps: [step] }: MachineTrack, context: Context): RecoveryTarget | undefined {
  if (step === undefined) return undefined;
  const services = notedAtLook(step, 'answers', context) ?? [];
  return {
    subject: node,
    expected: [shellProbe, ...services],
    probe: async () => {
      await findMachine(step, context);
      const { start, addresses } = await askNamed(at(context, node), { start: startQuery, addresses: ownAddressesQuery });
      const answers = await answering(
        step,
        { addresses: valueOr(addresses, []), ports: notedAtLook(step, 'ports', context) ?? [] },
        context,
      );
      return [
        { name: shellProbe, ...(start.known ? {} : { failure: start.why }) },
        ...services.map((name) => (answers.includes(name) ? { name } : { name, failure: 'it did before the run' })),
      ];
    },
  };
}
