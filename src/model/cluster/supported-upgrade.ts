/** Names the one release upgrade that proxroll can guide. */
import { cmd, type RichText } from '../text/rich-text.ts';

export const oldRelease = { pveMajor: 8, codename: 'bookworm', debianMajor: 12 } as const;

export const newRelease = { pveMajor: 9, codename: 'trixie', debianMajor: 13, backupServerMajor: 4, cephName: 'squid' } as const;

export const releaseCheckCommand = cmd`proxroll check --release ${newRelease.pveMajor}`;

export function formatGuestReleaseCheck(guest: number | 'GUEST'): RichText {
  return cmd`proxroll check ${guest} --release ${newRelease.debianMajor}`;
}

/** The administrator runs the upgrade in this transient systemd unit. Its name has no `proxroll-` prefix, because no run owns it. */
export const releaseUpgradeUnit = 'release-upgrade.service';
