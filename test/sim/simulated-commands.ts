/**
 * Generates `simulated-commands.md`: run `node --import tsx test/sim/simulated-commands.ts`. The commands are collected from
 * runs on all preset worlds, and their recordings from `recorded-situations.ts`. A test fails if the page is out of date.
 */
import { writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { simulatedRun } from '../../bench/simulated-run.ts';
import type { Argv } from '../../src/ports/shell.ts';
import { simulatedPrograms } from '../../sim/commands/index.ts';
import type { WorldSpec } from '../../sim/world/spec.ts';
import { threeNodeWorld, presetWorlds } from '../../sim/world/presets.ts';
import { loadRecordingByName } from './commands/compare-recordings.ts';
import { recordedSituations } from './commands/recorded-situations.ts';

export const simulatedCommandsPageUrl = new URL('simulated-commands.md', import.meta.url);

export async function renderSimulatedCommandsPage(): Promise<string> {
  const rows = await listCommandRows();
  const recorded = rows.filter(({ recordings }) => recordings.length > 0);
  const others = rows.filter((row) => !recorded.includes(row));
  const inLab = others.filter(({ form }) => isRealInLab(form));
  const list = (forms: readonly CommandRow[]): string => forms.map(({ form }) => `- \`${form}\``).join('\n');
  return `# Simulated commands

Every command that simulated runs give to their hosts, and what vouches for the answer. This page is made by
\`test/sim/simulated-commands.ts\`.

## Held against recordings of real hosts (${recorded.length})

The same situation is built in the simulator, and keys, types, streams and exit code must be those of the recording
(\`test/sim/commands/recorded-situations.ts\`). The recordings lie in \`test/recorded/\`.

${recorded.map(({ form, recordings }) => `- \`${form}\`: ${recordings.join(', ')}`).join('\n')}

## Without a recording, but real in the lab (${inLab.length})

The same clients ask the real programs on the booted hosts of the [lab](../../lab/README.md), in every proof. What the simulator answers
was written after their manuals.

${list(inLab)}

## Without a recording, and not real in the lab (${others.length - inLab.length})

Written after the manuals and sources of Proxmox VE and Ceph alone, or the lab only has a stand-in. Recordings of these are welcome.

${list(others.filter((row) => !inLab.includes(row)))}
`;
}

interface CommandRow {
  readonly form: string;
  readonly recordings: readonly string[];
}

/** Returns one row for each form of a command, sorted by form. */
export async function listCommandRows(): Promise<readonly CommandRow[]> {
  const recordings = new Map<string, string[]>();
  const row = (argv: Argv): string[] => {
    const form = getCommandForm(argv);
    const names = recordings.get(form) ?? [];
    recordings.set(form, names);
    return names;
  };
  for (const argv of await listIssuedCommands()) row(argv);
  for (const { argv, recorded } of recordedSituations)
    row(argv ?? (loadRecordingByName(recorded).command.split(' ') as unknown as Argv)).push(recorded);
  for (const program of Object.keys(simulatedPrograms))
    if (![...recordings.keys()].some((form) => form.split(' ')[0] === program)) row([program]);
  return [...recordings]
    .map(([form, names]) => ({ form, recordings: [...new Set(names)].sort() }))
    .sort((a, b) => (a.form < b.form ? -1 : 1));
}

const withCeph: WorldSpec = { ...threeNodeWorld, ceph: { monitors: ['pve1', 'pve2', 'pve3'], managers: ['pve1', 'pve2'] } };

/** Returns the commands that complete runs issue on all preset worlds, including those started in units. */
async function listIssuedCommands(): Promise<readonly Argv[]> {
  const all: Argv[] = [];
  for (const world of [...Object.values(presetWorlds), withCeph].filter(({ nodes }) => Object.keys(nodes).length > 0)) {
    const { calls } = await simulatedRun(world, 0, { guests: { default: 'migrate' } });
    for (const { argv } of calls.flatMap(({ commands }) => commands)) {
      all.push(argv);
      const inside = argv.indexOf('--');
      if (argv[0] === 'systemd-run' && inside >= 0) all.push(argv.slice(inside + 1) as unknown as Argv);
    }
  }
  return all;
}

/** Returns the program and its subcommand, without arguments that name a particular node or guest. */
function getCommandForm([program, ...words]: Argv): string {
  const plain = words.filter((word) => !word.startsWith('-') && word !== '');
  const [first = '', second = ''] = plain;
  switch (program) {
    case 'pvesh':
      return `${program} ${first} ${second.replace(/\/nodes\/[^/]+/, '/nodes/NODE')}`;
    case 'qm':
    case 'pct':
    case 'pvecm':
    case 'systemctl':
    case 'apt-mark':
    case 'zpool':
    case 'timedatectl':
      return `${program} ${first}`;
    case 'ha-manager':
      return first === 'crm-command' ? `${program} ${first} ${second}` : `${program} ${first}`;
    case 'ceph':
      return [program, ...plain.filter((word) => /^[a-z-]+$/.test(word) && word !== 'json').slice(0, 2)].join(' ');
    case 'env':
      return 'env TZ=UTC pvesr status';
    case 'proxmox-boot-tool':
    case 'ip':
      return `${program} ${first} ${second}`.trim();
    case 'apt-get':
      return `${program} ${words.includes('-s') ? '-s ' : words.includes('--download-only') ? '--download-only ' : ''}${plain.find((word) => /^[a-z-]+$/.test(word)) ?? ''}`;
    case 'dpkg':
    case 'corosync-cfgtool':
    case 'corosync-quorumtool':
      return [program, ...words].join(' ');
    case 'cat':
    case 'stat':
    case 'head':
    case 'touch':
    case 'tee':
    case 'mkdir':
    case 'rmdir':
    case 'rm':
    case 'find':
    case 'grep':
      return `${program} ${words.find((word) => word.startsWith('/')) ?? ''}`.trim();
    default:
      return program;
  }
}

/**
 * The lab's hosts have the real Debian programs. Proxmox VE's tools, files and logs, and hardware queries, are stubbed or
 * missing there.
 */
function isRealInLab(form: string): boolean {
  const [program = ''] = form.split(' ');
  const fromDebian =
    /^(apt-get|apt-mark|busctl|cat|corosync-quorumtool|date|df|dpkg|dpkg-query|find|findmnt|grep|head|hostname|ip|journalctl|mkdir|od|rm|rmdir|sh|stat|systemctl|systemd-run|tee|touch|true)$/;
  return fromDebian.test(program) && !/\/etc\/pve|\/log\/pve/.test(form);
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  writeFileSync(simulatedCommandsPageUrl, await renderSimulatedCommandsPage());
