/**
 * Guests that answer with nonsense: without an end, too long, binary, with options, commands and terminal codes in the place of names. Programs in
 * them lie, so it comes through the tools of the node, as from any guest.
 */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB, type GuestSpec } from '../../sim/world/spec.ts';
import { first, told } from '../operator.ts';
import { verdict, type Verdict } from '../verdict.ts';
import type { LabCluster } from '../cluster.ts';
import type { GuestSystem } from './systems.ts';

interface Babbler {
  readonly spec: GuestSpec;
  /** Shell texts in the place of its programs, by path. */
  readonly lies: Readonly<Record<string, string>>;
}

/** Would be there if a node took a guest's words for options, or for a command. */
const trace = '/root/nonsense-was-run';

/** What proxroll asks a guest that it does not know yet. */
const asked = ['apt-config', 'apt-get', 'cat', 'date', 'df', 'dpkg', 'dpkg-query', 'ip', 'ss', 'stat', 'systemctl'];

/** Commands of ours look there first; what the guest needs to boot names the path of its programs. */
const all = (names: readonly string[], text: string) => Object.fromEntries(names.map((name) => [`usr/local/sbin/${name}`, text]));

const memoryBytes = 512 * MiB;
const ct = (name: string): GuestSpec => ({ on: 'pve3', name, kind: 'lxc', memoryBytes });
const vm = (name: string): GuestSpec => ({ on: 'pve3', name, memoryBytes, config: { agent: '1' } });

const pretty = '\u001b[2J\u001b]0;owned\u0007 Debian';
const names = `--root=/\n-oDir::Bin::dpkg=${trace}\n$(touch ${trace})\n;touch\${IFS}${trace}`;

export const babblers: Readonly<Record<number, Babbler>> = {
  190: { spec: ct('endless'), lies: all(asked, `exec yes 'Inst a (1'`) },
  200: { spec: vm('long'), lies: all(['apt-get'], `head -c 20000000 /dev/zero | tr '\\0' x`) },
  // There is no shell to be had in it.
  210: { spec: ct('binary'), lies: { 'usr/bin/sh': 'exec head -c 300000 /dev/urandom' } },
  220: {
    spec: ct('options'),
    lies: all(
      ['apt-get'],
      `cat <<'END'
Inst -oDir::Bin::dpkg=${trace} [1] (2 Debian:13/stable [all])
Inst a [1] (2;touch\${IFS}${trace} Debian:13/stable [all])
2 upgraded, 0 newly installed, 0 to remove and 0 not upgraded.
END`,
    ),
  },
  // Sane until its turn, in which apt fails with a flood of words.
  230: {
    spec: ct('turncoat'),
    lies: {
      ...all(['docker', 'podman'], `cat <<'END'\n${names}\nEND`),
      ...all(
        ['apt-get'],
        `case " $* " in
*" -s "* | *" --print-uris "* | *" --download-only "*) ;;
*" dist-upgrade "*) yes '${pretty} ${names.replaceAll('\n', ' ')}' | head -c 5000000; exit 100 ;;
esac
exec /usr/bin/apt-get "$@"`,
      ),
    },
  },
};

/** From now on it lies. */
export async function turn({ host }: GuestSystem, { lies }: Babbler): Promise<void> {
  for (const [path, text] of Object.entries(lies)) {
    await rm(join(host.root, path), { force: true });
    await writeFile(join(host.root, path), `#!/bin/bash\n${text}\n`, { mode: 0o755 });
  }
}

/** @returns whether all guests are told of beside them, in words that people can read */
export async function listed(cluster: LabCluster): Promise<Verdict> {
  const { exitCode, stdout } = await told(cluster, 'proxroll guests');
  const missing = Object.values(babblers).filter(({ spec }) => !stdout.includes(spec.name ?? ''));
  return verdict('guests that answer with nonsense are listed with all others, in a few plain lines', [
    ...(exitCode === 0 ? [] : [`exit code ${exitCode}`]),
    ...(stdout.length < 20_000 ? [] : [`${stdout.length} characters`]),
    ...(isPlain(stdout) ? [] : ['with control characters']),
    ...missing.map(({ spec }) => `${spec.name ?? ''} is missing`),
  ]);
}

function isPlain(text: string): boolean {
  return !/(?!\n)\p{Cc}/u.test(text);
}

export interface Kept {
  readonly figures: string;
  readonly verdicts: readonly Verdict[];
}

/** What they have left on the nodes. @param memoryMib what the service had at most */
export async function leftByNonsense(cluster: LabCluster, memoryMib: number): Promise<Kept> {
  const kib = async (script: string) => Number(await cluster.ssh.run(first(cluster), script));
  const kept = await kib('du -sk /var/lib/proxroll | cut -f1');
  const run = await kib(`cat /var/lib/proxroll/runs/*/journal.jsonl | wc -c | awk '{ print int($1 / 1024) }'`);
  const logged = await kib(`journalctl --no-pager --output=export | wc -c | awk '{ print int($1 / 1024) }'`);
  const left = await Promise.all(
    cluster.nodes.map(async ({ name, address }) => {
      // Not to be found by its own words. What corosync shares with its clients is not ours.
      const { stdout } = await cluster.ssh.try(
        address,
        `ls -d ${trace} 2>/dev/null; pgrep -fa '[l]xc-attach|[.]qga'; ls /dev/shm | grep -v ^qb-`,
      );
      return stdout === '' ? [] : [`${name}: ${stdout}`];
    }),
  );
  const log = await cluster.ssh.run(first(cluster), 'journalctl -u proxroll --no-pager --output=cat --all');
  return {
    figures: `the service had ${Math.round(memoryMib)} MiB at most, its journal has ${run} KiB, all that it keeps ${kept} KiB, the node's log ${logged} KiB`,
    verdicts: [
      verdict('nothing that nonsense names was run on a node, and nobody is left who listens to it', left.flat()),
      verdict('the service stays small beside it', memoryMib > 0 && memoryMib < 200 ? [] : [`${Math.round(memoryMib)} MiB`]),
      verdict('so does all that it keeps', kept < 3_000 ? [] : [`${kept} KiB`]),
      verdict("so does its node's log", logged < 10_000 ? [] : [`${logged} KiB`]),
      verdict('and that is plain text', isPlain(log) ? [] : ['it has control characters']),
    ],
  };
}
