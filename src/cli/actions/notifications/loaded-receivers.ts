/** Prepares the configured notification receivers for `notify`, `config check` and runs. */
import type { ConfigProblem } from '../../../config/load.ts';
import { findConfigKeyPosition } from '../../../config/source.ts';
import type { Config } from '../../../config/schema.ts';
import type { ResolvedSecrets, SecretProblem } from '../../../config/secrets.ts';
import type { CredentialsByConfigKey } from '../../../model/network/credentials.ts';
import type { NotificationMessage } from '../../../model/notifications/message.ts';
import type { DeliveryResult, NotificationReceiver } from '../../../model/notifications/receiver.ts';
import { redactDeep, createRedactor } from '../../../model/secrets/redact.ts';
import {
  deliverNotification,
  probeNotificationReceiver,
  type HtmlRunReportLoader,
  type NotificationTransports,
} from '../../../notifications/delivery.ts';
import { replaceInText } from '../../../model/text/rich-text.ts';
import { capitalize, punctuate } from '../../../model/text/sentences.ts';

export interface NotificationReceiverSet {
  /** Messages use this name for the local node until the cluster has been discovered. */
  readonly host: string;
  readonly receivers: readonly NotificationReceiver[];
  readonly logins: CredentialsByConfigKey;
  /**
   * Lists the problems found while reading the secrets, such as a missing file. No notification receiver or UniFi controller was contacted.
   */
  readonly problems: readonly SecretProblem[];
  /** Removes every configured secret from a text. */
  readonly redact: (text: string) => string;
  /**
   * Makes one delivery attempt. The result contains no secrets.
   *
   * @param renderReport Supplies the HTML report for mails about a paused or finished run.
   */
  deliver(receiver: NotificationReceiver, message: NotificationMessage, renderReport?: HtmlRunReportLoader): Promise<DeliveryResult>;
  /** Tests the connection without sending a message. Returns the problem, with secrets removed, or `undefined` if there is none. */
  probe(receiver: NotificationReceiver): Promise<string | undefined>;
}

export function createNotificationReceiverSet(
  { receivers, logins, problems, secrets }: ResolvedSecrets,
  post: NotificationTransports,
  host: string,
): NotificationReceiverSet {
  // A refusal is turned into sentences before it is redacted, which can alter a passphrase that it quotes.
  const passphrases = secrets.filter((secret) => secret.includes(' ')).map(punctuate);
  const redact = createRedactor([...secrets, ...passphrases, ...passphrases.map(capitalize)]);
  return {
    host,
    receivers,
    logins,
    problems,
    redact,
    deliver: async (receiver, message, renderReport) => {
      const delivery = await deliverNotification(receiver, redactMessage(message, redact), post, renderReport);
      return delivery.kind === 'delivered' ? delivery : { ...delivery, why: redact(delivery.why) };
    },
    probe: async (receiver) => {
      const problem = await probeNotificationReceiver(receiver, post);
      return problem === undefined ? undefined : redact(problem);
    },
  };
}

/** Makes one delivery attempt. It fails with the reason if the receiver's secrets could not be read. */
export function deliverByName(
  loaded: NotificationReceiverSet,
  name: string,
  message: NotificationMessage,
  renderReport?: HtmlRunReportLoader,
): Promise<DeliveryResult> {
  const receiver = loaded.receivers.find((candidate) => candidate.name === name);
  if (receiver !== undefined) return loaded.deliver(receiver, message, renderReport);
  const problems = loaded.problems.filter(({ path: [group, one] }) => group === 'receivers' && one === name);
  return Promise.resolve({ kind: 'refused', why: loaded.redact(problems.map(({ what }) => what).join('; ')) });
}

/** Removes all configured secrets from a message, so that one receiver's secret is never sent to another receiver. */
export function redactMessage(message: NotificationMessage, redact: (text: string) => string): NotificationMessage {
  const { outcome, text, facts, plain } = message;
  // A secret may happen to be spelled like a level.
  const plainField = plain && { plain: plain.map(({ level, ...texts }) => ({ level, ...redactDeep(texts, redact) })) };
  return { ...message, outcome: redact(outcome), text: replaceInText(text, redact), facts: redactDeep(facts, redact), ...plainField };
}

/** Tests the connection to each notification receiver, and returns every problem with its position in the configuration file. */
export async function findNotificationReceiverProblems(
  loaded: NotificationReceiverSet,
  config: Config,
  file: string,
): Promise<readonly ConfigProblem[]> {
  const probeProblems = await Promise.all(
    loaded.receivers.map(async (receiver): Promise<readonly SecretProblem[]> => {
      const what = await loaded.probe(receiver);
      return what === undefined ? [] : [{ path: ['receivers', receiver.name], what }];
    }),
  );
  return [...loaded.problems, ...probeProblems.flat()].map(({ path, what }) => {
    return { file, ...findConfigKeyPosition(config, path), what: `${path.join('.')}: ${what}` };
  });
}

/** Formats the warning that is logged at startup when a secret is missing or readable by everyone. */
export function formatSecretProblem({ path, what }: SecretProblem): string {
  return `${path.join('.')}: ${what}`;
}
