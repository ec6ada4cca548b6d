import { test } from 'node:test';
import { assertAsRecorded } from './compare-recordings.ts';
import { recordedSituations } from './recorded-situations.ts';

for (const situation of recordedSituations)
  test(`${situation.what} must look as recorded (${situation.recorded})`, () => assertAsRecorded(situation));
