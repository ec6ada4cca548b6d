/** This file verifies the notifications that were sent during a run, and that their secrets did not leak. */
import { createVerdict } from '../../verification/verdict.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import type { ProcessWatcher } from '../../verification/process-list.ts';
import type { NotificationReceivers } from './notification-receivers.ts';
import type { Verdict } from '../../verification/verdict.ts';

/**
 * Verifies the titles that each receiver got.
 *
 * @param wanted The expected groups of titles, in order. Titles within a group may arrive in any order.
 */
export function verifyNotificationsReceived(
  { arrived, config }: NotificationReceivers,
  wanted: readonly (readonly RegExp[])[],
): readonly Verdict[] {
  const names = config.flatMap((line) => /^ {2}(\w+): \{/.exec(line)?.[1] ?? []);
  return names.map((name) => {
    const titles = arrived.filter(({ receiver }) => receiver === name).map(({ title }) => title);
    const rest = [...titles];
    const wrong = wanted.flatMap((group) => {
      const next = rest.splice(0, group.length);
      return group
        .filter((title) => !next.some((one) => title.test(one)))
        .map((title) => `${title.source} is not among ${next.join(' | ')}`);
    });
    return createVerdict(`${name} received every notification once and in order`, [
      ...wrong,
      ...rest.map((title) => `unexpected: ${title}`),
    ]);
  });
}

/** Searches every host's disk, system journal and observed command lines for the secrets. */
export async function verifyNoSecretLeaked(
  cluster: LabCluster,
  secrets: readonly string[],
  processes: ProcessWatcher,
): Promise<readonly Verdict[]> {
  const words = secrets.map((secret) => `-e '${secret}'`).join(' ');
  // These three files are the only places where the secrets belong.
  const places = 'grep -v -e ^/etc/proxroll/ntfy -e ^/etc/proxroll/environment -e ^/etc/credstore/gotify';
  const found = await Promise.all(
    cluster.nodes.map(async ({ name, address }) => {
      const files = await cluster.ssh.try(address, `grep -rlF ${words} /etc /run /var /tmp /root 2>/dev/null | ${places}`, 120_000);
      const log = await cluster.ssh.try(address, `journalctl --no-pager --output=export | grep -acF ${words}`, 60_000);
      return [
        ...files.stdout.split('\n').filter((line) => line !== ''),
        ...(log.stdout.trim() === '0' ? [] : [`${log.stdout.trim()} lines of the journal`]),
      ].map((where) => `${name}: ${where}`);
    }),
  );
  const shown = [...processes.seen].filter((words) => secrets.some((secret) => words.includes(secret)));
  const leakingCommands = await findLeakingCommands(cluster, secrets);
  return [
    createVerdict('no secret is left on the disk or in the journal of any host', found.flat()),
    createVerdict(`no secret appeared in the process list (${processes.looks} samples, ${processes.seen.size} distinct lines)`, [
      ...shown,
      ...(processes.seen.size < 100 ? ['too few to say so'] : []),
    ]),
    createVerdict('no secret appears in command output', leakingCommands),
  ];
}

/** Runs the commands whose output an operator might share, and returns those that print a secret or nothing at all. */
async function findLeakingCommands(cluster: LabCluster, secrets: readonly string[]): Promise<readonly string[]> {
  const [ownNode] = cluster.nodes;
  if (ownNode === undefined) return ['there is no host'];
  const run = (await cluster.ssh.run(ownNode.address, 'ls /var/lib/proxroll/runs')).trim().split('\n').at(-1) ?? '';
  const commands = [
    'proxroll status --json',
    'proxroll report --verbose',
    'proxroll report --json',
    'proxroll report --html',
    `proxroll history show ${run}`,
    'proxroll config show',
    'proxroll config check',
    'proxroll metrics',
    'proxroll notify test',
    `proxroll bundle ${run} -o /root/bundle.tar.gz && tar -xzOf /root/bundle.tar.gz && rm /root/bundle.tar.gz`,
    'systemctl status --no-pager proxroll.service',
  ];
  const problems: string[] = [];
  for (const command of commands) {
    const { stdout, stderr } = await cluster.ssh.try(ownNode.address, command, 120_000);
    if (`${stdout}${stderr}`.trim() === '') problems.push(`${command} printed nothing`);
    if (secrets.some((secret) => `${stdout}${stderr}`.includes(secret))) problems.push(command);
  }
  return problems;
}
