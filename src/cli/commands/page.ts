import type { Command } from 'commander';
import type { PageStatus } from '../interfaces.ts';
import { Exit } from '../exit-codes.ts';
import { hasJsonOption } from '../options.ts';
import { handlePageActionRequest } from '../actions/page-actions.ts';
import type { CliSession } from '../session.ts';

export function addPageCommand(program: Command, session: CliSession): void {
  const page = program
    .command('page')
    .description('watch and control runs in a browser')
    .option('--json', 'print it as JSON')
    .action(async (_options: { json?: true }, command: Command) => {
      const { state, address } = await (await session.connectForRecords()).page();
      if (state === 'broken') session.exit = Exit.usage;
      if (hasJsonOption(command)) return session.printJson({ on: state === 'on', ...(state === 'off' ? {} : { address }) });
      if (state === 'on') session.print(`The page is on: ${address}`);
      else if (state === 'off') session.print('The page is off. Turn it on with: proxroll page on');
      else session.print('The page is on, but does not listen. Start it again with: proxroll page on');
    });
  page
    .command('on')
    .description('turn the page on at this node, and print its address')
    .option('--json', 'print it as JSON')
    .action(async (_options: { json?: true }, command: Command) => {
      const { web_address: configuredUrl } = await session.config();
      const status = await (await session.connect()).turnPageOn();
      if (hasJsonOption(command)) {
        const { state, ...details } = status;
        session.printJson({ on: state === 'on', ...details });
      } else session.print(formatPageOnMessage(status, configuredUrl === 'auto'));
    });
  page
    .command('off')
    .description('turn it off')
    .option('--json', 'print it as JSON')
    .action(async (_options: { json?: true }, command: Command) => {
      await (await session.connectForRecords()).turnPageOff();
      if (hasJsonOption(command)) session.printJson({ on: false });
      else session.print('The page is off.');
    });
  page
    .command('serve', { hidden: true })
    .description('answer browsers; proxroll-page.service does it')
    .action(() => session.environment.page.serve());
  page
    .command('act', { hidden: true })
    .description('do what somebody has asked for on the page; proxroll-page-act@.service does it')
    .action(async () => {
      const { readLine, login } = session.environment.page;
      const answer = await handlePageActionRequest(session, await readLine(), login);
      session.environment.out.write(`${JSON.stringify(answer)}\n`);
    });
}

/** @param isGuessed True if `web_address` is not configured, so that the host name in the address is a guess. */
function formatPageOnMessage({ address, silence: failure, rule }: PageStatus, isGuessed: boolean): string {
  const advice = 'set web_address in /etc/proxroll/config.yaml to the address at which you open Proxmox VE on this node';
  return [
    `The page is on: ${address}`,
    'Browsers send the login of Proxmox VE only to the host name at which you have opened that.',
    ...(failure !== undefined
      ? [`This node does not reach the page there (${failure}): ${advice}.`]
      : isGuessed
        ? [`If that is another one, ${advice}. Links of messages have it then, too.`]
        : []),
    ...(rule === undefined
      ? []
      : ['', 'The Proxmox VE firewall is on. This rule admits your management network; change --source for another:', `  ${rule}`]),
    '',
    'For the Notes of the datacenter, so that everybody finds it:',
    `  [Updates of this cluster](${address})`,
  ].join('\n');
}
