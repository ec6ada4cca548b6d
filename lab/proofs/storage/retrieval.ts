/** Types the commands that proxroll has printed for its saves, and looks for each acknowledged write in the guest and in those copies. */
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import type { VmHost } from '../../vm/host.ts';
import type { GuestMount, WritingGuest } from './writing-guest.ts';

const newVmid = 900;
const commandPattern = /(?<=[:;] |\n {4})(?:lvcreate|lvremove|mount|umount|zfs|qm) [^;\n]+/g;

/** Maps the commands that read each save to those that clean up. The advice is in one line of a log, or in an indented block. */
function findAdvice(text: string): ReadonlyMap<string, string> {
  const toScript = (part: string): string => (part.match(commandPattern) ?? []).join('; ').replaceAll('NEW_VMID', `${newVmid}`);
  return new Map(
    text.split(/^(?=\S)/m).flatMap((block) => {
      const [, retrieval, cleanUp = ''] = /run on\s+pve1(:[^]*)when you have what you need([^]*)/.exec(block) ?? [];
      return retrieval === undefined ? [] : [[toScript(retrieval), toScript(cleanUp)] as const];
    }),
  );
}

export async function judgeWrites(
  host: VmHost,
  guests: readonly WritingGuest[],
  log: string[],
  isRolledBack: boolean,
): Promise<readonly Verdict[]> {
  const saved = new Map<GuestMount, readonly string[]>();
  for (const [retrieval, cleanUp] of findAdvice(log.join('\n'))) {
    log.push(`$ ${retrieval}`, `$ ${cleanUp}`);
    await host.run(['sh', '-ec', retrieval]);
    const folder = retrieval.includes('qm create') ? `/mnt/vm-${newVmid}` : '/mnt/saved-120';
    for (const guest of guests)
      for (const mount of guest.mounts)
        saved.set(mount, [...(saved.get(mount) ?? []), ...(await guest.listStored(`${folder}/${mount.key}`))]);
    await host.run(['sh', '-ec', cleanUp]);
  }
  const verdicts: Verdict[] = [];
  for (const guest of guests) {
    // This fails if the commands have harmed the running guest.
    await guest.waitForWrites();
    const acknowledged = await guest.listAcknowledged();
    for (const mount of guest.mounts) {
      const present = await guest.listStored(guest.getRoot(mount));
      const discarded = acknowledged.filter((number) => !present.includes(number));
      const lost = discarded.filter((number) => saved.get(mount)?.includes(number) !== true);
      const title = `${mount.key} of guest ${guest.vmid}`;
      log.push(`${title}: ${acknowledged.length} writes were acknowledged, ${discarded.length} discarded, and ${lost.length} lost`);
      if (isRolledBack) verdicts.push(createVerdict(`${title} lacks acknowledged writes`, discarded.length > 0 ? [] : ['it has them all']));
      verdicts.push(createVerdict(`each write to ${title} is in the guest, or comes back by the printed commands`, lost));
    }
  }
  return verdicts;
}
