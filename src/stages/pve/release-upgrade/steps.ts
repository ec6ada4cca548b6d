/** Builds the shell commands with which an administrator upgrades one node. proxroll only prints them. */
import { aptUpdateArgv, aptUpgradeEnvironment, distUpgradeArgv, dpkgConfigureArgv } from '../../../clients/apt/apt-get.ts';
import { listPackagesNeedingReinstall } from '../../../clients/apt/dpkg.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { posixQuote, posixQuoteAll } from '../../../model/text/posix-quote.ts';
import { redactLikelySecrets } from '../../../model/secrets/redact.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import { replaceSystemdBootCommand, usesManagedSystemdBoot } from './checklist-rules.ts';
import { formatFailedServicesStart } from './failed-services.ts';
import type { NodeReleaseFacts } from './inspect-node.ts';
import { isBeforeUpgrade } from './phase.ts';
import { newRelease, oldRelease, releaseUpgradeUnit } from '../../../model/cluster/supported-upgrade.ts';
import { formatSedExpression, type TranslatedSourceFile } from './source-translation.ts';
import type { SystemdUnitState } from '../../../clients/linux/systemd/systemd.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';

export interface ReleaseStep {
  /** The node or guest on which the administrator types the command, as root. */
  readonly where: string;
  readonly description: RichText;
  /** One shell command, which may contain a here-document. */
  readonly command: string;
}

export interface ReleaseStepOptions {
  /** The node that runs proxroll. */
  readonly ownNode: string;
  /** The options that every proxroll command needs, such as `--config`. */
  readonly globalArgs: readonly string[];
  /** The accepted ids that the repeated check needs, and those that `drain` needs. */
  readonly acceptedForCheck: readonly string[];
  readonly acceptedForDrain: readonly string[];
}

export type ReleaseCommand = Omit<ReleaseStep, 'where'>;

/** Lists the steps that remain for the node, up to `proxroll undrain`. */
export function buildReleaseSteps(facts: NodeReleaseFacts, options: ReleaseStepOptions): readonly ReleaseStep[] {
  const { node, phase } = facts;
  const onNode = (commands: readonly ReleaseCommand[]) => commands.map((command) => ({ where: node, ...command }));
  const proxroll = (description: string, args: readonly string[], accepted: readonly string[] = []): ReleaseStep => ({
    where: options.ownNode,
    description,
    command: posixQuoteAll(['proxroll', ...options.globalArgs, ...args, ...accepted.flatMap((id) => ['--accept', id])]),
  });
  const undrain = proxroll(`Once ${node} is up again, verify it and move its guests back`, ['undrain', node]);
  if (phase === 'rebooted') return [undrain];
  const drain = facts.isDrained ? [] : [proxroll(`Move the guests off ${node}`, ['drain', node], options.acceptedForDrain)];
  const check = proxroll(
    `Check that ${node} will boot. Continue only if the result is "Ready" or "${node} can reboot"`,
    ['check', '--release', `${newRelease.pveMajor}`],
    options.acceptedForCheck,
  );
  // A half-upgraded node may be unable to migrate its guests, so an unfinished upgrade is completed first.
  const preparation =
    phase === 'upgrading' ? [...onNode(listUpgradeCommands(facts)), ...drain] : [...drain, ...onNode(listUpgradeCommands(facts))];
  return [...preparation, check, ...onNode([{ description: 'Reboot', command: 'systemctl reboot' }]), undrain];
}

function listUpgradeCommands(facts: NodeReleaseFacts): readonly ReleaseCommand[] {
  const { phase, upgradeUnit, sources, kernel, installed } = facts;
  const bootLoader =
    usesManagedSystemdBoot(kernel) && installed['systemd-boot'] !== undefined
      ? [
          {
            description: 'Replace the systemd-boot meta package, which interferes with proxmox-boot-tool',
            command: String(replaceSystemdBootCommand),
          },
        ]
      : [];
  const start = isBeforeUpgrade(phase) ? undefined : formatFailedServicesStart(facts.host);
  const services =
    start === undefined ? [] : [{ description: 'Start the services that have failed during the upgrade', command: String(start) }];
  if (phase === 'upgraded') return [...services, ...bootLoader];
  const waitForUpgrade = buildWaitCommand('proxmox-ve', newRelease.pveMajor);
  if (upgradeUnit.kind === 'working') return [waitForUpgrade, ...services, ...bootLoader];
  return [
    ...listSourceEdits(sources),
    ...(sources.some(({ path }) => path === enterpriseSourcesPath) ? [] : [writeDisabledEnterpriseSource]),
    ...(isBeforeUpgrade(phase)
      ? [refreshLists, verifyCandidate, download]
      : [buildRepairCommand(valueOrDefault(facts.host.dpkgAudit, '')), refreshLists]),
    ...listStartCommands(upgradeUnit),
    waitForUpgrade,
    ...services,
    ...bootLoader,
  ];
}

const backupFolder = `/var/backups/apt-sources-${oldRelease.codename}`;
export const enterpriseSourcesPath = '/etc/apt/sources.list.d/pve-enterprise.sources';

