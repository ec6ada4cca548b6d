/** The receivers of the config, ready to be told: what `notify`, `config check` and a run work with. */
import type { ConfigProblem } from '../../config/load.ts';
import { findConfigKeyPosition } from '../../config/source.ts';
import type { Config } from '../../config/schema.ts';
import type { ResolvedSecrets, SecretProblem } from '../../config/secrets.ts';
import type { CredentialsByConfigKey } from '../../model/network/credentials.ts';
import type { NotificationMessage } from '../../model/notifications/message.ts';
import type { DeliveryResult, NotificationReceiver } from '../../model/notifications/receiver.ts';
import { redactDeep, createRedactor } from '../../model/text/redact.ts';
import { deliverNotification, probeReceiver, type ReportHtmlLoader, type NotificationTransports } from '../../notifications/delivery.ts';

export interface LoadedReceivers {
  /** This node's own name, for messages from before the cluster is known. */
  readonly host: string;
  readonly receivers: readonly NotificationReceiver[];
  readonly logins: CredentialsByConfigKey;
  /** What is wrong with receivers and controllers, as far as it shows without asking them. */
  readonly problems: readonly SecretProblem[];
  /** Takes every secret of the receivers out of a text. */
  readonly redact: (text: string) => string;
  /** One attempt; the answer is free of secrets. @param pageOf for mails about a paused or finished run */
  deliver(receiver: NotificationReceiver, message: NotificationMessage, pageOf?: ReportHtmlLoader): Promise<DeliveryResult>;
  /** Asks the receiver without telling it anything. @returns what is wrong, free of secrets, or nothing */
  probe(receiver: NotificationReceiver): Promise<string | undefined>;
}

export function buildLoadedReceivers(
  { receivers, logins, problems, secrets }: ResolvedSecrets,
  post: NotificationTransports,
  host: string,
): LoadedReceivers {
  const redact = createRedactor(secrets);
  return {
    host,
    receivers,
    logins,
    problems,
    redact,
    deliver: async (receiver, message, pageOf) => {
      const delivery = await deliverNotification(receiver, redactMessage(message, redact), post, pageOf);
      return delivery.kind === 'delivered' ? delivery : { ...delivery, why: redact(delivery.why) };
    },
    probe: async (receiver) => {
      const wrong = await probeReceiver(receiver, post);
      return wrong === undefined ? undefined : redact(wrong);
    },
  };
}

/** Another receiver's secret is none of this one's business. */
function redactMessage(message: NotificationMessage, redact: (text: string) => string): NotificationMessage {
  const { outcome, text, facts, brief } = message;
  const short = brief === undefined ? {} : { brief: redactDeep(brief, redact) };
  return { ...message, outcome: redact(outcome), text: redact(text), facts: redactDeep(facts, redact), ...short };
}

/** Everything wrong with the receivers, the unreachable ones included, as problems of the config file. */
export async function findReceiverProblems(telling: LoadedReceivers, config: Config, file: string): Promise<readonly ConfigProblem[]> {
  const asked = await Promise.all(
    telling.receivers.map(async (receiver): Promise<readonly SecretProblem[]> => {
      const what = await telling.probe(receiver);
      return what === undefined ? [] : [{ path: ['receivers', receiver.name], what }];
    }),
  );
  return [...telling.problems, ...asked.flat()].map(({ path, what }) => {
    return { file, ...findConfigKeyPosition(config, path), what: `${path.join('.')}: ${what}` };
  });
}

/** For the log at the start of a run: these will not be told or asked, or their secrets lie open. */
export function formatSecretProblem({ path, what }: SecretProblem): string {
  return `${path.join('.')}: ${what}`;
}
