/** Simulates `apt-config dump`. It prints nothing for an unset option (seen with apt 2.6). */
import type { SimProcess } from '../../hosts/process.ts';

export function simulateAptConfig(process: SimProcess): number {
  const files = [...process.node.files].filter(([path]) => path.startsWith('/etc/apt/apt.conf.d/'));
  // An option selects its whole subtree, in any letter case.
  const subtrees = process.argv.slice(2).map((option) => `${option.toLowerCase()}::`);
  for (const line of files.flatMap(([, text]) => text.split('\n'))) {
    const option = /^(\S+) "[^"]*";$/.exec(line)?.[1]?.toLowerCase();
    if (option !== undefined && subtrees.some((subtree) => `${option}::`.startsWith(subtree))) process.out(line);
  }
  const { installed } = process.node.apt;
  if (process.argv.includes('APT::Periodic::Unattended-Upgrade') && installed.has('unattended-upgrades'))
    process.out('APT::Periodic::Unattended-Upgrade "1";');
  return 0;
}
