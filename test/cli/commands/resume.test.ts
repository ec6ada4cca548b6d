import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createServiceWithPausedRun } from '../../paused-service.ts';

// Kernel errors are compared without their numbers.
test('resume must name the kernel errors that it accepts', async () => {
  const service = await createServiceWithPausedRun();
  const { err } = await service.calls(['resume']);
  assert.match(err, /^Resuming accepts this kernel error: .*ata3\.#: failed command: READ FPDMA QUEUED$/m);
});
