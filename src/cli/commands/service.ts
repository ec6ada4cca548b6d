import type { Command } from 'commander';
import { configSchema } from '../../config/schema.ts';
import { findServiceInstallRefusal } from '../../gates/admission/service-installation.ts';
import type { ServiceInstaller } from '../../ports/service-installer.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { Exit } from '../errors/exit-codes.ts';
import type { CliSession } from '../session.ts';
import { findBlockingRun } from '../unfinished-run.ts';
import { printRemainingCopies } from '../output/remaining-copies.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

/** These commands start or configure a systemd unit. They are refused before they change anything if the units are missing. */
const commandsThatNeedService = ['run', 'resume', 'cancel', 'drain', 'undrain', 'web on', 'web off', 'config apply'];

/** These commands work without the units, but their output could suggest that a run can start. */
const commandsThatMentionService = ['check', 'status', 'approve', 'web'];

export function addServiceCommand(program: Command, session: CliSession): void {
  const service = program.command('service').description('install or remove the systemd units, if proxroll was installed with npm');
  service
    .command('install')
    .description('install or update the units and support files of the Debian package; this starts no run')
    .action(() => installService(session));
  service
    .command('uninstall')
    .description('stop and remove the units; the configuration and the run history are kept')
    .action(() => uninstallService(session));
  program.hook('preAction', (_program, command) => reportMissingService(session, command));
}

async function installService(session: CliSession): Promise<void> {
  const installer = await openInstaller(session);
  const facts = await installer.inspect();
  const refusal = findServiceInstallRefusal(facts);
  if (refusal !== undefined) throw new CommandRefusedError(refusal.headline, refusal.evidence, refusal.advice);
  const outcome = await installer.install();
  const cacheError = await installer.writeCodeCache();
  if (cacheError !== undefined) session.printNotice(`proxroll: commands will be slower, because they have no code cache: ${cacheError}`);
  session.print(
    `The service is ${outcome === 'installed' ? 'installed' : 'up to date'}. It runs ${facts.nodeJs.path} ${facts.program.path}`,
  );
  if (outcome === 'updated') return;
  session.print('No run was started. To patch on a schedule, run: proxroll setup');
  session.print('After each update with npm, run this command again.');
}

async function uninstallService(session: CliSession): Promise<void> {
  const installer = await openInstaller(session);
  if ((await installer.inspect()).isDebianPackageInstalled)
    throw new CommandRefusedError(
      'the service belongs to the Debian package of proxroll',
      '',
      rich`to remove it, run: ${cmd`apt remove proxroll`}`,
    );
  await assertNoUnfinishedRun(session, installer);
  // An invalid configuration must not prevent the removal.
  const loaded = await session.environment.readConfig(session.globals);
  const { metrics } = 'config' in loaded ? loaded.config : configSchema.parse({});
  if ((await installer.uninstall(metrics.textfile_folder)) === 'not-installed') return session.print('The service is not installed.');
  session.print('The service is removed. /etc/proxroll and /var/lib/proxroll were kept.\nTo remove the program: npm uninstall -g proxroll');
  if (installer.hasStoredRuns()) await printRemainingCopies(session, await session.connectForControl());
}

/** Without the service, nothing would finish the run or undo its temporary changes. */
async function assertNoUnfinishedRun(session: CliSession, installer: ServiceInstaller): Promise<void> {
  const blocking = installer.hasStoredRuns() ? await findBlockingRun(await session.connectForControl()) : undefined;
  const next = rich`let the run finish, or end it with: ${cmd`proxroll cancel`}; then repeat this command`;
  if (blocking !== undefined) {
    const { finding, state, exit } = blocking;
    throw new CommandRefusedError(
      `the service was not removed: ${finding.headline}`,
      finding.evidence,
      state ? next : finding.advice,
      exit,
    );
  }
  if (await installer.isServiceActive())
    throw new CommandRefusedError('the service was not removed: a run is about to start', '', next, Exit.busy);
}

async function openInstaller({ environment }: CliSession): Promise<ServiceInstaller> {
  if (environment.openServiceInstaller === undefined)
    throw new CommandRefusedError('only root can install or remove the service', '', 'log in to the node as root and repeat the command');
  return environment.openServiceInstaller();
}

async function reportMissingService(session: CliSession, command: Command): Promise<void> {
  const name = command.parent?.parent ? `${command.parent.name()} ${command.name()}` : command.name();
  const { dryRun, service } = command.opts<{ dryRun?: true; service?: true }>();
  const isRequired = commandsThatNeedService.includes(name) && dryRun !== true && service !== true;
  if (!isRequired && !commandsThatMentionService.includes(name)) return;
  const installer = await session.environment.openServiceInstaller?.();
  if ((await installer?.isServiceMissingOnNode()) !== true) return;
  if (isRequired)
    throw new CommandRefusedError(
      'proxroll.service is not installed on this node',
      '',
      rich`install it with: ${cmd`proxroll service install`}`,
    );
  session.printNotice('No run can start until the service is installed. To install it: proxroll service install');
}
