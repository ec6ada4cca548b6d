/** Ceph's health codes and flags, grouped by what they mean for a reboot or a daemon restart. */

/**
 * According to Ceph's documentation, an upgrade or a daemon restart clears these health codes, so they do not block a run even as errors.
 * DAEMON_OLD_VERSION becomes an error once three versions are running, and MGR_MODULE_ERROR is always an error.
 */
export const codesClearedByPatching: readonly string[] = [
  'DAEMON_OLD_VERSION',
  'MGR_MODULE_ERROR',
  'MGR_MODULE_DEPENDENCY',
  'BLUESTORE_NO_COMPRESSION',
];

/**
 * As warnings, these codes do not affect whether a host can be taken down. TOO_MANY_PGS is excluded because a restarted OSD may refuse
 * placement groups above its limit. Codes about failing disks or low capacity are excluded too. Source: Ceph's documentation, "Health
 * checks".
 */
export const harmlessCephCodes: readonly string[] = [
  // Proxmox VE itself ignores these during rolling restarts.
  'MON_CLOCK_SKEW',
  'RECENT_CRASH',
  'TELEMETRY_CHANGED',
  'AUTH_INSECURE_GLOBAL_ID_RECLAIM',
  'AUTH_INSECURE_GLOBAL_ID_RECLAIM_ALLOWED',
  'BLUESTORE_DISK_SIZE_MISMATCH',
  'BLUESTORE_SLOW_OP_ALERT',
  'PG_NOT_SCRUBBED',
  'PG_NOT_DEEP_SCRUBBED',
  'LARGE_OMAP_OBJECTS',
  'BLUESTORE_BLUEFS_OVERSIZED',
  // This code reports a past event.
  'RECENT_MGR_MODULE_CRASH',
  // These codes report suboptimal settings, which a reboot does not affect.
  'OSD_UPGRADE_FINISHED',
  'MON_MSGR2_NOT_ENABLED',
  'OLD_CRUSH_TUNABLES',
  'OLD_CRUSH_STRAW_CALC_VERSION',
  'OSD_FILESTORE',
  'OSD_NO_DOWN_OUT_INTERVAL',
  'OSD_ORPHAN',
  'POOL_APP_NOT_ENABLED',
  'POOL_PG_NUM_NOT_POWER_OF_TWO',
  'POOL_TOO_FEW_PGS',
  'POOL_TOO_MANY_PGS',
  'TOO_FEW_PGS',
  'MANY_OBJECTS_PER_PG',
  'POOL_SCRUB_FLAGS',
  'SMALLER_PGP_NUM',
  'POOL_TARGET_SIZE_BYTES_OVERCOMMITTED',
  'POOL_HAS_TARGET_SIZE_BYTES_AND_RATIO',
  'DASHBOARD_DEBUG',
  // These codes report reduced performance or less precise accounting.
  'PG_SLOW_SNAP_TRIMMING',
  'MDS_CLIENT_RECALL',
  'MDS_CLIENT_RECALL_MANY',
  'BLUEFS_SPILLOVER',
  'BLUESTORE_FREE_FRAGMENTATION',
  'BLUESTORE_LEGACY_STATFS',
  'BLUESTORE_NO_PER_POOL_OMAP',
  'BLUESTORE_NO_PER_PG_OMAP',
  // Ceph raises MON_DISK_LOW at 30 % free space, and a separate check covers the nodes' disk usage. MON_DISK_CRIT still blocks.
  'MON_DISK_LOW',
  'MON_DISK_BIG',
];

/**
 * Ceph 19.2.6 and 20.2.4 raise these codes in every existing cluster until its keys are rotated, two of them as errors. The rotation needs
 * all daemons to be updated first, so the codes must not block the update.
 */
export const insecureKeyCodes: readonly string[] = [
  'AUTH_INSECURE_SERVICE_KEY_TYPE',
  'AUTH_INSECURE_SERVICE_TICKETS',
  'AUTH_INSECURE_ROTATING_SERVICE_KEY_TYPE',
  'AUTH_INSECURE_CLIENT_KEY_TYPE',
  'AUTH_INSECURE_KEYS_ALLOWED',
  'AUTH_INSECURE_KEYS_CREATABLE',
];

/** These warnings mean that clients cannot read or write some data. A guest that is moved or restarted meanwhile may hang. */
export const stalledIoCodes: readonly string[] = ['PG_AVAILABILITY', 'POOL_FULL', 'OBJECT_UNFOUND'];

/** These health codes add no information beyond the fact that some placement groups are not clean. */
export const uncleanPgCodes: readonly string[] = ['PG_DEGRADED', 'OBJECT_MISPLACED'];

/** Administrators set these flags for maintenance. None of them delays the failover from an OSD or its recovery. */
export const harmlessCephFlags: readonly string[] = [
  'noout',
  'noscrub',
  'nodeep-scrub',
  'notieragent',
  'noautoscale',
  'nosnaptrim',
  'norebalance',
];

/** These flags stop all reads or writes. `ceph osd set pause` sets the first two. */
export const ioStoppingFlags: readonly string[] = ['pauserd', 'pausewr', 'full'];

/**
 * With `nodown`, clients keep sending requests to a stopped OSD and hang. With `noup`, a restarted OSD cannot rejoin. `ok-to-stop` ignores
 * both flags.
 */
export const failoverBlockingFlags: readonly string[] = ['nodown', 'noup'];

/** While one of these flags is set, data may never finish moving. */
export const recoveryBlockingFlags: readonly string[] = ['norebalance', 'nobackfill', 'norecover'];
