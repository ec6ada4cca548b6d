/** An application in a guest or another machine, as the inventory stores it and every view shows it. */
import { z } from 'zod';
import { maxReasonLength, toSingleLine } from '../text/untrusted-text.ts';

/** Names, versions and reasons come from guests, so they are sanitized before they can reach a terminal. */
export const guestTextSchema = z.string().transform((value) => toSingleLine(value, maxReasonLength));
const text = guestTextSchema;
const timeMs = z.number().min(0).max(8.64e15);

/** `command` stands for whatever the owner's own `update` command updates. */
export const applicationKinds = ['community-script', 'compose', 'pihole', 'command'] as const;
export type ApplicationKind = (typeof applicationKinds)[number];

const newVersion = {
  version: text,
  firstSeenAtMs: timeMs,
  /** When the first of the versions was seen that this one has replaced before any of them was tried. */
  waitingSinceMs: timeMs.exactOptional(),
};

const availabilitySchema = z.discriminatedUnion('state', [
  z.object({ state: z.literal('current') }),
  z.object({ state: z.literal('outdated'), ...newVersion }),
  z.object({
    state: z.literal('unknown'),
    why: text,
    /** It is set if the check has failed for a reason that may pass. */
    failingSinceMs: timeMs.exactOptional(),
    /** The new version that was known before that. */
    lastSeen: z.object(newVersion).exactOptional(),
  }),
]);
export type Availability = Readonly<z.infer<typeof availabilitySchema>>;

/**
 * - `unsupported`: proxroll has no way to update it.
 * - `refused`: its updater keeps declining.
 * - `failed`: its last update has failed.
 * - `rolled-back`: a person has undone its last update.
 * - `delayed`: the new version is younger than `application_delay_days`.
 */
export const applicationBlockerKinds = ['unsupported', 'refused', 'failed', 'rolled-back', 'delayed'] as const;
const blockerSchema = z.object({ kind: z.enum(applicationBlockerKinds), reason: text });
export type ApplicationBlocker = Readonly<z.infer<typeof blockerSchema>>;

export const applicationChangeSchema = z.object({ atMs: timeMs, from: text.exactOptional(), to: text.exactOptional() });

export const applicationSchema = z.object({
  kind: z.enum(applicationKinds),
  name: text,
  /** False if the configuration has it only reported. */
  isManaged: z.boolean(),
  /** It is missing if the version cannot be read. */
  installed: text.exactOptional(),
  available: availabilitySchema,
  /** When `available` was learned. */
  checkedAtMs: timeMs,
  /** Why the next run will not update it. */
  blocker: blockerSchema.exactOptional(),
  /** The last update by proxroll that changed something. */
  lastUpdate: applicationChangeSchema.exactOptional(),
});
export type Application = Readonly<z.infer<typeof applicationSchema>>;

/** Returns true if no check will ever show a newer version of it. */
export function hasNoVersionCheck({ available }: Pick<Application, 'available'>): boolean {
  return available.state === 'unknown' && available.failingSinceMs === undefined;
}

export function isSameApplication(one: Pick<Application, 'kind' | 'name'>, other: Pick<Application, 'kind' | 'name'>): boolean {
  return one.kind === other.kind && (one.kind === 'command' || one.name === other.name);
}
