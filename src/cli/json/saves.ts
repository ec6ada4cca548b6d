/** Describes the JSON of what rollbacks have saved. */
import type { SaveDeletion } from '../../inventory/saves/delete-saves.ts';
import type { ListedSave } from '../../inventory/saves/list-saves.ts';
import { saveKinds, type SaveSummary } from '../../model/copies/saves.ts';
import { advice, flag, list, named, number, object, oneOf, optional, text, texts } from './json-type.ts';

export const saveSummary = object<SaveSummary>({
  machine: [text, "The guest's name in plans and logs."],
  vmid: [number, 'Its VMID, which `proxroll saves` takes.'],
  count: [number, 'How many saves it has.'],
  newestAtMs: [number, 'When the newest one was made.'],
  isGuestDestroyed: [flag, 'True if the guest no longer exists.'],
});

const save = object<ListedSave>({
  machine: [text, "The guest's name in plans and logs."],
  vmid: [number, 'Its VMID.'],
  kind: [oneOf(...saveKinds), 'How the data was saved.'],
  name: [text, "The name of the snapshot or ZFS dataset, or the backup's volume ID."],
  run: [text, 'The run that rolled the guest back.'],
  atMs: [number, 'When the save was made.'],
  bytes: [optional(number), 'Its size, if that is known.'],
  leftOut: [texts, 'The volumes and paths that it lacks.'],
  unknown: [optional(text), 'Why it could not be looked up.'],
  lostSnapshot: [optional(text), 'The snapshot without which a save on ZFS cannot be read, if that has been deleted.'],
  retrieval: [advice, 'How to read its data.'],
  cleanUp: [advice, 'How to remove what those commands have made.'],
});

const deletion = object<SaveDeletion>({
  name: [text, 'The name of the save.'],
  failure: [
    optional(object<NonNullable<SaveDeletion['failure']>>({ reason: [text, 'The cause.'], remedy: [advice, 'What to do.'] })),
    'Set if it was not deleted.',
  ],
});

export const savesOutput = named(
  'Saves',
  'What rollbacks have saved.',
  object<{ readonly saves: readonly ListedSave[]; readonly deletions?: readonly SaveDeletion[] }>({
    saves: [list(save), 'The saves that exist, oldest first for each guest.'],
    deletions: [optional(list(deletion)), 'The result for each save (`--delete` only).'],
  }),
);
