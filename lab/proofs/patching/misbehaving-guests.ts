/**
 * These guests return malformed output: endless, too long, binary, or with options, commands and terminal codes in place of
 * names. Programs inside the guests are replaced, so the output reaches proxroll through the node's usual tools.
 */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB, type GuestSpec } from '../../../sim/world/spec.ts';
import { getFirstNodeAddress, captureAsOperator } from '../../operator/terminal.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import type { BootedGuestSystem } from './systems.ts';

interface MisbehavingGuest {
  readonly spec: GuestSpec;
  /** The shell scripts that replace the guest's programs, by path. */
  readonly lies: Readonly<Record<string, string>>;
}

/** This file would appear if a node treated a guest's output as options or as a command. */
const injectionMarkerFile = '/root/nonsense-was-run';

/** proxroll runs these programs when it first inspects a guest. */
const queriedPrograms = ['apt-config', 'apt-get', 'cat', 'date', 'df', 'dpkg', 'dpkg-query', 'ip', 'ss', 'stat', 'systemctl'];

/** proxroll's commands look in /usr/local/sbin first. The guest can still boot, because its units use full paths. */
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
  // This guest has no working shell.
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
  // This guest behaves normally until its upgrade, in which apt fails with a flood of output.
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

/** Replaces the guest's programs with the misbehaving ones. */
export async function installMisbehavingPrograms({ host }: BootedGuestSystem, { lies }: MisbehavingGuest): Promise<void> {
  for (const [path, text] of Object.entries(lies)) {
    await rm(join(host.root, path), { force: true });
    await writeFile(join(host.root, path), `#!/bin/bash\n${text}\n`, { mode: 0o755 });
  }
}

/** Verifies that `proxroll guests` lists the misbehaving guests in short, readable output. */
export async function verifyMisbehavingGuestsListed(cluster: LabCluster): Promise<Verdict> {
  const { exitCode, stdout } = await captureAsOperator(cluster, 'proxroll guests');
  const missing = Object.values(misbehavingGuests).filter(({ spec }) => !stdout.includes(spec.name ?? ''));
  return createVerdict('guests that return garbage are listed with the others, in a few lines of plain text', [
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

/**
 * Verifies that the misbehaving guests left nothing on the nodes and did not bloat proxroll.
 *
 * @param memoryMib The service's peak memory use.
 */
export async function verifyMisbehaviorContained(cluster: LabCluster, memoryMib: number): Promise<ContainmentResult> {
  const kib = async (script: string) => Number(await cluster.ssh.run(getFirstNodeAddress(cluster), script));
  const kept = await kib('du -sk /var/lib/proxroll | cut -f1');
  const run = await kib(`cat /var/lib/proxroll/runs/*/journal.jsonl | wc -c | awk '{ print int($1 / 1024) }'`);
  const logged = await kib(`journalctl --no-pager --output=export | wc -c | awk '{ print int($1 / 1024) }'`);
  const left = await Promise.all(
    cluster.nodes.map(async ({ name, address }) => {
      // The brackets keep pgrep from matching its own command line. The qb-* files in /dev/shm belong to corosync.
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
      createVerdict('no command from the garbage output ran on a node, and no process is still reading it', left.flat()),
      createVerdict("the service's memory use stays small", memoryMib > 0 && memoryMib < 200 ? [] : [`${Math.round(memoryMib)} MiB`]),
      createVerdict('the stored state stays small', kept < 3_000 ? [] : [`${kept} KiB`]),
      createVerdict("the node's log stays small", logged < 10_000 ? [] : [`${logged} KiB`]),
      createVerdict("the node's log is plain text", isPlainText(log) ? [] : ['it has control characters']),
    ],
  };
}
