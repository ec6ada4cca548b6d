/**
 * Runs Ceph's `ok-to-stop` commands, which say whether daemons can stop without an outage. Note that Ceph also answers yes for a daemon
 * that does not exist.
 */
import { z } from 'zod';
import { assertNotCliOption, readOnlyCommand, commandTimeoutsMs } from '../../../../clients/core/command.ts';
import { lenientBooleanSchema, lenientNumberSchema, optionalJsonField, parseJsonOutput } from '../../../../clients/core/lenient-json.ts';
import { rawQuery, type Query } from '../../../../clients/core/query.ts';
import type { CephStopSafety } from '../../../../model/cluster/ceph.ts';
import { cephBaseArgv } from './command.ts';

const safetySchema = z.object({ ok_to_stop: lenientBooleanSchema, num_not_ok_pgs: optionalJsonField(lenientNumberSchema) });

/** Checks whether all these OSDs can stop at the same time without making data unavailable. */
export function osdOkToStopQuery(osds: readonly number[]): Query<CephStopSafety> {
  const command = readOnlyCommand(commandTimeoutsMs.ceph, ...cephBaseArgv, 'osd', 'ok-to-stop', ...osds.map(String), '-f', 'json');
  return rawQuery(command, (result, source, fail) => {
    // Exit code 16 (EBUSY) means that stopping is not safe now. Older versions give the reason only on stderr.
    if (result.exitCode !== 0 && result.exitCode !== 16) throw fail();
    const why = result.stderr.trim().split('\n')[0] ?? '';
    if (result.stdout.trim() === '') return result.exitCode === 0 ? { safe: true } : { safe: false, why };
    const { ok_to_stop: safe, num_not_ok_pgs: unavailablePgs } = parseJsonOutput(safetySchema, result.stdout, source);
    if (safe && result.exitCode === 0) return { safe: true };
    return { safe: false, why: unavailablePgs === undefined ? why : `${unavailablePgs} placement groups would become unreachable` };
  });
}

/** Checks whether these monitors can stop without losing quorum, or whether standbys can replace these metadata servers. */
export function daemonOkToStopQuery(type: 'mon' | 'mds', ids: readonly string[]): Query<CephStopSafety> {
  const command = readOnlyCommand(commandTimeoutsMs.ceph, ...cephBaseArgv, type, 'ok-to-stop', ...ids.map(assertNotCliOption));
  return rawQuery(command, ({ exitCode, stderr }, _source, fail) => {
    if (exitCode === 0) return { safe: true };
    if (exitCode !== 16) throw fail();
    return { safe: false, why: /^Error EBUSY: (.*)$/m.exec(stderr)?.[1]?.trim() ?? 'Ceph gave no reason' };
  });
}
