import type { Command } from 'commander';
import type { PageFacts } from './actions.ts';
import { Exit } from './exit-codes.ts';
import { wantsJson } from './options.ts';
import { fulfilWish } from './page-wishes.ts';
import type { Session } from './session.ts';

export function addPage(program: Command, session: Session): void {
  const page = program
    .command('page')
    .description('watch and control runs in a browser')
    .option('--json', 'print it as JSON')
    .action(async (_options: { json?: true }, command: Command) => {
      const { state, address } = await (await session.records()).page();
      if (state === 'broken') session.exit = Exit.usage;
      if (wantsJson(command)) return session.json({ on: state === 'on', ...(state === 'off' ? {} : { address }) });
      if (state === 'on') session.say(`The page is on: ${address}`);
      else if (state === 'off') session.say('The page is off. Turn it on with: proxroll page on');
      else session.say('The page is on, but does not listen. Start it again with: proxroll page on');
    });
  page
    .command('on')
    .description('turn the page on at this node, and print its address')
    .option('--json', 'print it as JSON')
    .action(async (_options: { json?: true }, command: Command) => {
      const { web_address: set } = await session.config();
      const facts = await (await session.actions()).turnPageOn();
      if (wantsJson(command)) {
        const { state, ...more } = facts;
        session.json({ on: state === 'on', ...more });
      } else session.say(onText(facts, set === 'auto'));
    });
  page
    .command('off')
    .description('turn it off')
    .option('--json', 'print it as JSON')
    .action(async (_options: { json?: true }, command: Command) => {
      await (await session.records()).turnPageOff();
      if (wantsJson(command)) session.json({ on: false });
      else session.say('The page is off.');
    });
  page
    .command('serve', { hidden: true })
    .description('answer browsers; proxroll-page.service does it')
    .action(() => session.entrance.page.serve());
  page
    .command('act', { hidden: true })
    .description('do what somebody has asked for on the page; proxroll-page-act@.service does it')
    .action(async () => {
      const { readLine, login } = session.entrance.page;
      const answer = await fulfilWish(session, await readLine(), login);
      session.entrance.out.write(`${JSON.stringify(answer)}\n`);
    });
}

/** @param isGuessed whether the configuration does not say where people open Proxmox VE */
function onText({ address, silence, rule }: PageFacts, isGuessed: boolean): string {
  const toSet = 'set web_address in /etc/proxroll/config.yaml to the address at which you open Proxmox VE on this node';
  return [
    `The page is on: ${address}`,
    'Browsers send the login of Proxmox VE only to the host name at which you have opened that.',
    ...(silence !== undefined
      ? [`This node does not reach the page there (${silence}): ${toSet}.`]
      : isGuessed
        ? [`If that is another one, ${toSet}. Links of messages have it then, too.`]
        : []),
    ...(rule === undefined
      ? []
      : ['', 'The Proxmox VE firewall is on. This rule admits your management network; change --source for another:', `  ${rule}`]),
    '',
    'For the Notes of the datacenter, so that everybody finds it:',
    `  [Updates of this cluster](${address})`,
  ].join('\n');
}
