/** A site whose guest has only a backup to go back to, for the tests of `proxroll rollback GUEST`. */
import assert from 'node:assert/strict';
import { getVolumeId, listOwnDisks } from '../../../sim/guests/guest-config.ts';
import type { GuestSpec } from '../../../sim/world/spec.ts';
import { buildContainer, NightlySite, securityFix } from '../../engine/records/nightly-site.ts';

export const bindMount = { mp0: '/mnt/media,mp=/media' };
export const nextConfigPath = 'priv/proxroll-restore-110.conf';
export const firewallPath = 'firewall/110.fw';

interface SiteOptions {
  readonly breaks?: boolean;
  readonly storage?: string;
  /** The owner and mode that the root of a volume has before the update. */
  readonly root?: readonly [volume: string, owner: string];
}

export async function patchOvernight(spec: Partial<GuestSpec> = {}, { breaks = true, storage = 'usb', root }: SiteOptions = {}) {
  const guests = { 110: buildContainer('films', { pending: [securityFix] }, { config: bindMount, ...spec }) };
  const config = `guests.patch: { all: { snapshot: if-possible, backup: ${storage} } }`;
  const site = await NightlySite.create(guests, config, 'targets: 110', [], {
    storages: {
      thin: { type: 'lvmthin', content: 'images,rootdir' },
      files: { type: 'dir', content: 'rootdir' },
      pbs: { type: 'pbs' },
      alias: { type: 'dir', content: 'rootdir', aliasOf: 'files' },
    },
  });
  const { program } = site;
  const { world } = program;
  const [guest, node] = [world.guest(110), world.node('pve1')];
  world.pmxcfs.write(node, firewallPath, 'old rules\n');
  if (root !== undefined) guest.volumeRoots.set(...root);
  if (breaks) site.breakAtNextUpgrade(110);
  await site.passNights();
  await program.clock.pass(5 * 3_600_000);
  world.pmxcfs.write(node, firewallPath, 'present rules\n');
  const call = async (command: string, expectedExit?: number): Promise<string> => {
    const { exit, out, err } = await program.calls(command.split(' '));
    await program.ends();
    const text = `${out} ${err}`.replaceAll(/\s+/g, ' ');
    assert.equal(exit, expectedExit ?? exit, text);
    return text;
  };
  const observe = () => ({
    isUp: guest.up,
    hasUpdate: guest.inside?.apt.installed.get('libexpat1') === '2.7.1-2+deb13u1',
    config: guest.config.split('\n').sort().join('\n'),
    volumes: listOwnDisks(guest).map(getVolumeId).sort(),
    firewall: world.pmxcfs.read(node, firewallPath),
    leftovers: [...world.pmxcfs.made.keys()].filter((path) => path.includes('proxroll-restore')),
    lostDisks: world.log.entries.filter(({ event }) => event.type === 'disk.lost').length,
  });
  const onRestore = (afterMs: number, act: () => void): void =>
    void world.log.listen(({ event }) => void (event.type === 'restore.began' && world.timers.after(afterMs, act)));
  return { site, program, world, node, guest, call, observe, onRestore };
}
