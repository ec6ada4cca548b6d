/** A snapshot from before the first change, kept until the guest is verified. Snapshots of earlier runs belong to the administrator. */
import { dropSnapshotArgv, isOurSnapshot, snapshotArgv, snapshotName, snapshotsQuery } from '../tools/guest-snapshots.ts';
import { askHa } from '../../../clients/ha-manager.ts';
import { ask } from '../../../clients/query.ts';
import { serviceId, toolOf } from '../../../model/guest.ts';
import type { StageStep } from '../../../model/step.ts';
import { atOwn, besideStep, tooLate, type Context } from '../../../run/context.ts';
import { rememberedBy } from '../../../run/state.ts';
import { startJob } from '../../debian/unit-job.ts';
import { afterCut, byItsNode, demandNotFailed, type NodeTool } from './node-tool.ts';

/** The snapshots that any run took of the guest, the oldest first. */
async function snapshotsOf({ on, guest }: NodeTool): Promise<readonly string[]> {
  return (await ask(on, snapshotsQuery(guest))).filter(isOurSnapshot);
}

export function deleteSnapshotCommand({ kind, vmid }: NodeTool['guest'], name: string): string {
  return `${toolOf(kind)} delsnapshot ${vmid} ${name}`;
}

const kind = { attempts: 'other', usuallyS: 15, work: 'settings of the cluster' } as const;

export const snapshot = byItsNode(
  { ...kind, mayTake: ['drain'], awaited: 'its snapshot' },
  {
    // `seen` may be from while the turn of its node had it out of HA.
    remember: async ({ guest }, context) => {
      const { resources } = await askHa(atOwn(context));
      const sid = guest === undefined ? '' : serviceId(guest);
      return { managed: resources.some((one) => one.sid === sid && one.requested !== 'ignored') };
    },
    run: async (_step, tool, context) => {
      const name = snapshotName(context.state().run);
      if (!(await snapshotsOf(tool)).includes(name)) await startJob(tool.on, tool.unit, snapshotArgv(tool.guest, name));
    },
    satisfied: async (step, tool, context) => {
      const name = snapshotName(context.state().run);
      const exists = (await snapshotsOf(tool)).includes(name);
      demandNotFailed(tool, 'protect.failed', {
        what: `there is no snapshot of ${step.node}, so nothing is changed in it`,
        next: 'put its disks where snapshots can be made, or take snapshot: true out of the configuration',
      });
      const cut = await afterCut(step, tool, name, 'remove-and-start', context);
      if (cut !== undefined) return cut;
      return exists ? { yes: true, detail: name } : { yes: false, seen: 'there is none yet', again: true };
    },
    late: tooLate('protect.failed', (node) => `the snapshot of ${node} was not made in time`, 'see its tasks in Proxmox VE'),
  },
);

export const dropSnapshot = byItsNode(
  { ...kind, mayTake: ['rejoin'], awaited: 'its snapshot to be removed' },
  {
    run: async (_step, tool, context) => {
      const name = snapshotName(context.state().run);
      if ((await snapshotsOf(tool)).includes(name)) await startJob(tool.on, tool.unit, dropSnapshotArgv(tool.guest, name));
    },
    satisfied: async (step, tool, context) => {
      const { on, guest, job } = tool;
      const name = snapshotName(context.state().run);
      const names = await snapshotsOf(tool);
      if (!names.includes(name)) {
        await warnOfEarlierSnapshots(step, tool, names, context);
        return { yes: true };
      }
      const cut = await afterCut(step, tool, name, 'remove-and-start', context);
      if (cut !== undefined) return cut;
      if (job.kind !== 'failed') return { yes: false, seen: `${name} is still there`, again: true };
      // The guest itself is fine.
      await context.record({
        type: 'warned',
        subject: step.node,
        what: `its snapshot ${name} could not be removed: ${job.cause}`,
        next: `remove it: on ${on.host.name}: ${deleteSnapshotCommand(guest, name)}`,
      });
      return { yes: true, detail: 'it is still there' };
    },
    late: tooLate('clean-up.failed', (node) => `the snapshot of ${node} was not removed in time`, 'see its tasks in Proxmox VE'),
  },
);

/** An earlier run kept these for the administrator, and they may hold the only working state of the guest. */
async function warnOfEarlierSnapshots(step: StageStep, { on, guest }: NodeTool, names: readonly string[], context: Context): Promise<void> {
  for (const name of names)
    await context.record({
      type: 'warned',
      subject: step.node,
      what: `its snapshot ${name} from an earlier run is still there`,
      next: `when you no longer need it: on ${on.host.name}: ${deleteSnapshotCommand(guest, name)}`,
    });
}

/** Returns the snapshot of this turn. In a journal of 0.3.0 or older it may be that of an earlier run. */
export function snapshotOf(step: StageStep, context: Context): string | undefined {
  const taken = context.state().steps.get(besideStep(step, 'snapshot'));
  return taken?.status === 'done' ? taken.detail : undefined;
}

/** Then `qm` and `pct` only ask the HA manager, which acts when it gets to it. */
export function isUnderHa(step: StageStep, context: Context): boolean {
  const { guest } = step;
  const { guests } = context.seen();
  const wasManaged = rememberedBy(context.state(), besideStep(step, 'snapshot'))?.['managed'] === true;
  return wasManaged || (guests.known && guests.value.some(({ vmid, ha }) => vmid === guest?.vmid && ha !== undefined));
}
