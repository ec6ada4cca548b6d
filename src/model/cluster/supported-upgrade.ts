/** Names the one release upgrade that proxroll can guide. */

export const oldRelease = { pveMajor: 8, codename: 'bookworm', debianMajor: 12 } as const;

export const newRelease = { pveMajor: 9, codename: 'trixie', debianMajor: 13, backupServerMajor: 4, cephName: 'squid' } as const;

export const releaseCheckCommand = `proxroll check --release ${newRelease.pveMajor}`;

export function formatGuestReleaseCheck(guest: number | 'GUEST'): string {
  return `proxroll check ${guest} --release ${newRelease.debianMajor}`;
}

/** The administrator runs the upgrade in this transient systemd unit. Its name has no `proxroll-` prefix, because no run owns it. */
export const releaseUpgradeUnit = 'release-upgrade.service';
