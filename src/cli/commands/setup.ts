import { Option, type Command } from 'commander';
import type { CliSession } from '../session.ts';
import type { SetupFlags } from '../setup/ask-questions.ts';

export function addSetupCommand(program: Command, session: CliSession): void {
  program
    .command('setup')
    .description('answer a few questions, and turn the timer on; repeat it to change an answer or add guests')
    .addOption(
      new Option('--guests <answer>', 'patch the guests every night, or only tell you about their updates').choices([
        'yes',
        'only-tell',
        'no',
      ]),
    )
    .addOption(new Option('--nodes <answer>', 'patch and reboot the nodes on a schedule, or when you say').choices(['schedule', 'manual']))
    .addOption(new Option('--applications <answer>', 'also update Helper-Scripts, Compose projects and Pi-hole').choices(['yes', 'no']))
    .option('--messages <target>', 'root, an email address, or a file with the address of an ntfy topic or a Discord webhook')
    .addOption(new Option('--notify <what>', 'send the notices and results too, or only the problems').choices(['all', 'problems']))
    .action(async (flags: SetupFlags) => (await import('../setup/set-up.ts')).setUp(session, flags));
}