/** pve-manager 9 installs this file with the repository enabled, unless it already exists. Without a subscription, updates would then fail. */
const writeDisabledEnterpriseSource: ReleaseCommand = {
  description: 'Keep the upgrade from adding an enabled enterprise repository',
  command: [
    `cat >${enterpriseSourcesPath} <<'EOF'`,
    'Types: deb',
    'URIs: https://enterprise.proxmox.com/debian/pve',
    `Suites: ${newRelease.codename}`,
    'Components: pve-enterprise',
    'Signed-By: /usr/share/keyrings/proxmox-archive-keyring.gpg',
    'Enabled: no',
    'EOF',
  ].join('\n'),
};

export function listSourceEdits(sources: readonly TranslatedSourceFile[]): readonly ReleaseCommand[] {
  const changed = sources.filter(({ edits }) => edits.length > 0);
  const backup = {
    description: 'Back up the repository files',
    // `cp -n` keeps the original files if the commands are repeated.
    command: `mkdir -p -m 700 ${backupFolder} && cp -n -p ${posixQuoteAll(changed.map(({ path }) => path))} ${backupFolder}/`,
  };
  const edits = changed.map(({ path, edits: fileEdits }) => ({
    description: `Switch ${path} to ${newRelease.codename}`,
    command: `sed -E -i --follow-symlinks ${fileEdits.map((edit) => `-e ${posixQuote(formatSedExpression(edit))}`).join(' ')} ${posixQuote(path)}`,
  }));
  return changed.length === 0 ? [] : [backup, ...edits];
}

/** Lists the node's repositories as they are after the printed commands, in the one-line format and without options or credentials. */
export function listRepositoryLines(sources: readonly TranslatedSourceFile[]): readonly string[] {
  const lines = sources
    .flatMap(({ entries }) => entries)
    .flatMap(({ types, uris, suites, components }) =>
      types.flatMap((type) => uris.flatMap((uri) => suites.map((suite) => [type, uri, suite, ...components].join(' ')))),
    );
  return [...new Set(lines.map((line) => toSingleLine(redactLikelySecrets(line.slice(0, 1000)), 300)))];
}

export const refreshLists: ReleaseCommand = { description: 'Fetch the package lists', command: posixQuoteAll(aptUpdateArgv()) };

const verifyCandidate: ReleaseCommand = {
  description: `Verify that apt offers Proxmox VE ${newRelease.pveMajor}. Stop if this prints nothing`,
  command: `LC_ALL=C apt-get -s dist-upgrade | grep '^Inst proxmox-ve .*(${newRelease.pveMajor}\\.'`,
};

export const download: ReleaseCommand = {
  description: `Download the packages. Up to here, you can go back by restoring the files in ${backupFolder}`,
  command: 'apt-get -y --download-only dist-upgrade',
};

const environment = Object.entries(aptUpgradeEnvironment).map(([name, value]) => `${name}=${value}`);

export function formatWithoutPrompts(argv: readonly string[]): string {
  return posixQuoteAll(['env', ...environment, ...argv]);
}

export function listStartCommands({ kind }: SystemdUnitState): readonly ReleaseCommand[] {
  const reset = { description: 'Clear the failed attempt', command: `systemctl reset-failed ${releaseUpgradeUnit}` };
  return kind === 'failed' ? [reset, startUpgrade] : [startUpgrade];
}

const startUpgrade: ReleaseCommand = {
  description: 'Start the upgrade, which apt cannot undo. It keeps your configuration files, and continues if you lose the connection',
  command: posixQuoteAll([
    'systemd-run',
    `--unit=${releaseUpgradeUnit}`,
    ...environment.flatMap((assignment) => ['-E', assignment]),
    ...distUpgradeArgv('everything'),
  ]),
};

/**
 * `systemctl show` is the only program used while waiting, because it keeps working while the libraries of others are being replaced.
 * systemd also reports success for a unit that never started, so the command also verifies the installed version, and that apt has
 * nothing left to do.
 */
export function buildWaitCommand(releasePackage: string, major: number): ReleaseCommand {
  return {
    description: rich`Wait until the upgrade has finished; you can repeat this command. To watch the upgrade, run ${cmd`journalctl -fu ${releaseUpgradeUnit}`} in another shell`,
    command:
      `until systemctl show -p ActiveState ${releaseUpgradeUnit} | grep -qE '=(inactive|failed)'; do sleep 5; done; ` +
      `systemctl show -p Result ${releaseUpgradeUnit} | grep -q =success && dpkg-query -W ${releasePackage} | grep -q '\\s${major}\\.' && ` +
      `pending=$(LC_ALL=C apt-get -s dist-upgrade) && ! echo "$pending" | grep -qE '^(Inst|Conf) ' && ` +
      `echo 'The upgrade has finished.' || ` +
      `{ journalctl -n 30 --no-pager -u ${releaseUpgradeUnit}; echo 'The upgrade failed, or has not started.'; false; }`,
  };
}

/** This repair needs neither Node.js nor Perl modules, which may be broken after an interrupted upgrade. */
export const interruptedUpgradeRepair = 'dpkg --configure -a; apt-get -f install';

export function buildRepairCommand(dpkgAudit: string): ReleaseCommand {
  const broken = listPackagesNeedingReinstall(dpkgAudit);
  const reinstall = broken.length === 0 ? [] : ['--reinstall', ...broken];
  const install = ['apt-get', '-y', '-o', 'Dpkg::Options::=--force-confold', '-f', 'install', ...reinstall];
  // The commands are joined with `;`, because dpkg may fail on packages that only apt-get can repair.
  const command = [dpkgConfigureArgv(), install].map(formatWithoutPrompts).join('; ');
  return { description: 'Repair the interrupted installation', command };
}
