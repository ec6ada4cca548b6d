import { test } from 'node:test';
import { assertAsRecorded } from './compare-recordings.ts';
import { recordedSituations } from './recorded-situations.ts';

for (const situation of recordedSituations)
  test(`${situation.what} matches its recording (${situation.recorded})`, () => assertAsRecorded(situation));
