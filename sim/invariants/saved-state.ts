/** Checks that a rollback puts no database write beyond retrieval, unless the guest's own entry or a person has accepted that. */
import { writesToDatabase } from '../guests/database-files.ts';
import { listGuestKeys } from './configuration.ts';
import { getConfigAt, type RunHistory } from './history.ts';

export const dataServerPattern = /^(postgresql|mariadb|redis|rabbitmq|mosquitto|syncthing|dovecot|smbd|k3s\.|rke2-server|vault\.|openbao)/;

export function checkDiscardedDataSaved(history: RunHistory): string | undefined {
  const { world, facts, journal } = history;
  for (const command of world.log.commands) {
    if (command.action !== 'rollback') continue;
    const { vmid, machine, at, atMs } = command;
    const wentBack = facts.slice(at).find(({ event }) => event.type === 'guest.went-back' && event.vmid === vmid)?.event;
    const guest = world.guests.findIncludingDeleted(vmid);
    if (wentBack?.type !== 'guest.went-back' || guest === undefined) continue;
    const earlier = journal.filter((entry) => entry.at <= at).map(({ event }) => event);
    const ofRun = earlier.slice(earlier.map(({ type }) => type).lastIndexOf('run.began'));
    const claimsSave = ofRun.some(
      (event) =>
        event.type === 'step.done' && event.step.endsWith(`/${machine}/save-state`) && event.detail?.startsWith('not saved') === false,
    );
    if (claimsSave && !wentBack.isSaved) return `${machine} ran between its save and its rollback`;
    const isAutomatic = ofRun.some((event) => event.type === 'step.done' && event.step.endsWith(`/${machine}/snapshot`));
    if (!isAutomatic || hasOwnSnapshotSetting(vmid, { world, config: getConfigAt(history, atMs) })) continue;
    const server = guest.spec.inside?.services?.find((name) => dataServerPattern.test(name));
    if (server !== undefined) return `${machine} runs ${server}, and was rolled back by a group's entry`;
    if (writesToDatabase(guest) && !wentBack.isSaved) return `${machine} lost writes to its database in a rollback`;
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
