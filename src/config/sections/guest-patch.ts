/** Defines the entries under `guests.patch`. What an entry may contain depends on whether its key is a VMID. */
import { z } from 'zod';
import { parseGuestSelector, parseVmidReference } from '../../model/guest-selectors/selector.ts';
import { parseBoolean } from '../parsing/boolean-text.ts';
import { machineSettingKeys } from './machines.ts';
import { selectorKeySchema } from './selector-key.ts';
import { sshLoginSchema, zodParamsForVerbatimMessage } from './value-schemas.ts';

const nameRequirement = 'must be the name of the guest';
const vmidEntryRequirement = `${nameRequirement}, or {name: NAME, snapshot: true}`;
const groupEntryRequirement = 'must be true, false, never, or settings such as {snapshot: true}';

const isVmid = (key: unknown): boolean => parseVmidReference(String(key)) !== undefined;

const isBroad = (key: string): boolean => ['pool', 'type', 'all'].includes(parseGuestSelector(key)?.kind ?? '');

/** No setting has a default here, because a missing one is taken from a less specific entry. */
const entrySchema = z.union(
  [
    z.string().min(1),
    z.boolean(),
    z.strictObject({
      name: z
        .string(nameRequirement)
        .min(1)
        .optional()
        .describe('The name of the guest. An entry under a VMID needs it, because VMIDs get reused.'),
      ssh: sshLoginSchema.optional().describe('`USER@ADDRESS` for a VM without a guest agent. Only an entry under a VMID can have it.'),
      start_if_stopped: z
        .boolean()
        .optional()
        .describe(
          'With `true`, a stopped container is started once a week, patched, verified and stopped again. Its services run meanwhile. The entry must name the guest or a tag. A VM, a template, a locked or HA-managed container, and one whose address or MAC address is in use, are never started.',
        ),
      ...machineSettingKeys,
    }),
  ],
  { error: ({ path }) => (isVmid(path?.at(-1)) ? vmidEntryRequirement : groupEntryRequirement) },
);

export type GuestPatchEntry = z.infer<typeof entrySchema>;

/** Below a VMID the word is kept as it was written, because it may be the name of the guest. */
export function parsePatchSwitch(value: unknown): boolean | 'never' | undefined {
  return typeof value === 'string' && /^\s*never\s*$/i.test(value) ? 'never' : parseBoolean(value);
}

function listEntryIssues(key: string, input: unknown): readonly z.core.$ZodRawIssue[] {
  const reject = (message: string, ...below: readonly string[]): readonly z.core.$ZodRawIssue[] => [
    { code: 'custom', path: [key, ...below], message, params: zodParamsForVerbatimMessage, input },
  ];
  const settings = typeof input === 'object' && input !== null && !Array.isArray(input) ? input : undefined;
  if (isVmid(key)) {
    if (input === true) return reject(`needs the name of the guest, because VMIDs get reused: write ${key}: NAME`);
    if (settings === undefined || 'name' in settings) return [];
    return [{ code: 'invalid_type', expected: 'string', path: [key, 'name'], message: nameRequirement, input: undefined }];
  }
  if (typeof input === 'string' && input !== '' && parsePatchSwitch(input) === undefined)
    return reject(isVmid(input) && !key.includes(':') ? `has its VMID and name swapped: write ${input}: ${key}` : groupEntryRequirement);
  if (settings !== undefined && 'start_if_stopped' in settings && isBroad(key) && parseBoolean(settings.start_if_stopped) === true)
    return reject('would start every old copy too: set it below a VMID, a name or a tag', 'start_if_stopped');
  return ['name', 'ssh']
    .filter((own) => settings !== undefined && own in settings)
    .flatMap((own) => reject('can only be set below a VMID, as in 110: {name: dns1, ssh: root@192.0.2.10}', own));
}

export const guestPatchSchema = z
  .record(selectorKeySchema, entrySchema)
  .check(
    z.core._check<unknown>(
      ({ value, issues }) => {
        if (typeof value !== 'object' || value === null || Array.isArray(value)) return;
        for (const [key, entry] of Object.entries(value)) issues.push(...listEntryIssues(key, entry));
      },
      { when: () => true },
    ),
  )
  .overwrite((entries) =>
    Object.fromEntries(Object.entries(entries).map(([key, entry]) => [key, isVmid(key) ? entry : (parsePatchSwitch(entry) ?? entry)])),
  );
