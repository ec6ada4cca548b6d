import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Help } from 'commander';
import type { CliEnvironment } from '../../src/cli/interfaces.ts';
import { buildCliProgram } from '../../src/cli/program.ts';
import { CliSession } from '../../src/cli/session.ts';
import { runFakeCli } from './fake-environment.ts';

function lines(text: string): string {
  return text.replace(/^\n/, '').replaceAll(/^ {4}/gm, '').replace(/ +$/, '');
}

const helps: readonly [argv: string, text: string][] = [
  [
    '--help',
    `
    Usage: proxroll [options] [command]

    Patch a Proxmox VE server or cluster, and its guests.

    Options:
      -c, --config <file>  use this configuration file instead of
                           /etc/proxroll/config.yaml
      -d, --debug          log every command, its duration and its exit code
      -V, --version        print the version
      -h, --help           show this help

    Patch nodes and guests:
      setup                  answer a few questions, and turn the timer on; repeat
                             it to change an answer or add guests
      status                 show whether all is well, and the current or last run
      updates [machine]      show the pending updates of every node, guest and
                             machine, worst first
      plan [machine...]      show what a run would do, what it would skip, and why
      run [machine...]       show the plan, ask for confirmation, then start the run
                             and show its progress
      history [run]          list or compare past runs, or a guest's updates

    Leave something alone:
      hold [name]            leave a node or guest alone for a while, or skip a
                             schedule's next run
      unhold [name]          release a node, guest or schedule that was put on hold
      reject [package]       keep a version of a package off all machines, or list
                             the rejected ones

    When something is wrong:
      check [machine...]     check whether a run can start, and list any problems
                             that prevent it
      rollback <machine>     roll back a guest's last update, or a node's kernel or
                             package
      dismiss <machine...>   stop a machine's reminders until their cause changes

    Exit codes: 0 ok, 1 bug, 2 usage, 3 blocked, 4 paused, 5 busy, 6 incomplete.
    More: proxroll help all, proxroll help COMMAND, man proxroll
    `,
  ],
  [
    'run --help',
    `
    Usage: proxroll run [options] [machine...]

    show the plan, ask for confirmation, then start the run and show its progress

    Arguments:
      machine                   limit the run to a node, a guest (110, pihole,
                                tag:web, pool:prod, type:ct, type:vm) or a name
                                under machines; can be repeated

    Options:
      --dry-run                 show the steps of a run without changing anything
      --node <node>             limit the run to this node; can be repeated
      --stage <name>            limit the run to this stage: nodes, guests,
                                machines, unifi, certificates or exporters; can be
                                repeated
      --schedule <schedule>     use the targets and settings of this schedule
      --accept <id>             override the failed check with this id, for this run
                                only; can be repeated
      --reason <text>           why you do this, such as a ticket number; the
                                journal and the report record it
      --no-reboot               install the updates, but reboot no node, guest or
                                other machine
      --pause-after-first-node  wait for proxroll resume once the first node is
                                patched
      --plan <digest>           run this plan without asking; abort if the plan has
                                changed
      --now                     ignore the maintenance windows for this run
      --reboot-only             only reboot: every node, and the guests that need it
      --renew                   renew every certificate, even if it is not due for
                                renewal
      -y, --yes                 do not ask for confirmation
      --json                    print the outcome as JSON; needs --yes or --dry-run
      -h, --help                show this help
    `,
  ],
  [
    'plan --help',
    `
    Usage: proxroll plan [options] [command] [machine...]

    show what a run would do, what it would skip, and why

    Arguments:
      machine                          limit the run to a node, a guest (110,
                                       pihole, tag:web, pool:prod, type:ct, type:vm)
                                       or a name under machines; can be repeated

    Options:
      --node <node>                    limit the run to this node; can be repeated
      --stage <name>                   limit the run to this stage: nodes, guests,
                                       machines, unifi, certificates or exporters;
                                       can be repeated
      --schedule <schedule>            use the targets and settings of this schedule
      --no-reboot                      install the updates, but reboot no node,
                                       guest or other machine
      --pause-after-first-node         wait for proxroll resume once the first node
                                       is patched
      --accept <id>                    plan a run that overrides the failed check
                                       with this id; can be repeated
      --reboot-only                    plan a run that installs nothing and only
                                       reboots
      --renew                          plan a run that renews every certificate,
                                       even if it is not due for renewal
      --changes                        list every package with its old and new
                                       version, and its changelog if available
      --json                           print the findings and the plan as JSON
      -h, --help                       show this help

    Commands:
      diff [options] <first> <second>  compare two plans, each given as a digest, a
                                       file written by plan --json, or "now" for the
                                       current plan
    `,
  ],
  [
    'status --help',
    `
    Usage: proxroll status [options]

    show whether all is well, and the current or last run

    Options:
      -f, --follow  watch the run until it ends; Ctrl-C stops watching, and the run
                    continues
      --verbose     show every problem, the run and the schedules in full
      --json        print the result as JSON
      -h, --help    show this help
    `,
  ],
  [
    'config --help',
    `
    Usage: proxroll config [options] [command]

    suggest, check or show the configuration

    Options:
      -h, --help       show this help

    Commands:
      suggest          print the recommended settings that the configuration lacks,
                       to append with >>
      check [options]  check the configuration; report errors with line numbers
      show [options]   show the settings that you changed, with their defaults
      apply            apply the configured schedule to proxroll.timer; this happens
                       automatically while the timer is on
      sudoers          print the sudoers file that gives ssh_user full root access;
                       install it as /etc/sudoers.d/proxroll on every node
      help [command]   show help for a command
    `,
  ],
];
for (const [argv, text] of helps)
  test(`proxroll ${argv} describes each command`, async () => {
    const { out, err, exit } = await runFakeCli(argv.split(' '));
    assert.deepEqual({ out: out.replace(/\n+$/, '\n'), err, exit }, { out: lines(text), err: '', exit: 0 });
  });

