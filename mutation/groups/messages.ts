/** The files that decide whether anybody hears of a problem. */
import type { AreaGroup } from './group.ts';

export const messagesGroup: AreaGroup = {
  name: 'messages',
  sources: [
    'src/cli/actions/notifications/news-filter.ts',
    'src/model/inventory/exposure-rule.ts',
    'src/model/inventory/missing-fixes.ts',
    'src/model/inventory/part-time-guests.ts',
    'src/notifications/exposure-news.ts',
  ],
};
