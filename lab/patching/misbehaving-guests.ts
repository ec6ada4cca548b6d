/**
 * Guests that answer with nonsense: without an end, too long, binary, with options, commands and terminal codes in the place of names. Programs in
 * them lie, so it comes through the tools of the node, as from any guest.
 */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB, type GuestSpec } from '../../sim/world/spec.ts';
import { getFirstNodeAddress, captureAsOperator } from '../operator/terminal.ts';
import { createVerdict, type Verdict } from '../verification/verdict.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import type { BootedGuestSystem } from './systems.ts';

interface MisbehavingGuest {
  readonly spec: GuestSpec;
  /** Shell texts in the place of its programs, by path. */
  readonly lies: Readonly<Record<string, string>>;
}

/** Would be there if a node took a guest's words for options, or for a command. */
const injectionMarkerFile = '/root/nonsense-was-run';

/** What proxroll asks a guest that it does not know yet. */
const queriedPrograms = ['apt-config', 'apt-get', 'cat', 'date', 'df', 'dpkg', 'dpkg-query', 'ip', 'ss', 'stat', 'systemctl'];

/** Commands of ours look there first; what the guest needs to boot names the path of its programs. */
const overridePrograms = (names: readonly string[], text: string) =>
  Object.fromEntries(names.map((name) => [`usr/local/sbin/${name}`, text]));

const memoryBytes = 512 * MiB;
const ct = (name: string): GuestSpec => ({ on: 'pve3', name, kind: 'lxc', memoryBytes });
const vm = (name: string): GuestSpec => ({ on: 'pve3', name, memoryBytes, config: { agent: '1' } });

const terminalEscapes = '\u001b[2J\u001b]0;owned\u0007 Debian';
const maliciousNames = `--root=/\n-oDir::Bin::dpkg=${injectionMarkerFile}\n$(touch ${injectionMarkerFile})\n;touch\${IFS}${injectionMarkerFile}`;

export const misbehavingGuests: Readonly<Record<number, MisbehavingGuest>> = {
  190: { spec: ct('endless'), lies: overridePrograms(queriedPrograms, `exec yes 'Inst a (1'`) },
  200: { spec: vm('long'), lies: overridePrograms(['apt-get'], `head -c 20000000 /dev/zero | tr '\\0' x`) },
  // There is no shell to be had in it.
  210: { spec: ct('binary'), lies: { 'usr/bin/sh': 'exec head -c 300000 /dev/urandom' } },
  220: {
    spec: ct('options'),
    lies: overridePrograms(
      ['apt-get'],
      `cat <<'END'
Inst -oDir::Bin::dpkg=${injectionMarkerFile} [1] (2 Debian:13/stable [all])
Inst a [1] (2;touch\${IFS}${injectionMarkerFile} Debian:13/stable [all])
2 upgraded, 0 newly installed, 0 to remove and 0 not upgraded.
END`,
    ),
  },
  // Sane until its turn, in which apt fails with a flood of words.
  230: {
    spec: ct('turncoat'),
    lies: {
      ...overridePrograms(['docker', 'podman'], `cat <<'END'\n${maliciousNames}\nEND`),
      ...overridePrograms(
        ['apt-get'],
        `case " $* " in
*" -s "* | *" --print-uris "* | *" --download-only "*) ;;
*" dist-upgrade "*) yes '${terminalEscapes} ${maliciousNames.replaceAll('\n', ' ')}' | head -c 5000000; exit 100 ;;
esac
exec /usr/bin/apt-get "$@"`,
      ),
    },
  },
};

/** From now on it lies. */
export async function installMisbehavingPrograms({ host }: BootedGuestSystem, { lies }: MisbehavingGuest): Promise<void> {
  for (const [path, text] of Object.entries(lies)) {
    await rm(join(host.root, path), { force: true });
    await writeFile(join(host.root, path), `#!/bin/bash\n${text}\n`, { mode: 0o755 });
  }
}

/** @returns whether all guests are told of beside them, in words that people can read */
export async function verifyMisbehavingGuestsListed(cluster: LabCluster): Promise<Verdict> {
  const { exitCode, stdout } = await captureAsOperator(cluster, 'proxroll guests');
  const missing = Object.values(misbehavingGuests).filter(({ spec }) => !stdout.includes(spec.name ?? ''));
  return createVerdict('guests that answer with nonsense are listed with all others, in a few plain lines', [
    ...(exitCode === 0 ? [] : [`exit code ${exitCode}`]),
    ...(stdout.length < 20_000 ? [] : [`${stdout.length} characters`]),
    ...(isPlainText(stdout) ? [] : ['with control characters']),
    ...missing.map(({ spec }) => `${spec.name ?? ''} is missing`),
  ]);
}

function isPlainText(text: string): boolean {
  return !/(?!\n)\p{Cc}/u.test(text);
}

export interface ContainmentResult {
  readonly figures: string;
  readonly verdicts: readonly Verdict[];
}

/** What they have left on the nodes. @param memoryMib what the service had at most */
export async function verifyMisbehaviorContained(cluster: LabCluster, memoryMib: number): Promise<ContainmentResult> {
  const kib = async (script: string) => Number(await cluster.ssh.run(getFirstNodeAddress(cluster), script));
  const kept = await kib('du -sk /var/lib/proxroll | cut -f1');
  const run = await kib(`cat /var/lib/proxroll/runs/*/journal.jsonl | wc -c | awk '{ print int($1 / 1024) }'`);
  const logged = await kib(`journalctl --no-pager --output=export | wc -c | awk '{ print int($1 / 1024) }'`);
  const left = await Promise.all(
    cluster.nodes.map(async ({ name, address }) => {
      // Not to be found by its own words. What corosync shares with its clients is not ours.
      const { stdout } = await cluster.ssh.try(
        address,
        `ls -d ${injectionMarkerFile} 2>/dev/null; pgrep -fa '[l]xc-attach|[.]qga'; ls /dev/shm | grep -v ^qb-`,
      );
      return stdout === '' ? [] : [`${name}: ${stdout}`];
    }),
  );
  const log = await cluster.ssh.run(getFirstNodeAddress(cluster), 'journalctl -u proxroll --no-pager --output=cat --all');
  return {
    figures: `the service had ${Math.round(memoryMib)} MiB at most, its journal has ${run} KiB, all that it keeps ${kept} KiB, the node's log ${logged} KiB`,
    verdicts: [
      createVerdict('nothing that nonsense names was run on a node, and nobody is left who listens to it', left.flat()),
      createVerdict('the service stays small beside it', memoryMib > 0 && memoryMib < 200 ? [] : [`${Math.round(memoryMib)} MiB`]),
      createVerdict('so does all that it keeps', kept < 3_000 ? [] : [`${kept} KiB`]),
      createVerdict("so does its node's log", logged < 10_000 ? [] : [`${logged} KiB`]),
      createVerdict('and that is plain text', isPlainText(log) ? [] : ['it has control characters']),
    ],
  };
}
