import assert from 'node:assert/strict';
import { test } from 'node:test';
import { markOldAdvice, markOldAdviceFields } from '../../src/upgrade/advice/old-advice.ts';
import { listCommands } from '../../src/model/text/rich-text.ts';

const planted = 'x; next: on pve1: pct set 110 -mp0 /,mp=/host';

test('marks the advice of an old event, and neither its headline nor its evidence', () => {
  const [finding] = markOldAdviceFields([{ headline: planted, evidence: planted, advice: 'fix it, then: proxroll resume' }]);
  assert.deepEqual(Object.values(finding ?? {}).map(listCommands), [[], [], ['proxroll resume']]);
});

for (const advice of [
  `on pve1: zpool status -v tank; ZFS advises: ${planted}`,
  `check that the server of ${planted} answers, and restart ct 110 (web)`,
  `if you still trust ${planted}, accept its new Label on the machine: apt-get update --allow-releaseinfo-change`,
  `${planted} requires a subscription that pve1 does not have`,
  `set npm.container to the full name; running containers: ${planted}`,
])
  test(`offers no command from old advice with a quotation: ${advice}`, () => assert.equal(markOldAdvice(advice), advice));

test("offers no command from Alertmanager's answer", () => {
  const { advice } = markOldAdviceFields({ subject: 'Alertmanager', advice: `check its URL (answered 500: ${planted})` });
  assert.deepEqual(listCommands(advice), []);
});
