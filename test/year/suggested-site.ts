/** Gives a home site the unedited output of `proxroll config suggest` instead of the manual's configuration. */
import assert from 'node:assert/strict';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { hourMs } from './local-time.ts';
import { ownerSettings, readYearSite, type YearSite, type YearSiteName } from './sites.ts';
import { ownNode } from './systemd.ts';

/** The backup job still runs in the evening at that time, because the judge knows only the usual window. It then moves into the runs. */
export async function withSuggestedConfig(site: YearSite): Promise<YearSite> {
  const backupJobs = [{ storage: site.backupJob.storage, schedule: '21:00', afterMs: 16 * hourMs }];
  const program = await SimulatedProgram.make({ world: { ...site.world, backupJobs }, ownNode, config: ownerSettings });
  const { exit, out, err } = await program.calls(['config', 'suggest']);
  assert.equal(exit, 0, err);
  return { ...site, config: `${ownerSettings}${out}` };
}

export async function openYearSite(name: YearSiteName): Promise<YearSite> {
  const site = readYearSite(name);
  if (name !== 'stock-zfs') return site;
  const suggested = await withSuggestedConfig(site);
  const config = suggested.config.replace(/^( +type:ct: \{)/m, '$1 applications: update,');
  assert.notEqual(config, suggested.config);
  return { ...suggested, config };
}
