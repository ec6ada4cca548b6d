/** Defines the section `nodes`, which holds what differs from node to node. */
import { isIP } from 'node:net';
import { z } from 'zod';
import { addSchemaIssue, portSchema } from './value-schemas.ts';

export const rebootModes = ['when-needed', 'always', 'never'] as const;
export const unlockModes = ['manual', 'automatic'] as const;
export const rebootMethods = ['normal', 'auto', 'soft', 'quick'] as const;

export const manualNodeAdvice = 'To patch a node only by hand, give each schedule that covers it targets that exclude it';

const hostNameSchema = z
  .string()
  .refine((text) => isIP(text) === 0 && /^[A-Za-z0-9][A-Za-z0-9-]*(\.[A-Za-z0-9-]+)*$/.test(text), 'must be the short name of a node');

/** Accepts a node name. A fully qualified host name is shortened to the part before the first dot. */
export const nodeNameSchema = hostNameSchema.overwrite(shortenHostName);

const nodeEntrySchema = z.strictObject({
  reboot: z.enum(rebootModes).optional().describe('When this node reboots. With `never`, only a run that names the node reboots it.'),
  upgrade: z.enum(['full', 'security']).optional().describe('What is installed on this node.'),
  reboot_by: z.enum(rebootMethods).optional().describe('How this node reboots.'),
  unlock: z.enum(unlockModes).optional().describe('Allows reboots after which something must be unlocked, and says who does that.'),
  ssh_port: portSchema.optional().describe('The port on which sshd listens on this node.'),
  patch: z
    .boolean()
    .optional()
    .describe(`If false, the node is neither patched nor rebooted, even by a run that names it. ${manualNodeAdvice}.`),
  receive_guests: z.boolean().optional().describe('If false, the node receives no guests from other nodes.'),
});

export type NodeEntry = z.infer<typeof nodeEntrySchema>;
type NodeEntries = Record<string, NodeEntry>;

export const nodesSchema = z
  .record(hostNameSchema, nodeEntrySchema)
  .superRefine(reportContradictions)
  .overwrite(mergeEntriesByShortName)
  .default({})
  .describe(
    'What differs for individual nodes, such as `pve2: {reboot: never}`. Nodes that are not listed are patched too. `reboot`, `upgrade` (`full` or `security`), `reboot_by` and `ssh_port` override the top-level keys. With `reboot: never`, a guest that cannot leave the node does not block the run: the node is patched in place, or skipped if its packages need a drain, and only `proxroll run --reboot-only pve2` reboots it. `unlock` (`manual` or `automatic`) allows reboots after which an encrypted disk needs its passphrase. `patch: false`: the node is neither patched nor rebooted. It still counts for quorum, and may be switched off if the others keep quorum during each reboot. `receive_guests: false`: it gets no guests of other nodes, but its own return. The HA manager follows only its own rules, so a run does not start if it could pick such a node.',
  );

function shortenHostName(name: string): string {
  return name.replace(/\..*/, '');
}

/** A node may be listed by its short and by its fully qualified name. Neither entry may silently replace the other. */
function reportContradictions(entries: NodeEntries, context: z.core.$RefinementCtx): void {
  const seen = new Map<string, { readonly name: string; readonly value: unknown }>();
  for (const [name, entry] of Object.entries(entries))
    for (const [key, value] of Object.entries(entry)) {
      const setting = `${shortenHostName(name)}.${key}`;
      const first = seen.get(setting) ?? { name, value };
      seen.set(setting, first);
      if (first.value !== value)
        addSchemaIssue(context, [name, key], `contradicts nodes.${first.name}.${key}, which is for the same node: remove one of them`);
    }
}

function mergeEntriesByShortName(entries: NodeEntries): NodeEntries {
  const merged = new Map<string, NodeEntry>();
  for (const [name, entry] of Object.entries(entries))
    merged.set(shortenHostName(name), { ...merged.get(shortenHostName(name)), ...entry });
  return Object.fromEntries(merged);
}
