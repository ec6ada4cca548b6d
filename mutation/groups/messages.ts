/** The files that decide whether anybody hears of a problem. */
import type { AreaGroup } from './group.ts';

export const messagesGroup: AreaGroup = {
  name: 'messages',
  requiredPercent: 90,
  sources: [
    'src/cli/actions/notifications/news-filter.ts',
    'src/model/inventory/exposure-rule.ts',
    'src/model/inventory/missing-fixes.ts',
    'src/model/inventory/part-time-guests.ts',
    'src/notifications/exposure-news.ts',
  ],
  extraTests: {
    'model/inventory/missing-fixes': ['test/report/problem-text.test.ts'],
    'model/inventory/part-time-guests': ['test/model/inventory/exposure-rule.test.ts'],
  },
};
