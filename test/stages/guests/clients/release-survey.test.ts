import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { UnparsableOutputError } from '../../../../src/clients/core/command.ts';
import { containerFeaturesQuery } from '../../../../src/stages/guests/clients/container-features.ts';
import { releaseSurveyQuery } from '../../../../src/stages/guests/clients/release-survey.ts';
import { parsed } from '../../../clients/command-results.ts';
import { assertProperty } from '../../../support/property.ts';

test('never takes a truncated survey for a complete one', () => {
  const text = 'architecture\tamd64\nvenv\t/opt/backend\ncluster\t15\tmain\nend';
  for (let length = 0; length < text.length; length++)
    assert.throws(() => parsed(releaseSurveyQuery, text.slice(0, length)), UnparsableOutputError);
});

test('no file name in a guest brings control characters into the advice', () => {
  assertProperty(
    fc.property(fc.array(fc.integer({ min: 1, max: 160 })), (codes) => {
      const { venvs } = parsed(releaseSurveyQuery, `architecture\tamd64\nvenv\t/${String.fromCodePoint(...codes)}\nend\n`);
      assert.match(venvs[0]?.path ?? '', /^\/\P{Cc}*$/u);
    }),
  );
});

test('a feature that waits for a restart is not in effect', () => {
  const text = 'features: keyctl=1,mount=nfs;cifs\nrootfs: local:1\n\n[pve:pending]\nfeatures: nesting=1\n';
  assert.deepEqual(parsed(containerFeaturesQuery('pve1', 110), text), ['keyctl=1', 'mount=nfs;cifs']);
});
