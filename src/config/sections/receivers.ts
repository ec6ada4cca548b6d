/** Defines the settings of a notification receiver. The configuration only says where to read a secret, and never contains one. */
import { z } from 'zod';
import { notificationTopics, notificationSeverities, findUnknownWebhookPlaceholders } from '../../model/notifications/message.ts';
import { absolutePathSchema, hostSchema, portSchema, commandArgvSchema } from './value-schemas.ts';
import { defaultTopics } from '../../model/notifications/receiver.ts';

/** The forms `Name <me@example.org>` and `mailto:me@example.org` are accepted as well. */
const mailAddressSchema = z
  .string()
  .regex(/^((mailto:)?[^\s@<>":]+(@[^\s@<>":]+)?|[^<>\r\n]*<[^\s@<>":]+@[^\s@<>":]+>)$/, 'must be an email address')
  .transform((text) => /<(.+)>$/.exec(text)?.[1] ?? text.replace(/^mailto:/, ''));

/** Says where to read a secret. Exactly one of the keys must be set. */
export const secretSourceSchema = z
  .strictObject(
    {
      credential: z
        .string()
        .regex(/^[A-Za-z0-9._-]{1,255}$/, 'must be the name of a systemd credential')
        .optional(),
      file: absolutePathSchema.optional(),
      env: z
        .string()
        .regex(/^[A-Za-z_][A-Za-z0-9_]*$/, 'must be the name of an environment variable')
        .optional(),
      command: commandArgvSchema.optional(),
    },
    { error: ({ code }) => (code === 'invalid_type' ? inlineSecretMessage : undefined) },
  )
  .refine((source) => Object.values(source).filter((value) => value !== undefined).length === 1, {
    error: 'must have exactly one of these keys: credential, file, env, command',
  });

const secretSourceExamples = '{file: PATH}, {credential: NAME}, {env: NAME} or {command: [PROGRAM, ARGUMENT]}';
export const inlineSecretMessage = `must not contain the secret itself; specify where to read it from: ${secretSourceExamples}`;

const textOrSecret = (text: z.ZodString) =>
  z.union([text, secretSourceSchema], { error: `must be a string or a reference to a secret: ${secretSourceExamples}` });

export const httpUrlSchema = z
  .string()
  .refine(isHttpUrlWithoutLogin, 'must be a URL that begins with https:// or http:// and contains no credentials');

const chatIdRequirement = "must be the number of a chat, such as -1001234567890, or the name of a public channel, such as '@mychannel'";

const commonReceiverKeys = {
  severity: z
    .enum(notificationSeverities)
    .default('info')
    .describe('The lowest severity of the notifications that this target gets. `warning` excludes the news of runs that went well.'),
  about: z
    .array(z.enum(notificationTopics))
    .default([])
    .describe(
      'The kinds of notification that this target gets. It also gets the reminders and the end of each problem that it was told of. A night with nothing to do sends none, so use `hooks` to ping a service such as healthchecks.io.',
    ),
};
export const caFileSchema = absolutePathSchema.optional();

export const receiverSchema = z.discriminatedUnion(
  'kind',
  [
    z
      .strictObject({
        kind: z.literal('mail'),
        ...commonReceiverKeys,
        to: z.array(mailAddressSchema).min(1),
        from: mailAddressSchema.optional(),
        smtp: z
          .strictObject({
            host: hostSchema,
            port: portSchema.optional(),
            tls: z.enum(['starttls', 'implicit', 'none']).default('starttls'),
            user: z.string().min(1).optional(),
            password: secretSourceSchema.optional(),
            ca_file: caFileSchema,
          })
          .refine(({ user, password }) => (user === undefined) === (password === undefined), {
            error: 'needs both user and password, or neither of them',
          })
          .refine(({ tls, password }) => tls !== 'none' || password === undefined, { error: 'must not send a password without TLS' })
          .optional(),
      })
      .refine(({ to, smtp }) => smtp === undefined || to.every((address) => address.includes('@')), {
        error: 'needs full addresses such as me@example.org when smtp is set',
        path: ['to'],
      }),
    z.strictObject({
      kind: z.literal('discord'),
      ...commonReceiverKeys,
      url: secretSourceSchema,
    }),
    z.strictObject({
      kind: z.literal('ntfy'),
      ...commonReceiverKeys,
      server: httpUrlSchema.default('https://ntfy.sh'),
      topic: textOrSecret(z.string().regex(/^[-_A-Za-z0-9]{1,64}$/, 'must be a topic of at most 64 letters, digits, - or _')),
      token: secretSourceSchema.optional(),
      click: httpUrlSchema.optional(),
      ca_file: caFileSchema,
    }),
    z.strictObject({
      kind: z.literal('gotify'),
      ...commonReceiverKeys,
      server: httpUrlSchema,
      token: secretSourceSchema,
      ca_file: caFileSchema,
    }),
    z.strictObject({
      kind: z.literal('telegram'),
      ...commonReceiverKeys,
      token: secretSourceSchema,
      chat_id: z.string(chatIdRequirement).regex(/^(-?\d{1,20}|@\w{4,32})$/, chatIdRequirement),
      server: httpUrlSchema.default('https://api.telegram.org'),
    }),
    z.strictObject({
      kind: z.literal('webhook'),
      ...commonReceiverKeys,
      url: textOrSecret(httpUrlSchema),
      method: z.enum(['POST', 'PUT']).default('POST'),
      headers: z
        .record(
          z.string().regex(/^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/, 'must be the name of a header'),
          textOrSecret(z.string().regex(/^[\x20-\x7e]*$/, 'must be printable ASCII')),
        )
        .default({}),
      content_type: z
        .string()
        .regex(/^[\x21-\x7e]+(; *[\x21-\x7e]+)*$/, 'must be a media type')
        .default('application/json'),
      template: z
        .string()
        .refine((text) => findUnknownWebhookPlaceholders(text).length === 0, {
          error: ({ input }) => `has unknown placeholders: ${findUnknownWebhookPlaceholders(String(input)).join(', ')}`,
        })
        .optional(),
      ca_file: caFileSchema,
    }),
  ],
  { error: ({ code }) => (String(code) === 'invalid_type' ? undefined : 'must be one of mail, discord, ntfy, gotify, telegram, webhook') },
);

export type ReceiverConfig = z.infer<typeof receiverSchema>;

/**
 * By default, root gets an email a day before a scheduled run, for every problem, and at the end of a run. Reboots are announced only for
 * the node that runs proxroll: if a standalone node never comes back, that email is the only explanation. Proxmox VE forwards root's mail
 * to its own notification targets.
 */
export const defaultReceivers: Readonly<Record<string, ReceiverConfig>> = {
  root: {
    kind: 'mail',
    severity: 'info',
    about: [...defaultTopics],
    to: ['root'],
  },
};
export type SecretSource = z.infer<typeof secretSourceSchema>;

/** Returns true for an HTTP(S) URL without a user name or password. Credentials in a URL would put a secret into the configuration file. */
export function isHttpUrlWithoutLogin(text: string): boolean {
  try {
    const { protocol, username, password } = new URL(text);
    return /^https?:$/.test(protocol) && username === '' && password === '';
  } catch {
    return false;
  }
}
