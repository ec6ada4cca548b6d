/** Defines the settings under `guests`. */
import { z } from 'zod';
import { guestPolicies } from '../../model/guest-policies/evacuation-method.ts';
import { enumKey } from './key-builders.ts';
import { guestPatchSchema } from './guest-patch.ts';
import { selectorKeySchema } from './selector-key.ts';
import { vmidKeySchema } from './value-schemas.ts';

export const cleanUpModes = ['none', 'kernels', 'autoclean', 'autoremove'] as const;

export const guestsSchema = z
  .strictObject({
    policy: z
      .record(selectorKeySchema, z.enum(guestPolicies))
      // A default that is written down is not a changed setting.
      .overwrite((entries) => Object.fromEntries(Object.entries(entries).filter(([key, policy]) => key !== 'all' || policy !== 'migrate')))
      .default({})
      .describe(
        'What happens to a running guest when its node must be emptied, by selector: `{all: shutdown, tag:db: migrate, 140: block}`. The policies are `migrate` (the default), `migrate-or-shutdown`, `migrate-with-disks`, `restart`, `shutdown`, `leave` and `block`. See `docs/guests.md` for how to choose.',
      ),
    patch: guestPatchSchema
      .default({})
      .describe(
        'Guests to patch, by selector: `{type:ct: {snapshot: true}, 110: dns1, tag:frozen: false}`. `true` or any setting selects them, including guests created later, and `false` or `never` excludes them. `proxroll setup` adds entries for new guests. By default, a guest that its update breaks is saved and then rolled back to a snapshot. `snapshot: keep` leaves that to you. Further settings include `backup`, `checks` and `update`. See `docs/guest-updates.md`.',
      ),
    canaries: z
      .record(vmidKeySchema, z.string('must be the name of the guest').min(1))
      .default({})
      .describe(
        'Guests that try an update of QEMU, its firmware or LXC first, each given by VMID and name, such as `150: test-vm`. Their node is patched first. They are restarted there, and must answer as before (guest agent, and `checks` under `guests.patch`) before the next node is touched. They must be running, and not on the node that runs proxroll, which is patched last.',
      ),
    clean_up: enumKey(
      cleanUpModes,
      'kernels',
      'What to delete in guests and other machines after they were patched, with the same values as the top-level `clean_up`. If that is `none`, nothing is deleted here either.',
    ),
  })
  .prefault({})
  .describe(
    'How guests are moved and patched. A selector is a VMID, the name of a guest, `tag:NAME`, `pool:NAME`, `type:ct`, `type:vm` or `all`. For each setting, the first of these that has it wins, and two tags that disagree are an error. Tags match in any letter case.',
  );
