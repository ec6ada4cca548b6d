/** Simulates the search for what a restart would end for good. */
import type { SimProcess } from '../../hosts/process.ts';

export function printEphemeralCandidates(process: SimProcess): number {
  for (const [index, item] of process.node.ephemeral.entries()) {
    const [kind, name = '', script = '-'] = item.split(' ');
    const facts = `${5000 + index} 1 86400`;
    if (kind === 'program') process.out(`login ${facts} ${script === '-' ? 1 : 0} ${name} ${script} -`);
    else process.out(`${kind === 'service' ? 'unit' : 'container'} ${facts} 0 /usr/bin/server - ${name}`);
  }
  return 0;
}
