/** Compares the backups of a run, their freezes and what they leave out with what was announced. */
import type { World } from '../../../sim/world/world.ts';
import { mentions, type JsonPlan, type NoticeFacts } from './announcements.ts';

export function listUnannouncedBackups({ guests, log }: World, { plan }: JsonPlan, notice: NoticeFacts): readonly string[] {
  return guests.all.flatMap(({ vmid, title, configLines, backedUpDisks }) => {
    const planned = plan.machines?.find(({ guest }) => guest?.vmid === vmid)?.steps.find(({ backup }) => backup !== undefined)?.backup;
    const leftOut = Object.keys(configLines).filter((key) => /^mp\d+$/.test(key) && backedUpDisks.every((disk) => disk.key !== key));
    const expect = (isAnnounced: boolean, what: string, view: string) =>
      isAnnounced ? [] : [`${title} ${what}, but ${view} did not say so`];
    return log.entries.flatMap(({ event }) => {
      if (!('vmid' in event) || event.vmid !== vmid) return [];
      if (event.type === 'guest.frozen')
        return [
          ...expect(planned?.freeze === 'copy', 'was frozen', 'the plan'),
          ...expect(mentions(notice['frozen for the backup'], title), 'was frozen', 'the advance notice'),
        ];
      if (event.type !== 'backup.started') return [];
      return [
        ...expect(planned?.storage === event.storage, `was backed up to ${event.storage}`, 'the plan'),
        ...expect(mentions(notice['backup first'], title), 'was backed up', 'the advance notice'),
        ...leftOut.flatMap((key) => expect(mentions(planned?.leftOut.join(' '), key), `was backed up without ${key}`, 'the plan')),
      ];
    });
  });
}
