/** Defines the settings of the entries under `hooks`. */
import { z } from 'zod';
import { hookScopes, type HookScope } from '../../model/hooks/hook.ts';
import { explainInvalidSelector, normalizeSelectorText } from './selector-key.ts';
import { addMissingKeyIssue, addSchemaIssue, commandArgvSchema, configEntryNameSchema, machineReferenceSchema } from './value-schemas.ts';

const hookCommandSchema = commandArgvSchema.superRefine(([program, ...rest], context) => {
  if (program === undefined) return;
  if (!program.startsWith('/'))
    addSchemaIssue(context, [], 'must begin with the absolute path of a program, such as /usr/local/sbin/drain');
  else if ([program, ...rest].some((word) => /\p{Cc}/u.test(word)))
    addSchemaIssue(context, [], 'must not contain line breaks or other control characters: put the script into a file');
});

/** The name of a nested pool contains a slash, which no other name may. */
const hookTargetSchema = z.union([machineReferenceSchema, z.string().refine((text) => /^pool:/i.test(text), { abort: true })], {
  error: 'must be the name of a node, a name under machines, or a selector such as 110 or tag:web, without a space',
});

function explainInvalidTarget(target: string | number, scope: HookScope): string | undefined {
  if (scope === 'run') return 'has no effect with `for: run`: remove it';
  const text = String(target);
  if (scope === 'guests') return normalizeSelectorText(text) === undefined ? explainInvalidSelector(text) : undefined;
  if (typeof target === 'string' && !target.includes(':')) return undefined;
  return `must list ${scope === 'nodes' ? 'the names of nodes' : 'names under machines'}; to select guests, write \`for: guests\``;
}

const hookSchema = z
  .strictObject({
    for: z.enum(hookScopes).describe('Whether the commands run around the whole run, or around each node, guest or other machine.'),
    only: z.array(hookTargetSchema).min(1).optional().describe('Limits the hook to some nodes, machines, or guests by their selectors.'),
    before: hookCommandSchema
      .optional()
      .describe(
        'The program that runs first, with its absolute path. It runs as root on the node that runs proxroll. Any exit code but 0 holds the work back.',
      ),
    after: hookCommandSchema
      .optional()
      .describe(
        'The program that runs afterwards, with its absolute path. It runs as root on the node that runs proxroll. For a command inside a guest, use `update`.',
      ),
    timeout_minutes: z.int().min(1).max(1440).default(15).describe('How long one command may run, in minutes.'),
    retry_minutes: z.int().min(0).max(1440).default(30).describe('For how long a command that exits with 75 is run again, in minutes.'),
  })
  .superRefine(({ for: scope, only, before, after }, context) => {
    if (before === undefined && after === undefined)
      addMissingKeyIssue(context, 'for', 'needs `before: PROGRAM`, `after: PROGRAM` or both');
    const [problem] = only?.flatMap((target) => explainInvalidTarget(target, scope) ?? []) ?? [];
    if (problem !== undefined) addSchemaIssue(context, 'only', problem);
  })
  .overwrite((hook) => {
    if (hook.for !== 'guests' || hook.only === undefined) return hook;
    return { ...hook, only: hook.only.map((target) => (typeof target === 'string' ? (normalizeSelectorText(target) ?? target) : target)) };
  });

export const hooksSchema = z
  .record(configEntryNameSchema, hookSchema)
  .default({})
  .describe(
    'Your own commands, such as a ping of healthchecks.io around each run. Each pair has a name that you choose: `hooks: {kubernetes: {for: guests, only: [tag:k8s], before: /usr/local/sbin/drain, after: /usr/local/sbin/undrain}}`. `for` is `run`, `nodes`, `guests` or `machines`; `only` limits the hook to some nodes, machines, or guests by their selectors. The commands run as root on the node that runs proxroll, for at most `timeout_minutes` (15). Exit code 0 lets the run continue, 75 asks to be run again for up to `retry_minutes` (30), and any other code pauses the run or fails that guest or machine. The timer skips the work of a failed `before` instead of pausing. See `docs/hooks.md`.',
  );

export type HookConfig = z.infer<typeof hookSchema>;
