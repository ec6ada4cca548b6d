/** What `proxroll setup` reads from the cluster and keeps in the state folder. */
import { z } from 'zod';
import type { Config } from '../../config/schema.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { withStoreLock } from '../../engine/locks/store-lock.ts';
import { readJsonFile } from '../../engine/state-files/json-file.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { cmd } from '../../model/text/rich-text.ts';
import type { Ports } from '../../ports/ports.ts';
import { ignoreDiskFullError } from '../../ports/store.ts';
import { findSelectionProblem, getGuestSkipReason } from '../../stages/guests/selection/select-guests.ts';
import { inspectMachineOrSkip } from '../../stages/os-patching/inspection/inspect-machine.ts';
import { readPatchHistory } from '../../stages/os-patching/inspection/withhold-updates.ts';
import { guestToMachine } from '../../stages/os-patching/machine/machine.ts';
import { predictWayBack, type WayBack } from '../../stages/os-patching/plan/predict-way-back.ts';
import { setupEntrySchema } from '../../config/setup-entries.ts';
import type { ConfigFileText, Paragraph } from '../config-suggest/addition.ts';
import { suggestAgainstObstacles } from '../config-suggest/suggest-config.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { mapMachines } from '../../engine/context/each-machine.ts';

const recordPath = 'setup.json';

export const guestAnswers = ['yes', 'only-tell', 'no'] as const;

const recordSchema = z.object({
  /** An answer is missing until its question has been asked. */
  answers: z.object({
    guests: z.enum(guestAnswers).optional(),
    nodes: z.boolean().optional(),
    applications: z.boolean().optional(),
    /** It names the target, without any secret. */
    messages: z.string().optional(),
  }),
  /** The guests and groups that have been offered. */
  offered: z.array(z.string()).readonly(),
  /** The entries that setup has written. */
  entries: z.array(setupEntrySchema).readonly(),
});

export type SetupRecord = z.infer<typeof recordSchema>;
export type SetupAnswers = SetupRecord['answers'];

const recordFileSchema = z.object({ current: recordSchema.optional(), pending: recordSchema.optional() });

/** `pending` describes the configuration file that setup was about to write. */
export type SetupRecordFile = z.infer<typeof recordFileSchema>;

export interface GuestWayBack {
  readonly guest: GuestFacts;
  readonly wayBack: WayBack;
}

export interface SetupActions {
  readSetupRecord(): Promise<SetupRecordFile>;
  /**
   * Stores the new record before and after `write`, so that a kill leaves a record for the old configuration and for the new one.
   *
   * @param verify - Is called first, once no other setup can write.
   */
  changeSetup(records: SetupRecordFile, verify: () => Promise<void>, write: () => Promise<void>): Promise<void>;
  /** Returns the lines that let the nodes reboot with this configuration. */
  suggestAgainstObstacles(file: ConfigFileText): Promise<readonly Paragraph[]>;
  /** Says what a plan with this configuration would do to protect each of these guests. */
  predictWaysBack(guests: readonly GuestFacts[], cluster: ClusterState, config: Config): Promise<readonly GuestWayBack[]>;
}

export function createSetupActions(readOnly: Runtime, ports: Pick<Ports, 'store' | 'clock'>): SetupActions {
  const store = (records: SetupRecordFile): Promise<void> => ports.store.write(recordPath, `${JSON.stringify(records)}\n`);
  return {
    readSetupRecord: async () => (await readJsonFile(ports.store, recordPath, recordFileSchema)) ?? {},
    changeSetup: (records, verify, write) =>
      withStoreLock(
        ports,
        'setup',
        async () => {
          await verify();
          await store(records);
          await write();
          await ignoreDiskFullError(store({ current: records.pending }));
        },
        () => {
          throw new CommandRefusedError('nothing was changed, because another setup is writing its answers', '', cmd`proxroll setup`);
        },
      ),
    suggestAgainstObstacles: async (file) => (await suggestAgainstObstacles(readOnly, file, [], true)).paragraphs,
    predictWaysBack: async (guests, cluster, config) => {
      const [runtime, history] = [{ ...readOnly, config }, await readPatchHistory(readOnly.ports, cluster)];
      const predict = async (guest: GuestFacts): Promise<WayBack> => {
        const reason = getGuestSkipReason(guest.name, guest, 'guests.patch', findSelectionProblem(guest, config));
        if (reason !== undefined) return { kind: 'skipped', reason };
        const machine = guestToMachine(guest, config);
        const inspection = await inspectMachineOrSkip(machine, cluster, history, runtime);
        return inspection.kind === 'skipped' ? inspection : predictWayBack(machine, inspection, history, cluster, runtime);
      };
      return mapMachines(guests, { done: 'planned', getNode: ({ node }) => node }, runtime, async (guest) => ({
        guest,
        wayBack: await predict(guest),
      }));
    },
  };
}
