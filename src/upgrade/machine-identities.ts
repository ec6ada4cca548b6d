/** Releases up to 0.10.0 stored the title of any machine in a field called `node`, and no identities beside the titles. */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { isRichText } from '../model/text/rich-text.ts';
import { identifyNamedGuests } from '../model/guests/guest-identities.ts';
import { parseGuestTitle } from './guest-title.ts';
import { parseJsonText } from '../engine/state-files/json-file.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { SkipBlocker } from '../model/run/cause.ts';
import { findOldSkipBlocker } from './skip-blockers.ts';

type Fields = Readonly<Record<string, unknown>>;

/** Converts an event, a plan or another document that has the field names of the code. */
export function identifyMachines<T>(document: T): T {
  return convert(document) as T;
}

function convert(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(convert);
  if (typeof value !== 'object' || value === null || isRichText(value)) return value;
  const isRenamed = namesAnyMachine(value as Fields);
  const fields = Object.entries(value).map(([key, item]) => [isRenamed && key === 'node' ? 'machine' : key, convert(item)] as const);
  return {
    ...Object.fromEntries(fields),
    ...('nodePlans' in value && identifyNamedGuests(value, parseGuestTitle)),
    ...findBlocker(value as Fields),
  };
}

/** The skips of a paused run reach the records when it ends, where they must still match their dismissals. */
function findBlocker({ code, headline, subject, why, isExpected, upToDate }: Fields): { readonly blocker?: SkipBlocker } {
  const words = code === 'turn.skipped' ? headline : subject !== undefined && (isExpected ?? upToDate) !== true ? why : undefined;
  return typeof words === 'string' ? { blocker: findOldSkipBlocker(words) } : {};
}

/** Recognises a step, a machine's plan, the end of a turn, the packages added to it, and a change that a step undoes. */
function namesAnyMachine(fields: Fields): boolean {
  const isStep = 'id' in fields && 'why' in fields;
  const isEndOfTurn = 'left' in fields && fields['type'] !== 'ceph.done';
  return isStep || isEndOfTurn || 'plannedWork' in fields || fields['type'] === 'packages.added' || ('kind' in fields && 'back' in fields);
}

const listSchema = z.array(z.looseObject({ subject: z.string().optional(), machine: z.string().optional() }));

/** Adds the VMID and the name to the entries of a file of alerts or verdicts. Returns `undefined` if none lacks them. */
export function addGuestNames(text: string): object | undefined {
  const file = parseJsonText(text, z.looseObject({}));
  const lists = Object.entries(file ?? {}).flatMap(([key, value]) => {
    const entries = listSchema.safeParse(value).data ?? [];
    const named = entries.map((entry) => {
      const { vmid, name } =
        (entry['source'] ?? 'machine') === 'machine' ? (parseGuestTitle(entry.machine ?? entry.subject ?? '') ?? {}) : {};
      return { ...omitUndefined({ vmid, name }), ...entry };
    });
    return isDeepStrictEqual(named, entries) ? [] : [[key, named] as const];
  });
  return lists.length === 0 ? undefined : { ...file, ...Object.fromEntries(lists) };
}
