/** Builds the shell commands with which an administrator upgrades one guest. proxroll only prints them. */
import { distUpgradeArgv } from '../../../clients/apt/apt-get.ts';
import { newRelease } from '../../../model/cluster/supported-upgrade.ts';
import { formatGuestTitle, getGuestCliTool, type GuestFacts } from '../../../model/guests/guest.ts';
import { posixQuoteAll } from '../../../model/text/posix-quote.ts';
import {
  buildRepairCommand,
  buildWaitCommand,
  download,
  formatWithoutPrompts,
  listSourceEdits,
  listStartCommands,
  refreshLists,
  type ReleaseCommand,
  type ReleaseStep,
} from '../../pve/release-upgrade/steps.ts';
import type { GuestBeforeUpgrade, GuestPackageState } from './inspect-guest.ts';
import type { UpgradeCopy } from './inspect-host.ts';

/** How and where the administrator repeats the check. */
type CheckCommand = Omit<ReleaseStep, 'description'>;

const installOldUpdates: ReleaseCommand = {
  description: "Install Debian 12's last updates, which the upgrade builds on",
  // A vendor's broken repository must not stop this, because a later command disables it.
  command: `apt-get -q update; ${formatWithoutPrompts([...distUpgradeArgv('everything'), '--no-remove'])}`,
};

const stopMariaDb: ReleaseCommand = {
  description: 'Stop MariaDB, because the new version cannot recover from a crash of the old one',
  command: 'systemctl stop mariadb && ! systemctl is-failed --quiet mariadb',
};

const installCryptsetup: ReleaseCommand = {
  description: 'Install the package that now unlocks encrypted disks at boot',
  command: 'apt-get -y install systemd-cryptsetup',
};

export function buildUpgradeSteps(
  guest: GuestFacts,
  facts: GuestBeforeUpgrade,
  copy: UpgradeCopy,
  check: CheckCommand,
): readonly ReleaseStep[] {
  const commands = [
    ...(facts.hasOnlyOldSources ? [installOldUpdates] : []),
    ...listSourceEdits(facts.sources),
    refreshLists,
    download,
    ...(facts.installed['mariadb-server'] === undefined ? [] : [stopMariaDb]),
    ...listStartCommands(facts.upgradeUnit),
  ];
  return [...listCopySteps(guest, copy), ...placeInGuest(guest, commands), ...listFinalSteps(guest, facts, check)];
}

/** Lists what finishes an upgrade that is running or was interrupted. */
export function buildRemainingSteps(guest: GuestFacts, facts: GuestPackageState, check: CheckCommand): readonly ReleaseStep[] {
  const { upgradeUnit, dpkgAudit } = facts;
  const commands = upgradeUnit.kind === 'working' ? [] : [buildRepairCommand(dpkgAudit), ...listStartCommands(upgradeUnit)];
  return [...placeInGuest(guest, commands), ...listFinalSteps(guest, facts, check)];
}

/** The administrator alternates between two shells. On a node, these commands would upgrade or reboot it, so they do nothing there. */
function placeInGuest(guest: GuestFacts, commands: readonly ReleaseCommand[]): readonly ReleaseStep[] {
  const where = formatGuestTitle(guest);
  return commands.map(({ description, command }) => ({ where, description, command: `[ ! -e /usr/bin/pveversion ] && { ${command}; }` }));
}

/** The copy belongs to the administrator, so its name is not one that a run would delete. */
function listCopySteps({ kind, vmid, node, config }: GuestFacts, copy: UpgradeCopy): readonly ReleaseStep[] {
  if (copy.kind === 'none') return [];
  const label = `before-debian-${newRelease.debianMajor}`;
  if (copy.kind === 'backup') {
    const options = ['--compress', 'zstd', '--prune-backups', 'keep-all=1', '--protected', '1', '--notes-template', label];
    const description = `Back the guest up${copy.mode === 'stop' ? ', which stops it meanwhile' : ''}. The backup is protected, and stays until you delete it`;
    return [
      {
        where: node,
        description,
        command: posixQuoteAll(['vzdump', `${vmid}`, '--storage', copy.storage, '--mode', copy.mode, ...options]),
      },
    ];
  }
  const taken = config.known ? (config.value.snapshots ?? []) : [];
  let name = label;
  for (let number = 2; taken.includes(name); number++) name = `${label}-${number}`;
  const description = 'Take a snapshot. Roll back to it if the upgrade goes wrong, and delete it once everything works';
  return [{ where: node, description, command: `${getGuestCliTool(kind)} snapshot ${vmid} ${name}` }];
}

function listFinalSteps(guest: GuestFacts, { installed }: GuestPackageState, check: CheckCommand): readonly ReleaseStep[] {
  const isVm = guest.kind === 'qemu';
  const cleanUp = {
    description: 'Delete the downloads, and see whether the new apt accepts all repositories',
    command: `apt-get clean && ${refreshLists.command}`,
  };
  return [
    ...placeInGuest(guest, [
      buildWaitCommand('base-files', newRelease.debianMajor),
      ...(isVm && installed['cryptsetup'] !== undefined ? [installCryptsetup] : []),
    ]),
    ...(isVm
      ? [{ ...check, description: 'Check that its network interfaces keep their names. Continue only if the result is "Ready"' }]
      : []),
    ...listRestartSteps(guest),
    ...placeInGuest(guest, [cleanUp]),
    { ...check, description: 'List the repairs that remain, and then try your applications' },
  ];
}

/** `pct start` shows why a container does not start. Under HA, it would only withdraw the request to shut down. */
function listRestartSteps(guest: GuestFacts): readonly ReleaseStep[] {
  const { kind, ha, node, vmid } = guest;
  const description = 'Restart the guest, because some faults show only then';
  return kind === 'lxc' && ha === undefined
    ? [{ where: node, description, command: `pct shutdown ${vmid} --timeout 300 && pct start ${vmid}` }]
    : placeInGuest(guest, [{ description, command: 'systemctl reboot' }]);
}
