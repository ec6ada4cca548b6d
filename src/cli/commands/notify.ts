import type { Command } from 'commander';
import { buildTestNotification } from '../../notifications/run-messages.ts';
import { deliverByName } from '../actions/notifications/loaded-receivers.ts';
import { announceNextRuns } from '../announce-runs.ts';
import { Exit } from '../errors/exit-codes.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { CliSession } from '../session.ts';
import { notificationTestOutput, type NotificationTestResult } from '../json/setup.ts';

export function addNotifyCommand(program: Command, session: CliSession): void {
  const notify = program.command('notify').description('test the notifications, or send the plan of the next run');
  notify
    .command('plan')
    .description(
      "send the plan of each schedule's next run, if that run starts within a day and has not been announced yet; also delete proxroll's expired snapshots",
    )
    .action(() => announceNextRuns(session));
  notify
    .command('test')
    .description('send a test notification to all notification targets, or to those named, and show the result for each')
    .argument('[receiver...]', 'names under `receivers` in the configuration')
    .option('--json', 'print the result as JSON')
    .action((requested: readonly string[], { json }: { json?: true }) => testReceivers(session, requested, json));
}

export async function testReceivers(session: CliSession, names: readonly string[] = [], json = false): Promise<void> {
  const config = await session.config();
  const known = Object.keys(config.receivers);
  const unknownNames = names.filter((name) => !known.includes(name));
  if (known.length === 0)
    throw new CommandRefusedError(
      'the configuration has no notification targets, so nothing was sent',
      '',
      'add one under `receivers`; see docs/notifications.md for the settings',
    );
  if (unknownNames.length > 0)
    throw new CommandRefusedError(
      `there is no notification target ${unknownNames.join(', ')}`,
      `configured targets: ${known.join(', ')}`,
      'name one of the configured targets, or omit the name to test all of them',
    );
  const { environment } = session;
  const loaded = await environment.loadReceivers(config);
  const message = buildTestNotification(loaded.host, environment.clock.now());
  const results = await session.progress.during('Sending the test notification', () =>
    Promise.all(
      known
        .filter((name) => names.length === 0 || names.includes(name))
        .map(async (name): Promise<NotificationTestResult> => {
          const identity = { receiver: name, kind: config.receivers[name]?.kind ?? '' };
          const delivery = await deliverByName(loaded, name, message);
          return delivery.kind === 'delivered' ? { ...identity, delivered: true } : { ...identity, delivered: false, why: delivery.why };
        }),
    ),
  );
  await recordTest(session, results);
  if (json) session.printJson(notificationTestOutput, results);
  else
    for (const { receiver, kind, delivered, why = '' } of results)
      session.print(`${receiver} (${kind}): ${delivered ? 'notification sent' : `failed: ${why}`}`);
  session.exit = results.every(({ delivered }) => delivered) ? Exit.ok : Exit.usage;
}

/** Opens the problems of the receivers that fail, and ends those of the receivers that work again or have been removed. */
async function recordTest(session: CliSession, results: readonly NotificationTestResult[]): Promise<void> {
  const actions = await session.connectWithoutSecrets().catch((error: unknown) => {
    // The test also works without root, and on a machine that is no node. No problem is stored there.
    if (error instanceof CommandRefusedError) return undefined;
    throw error;
  });
  await actions?.reviewReceivers(
    results.map(({ receiver, delivered, why = '' }) => ({
      receiver,
      result: delivered ? { kind: 'delivered' } : { kind: 'refused', why },
    })),
  );
}
