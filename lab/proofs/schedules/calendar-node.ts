/** The node that runs proxroll, in a cluster whose wall clocks a proof can move. The machine's own clock is never changed. */
import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import { run } from '../../command.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { stretchMarginSeconds } from '../../machine-load.ts';
import { captureAsOperator, getFirstNodeAddress, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { parseJournalLines, readRunJournals } from '../../verification/journal.ts';

const library = '/usr/local/lib/clock-offset.so';
const mailFile = '/var/log/lab-mail';
const busyUnits =
  'proxroll.service proxroll-wake.service proxroll-queue.timer proxroll-schedule.service proxroll-inventory.service proxroll-updates.service';
const nextYear = new Date().getUTCFullYear() + 1;

/** Returns a date relative to the first Sunday of a month. */
export function getDateInNextYear(month: number, daysLater = 0): string {
  const firstSunday = 1 + ((7 - new Date(Date.UTC(nextYear, month - 1, 1)).getUTCDay()) % 7);
  return new Date(Date.UTC(nextYear, month - 1, firstSunday + daysLater)).toISOString().slice(0, 10);
}

export class CalendarNode {
  #offsetS = 0;
  #seenUntilMs = 0;

  constructor(private readonly cluster: LabCluster) {}

  async prepare(): Promise<void> {
    await this.installClockAndMail();
    // Each move of the clock would start these.
    await this.type('systemctl mask proxroll-announce.timer proxroll-updates.service');
  }

  async installClockAndMail(): Promise<void> {
    for (const { host } of this.cluster.nodes) {
      await run(['cc', '-shared', '-fPIC', '-o', join(host.root, library), fileURLToPath(new URL('clock-offset.c', import.meta.url))]);
      await writeFile(join(host.root, 'etc/ld.so.preload'), `${library}\n`);
    }
    await writeFile(this.#toPath('/usr/sbin/sendmail'), `#!/bin/sh\ncat >>${mailFile}\n`, { mode: 0o755 });
    await writeFile(this.#toPath(mailFile), '');
  }

  async type(script: string): Promise<string> {
    const { stdout, stderr } = await captureAsOperator(this.cluster, script);
    return `${stdout}${stderr}`.replaceAll(/\s+/g, ' ');
  }

  async install(deb: string): Promise<string> {
    await cp(deb, this.#toPath('/root/proxroll.deb'));
    const output = await this.type('dpkg --force-confold -i /root/proxroll.deb');
    await this.waitUntilIdle();
    return output;
  }

  async saveConfig(config: object): Promise<void> {
    await runAsOperatorOrThrow(this.cluster, `cd /etc/proxroll; echo '${JSON.stringify(config)}' >config.new; mv config.new config.yaml`);
    await this.waitUntilIdle();
  }

  /**
   * Moves the clock to shortly before a time, and waits until that has passed and the service has nothing more to do.
   *
   * @param time - A time as `date` reads it on the node.
   * @param skipsStarts - Stops the timer for the move, so that systemd does not make up for the starts in between.
   */
  async passTime(time: string, skipsStarts = true): Promise<void> {
    const atS = Number(await this.type(`date +%s -d '${time}'`));
    this.#offsetS = atS - (skipsStarts ? stretchMarginSeconds(15) : 6) - Math.floor(Date.now() / 1000);
    const move = `echo ${this.#offsetS} >/etc/lab-clock-offset; systemctl daemon-reexec`;
    for (const { address } of this.cluster.nodes.slice(1)) await this.cluster.ssh.run(address, move);
    await runAsOperatorOrThrow(this.cluster, skipsStarts ? `systemctl stop proxroll.timer; ${move}; systemctl start proxroll.timer` : move);
    await pollUntil(time, 60_000, () => Promise.resolve(Date.now() / 1000 + this.#offsetS > atS + 2 || undefined));
    await this.waitUntilIdle();
  }

  /** @param condition - A shell command that must succeed too. */
  async waitUntilIdle(condition = 'true'): Promise<void> {
    const script = `for i in 1 2; do sleep 0.5; systemctl is-active ${busyUnits}; done; test ! -e /var/lib/proxroll/unfinished && ${condition}`;
    await pollUntil('an idle service', 600_000, async () => {
      const { exitCode, stdout } = await this.cluster.ssh.try(getFirstNodeAddress(this.cluster), script);
      return (exitCode === 0 && !/^(de)?activ/m.test(stdout)) || undefined;
    });
  }

  /** Returns what has happened to runs since the last call, such as `nightly began, nightly finished`. */
  async takeRunEvents(): Promise<string> {
    const events = (await readRunJournals(this.cluster.node('pve1')))
      .flatMap(({ lines }) => {
        const entries = parseJournalLines(lines);
        const name = entries[0]?.event.type === 'run.began' ? entries[0].event.schedule?.name : undefined;
        return entries.flatMap(({ at, event }) => (event.type.startsWith('run.') ? { at, text: `${name} ${event.type.slice(4)}` } : []));
      })
      .filter(({ at }) => at > this.#seenUntilMs)
      .sort((a, b) => a.at - b.at);
    this.#seenUntilMs = events.at(-1)?.at ?? this.#seenUntilMs;
    return events.map(({ text }) => text).join(', ');
  }

  async takeMail(): Promise<string> {
    const text = await readFile(this.#toPath(mailFile), 'utf8');
    await writeFile(this.#toPath(mailFile), '');
    return text;
  }

  #toPath(path: string): string {
    return join(this.cluster.node('pve1').host.root, path);
  }
}
