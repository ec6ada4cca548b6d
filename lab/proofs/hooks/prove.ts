/**
 * The `hooks` proof runs real scripts from the packaged service, across the reboot of the node that runs it.
 *
 * A hook must be able to write where the service's sandbox cannot. If it hangs, floods its output or leaves a child, it must be stopped and
 * named.
 */
import { appendFile, chmod, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../../cluster/simulated-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { NodeProofOptions } from '../nodes/options.ts';
import { installProxroll, publishUpgrade } from '../../operator/install.ts';
import { runServiceToEnd } from '../../operator/service.ts';
import { getFirstNodeAddress } from '../../operator/terminal.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';

const folder = '/usr/local/sbin';

/** `/root` is read-only inside the sandbox of `proxroll.service`. */
const programs = {
  note: 'echo "$PROXROLL_PHASE|$PROXROLL_NAME|$PROXROLL_OUTCOME|$HOME|$(cat)|$1|$PROXROLL_HOOK|$(cat /proc/sys/kernel/random/boot_id)" >>/root/notes',
  hangs: "trap '' TERM; echo waiting for ever; sleep 86401",
  floods: "trap '' PIPE; while :; do /bin/echo 0123456789 $(seq 2000); done",
  forks: 'setsid sleep 86402 & echo started a child',
};

/** systemd would expand the argument and the hook's name if proxroll passed them on carelessly. */
const config = `hooks:
  "it's a note": { for: nodes, before: [${folder}/note, '\${HOME} $HOME $$ %n %%'], after: ${folder}/note }
  forks: { for: run, before: ${folder}/forks }
  hangs: { for: run, after: ${folder}/hangs, timeout_minutes: 1 }
  floods: { for: run, after: ${folder}/floods }
`;

export async function proveHooks(labRun: LabRun, options: NodeProofOptions): Promise<readonly Verdict[]> {
  const cluster = await LabCluster.make({ suite: options.suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  await attachSimulatedCluster(cluster, buildDefaultGuests(1));
  await installProxroll(cluster, options);
  const { root } = cluster.node('pve1').host;
  const run = async (script: string) => (await cluster.ssh.try(getFirstNodeAddress(cluster), `exec 2>&1; ${script}`, 120_000)).stdout;
  for (const [name, text] of Object.entries(programs)) await writeFile(join(root, folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  await appendFile(join(root, 'etc/proxroll/config.yaml'), config);
  await publishUpgrade(cluster);

  await chmod(join(root, folder), 0o777);
  const refusal = await run('proxroll config check');
  await chmod(join(root, folder), 0o755);
  const preview = await run('proxroll config check && proxroll run --dry-run; cat /root/notes');
  const { phase } = await runServiceToEnd(cluster);
  const notes = (await run('cat /root/notes')).trim().split('\n');
  const [before = '', after = ''] = notes;
  const report = await run('proxroll report --verbose');
  const words = report.replaceAll(/\s+/g, ' ');
  const leftovers = await run(
    "ls -d /run/proxroll-hook-* 2>/dev/null; systemctl list-units --all --no-legend 'proxroll-hook-*'; grep -ls proxroll-hook- /proc/[0-9]*/cgroup",
  );
  const expect = (title: string, text: string, ...parts: readonly string[]) =>
    createVerdict(
      title,
      parts.filter((part) => !text.includes(part)).map((part) => `missing: ${part}`),
    );
  const verdicts = [
    expect('config check names a folder that others can write to', refusal, `${folder}, which leads to ${folder}/note, is writable`),
    expect('a dry run lists the hooks and runs none', preview, 'around pve1', '/root/notes: No such file'),
    expect('the run finished', phase, 'finished'),
    expect(
      'a hook writes outside the sandbox and gets its arguments unchanged',
      before,
      "before|pve1||/root||${HOME} $HOME $$ %n %%|it's a note|",
    ),
    expect('the "after" hook gets the outcome', after, 'after|pve1|success|/root|'),
    createVerdict(
      'the "after" hook ran once, after the reboot',
      notes.length === 2 && before.split('|').at(-1) !== after.split('|').at(-1) ? [] : notes,
    ),
    expect('a hanging hook is stopped and named', words, 'hook hangs after the run did not finish within 1 min', 'waiting for ever'),
    expect('a flooding hook is stopped and named', words, 'hook floods after the run printed more than 1 MB'),
    expect('the child of a hook is stopped and named', words, 'hook forks before the run left processes behind, which were stopped: sleep'),
    createVerdict('no process, unit or file of a hook is left', leftovers.trim() === '' ? [] : [leftovers]),
    expect(
      'the example hooks are installed',
      await run('find /usr/share/proxroll/hooks -type f -perm 755'),
      'healthchecks',
      'kubernetes-drain',
      'wake-server',
    ),
  ];
  printHeading(`proof: hooks, ${options.suite}`);
  printSection('config check and dry run', `${refusal}\n${preview}`);
  printSection('notes of the hook', notes.join('\n'));
  printSection('proxroll report --verbose', report);
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}
