import type { Command } from 'commander';
import type { WebUiStatus } from '../interfaces.ts';
import { Exit } from '../errors/exit-codes.ts';
import { hasJsonOption } from '../options/options.ts';
import { handleWebUiActionRequest } from '../actions/web-ui/page-actions.ts';
import { publishChange, renewWebUiSummary } from '../actions/web-ui/page-summary.ts';
import type { CliSession } from '../session.ts';
import { webUiOutput } from '../json/setup.ts';
import { formatMachineCount } from '../output/machine-count.ts';
import { formatCountLine } from '../../web/page-actions.ts';
import { addCommandRanges } from '../../model/text/command-ranges.ts';

/** These commands change what the web server cannot read itself: the holds, the approvals, the requests to a run, and the timer. */
const changingCommands = ['apply', 'approve', 'cancel', 'dismiss', 'hold', 'pause', 'run', 'setup', 'undrain', 'unhold'];

export function addWebUiCliCommand(program: Command, session: CliSession): void {
  program.hook('postAction', (_program, command) => (changingCommands.includes(command.name()) ? publishChange(session) : undefined));
  const web = program
    .command('web')
    .description('watch and control runs in a browser')
    .option('--json', 'print the result as JSON')
    .action(async (_options: { json?: true }, command: Command) => {
      const { state, address } = await (await session.connectForRecords()).page();
      if (state === 'broken') session.exit = Exit.usage;
      if (hasJsonOption(command)) return session.printJson(webUiOutput, { on: state === 'on', ...(state === 'off' ? {} : { address }) });
      if (state === 'on') session.print(`The web UI is on: ${address}`);
      else if (state === 'off') session.print('The web UI is off. Turn it on with: proxroll web on');
      else session.print('The web UI is turned on, but nothing is listening on its port. Restart it with: proxroll web on');
    });
  web
    .command('on')
    .description('enable the web UI on this node, and print its address')
    .option('--json', 'print the result as JSON')
    .action(async (_options: { json?: true }, command: Command) => {
      const { web_address: configuredUrl } = await session.config();
      const status = await (await session.connect()).turnPageOn();
      if (hasJsonOption(command)) {
        const { state, ...details } = status;
        session.printJson(webUiOutput, { on: state === 'on', ...details });
      } else session.print(formatPageOnMessage(status, configuredUrl === 'auto'));
    });
  web
    .command('off')
    .description('turn the web UI off')
    .option('--json', 'print the result as JSON')
    .action(async (_options: { json?: true }, command: Command) => {
      await (await session.connectForRecords()).turnPageOff();
      if (hasJsonOption(command)) session.printJson(webUiOutput, { on: false });
      else session.print('The web UI is off.');
    });
  web
    .command('serve', { hidden: true })
    .description('serve the web UI (used by proxroll-page.service)')
    .action(() => session.environment.page.serve());
  web
    .command('summarize', { hidden: true })
    .description('save the state of the schedules for dashboards (used by proxroll-page-status.service)')
    .argument('[config]', 'the version of the configuration file')
    .argument('[others]', 'the version of the hold files and the timer')
    .action((config?: string, others?: string) =>
      renewWebUiSummary(session, config === undefined || others === undefined ? undefined : { config, others }),
    );
  web
    .command('act', { hidden: true })
    .description('perform an action requested in the web UI (used by proxroll-page-act@.service)')
    .action(async () => {
      const { readLine, login } = session.environment.page;
      session.onMachineCount = (count) => session.environment.out.write(formatCountLine(formatMachineCount(count)));
      const answer = await handleWebUiActionRequest(session, await readLine(), login);
      session.environment.out.write(`${JSON.stringify(addCommandRanges(answer))}\n`);
    });
}

/**
 * Formats the message that is shown after the web UI has been enabled.
 *
 * @param isGuessed True if `web_address` is not configured, so that the host name in the address is a guess.
 */
function formatPageOnMessage({ address, silence: failure, rule }: WebUiStatus, isGuessed: boolean): string {
  const advice = 'set web_address in /etc/proxroll/config.yaml to the address at which you open Proxmox VE on this node';
  return [
    `The web UI is on: ${address}`,
    'Use the same host name as for Proxmox VE, so that your Proxmox VE login also applies to the web UI.',
    ...(failure !== undefined
      ? [`This node cannot reach the web UI at that address (${failure}): ${advice}.`]
      : isGuessed
        ? [`If the host name differs, ${advice}. Links in notifications also use that setting.`]
        : []),
    ...(rule === undefined
      ? []
      : [
          '',
          'The Proxmox VE firewall is on. This rule opens the web UI to your management network (change --source for another network):',
          `  ${rule}`,
        ]),
    '',
    'To link to the web UI from Proxmox VE, add this to the Notes of the datacenter:',
    `  [Updates of this cluster](${address})`,
  ].join('\n');
}
