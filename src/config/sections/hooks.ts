/** Defines the settings of the entries under `hooks`. */
import { z } from 'zod';
import { hookScopes, type HookScope } from '../../model/run/hook.ts';
import { addMissingKeyIssue, addSchemaIssue, commandArgvSchema, configEntryNameSchema, machineReferenceSchema } from './value-schemas.ts';

const hookCommandSchema = commandArgvSchema.superRefine(([program, ...rest], context) => {
  if (program === undefined) return;
  if (!program.startsWith('/'))
    addSchemaIssue(context, [], 'must begin with the absolute path of a program, such as /usr/local/sbin/drain');
  else if ([program, ...rest].some((word) => /\p{Cc}/u.test(word)))
    addSchemaIssue(context, [], 'must not contain line breaks or other control characters: put the script into a file');
});

const selectorsByScope: Readonly<Record<HookScope, string>> = {
  run: 'has no effect with `for: run`: remove it',
  nodes: 'must list the names of nodes; to select guests by VMID, write `for: guests`',
  guests: 'must list the VMIDs of guests, such as [201, 202]',
  machines: 'must list names under machines; to select guests by VMID, write `for: guests`',
};

const hookSchema = z
  .strictObject({
    for: z.enum(hookScopes),
    only: z.array(machineReferenceSchema).min(1).optional(),
    tags: z.array(z.string().min(1)).min(1).optional(),
    before: hookCommandSchema.optional(),
    after: hookCommandSchema.optional(),
    timeout_minutes: z.int().min(1).max(1440).default(15),
    retry_minutes: z.int().min(0).max(1440).default(30),
  })
  .superRefine(({ for: scope, only, tags, before, after }, context) => {
    if (before === undefined && after === undefined)
      addMissingKeyIssue(context, 'for', 'needs `before: PROGRAM`, `after: PROGRAM` or both');
    if (only?.some((item) => scope === 'run' || (typeof item === 'number') !== (scope === 'guests')) === true)
      addSchemaIssue(context, 'only', selectorsByScope[scope]);
    if (tags !== undefined && scope !== 'guests') addSchemaIssue(context, 'tags', 'can only be used with `for: guests`');
  });

export const hooksSchema = z
  .record(configEntryNameSchema, hookSchema)
  .default({})
  .describe(
    'Your own commands, each pair under a name that you choose: `hooks: {kubernetes: {for: guests, tags: [k8s], before: /usr/local/sbin/drain, after: /usr/local/sbin/undrain}}`. `for` is `run`, `nodes`, `guests` or `machines`; `only` limits the hook to some names or VMIDs, and `tags` to guests with one of these tags. The commands run as root on the node that runs proxroll, for at most `timeout_minutes` (15). Exit code 0 lets the run continue, 75 asks to be run again for up to `retry_minutes` (30), and any other code pauses the run or fails that guest or machine. See `docs/hooks.md`.',
  );

export type HookConfig = z.infer<typeof hookSchema>;
