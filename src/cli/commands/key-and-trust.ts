import { isIP } from 'node:net';
import type { Command } from 'commander';
import { listUnifiControllers, type SshMachine, listSshMachines } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import { parseHostAndPort, formatKnownHostsName, formatHttpsOrigin } from '../../model/network/address.ts';
import type { MachineTrustStore } from '../../ports/machine-keys.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { CliSession } from '../session.ts';
import { sshKeyOutput, trustedHostOutput } from '../json/setup.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { listMeanings, type NamedMachine } from '../../engine/targets/machine-names.ts';
import { requireMachine } from '../options/machine-argument.ts';

interface TrustOptions {
  readonly fingerprint?: string;
  readonly json?: true;
}

export function addSshKeyAndTrustCliCommands(program: Command, session: CliSession): void {
  program
    .command('key')
    .description('print the public ssh key for machines outside the cluster')
    .option('--json', 'print the result as JSON')
    .action(async ({ json }: { json?: true }) => {
      const machines = listSshMachines(await session.config());
      const { line, file } = await (await session.environment.machineKeys()).ensureClientKey();
      if (json) return session.printJson(sshKeyOutput, { key: line, file });
      session.print(line);
      const logins = machines.length === 0 ? ['USER@ADDRESS'] : machines.map(formatSshLogin);
      session.printNotice(`\nTo install it on your machines:\n${logins.map((login) => `  ssh-copy-id -i ${file} ${login}`).join('\n')}`);
      session.printNotice("\nThe nodes do not need this key. proxroll logs in to them with root's key, or with ssh_keys.");
    });
  program
    .command('trust')
    .description("show a machine's ssh host key, or a controller's certificate, and trust it once you confirm")
    .argument('<machine>', 'the name of the machine in the configuration, its VMID or its address')
    .option('--fingerprint <text>', 'trust the key with this fingerprint (SHA256:…) without asking')
    .option('--json', 'print the result as JSON')
    .action(async (name: string, options: TrustOptions) => {
      const config = await session.config();
      const keys = await session.environment.machineKeys();
      const id = findEntryKey(name, config) ?? name;
      const scan = async () => (await findControllerTarget(id, config, keys)) ?? getMachineTarget(id, config, keys);
      await trust(session, await session.progress.during(`Contacting ${name}`, scan), options);
    });
}

/** Returns the key of the one entry that a name means. The configuration alone decides, so that this works while the cluster is down. */
function findEntryKey(word: string, config: Config): string | undefined {
  const guests = listSshMachines(config).filter(({ id }) => !Object.hasOwn(config.machines, id));
  const entries: readonly (NamedMachine & { readonly id: string })[] = [
    ...guests.map(({ id, name }) => ({ kind: 'guest' as const, title: `guest ${id} (${name})`, name, vmid: Number(id), id })),
    ...Object.entries(config.machines).map(([key, entry]) => {
      const names = { title: key, name: key, key, id: key };
      return entry.kind === 'unifi' || entry.vmid === undefined
        ? { ...names, kind: 'machine' as const }
        : { ...names, kind: 'guest' as const, vmid: entry.vmid, name: entry.name ?? key };
    }),
  ];
  return listMeanings(word, entries).length === 0 ? undefined : requireMachine(word, { machines: entries }).id;
}

interface PresentedKey {
  readonly type: string;
  readonly fingerprint: string;
  /** Instructions that tell the user how to verify the fingerprint. */
  readonly compare: RichText;
  accept(): Promise<void>;
}

/** Describes a machine or UniFi controller that the user wants to trust, with the host keys or certificate that it currently presents. */
interface TrustTarget {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly what: 'host key' | 'certificate';
  readonly presented: readonly PresentedKey[];
  /** The fingerprints that are already trusted. */
  readonly trusted: readonly string[];
}

/**
 * Stores a host key or certificate as trusted, once the user has confirmed its fingerprint.
 *
 * @throws CommandRefusedError if the fingerprint does not match, or if confirmation is needed but the session is not interactive.
 */
async function trust(session: CliSession, target: TrustTarget, { fingerprint, json }: TrustOptions): Promise<void> {
  const { id, name, address, what, presented, trusted } = target;
  // The upper-case form is also accepted, because some browsers show a certificate's fingerprint in lower case.
  const wanted = [fingerprint, fingerprint?.toUpperCase()];
  const candidates = presented.filter((candidate) => fingerprint === undefined || wanted.includes(candidate.fingerprint));
  const known = candidates.find((candidate) => trusted.includes(candidate.fingerprint));
  // Only one key is trusted, because the user has compared only one fingerprint.
  const key = known ?? candidates[0];
  if (key === undefined)
    throw new CommandRefusedError(
      `${name} was not trusted: it does not present the ${what} ${fingerprint ?? ''}`,
      `it presents ${presented.map((candidate) => candidate.fingerprint).join(', ')}`,
      'a different machine may be answering at this address; compare the fingerprints on the machine itself',
    );
  if (known === undefined && fingerprint === undefined) {
    const previousKeys = trusted.length === 0 ? '' : `, which differs from the trusted ${trusted.join(' or ')}`;
    const evidence = `${name} (${address}) presents the ${what} ${key.fingerprint}${previousKeys}`;
    if (json === true || !session.environment.interactive)
      throw new CommandRefusedError(
        `${name} was not trusted: you must first verify the fingerprint of its ${what}`,
        evidence,
        rich`${key.compare}; if it matches: ${cmd`proxroll trust ${id} --fingerprint ${key.fingerprint}`}`,
      );
    if (!(await session.confirm(`${evidence}.\nTo compare it, ${key.compare}.\nDoes it match?`)))
      return session.printNotice('It was not trusted.');
  }
  if (known === undefined) await key.accept();
  if (json === true)
    session.printJson(trustedHostOutput, { machine: name, address, type: key.type, fingerprint: key.fingerprint, trusted: true });
  else session.print(`${name} (${address}) is trusted with the ${what} ${key.fingerprint}.`);
}

