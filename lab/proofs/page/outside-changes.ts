/** Changes holds and the timer without proxroll's commands. Each change must show in the first answer that follows it. */
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import { getFirstNodeAddress, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { createVerdict, findMissingText, type Verdict } from '../../verification/verdict.ts';
import { getPageText } from '../../../test/web/page-text.ts';
import { createPageVisitor } from './visitor.ts';

/** The timer must be off, and nothing may be on hold. */
export async function verifyOutsideChanges(cluster: LabCluster): Promise<readonly Verdict[]> {
  const anna = createPageVisitor(getFirstNodeAddress(cluster), 'anna@pam');
  // His pages, like the route for dashboards, never ask the root helper.
  const bob = createPageVisitor(getFirstNodeAddress(cluster), 'bob@pve');
  const verdicts: Verdict[] = [];
  const expect = async (script: string, read: () => Promise<string | undefined>, wanted: RegExp, node = 'pve1'): Promise<void> => {
    await read();
    await runAsOperatorOrThrow(cluster, script, node);
    const text = getPageText((await read()) ?? '');
    verdicts.push(createVerdict(`the next request shows this on ${node}: ${script}`, findMissingText(text, wanted)));
  };
  // systemd may pass a line number before the file, and opens an editor only on a terminal.
  const editor = `for file; do :; done; printf "[Timer]\\nOnCalendar=\\nOnCalendar=Sat 05:06\\n" >"$file"`;
  await runAsOperatorOrThrow(cluster, `cat >/root/editor <<'EOF'\n${editor}\nEOF`);
  const edit = "EDITOR='sh /root/editor' script -qec 'systemctl edit proxroll.timer' /dev/null";
  await expect('systemctl start proxroll.timer', () => bob.open('/'), /Next run: .*04:00/);
  await expect(edit, () => anna.open('/'), /Next run: [^.]*05:06/);
  await expect('echo stocktaking >/etc/proxroll/maintenance', () => anna.open('/'), /the cluster is on hold.*stocktaking/i);
  await expect('rm /etc/proxroll/maintenance', () => bob.open('/'), /Next run: [^.]*05:06/);
  await expect('echo new disk >/etc/proxroll/hold', () => bob.open('/'), /1 machine that you can see needs attention.*on hold/);
  await expect('rm /etc/proxroll/hold', () => anna.open('/machines/node/pve1'), /^(?!.*on hold[^?]).*Set the hold/);
  if (cluster.nodes.length > 1)
    await expect(
      'mkdir -p /etc/proxroll; echo new fan >/etc/proxroll/hold',
      () => anna.reload('/machines/node/pve2'),
      /is on hold.*new fan/,
      'pve2',
    );
  await expect('systemctl stop proxroll.timer', () => bob.open('/'), /No run is scheduled/);
  return verdicts;
}
