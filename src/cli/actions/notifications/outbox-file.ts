/** Stores the outbox in the state folder, where the service, the refresh and the hourly notice share it. */
import { z } from 'zod';
import { readJsonFile } from '../../../engine/state-files/json-file.ts';
import { withStoreLock } from '../../../engine/locks/store-lock.ts';
import { notificationKinds, notificationSeverities } from '../../../model/notifications/message.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { machineOutcomes, runOutcomes } from '../../../model/run/outcome.ts';
import type { Redact } from '../../../model/secrets/redact.ts';
import type { Outbox, OutboxEntry } from '../../../notifications/outbox.ts';
import type { Ports } from '../../../ports/ports.ts';
import { redactMessage } from './loaded-receivers.ts';
import { addCommandRanges, restoreCommands, richTextSchema } from '../../../model/text/command-ranges.ts';
import { paragraphSchema } from '../../../model/notifications/paragraph.ts';

const outboxPath = 'outbox.json';

const stepSchema = z
  .object({ text: z.string(), command: z.string().optional() })
  .transform(({ text, command }) => ({ text, ...omitUndefined({ command }) }));

const factSchema = z
  .object({ name: z.string(), value: richTextSchema, steps: z.array(stepSchema).optional() })
  .transform(({ steps, ...fact }) => ({ ...fact, ...omitUndefined({ steps }) }));

/** The fields that only select the receivers are no longer needed. */
const messageSchema = z
  .object({
    kind: z.enum(notificationKinds),
    severity: z.enum(notificationSeverities),
    cluster: z.string(),
    host: z.string(),
    atMs: z.number(),
    outcome: z.string(),
    text: richTextSchema,
    facts: z.array(factSchema),
    run: z
      .string()
      .regex(/^[\w-]+$/)
      .optional(),
    schedule: z.string().optional(),
    plain: z.array(paragraphSchema).optional(),
    reboots: z.array(z.string()).optional(),
    reportUrl: z.string().optional(),
    code: z.string().optional(),
    links: z.array(z.object({ label: z.string(), url: z.string() })).optional(),
    runOutcome: z.enum(runOutcomes).optional(),
    machines: z.array(z.object({ name: z.string(), outcome: z.enum(machineOutcomes) })).optional(),
  })
  .transform(({ run, schedule, plain, reboots, reportUrl, code, links, runOutcome, machines, ...required }) => ({
    ...required,
    ...omitUndefined({ run, schedule, plain, reboots, reportUrl, code, links, runOutcome, machines }),
  }));

const entrySchema = z.object({ id: z.string(), receiver: z.string(), claimedAtMs: z.number().optional(), message: messageSchema });

export function createOutbox(ports: Pick<Ports, 'store' | 'clock'>, redact: Redact, onError: (error: unknown) => void): Outbox {
  const { store } = ports;
  // A damaged entry does not cost the others.
  const read = async (): Promise<readonly OutboxEntry[]> =>
    ((await readJsonFile(store, outboxPath, z.array(z.unknown()))) ?? []).flatMap(
      (entry) => entrySchema.safeParse(restoreCommands(entry)).data ?? [],
    );
  const write = (entries: readonly OutboxEntry[]): Promise<void> => {
    const redacted = entries.map((entry) => ({ ...entry, message: redactMessage(entry.message, redact) }));
    return entries.length === 0 ? store.remove(outboxPath) : store.write(outboxPath, `${JSON.stringify(redacted.map(addCommandRanges))}\n`);
  };
  const reportFailure = (error: unknown): false => {
    onError(error);
    return false;
  };
  return {
    hasEntries: () => read().then(({ length }) => length > 0, reportFailure),
    update: (change) => {
      const update = async (): Promise<boolean> => {
        await write(change(await read()));
        return true;
      };
      return withStoreLock(ports, 'outbox', update, () => reportFailure(new Error('another process holds the outbox'))).catch(
        reportFailure,
      );
    },
  };
}
