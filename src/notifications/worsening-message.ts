/** Builds the notification that a node got worse after its update. */
import type { NodeWorsening } from '../model/inventory/inventory.ts';
import { describeKernelHold, formatWorseningAdvice } from '../model/inventory/worsening.ts';
import type { NotificationMessage } from '../model/notifications/message.ts';
import { toNotificationFacts } from './message-facts.ts';

export function buildWorseningNotification(
  { cluster, host }: Pick<NotificationMessage, 'cluster' | 'host'>,
  atMs: number,
  node: string,
  worsening: NodeWorsening,
): NotificationMessage {
  const { kernel, findings, suspects, holdsKernel } = worsening;
  return {
    cluster,
    host,
    atMs,
    kind: 'unhealthy',
    severity: holdsKernel ? 'error' : 'warning',
    outcome: `${node} ${holdsKernel ? 'got' : 'may have got'} worse on kernel ${kernel}`,
    text: describeKernelHold(worsening),
    code: 'node-health',
    facts: toNotificationFacts(
      ...findings.map(({ summary }) => ['seen', summary] as const),
      ['suspect', suspects.join(', ')],
      ['next', formatWorseningAdvice(node)],
    ),
  };
}
