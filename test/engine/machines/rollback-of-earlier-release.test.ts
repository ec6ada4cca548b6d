/** Each journal in `rollback-journals/` was written by the release in its name, in the scenario beside it. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { playScenario, restoreOldSimulation } from '../../compatibility/journal-fixtures.ts';

const run = '20260301-0400-0a84';
const read = (name: string): string => readFileSync(new URL(`rollback-journals/${name}`, import.meta.url), 'utf8');

/** A rollback that has begun is completed. The current code, which stands in for the old release until the kill, has made the save. */
const snapshotByStep = { 'shut-down': `proxroll-${run}`, 'roll-back': `proxroll-${run}-saved`, start: `proxroll-${run}-saved` };

for (const release of ['0.2.0', '0.3.0', '0.4.0'])
  for (const [step, snapshot] of Object.entries(snapshotByStep))
    test(`cancels a run of ${release} that was killed in the step "${step}" of a rollback, and starts the guest`, async () => {
      // The old releases sent their command at once, whereas the current code checks the saved state first.
      const yaml = read(`killed-in-${step}.yaml`).replace('guests/ct 120 (apps)/roll-back started', 'rollback of guest 120 begins');
      const scenario = parseScenario(restoreOldSimulation(yaml), step);
      const { rehearsal } = await playScenario(scenario, { life: 2, run, text: read(`killed-in-${step}.${release}.jsonl`) });
      // The current code logged its own events before the old journal replaced them.
      assert.deepEqual(
        rehearsal.problems.filter((text) => !text.endsWith('was logged, but is missing from the journal on disk')),
        ['run: the outcome is abandoned, expected finished'],
      );
      const { status, snapshots } = rehearsal.world.guest(120);
      assert.deepEqual([status, snapshots], ['running', [snapshot]]);
    });
