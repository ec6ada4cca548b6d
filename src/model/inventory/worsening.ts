/** Describes a node that got worse on a new kernel, in the same words for the terminal, the web UI and notifications. */
import type { NodeWorsening } from './inventory.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';

export function describeWorsening({ findings, suspects }: NodeWorsening): string {
  return `${findings.map(({ summary }) => summary).join('; ')}; suspect: ${suspects.join(', ')}`;
}

export function describeKernelHold({ kernel, holdsKernel }: NodeWorsening): string {
  return holdsKernel
    ? `While this lasts, no run gives kernel ${kernel} to another node.`
    : `This alone does not hold kernel ${kernel} back.`;
}

export function formatWorseningAdvice(node: string): RichText {
  return rich`for the details: ${cmd`proxroll check`}; to keep that kernel off all nodes: ${cmd`proxroll rollback ${node}`}`;
}