for (const command of [
  'check',
  'report',
  'bundle',
  'resume',
  'history',
  'changes',
  'web',
  'guests',
  'rehearse',
  'demo',
  'config check',
  'config show',
  'config sudoers',
  'config suggest',
])
  test(`proxroll ${command} --help works without a cluster`, async () => {
    const { out, exit } = await runFakeCli([...command.split(' '), '--help']);
    assert.match(out, new RegExp(`^Usage: proxroll ${command}`));
    assert.equal(exit, 0);
  });

test('help all lists every command, and the main help at most twelve', async () => {
  const listCommands = async (...argv: string[]) => (await runFakeCli(argv)).out.match(/(?<=^ {2})[a-z][a-z-]+/gm) ?? [];
  const existing = new Help()
    .visibleCommands(buildCliProgram(new CliSession({ version: '1.2.3' } as CliEnvironment)))
    .map((command) => command.name());
  assert.deepEqual([...(await listCommands('help', 'all')), 'help'].sort(), existing.sort());
  assert.equal((await listCommands('--help')).length, 12);
  assert.equal((await runFakeCli(['help', 'all'])).exit, 0);
});

test('prints the version on one line', async () => {
  for (const flag of ['--version', '-V']) assert.deepEqual(await runFakeCli([flag]), { exit: 0, out: '1.2.3\n', err: '', asked: [] });
});

const wrong: readonly [argv: string, message: RegExp][] = [
  ['', /^Usage: proxroll/],
  ['chek', /^proxroll: unknown command 'chek'\n\(Did you mean check\?\)\n {4}next: proxroll --help\n$/],
  ['update', /^proxroll: unknown command 'update'\n\(Did you mean updates\? To install them: proxroll run\)\n/],
  ['logs -f', /^proxroll: unknown command 'logs'\n\(Did you mean report\? For the service log: journalctl -u proxroll\)\n/],
  ['upgrade', /\(Did you mean run\?\)/],
  ['stauts', /\(Did you mean status\?\)/],
  ['frobnicate', /^proxroll: unknown command 'frobnicate'\n {4}next: proxroll --help\n$/],
  ['check --foo', /^proxroll: unknown option '--foo'\n {4}next: proxroll check --help\n$/],
  ['config chek', /unknown command 'chek'\n\(Did you mean check\?\)\n {4}next: proxroll config --help\n$/],
  ['status extra', /too many arguments/],
  ['config', /^Usage: proxroll config/],
  ['demo --seed x', /argument 'x' is invalid/],
  ['run --node', /argument missing/],
  ['-c', /argument missing/],
];
for (const [argv, message] of wrong)
  test(`exits 2 and changes nothing for an invalid command line: proxroll ${argv}`, async () => {
    const { err, out, exit, asked } = await runFakeCli(argv === '' ? [] : argv.split(' '));
    assert.match(err, message);
    assert.deepEqual({ out, exit, asked }, { out: '', exit: 2, asked: [] });
  });

test('help takes a subcommand, and says when a word is no command', async () => {
  assert.match((await runFakeCli(['help', 'config', 'show'])).out, /^Usage: proxroll config show /);
  const { exit, err } = await runFakeCli(['help', 'settings']);
  assert.equal(exit, 2);
  assert.match(err, /^proxroll: unknown command 'settings'\n\(Did you mean config show\? For one setting: proxroll explain KEY\)/);
  assert.match((await runFakeCli(['help', 'hooks'])).err, /Did you mean explain hooks\?/);
});
