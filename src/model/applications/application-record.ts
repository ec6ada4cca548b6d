/** What a plan, a journal and a machine's record hold about an application. */
import { z } from 'zod';
import { omitUndefined } from '../omit-undefined.ts';
import type { PackageChange } from '../packages/package-set.ts';
import { applicationKinds, type ApplicationKind } from './application.ts';

export interface PlannedApplication {
  readonly kind: ApplicationKind;
  readonly name: string;
  readonly installed?: string;
  /** The version that was available when the plan was made. For the owner's own command, it is the command's hash. */
  readonly target?: string;
  /** The folder of a Compose project. */
  readonly folder?: string;
}

/** `refused` means that the updater has declined or given up, with nothing changed and nothing stopped. */
export const applicationResults = ['updated', 'unchanged', 'refused', 'failed'] as const;

export interface ApplicationOutcome extends Omit<PlannedApplication, 'folder'> {
  readonly result: (typeof applicationResults)[number];
  readonly installedAfter?: string;
  /** The updater's own words for a refusal or a failure. */
  readonly why?: string;
  /** The services that ran steadily before, and were down when the updater ended. */
  readonly stoppedServices?: readonly string[];
  /** True if a failure has changed nothing and stopped nothing. */
  readonly isUntouched?: true;
}

const setbackSchema = z.object({
  kind: z.enum(['refused', 'failed', 'rolled-back']),
  reason: z.string(),
  /** The setback lasts while one of these is installed. An unknown version is empty. */
  versions: z.array(z.string()).readonly().optional(),
  /** How many attempts in a row have ended like this. */
  attempts: z.number(),
  /** True if another attempt at the same version could take the application down again. */
  isHeld: z.boolean(),
  /** True if no failure has changed anything, so that any success ends the setback. */
  isUntouched: z.literal(true).exactOptional(),
});
export type ApplicationSetback = Readonly<z.infer<typeof setbackSchema>>;

export const applicationRecordSchema = z.object({
  kind: z.enum(applicationKinds),
  name: z.string(),
  lastAttempt: z.object({ atMs: z.number(), target: z.string().exactOptional() }).optional(),
  lastUpdate: z.object({ run: z.string(), atMs: z.number(), from: z.string().exactOptional(), to: z.string().exactOptional() }).optional(),
  setback: setbackSchema.optional(),
});
export type ApplicationRecord = Readonly<z.infer<typeof applicationRecordSchema>>;

/** It has no name, because the support bundle masks each name of a journal wherever it appears. */
export function describeOwnCommand(sha256: string): PlannedApplication {
  return { kind: 'command', name: '', target: sha256.slice(0, 8) };
}

const applicationOrigin = 'application';

/** Lets an application stand among a turn's updates. No package has a space in its name, so no rejection or pin can name it. */
export function describeApplicationAsUpdate({ name, installed, target }: PlannedApplication): PackageChange {
  return { name: `application ${name}`, from: installed ?? 'unknown', to: target ?? 'unknown', origin: applicationOrigin };
}

export function describeOutcomeAsUpdate(outcome: ApplicationOutcome): PackageChange {
  const { result, installedAfter, target } = outcome;
  return describeApplicationAsUpdate({ ...outcome, ...omitUndefined({ target: result === 'updated' ? installedAfter : target }) });
}

export function isApplicationUpdate({ origin }: Pick<PackageChange, 'origin'>): boolean {
  return origin === applicationOrigin;
}
