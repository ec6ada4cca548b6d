import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describePlannedHook, formatHookCommandLine, wholeRunSubject } from '../../../src/model/run/hook.ts';

// The web UI shows both texts without redacting them again.
const command = ['/usr/bin/curl', '--data=token=hunter2', 'https://hc-ping.com/5bf66975-d4c7/fail'];
const redacted = "/usr/bin/curl '--data=token=[secret]' 'https://hc-ping.com/[secret]'";

test('redacts secrets in the commands of a planned hook', () => {
  assert.equal(
    describePlannedHook({ name: 'ping', before: command, after: command, subjects: ['the run'] }),
    `around the run; before: ${redacted}; after: ${redacted}`,
  );
});

test('redacts secrets in the command line of a hook that is still due', () => {
  assert.equal(
    formatHookCommandLine({ hook: 'ping', phase: 'after', subject: wholeRunSubject, command, timeoutMs: 1 }),
    `PROXROLL_HOOK=ping PROXROLL_PHASE=after PROXROLL_KIND=run ${redacted}`,
  );
});
