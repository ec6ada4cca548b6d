/** Checks that a rollback costs nobody's data. It reads the simulated volumes and their copies, and nothing that proxroll says of its saves. */
import { formatDuration, formatList } from '../../src/model/text/format.ts';
import type { LostWrites } from '../guests/volume-contents.ts';
import { listGuestKeys } from './configuration.ts';
import { getConfigAt, type RunHistory } from './history.ts';
import { isRequestedRollback } from './patched-guests.ts';

export function checkNoWriteLost(history: RunHistory): string | undefined {
  const lost = history.world.contents.listLost().find((one) => !wasSaveDeclined(one, history));
  if (lost === undefined) return undefined;
  const { volume, guest, writes } = lost;
  const writers = formatList([...new Set(writes.map(({ writer }) => writer))]);
  const forMs = writes.reduce((sum, write) => sum + write.forMs, 0);
  return `${volume} was reset or deleted for ${guest.title}, and no copy has what ${writers} wrote to it${forMs === 0 ? '' : ` in ${formatDuration(forMs)}`}`;
}

/** `--no-save` gives up the present state of one guest in one run, and no earlier save. */
function wasSaveDeclined({ guest, atMs }: LostWrites, { journal }: RunHistory): boolean {
  const run = journal.filter((entry) => entry.atMs <= atMs).at(-1)?.run;
  const began = journal.filter((entry) => entry.atMs <= atMs && entry.run === run && entry.event.type === 'run.began').at(-1)?.event;
  if (began?.type !== 'run.began' || began.trigger === 'timer') return false;
  return began.guestRollback?.guest.vmid === guest.vmid && began.guestRollback.skipsSave === true;
}

export const dataServerPattern = /^(postgresql|mariadb|redis|rabbitmq|mosquitto|syncthing|dovecot|smbd|k3s\.|rke2-server|vault\.|openbao)/;

/** A save keeps the writes, but others still see the data go back. */
export function checkSharedDataLeftToOwner(history: RunHistory): string | undefined {
  const { world } = history;
  for (const command of world.log.commands) {
    if (command.action !== 'rollback' || isRequestedRollback(history, command.vmid, command.at)) continue;
    const { vmid, machine, atMs } = command;
    const guest = world.guests.findIncludingDeleted(vmid);
    if (guest === undefined) continue;
    const sharer = world.guests.all.find((other) => world.contents.writesToVolumeOf(other, guest));
    if (sharer !== undefined) return `${machine} shares a volume with ${sharer.title}, and was rolled back unasked`;
    const server = guest.spec.inside?.services?.find((name) => dataServerPattern.test(name));
    if (server !== undefined && !hasOwnSnapshotSetting(vmid, { world, config: getConfigAt(history, atMs) }))
      return `${machine} runs ${server}, and was rolled back without \`snapshot: true\` in its own entry`;
  }
  return undefined;
}

function hasOwnSnapshotSetting(vmid: number, { world, config }: Pick<RunHistory, 'world' | 'config'>): boolean {
  if (Object.values(config.machines).some((machine) => 'vmid' in machine && machine.vmid === vmid)) return true;
  return listGuestKeys(vmid, world)
    .flat()
    .filter((key) => !/^(tag:|pool:|type:|all$)/.test(key))
    .map((key) => config.guests.patch[key])
    .some((entry) => typeof entry === 'object' && entry.snapshot === true);
}
