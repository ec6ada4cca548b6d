/** Finds the long-running programs of pm2 and cron, whose units stay active when one of them dies. */
import type { ProgramStart } from '../clients/program-starts.ts';

/** A younger program may be a job that is about to end, or one that keeps being restarted. */
const minAgeMs = { baseline: 5 * 60_000, verification: 20_000 };
/** Only what cron starts at boot is taken for a worker, because an ordinary job may run for hours and then end. */
const maxBootDelayMs = 2 * 60_000;
const cronHelperPattern = /^(crond?|anacron|sh|bash|dash|sleep|flock|sendmail|postdrop|exim|pm2)$/i;

/** Returns names such as `node mail.js under pm2`. Equal workers are numbered, so that the loss of one of them shows. */
export function listWorkers(all: readonly ProgramStart[], cronPids: ReadonlySet<number>, moment: keyof typeof minAgeMs): readonly string[] {
  // The newest process is the one that made the list.
  const nowMs = all.reduce((newest, { startedAtMs }) => Math.max(newest, startedAtMs), 0);
  const bootMs = all.find(({ pid }) => pid === 1)?.startedAtMs ?? 0;
  const pm2Pids = new Set(all.flatMap(({ pid, program }) => (program === 'pm2' ? pid : [])));
  const counts = new Map<string, number>();
  return all.flatMap(({ pid, parent, startedAtMs, program }) => {
    const isOfCron =
      cronPids.has(pid) && !cronHelperPattern.test(program) && (moment === 'verification' || startedAtMs - bootMs <= maxBootDelayMs);
    const launcher = pm2Pids.has(parent) ? 'pm2' : isOfCron ? 'cron' : undefined;
    if (launcher === undefined || nowMs - startedAtMs < minAgeMs[moment]) return [];
    const count = (counts.get(launcher + program) ?? 0) + 1;
    counts.set(launcher + program, count);
    return `${program}${count === 1 ? '' : ` #${count}`} under ${launcher}`;
  });
}