/**
 * Looks up a UniFi controller by name or host, and fetches its certificate.
 *
 * @throws CommandRefusedError if the controller does not respond.
 */
async function findControllerTarget(name: string, config: Config, keys: MachineTrustStore): Promise<TrustTarget | undefined> {
  const [controllerName, controller] = listUnifiControllers(config).find(([candidate, { host }]) => [candidate, host].includes(name)) ?? [];
  if (controllerName === undefined || controller === undefined) return undefined;
  const address = formatHttpsOrigin(controller);
  const { shown: presented, trusted } = await keys.scanCertificate(address).catch((error: Error) => {
    throw new CommandRefusedError(
      `${controllerName} did not present a certificate`,
      `${address}: ${error.message}`,
      `check that it is running and that the port is right: UniFi OS Server uses 11443, and a self-hosted controller uses 8443 (machines.${controllerName}.port)`,
    );
  });
  const compare = 'compare it with the SHA-256 certificate fingerprint that your browser shows for this address';
  const certificate = { type: 'certificate', fingerprint: presented, compare, accept: () => keys.trustCertificate(address, presented) };
  return {
    id: controllerName,
    name: controllerName,
    address,
    what: 'certificate',
    presented: [certificate],
    trusted: trusted === undefined ? [] : [trusted],
  };
}

/** Formats the destination as `ssh` and `ssh-copy-id` expect it. */
function formatSshLogin({ user, address, port }: SshMachine): string {
  return `${port === undefined ? '' : `-p ${port} `}${user}@${address}`;
}

/**
 * Looks up a machine by name, and fetches its SSH host keys.
 *
 * @throws CommandRefusedError if the name matches no machine or several, or if the machine does not respond.
 */
async function getMachineTarget(name: string, config: Config, keys: MachineTrustStore): Promise<TrustTarget> {
  // Any IP address is accepted as a possible UniFi device, because device addresses are known only to the controller and are not in the
  // configuration.
  const logins = isIP(name) === 0 ? [] : listUnifiControllers(config).flatMap(([, { ssh }]) => ssh ?? []);
  const all: readonly SshMachine[] = [
    ...listSshMachines(config),
    ...logins.slice(0, 1).map(({ user }) => ({ id: name, name, user, address: name })),
  ];
  const { host: address = name, ...portOption } = parseHostAndPort(name) ?? {};
  const exactMatches = all.filter(
    (candidate) => candidate.id === name || formatKnownHostsName(candidate) === formatKnownHostsName({ address, ...portOption }),
  );
  const found = exactMatches.length > 0 ? exactMatches : all.filter((candidate) => candidate.address === name);
  const [machine] = found;
  if (machine === undefined)
    throw new CommandRefusedError(
      `the configuration has no machine ${name} that uses ssh`,
      all.length === 0 ? '' : `known: ${all.map((candidate) => candidate.name).join(', ')}`,
      rich`add it to the configuration first, for example: machines: { nas: { kind: linux, host: 192.0.2.5 } }; for a cluster node, run ${cmd`pvecm updatecerts`} on it instead`,
    );
  const sshAddress = formatKnownHostsName(machine);
  if (found.some((candidate) => formatKnownHostsName(candidate) !== sshAddress))
    throw new CommandRefusedError(`${name} matches ${found.length} machines`, found.map(({ id }) => id).join(', '), 'name one of these');
  const { shown: presented, trusted } = await keys.scanHostKeys(sshAddress).catch((error: Error) => {
    throw new CommandRefusedError(
      `${machine.name} did not present a host key`,
      error.message,
      rich`check that it is running and reachable: ${cmd`ssh ${formatSshLogin(machine)}`}`,
    );
  });
  return {
    id: machine.id,
    name: machine.name,
    address: sshAddress,
    what: 'host key',
    presented: presented.map((key) => ({
      type: key.type,
      fingerprint: key.fingerprint,
      compare: rich`run this on the machine itself: ${cmd`ssh-keygen -lf /etc/ssh/ssh_host_${/ed25519|ecdsa|rsa/.exec(key.type)?.[0] ?? ''}_key.pub`}`,
      accept: () => keys.trust(sshAddress, key),
    })),
    trusted,
  };
}
