/** Detects unattended-upgrades, which installs packages automatically. On Debian, installing it also enables it. */
import { readOnlyCommand, commandTimeoutsMs, type HostShell } from '../core/command.ts';
import { packagesOwningFilesQuery } from './dpkg.ts';
import { aptProxyOptions, parseAptProxySettings, type AptProxySettings } from './proxies.ts';
import { rawQuery, runQueries, textQuery, type Query } from '../core/query.ts';
import { combineQueryResults, mapQueryResult, type QueryResult } from '../../model/query-result.ts';

export const unattendedUpgradesPackage = 'unattended-upgrades';
export const unattendedUpgradesService = 'unattended-upgrades.service';
export const unattendedUpgradesProgram = '/usr/bin/unattended-upgrade';

const setting = 'APT::Periodic::Unattended-Upgrade';

export interface AptSettings extends AptProxySettings {
  /** This is true if apt's settings enable unattended-upgrades, whether or not it is installed. */
  readonly unattended: boolean;
}

/** Reads apt's proxy and unattended-upgrades settings. Source: `man apt-config`, seen with apt 2.6. */
export const aptSettingsQuery: Query<AptSettings> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'apt-config', 'dump', ...aptProxyOptions, setting),
  (text) => ({
    ...parseAptProxySettings(text),
    unattended: /^APT::Periodic::Unattended-Upgrade "[1-9a-z]/im.test(text),
  }),
);

/**
 * Checks whether the timer that starts unattended-upgrades is active. apt's settings do not prove that unattended-upgrades runs, because
 * the settings remain after the package is removed, and the timer may be disabled. Source: apt.systemd.daily.
 */
const timerQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'is-active', 'apt-daily-upgrade.timer'),
  ({ stdout }, _source, fail) => {
    const state = stdout.trim();
    if (!/^[a-z]+$/.test(state)) throw fail();
    return state === 'active';
  },
);

/** Returns true if unattended-upgrades is installed, enabled in apt's settings, and its timer is active. */
export async function isUnattendedUpgradesActive(hostShell: HostShell): Promise<QueryResult<boolean>> {
  const { settings, owners, timer } = await runQueries(hostShell, {
    settings: aptSettingsQuery,
    owners: packagesOwningFilesQuery([unattendedUpgradesProgram]),
    timer: timerQuery,
  });
  return mapQueryResult(
    combineQueryResults({ settings, owners, timer }),
    (all) => all.settings.unattended && all.owners.length > 0 && all.timer,
  );
}
