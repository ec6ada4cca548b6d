/** Verifies with the real systemd that editing `schedule` reprograms proxroll.timer, and that `config check` reports conflicts. */
import type { LabCluster } from '../cluster/lab-cluster.ts';
import { createVerdict, type Verdict } from '../verification/verdict.ts';
import { captureAsOperator } from './terminal.ts';

const configFile = '/etc/proxroll/config.yaml';
const timerDropIns = '/etc/systemd/system/proxroll.timer.d';

/** Waits for the unit that applies the schedule, and then prints the times of the timer. */
const showTimer = `sleep 1; while systemctl list-jobs --no-legend | grep -q proxroll-schedule; do sleep 0.2; done
systemctl show proxroll.timer -p ActiveState -p TimersCalendar; proxroll status --verbose`;

/** Replaces the file by renaming another one, as most editors do. */
const saveConfig = (text: string) => `printf "${text}\\n" >${configFile}.new; mv ${configFile}.new ${configFile}`;

const awaitNextMinute = 'sleep $((61 - $(date +%-S)))';

/** Schedules the first full minute that is at least half a minute away, which leaves a busy machine enough time to apply it. */
const saveNearTime = `due=$(( ($(date +%s) + 90) / 60 * 60 )); ${saveConfig('schedules.default.schedule: daily $(date -d @$due +%H:%M)')}`;
const awaitNearTime = 'while [ $(date +%s) -le $due ]; do sleep 1; done';

/** Waits for a service that the timer may have started, and counts the runs that have begun. */
const showRuns = `sleep 3; while systemctl --quiet is-active proxroll.service; do sleep 0.5; done
echo runs: $(ls /var/lib/proxroll/runs 2>/dev/null | wc -l)`;

/** Needs a node on which proxroll is installed and has not run yet. It leaves the timer off and removes the configuration. */
export async function verifySchedule(cluster: LabCluster): Promise<readonly Verdict[]> {
  const verify = async (requirement: string, script: string, ...expected: readonly RegExp[]) => {
    const { stdout } = await captureAsOperator(cluster, script);
    return createVerdict(
      requirement,
      expected.filter((pattern) => !pattern.test(stdout)).map((pattern) => `missing: ${pattern.source}`),
    );
  };
  const verdicts = [
    await verify(
      'the timer gets the configured schedule when it is turned on',
      `${saveConfig('schedules.default.schedule: first saturday 03:30')}; systemctl enable --now proxroll.timer; ${showTimer}`,
      /OnCalendar=Sat \*-\*-01\.\.07 03:30:00/,
      /Next scheduled run: Sat \d{4}-\d\d-0[1-7] 03:30/,
    ),
    await verify(
      'a new schedule takes effect when it is saved, and a time that has just passed starts no run',
      `${awaitNextMinute}; ${saveConfig('schedules.default.schedule: daily $(date +%H:%M)')}; ${showTimer}
proxroll status --verbose | grep -q "$(date -d tomorrow +%F)" && echo tomorrow; ${showRuns}`,
      /ActiveState=active/,
      /^tomorrow$/m,
      /^runs: 0$/m,
    ),
    await verify(
      'a time that passes while the timer is off starts no run when it is turned on again',
      `${saveNearTime}; ${showTimer}; systemctl stop proxroll.timer; ${awaitNearTime}; systemctl start proxroll.timer; ${showRuns}`,
      /^runs: 0$/m,
    ),
    await verify(
      'the timer starts the service at the new time, and a hold on the cluster keeps it from patching',
      `proxroll hold --cluster; ${saveNearTime}; ${awaitNearTime}; ${showRuns}; journalctl --unit proxroll --output cat; proxroll unhold --cluster`,
      /scheduled runs are suspended/,
      /^runs: 0$/m,
    ),
    await verify(
      'a time that has passed since the timer last fired starts no run either',
      `${awaitNextMinute}; ${saveConfig('schedules.default.schedule: daily $(date +%H:%M)')}; ${showTimer}; ${showRuns}`,
      /^runs: 0$/m,
    ),
    await verify(
      'an invalid configuration leaves the timer as it is',
      `echo 'schedules.default.schedule: sometimes' >${configFile}; ${showTimer}`,
      /ActiveState=active/,
      /OnCalendar=\*-\*-\* /,
    ),
    await verify(
      'removing the setting restores the default, and config check reports that it misses the window',
      `${saveConfig('windows: [sat 04:00-08:00]')}; ${showTimer}; proxroll config check; echo exit $?`,
      /OnCalendar=Sun \*-\*-\* 04:00:00/,
      /That run will not start/,
      /can never start a run.*Sunday at 04:00 by default/,
      /exit [^0]/,
    ),
    await verify(
      'an override of the timer takes precedence, and config check reports the conflict',
      `systemctl stop proxroll.timer; mkdir -p ${timerDropIns}
printf '[Timer]\\nOnCalendar=\\nOnCalendar=Wed 02:00\\n' >${timerDropIns}/override.conf; systemctl daemon-reload
${saveConfig('schedules.default.schedule: sat 04:00\\nwindows: [sat 04:00-08:00]')}; systemctl start proxroll.timer; ${showTimer}; proxroll config check`,
      /Next scheduled run: Wed/,
      /schedules: the timer does not follow the schedule, because \S+override\.conf/,
      /windows: the timer can never start a run.*Wed \*-\*-\* 02:00:00/,
    ),
  ];
  await captureAsOperator(
    cluster,
    `systemctl disable proxroll.timer; systemctl stop proxroll.timer proxroll-schedule.path; rm -r ${timerDropIns} ${configFile}`,
  );
  return verdicts;
}
