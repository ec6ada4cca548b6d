/** Serves the state folder of a simulated program through the web UI. */
import assert from 'node:assert/strict';
import type { SimulatedProgram } from '../cli/simulated-program.ts';
import type { Accounts } from './fake-proxmox-login.ts';
import { startPageFixture, type PageFixture } from './page-fixture.ts';

export async function serveProgramPages(program: SimulatedProgram, accounts: Accounts = {}): Promise<PageFixture> {
  const answer = await program.wishes({ wish: 'facts' });
  assert.ok('facts' in answer);
  const page = await startPageFixture([], {
    accounts,
    root: answer.facts,
    isServiceActive: false,
    sinceMs: program.clock.now() - Date.now(),
  });
  for (const [path, text] of program.disk.files) await page.store.write(path, text, 'passing');
  return page;
}
