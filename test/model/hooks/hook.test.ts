import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describePlannedHook, wholeRunSubject } from '../../../src/model/hooks/hook.ts';
import { buildHookEnvironment, formatHookCommandLine } from '../../../src/model/hooks/environment-variables.ts';

// The web UI shows both texts without redacting them again.
const command = ['/usr/bin/curl', '--data=token=hunter2', 'https://hc-ping.com/5bf66975-d4c7/fail'];
const redacted = '/usr/bin/curl … sha256:b981513c';

test('shows the program and the hash of each command of a planned hook', () => {
  assert.equal(
    describePlannedHook({ name: 'ping', before: command, after: command, subjects: ['the run'] }),
    `around the run; before: ${redacted}; after: ${redacted}`,
  );
});

test('names a due command that has arguments, because they are not stored', () => {
  assert.equal(
    String(formatHookCommandLine({ hook: 'ping', phase: 'after', subject: wholeRunSubject, command, timeoutMs: 1 })),
    'run the after command of hook ping, with the variables PROXROLL_HOOK=ping PROXROLL_PHASE=after PROXROLL_KIND=run',
  );
});

test('a hook is told the schedule of its run', () => {
  const call = { hook: 'ping', phase: 'before', subject: wholeRunSubject, command: ['/bin/true'], timeoutMs: 1 } as const;
  const runs = [{ schedule: { name: 'nightly' } }, { trigger: 'timer' }, {}] as const;
  assert.deepEqual(
    runs.map((run) => buildHookEnvironment(call, run)['PROXROLL_SCHEDULE']),
    ['nightly', 'default', undefined],
  );
});
