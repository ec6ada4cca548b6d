/** unattended-upgrades, which installs packages by itself. Debian's own settings switch it on with its installation. */
import { readOnlyCommand, commandTimeoutsMs, type HostShell } from '../core/command.ts';
import { owningPackagesQuery } from './dpkg.ts';
import { rawQuery, runQueries, textQuery, type Query } from '../core/query.ts';
import { combineQueryResults, mapQueryResult, type QueryResult } from '../../model/query-result.ts';

export const unattendedUpgradesPackage = 'unattended-upgrades';
export const unattendedUpgradesService = 'unattended-upgrades.service';
export const unattendedUpgradesProgram = '/usr/bin/unattended-upgrade';

const setting = 'APT::Periodic::Unattended-Upgrade';

export interface AptSettings {
  /** Empty without one. */
  readonly proxy: string;
  /** Whether unattended-upgrades may work, if it is installed. */
  readonly unattended: boolean;
}

/** Source: `man apt-config`, seen with apt 2.6. */
export const aptSettingsQuery: Query<AptSettings> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'apt-config', 'dump', 'Acquire::http::Proxy', setting),
  (text) => ({
    proxy: /^Acquire::http::Proxy "([^"]*)";$/m.exec(text)?.[1] ?? '',
    unattended: /^APT::Periodic::Unattended-Upgrade "[1-9a-z]/m.test(text),
  }),
);

/** Its settings stay when it is removed, and its timer may be switched off. Source: apt.systemd.daily. */
const timerQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'is-active', 'apt-daily-upgrade.timer'),
  ({ stdout }, _source, fail) => {
    const state = stdout.trim();
    if (!/^[a-z]+$/.test(state)) throw fail();
    return state === 'active';
  },
);

/** Whether it works on this machine. */
export async function isUnattendedUpgradesActive(on: HostShell): Promise<QueryResult<boolean>> {
  const { settings, owners, timer } = await runQueries(on, {
    settings: aptSettingsQuery,
    owners: owningPackagesQuery([unattendedUpgradesProgram]),
    timer: timerQuery,
  });
  return mapQueryResult(
    combineQueryResults({ settings, owners, timer }),
    (all) => all.settings.unattended && all.owners.length > 0 && all.timer,
  );
}
