/** Storages of the cluster that are on a machine, and backups that go there. */
import type { NextJob } from './tools/datastores.ts';
import { ownAddressesQuery } from '../../clients/inside.ts';
import { backupJobsQuery, clusterTasksQuery, runningTasks } from '../../clients/pvesh.ts';
import { askNamed } from '../../clients/query.ts';
import { askResources } from '../../clients/resource-files.ts';
import { namedMachine } from '../../config/patched-machines.ts';
import { listServedStorages } from '../../gates/dependencies.ts';
import { durationText } from '../../model/amounts.ts';
import { defined } from '../../model/defined.ts';
import { mapReading, valueOr, type Reading } from '../../model/reading.ts';
import type { StageStep } from '../../model/step.ts';
import { at, atOwn, type Context } from '../../run/context.ts';
import { valueOf } from '../../run/errors-that-pass.ts';
import { notOfOthers } from '../inside/needed.ts';

async function storagesOf(step: StageStep, context: Context): Promise<readonly string[]> {
  const { addresses } = await askNamed(at(context, step.node), { addresses: ownAddressesQuery });
  const known = context.hosts.get(step.node).ssh?.address;
  const name = namedMachine(context.site.config, step)?.name ?? step.node;
  const claimed = [...valueOr(addresses, []), ...(known === undefined ? [] : [known])];
  const own = notOfOthers(claimed, step, context.site.config);
  return listServedStorages({ name, addresses: own, ...defined({ vmid: step.guest?.vmid }) }, context.seen());
}

/** `files on pve2`. */
export async function activeStorages(step: StageStep, context: Context): Promise<Reading<readonly string[]> | undefined> {
  const here = await storagesOf(step, context);
  if (here.length === 0) return undefined;
  return mapReading(await askResources(atOwn(context)), ({ storages }) =>
    storages.filter(({ storage, available }) => available && here.includes(storage)).map(({ storage, node }) => `${storage} on ${node}`),
  );
}

export interface GuestBackups {
  readonly running: readonly string[];
  readonly next: readonly NextJob[];
}

/** A running backup does not tell its storage, so all count if any may go there. @throws Unseen, ShellFailure */
export async function guestBackups(step: StageStep, context: Context): Promise<GuestBackups> {
  const here = await storagesOf(step, context);
  const holdsBackups = valueOr(context.seen().storages, []).some(
    ({ storage, content }) => here.includes(storage) && content.includes('backup'),
  );
  if (!holdsBackups) return { running: [], next: [] };
  const { tasks, jobs } = await askNamed(atOwn(context), { tasks: clusterTasksQuery, jobs: backupJobsQuery });
  const nowMs = context.site.ports.clock.now();
  return {
    running: runningTasks(valueOf(tasks))
      .filter(({ type }) => type === 'vzdump')
      .map(
        ({ node, id, startedAtS }) =>
          `backup of ${id === '' ? 'guests' : `guest ${id}`} on ${node}, for ${durationText(Math.max(0, nowMs - startedAtS * 1000))}`,
      ),
    next: valueOr(jobs, [])
      .filter(({ storage }) => here.includes(storage))
      .map(({ storage, atMs }) => ({ what: `backup of guests to ${storage}`, atMs })),
  };
}
