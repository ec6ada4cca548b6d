/** Shuts down guests with disks on the machine, and starts them after its checks. Their policy must allow it. */
import { wasNeverAsked } from '../../../clients/guest-tool.ts';
import { vmlistQuery } from '../../../clients/pmxcfs.ts';
import { ask } from '../../../clients/query.ts';
import { guestUnit } from '../../../clients/unit-names.ts';
import type { Loan } from '../../../model/loan.ts';
import { Pause } from '../../../model/pause.ts';
import { valueOr } from '../../../model/reading.ts';
import type { Dependant, StageStep } from '../../../model/step.ts';
import { at, atOwn, tooLate, underWayMs, type Context } from '../../../run/context.ts';
import { putBackLoans } from '../../../run/put-back.ts';
import { passRecoveryGate, recordBaselines } from '../../../run/recovery-gate.ts';
import { dropJob, jobState } from '../../debian/unit-job.ts';
import { isDown as isDownOn, orderShutdown } from '../../inside/steps/node-tool.ts';
import { onMachine } from '../../inside/steps/on-machine.ts';

interface Placed extends Dependant {
  readonly node: string;
  readonly isDown: boolean;
}

async function placed({ dependants = [] }: StageStep, context: Context): Promise<readonly Placed[]> {
  const places = new Map((await ask(atOwn(context), vmlistQuery)).map(({ vmid, node }) => [vmid, node]));
  const found = dependants.map(async (guest): Promise<readonly Placed[]> => {
    const node = places.get(guest.vmid);
    return node === undefined ? [] : [{ ...guest, node, isDown: await isDownOn(at(context, node), guest) }];
  });
  return (await Promise.all(found)).flat();
}

function loansFor({ node }: StageStep, context: Context): readonly Extract<Loan, { kind: 'guest-stopped' }>[] {
  return context.state().loans.flatMap((loan) => (loan.kind === 'guest-stopped' && loan.sake === node ? [loan] : []));
}

/** The other guests are down meanwhile. */
const longestMs = 10 * 60_000;

export const shutGuests = onMachine(
  { mayTake: ['guest'], attempts: 'other', awaited: 'guests with disks there to shut down', usuallyS: 30, work: 'moving guests away' },
  {
    run: async (step, _remembered, context) => {
      const { run } = context.state();
      const vmids = new Set(step.dependants?.map(({ vmid }) => vmid));
      await recordBaselines(
        step.node,
        valueOr(context.seen().guests, []).filter(({ vmid }) => vmids.has(vmid)),
        context,
      );
      for (const { kind, vmid, title, node, isDown } of await placed(step, context)) {
        if (isDown) continue;
        const loan: Loan = { kind: 'guest-stopped', vmid, guest: kind, title, home: node, sake: step.node };
        if (!loansFor(step, context).some((other) => other.vmid === vmid)) await context.record({ type: 'loan.taken', loan });
        await orderShutdown(at(context, node), guestUnit(vmid, run, 0), { kind, vmid });
      }
    },
    satisfied: async (step, _remembered, context) => {
      const guests = await placed(step, context);
      let hasEnded = false;
      let isLate = false;
      for (const { vmid, title, node, isDown } of guests) {
        const [on, unit] = [at(context, node), guestUnit(vmid, context.state().run, 0)];
        const job = await jobState(on, unit);
        if (job.kind === 'working') return { yes: false, seen: `${title} shuts down` };
        const neverAsked = job.kind === 'failed' && wasNeverAsked(job.log);
        // The tool has given up waiting, and the guest may still shut down.
        if (job.kind === 'failed' && !isDown && !neverAsked && underWayMs(step, context) < longestMs) {
          isLate = true;
          continue;
        }
        if (job.kind !== 'absent') await dropJob(on, unit, job.kind);
        hasEnded ||= job.kind === 'succeeded';
        if (job.kind !== 'failed' || isDown) continue;
        const loan = loansFor(step, context).find((other) => other.vmid === vmid);
        if (neverAsked && loan !== undefined) await context.record({ type: 'loan.returned', loan, detail: 'it runs on' });
        throw new Pause('check.blocked', {
          what: `${title} does not shut down, so ${step.node} was left as it is`,
          seen: job.cause,
          next: `shut it down by hand on ${node}; then: proxroll run`,
        });
      }
      const up = guests.filter(({ isDown }) => !isDown).map(({ title }) => title);
      return up.length === 0
        ? { yes: true }
        : { yes: false, seen: `${up.join(', ')} still runs`, ...(hasEnded || isLate ? {} : { again: true }) };
    },
    late: tooLate(
      'check.blocked',
      (node) => `guests with disks on ${node} did not shut down in time`,
      'shut them down by hand; then: proxroll run',
    ),
  },
);

/** A guest that cannot be started stays a temporary change, which `proxroll loans` lists. */
export const startGuests = onMachine(
  {
    mayTake: ['guest'],
    attempts: 'other',
    awaited: 'guests with disks there to start',
    usuallyS: 30,
    work: 'moving guests back',
    putsRight: true,
  },
  {
    run: async (step, _remembered, context) => {
      await putBackLoans(loansFor(step, context), context);
      await passRecoveryGate(step.node, context);
    },
    satisfied: (step, _remembered, context) => {
      const down = loansFor(step, context).map(({ title }) => title);
      return Promise.resolve({ yes: true, ...(down.length === 0 ? {} : { detail: `${down.join(', ')} is still down` }) });
    },
    late: tooLate(
      'rejoin.deadline',
      (node) => `guests with disks on ${node} have not started`,
      'start them by hand; proxroll loans names them',
    ),
  },
);
