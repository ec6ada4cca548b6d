import { isIP } from 'node:net';
import type { Command } from 'commander';
import { listUnifiControllers, type SshMachine, listSshMachines } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import { parseHostAndPort, formatKnownHostsName, formatHttpsOrigin } from '../../model/network/address.ts';
import type { MachineKeys } from '../../ports/machine-keys.ts';
import { CommandRefusedError } from '../errors.ts';
import type { CliSession } from '../session.ts';

interface TrustOptions {
  readonly fingerprint?: string;
  readonly json?: true;
}

export function addKeyAndTrustCommands(program: Command, session: CliSession): void {
  program
    .command('key')
    .description("print proxroll's public ssh key")
    .option('--json', 'print it as JSON')
    .action(async ({ json }: { json?: true }) => {
      const machines = listSshMachines(await session.config());
      const { line, file } = await (await session.environment.machineKeys()).ensureClientKey();
      if (json) return session.printJson({ key: line, file });
      session.print(line);
      const logins = machines.length === 0 ? ['USER@ADDRESS'] : machines.map(formatSshLogin);
      session.printNotice(`\nTo install it on your machines:\n${logins.map((login) => `  ssh-copy-id -i ${file} ${login}`).join('\n')}`);
    });
  program
    .command('trust')
    .description("show a machine's ssh host key, or a controller's certificate, and trust it once you confirm")
    .argument('<machine>', 'its name in the configuration, its VMID or its address')
    .option('--fingerprint <text>', 'accept the key with this fingerprint without asking: SHA256:…')
    .option('--json', 'print it as JSON')
    .action(async (name: string, options: TrustOptions) => {
      const config = await session.config();
      const keys = await session.environment.machineKeys();
      await trust(session, (await findControllerTarget(name, config, keys)) ?? (await getMachineTarget(name, config, keys)), options);
    });
}

interface PresentedKey {
  readonly type: string;
  readonly fingerprint: string;
  /** How a person can check that it is the right one. */
  readonly compare: string;
  accept(): Promise<void>;
}

/** A machine or a controller, with the keys that it shows now. */
interface TrustTarget {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly what: 'host key' | 'certificate';
  readonly shown: readonly PresentedKey[];
  /** Fingerprints that were accepted before. */
  readonly trusted: readonly string[];
}

/** @throws CommandRefusedError if the key was not trusted */
async function trust(session: CliSession, target: TrustTarget, { fingerprint, json }: TrustOptions): Promise<void> {
  const { id, name, address, what, shown, trusted } = target;
  // Browsers show that of a certificate in small letters, too.
  const wanted = [fingerprint, fingerprint?.toUpperCase()];
  const candidates = shown.filter((one) => fingerprint === undefined || wanted.includes(one.fingerprint));
  const known = candidates.find((one) => trusted.includes(one.fingerprint));
  // One is enough: the others were not compared.
  const key = known ?? candidates[0];
  if (key === undefined)
    throw new CommandRefusedError(
      `${name} was not trusted: it does not show the ${what} ${fingerprint ?? ''}`,
      `it shows ${shown.map((one) => one.fingerprint).join(', ')}`,
      'another machine may answer at this address; compare the fingerprints on the machine itself',
    );
  if (known === undefined && fingerprint === undefined) {
    const before = trusted.length === 0 ? '' : `, and not ${trusted.join(' or ')} as before`;
    const seen = `${name} (${address}) shows the ${what} ${key.fingerprint}${before}`;
    if (json === true || !session.environment.interactive)
      throw new CommandRefusedError(
        `${name} was not trusted: compare its ${what} first`,
        seen,
        `${key.compare}; if it is the same: proxroll trust ${id} --fingerprint ${key.fingerprint}`,
      );
    if (!(await session.confirm(`${seen}.\nTo compare it, ${key.compare}.\nIs it the same?`)))
      return session.printNotice('It was not trusted.');
  }
  if (known === undefined) await key.accept();
  if (json === true) session.printJson({ machine: name, address, type: key.type, fingerprint: key.fingerprint, trusted: true });
  else session.print(`${name} (${address}) is trusted with the ${what} ${key.fingerprint}.`);
}

/** @throws CommandRefusedError if it does not answer */
async function findControllerTarget(name: string, config: Config, keys: MachineKeys): Promise<TrustTarget | undefined> {
  const [called, controller] = listUnifiControllers(config).find(([one, { host }]) => [one, host].includes(name)) ?? [];
  if (called === undefined || controller === undefined) return undefined;
  const address = formatHttpsOrigin(controller);
  const { shown, trusted } = await keys.scanCertificate(address).catch((error: Error) => {
    throw new CommandRefusedError(
      `${called} shows no certificate`,
      `${address}: ${error.message}`,
      `check that it is on, and its port: UniFi OS Server uses 11443, a controller without a console 8443 (machines.${called}.port)`,
    );
  });
  const compare = 'look at the SHA-256 fingerprint that your browser shows for this address';
  const certificate = { type: 'certificate', fingerprint: shown, compare, accept: () => keys.trustCertificate(address, shown) };
  return { id: called, name: called, address, what: 'certificate', shown: [certificate], trusted: trusted === undefined ? [] : [trusted] };
}

/** As `ssh` and `ssh-copy-id` take it. */
function formatSshLogin({ user, address, port }: SshMachine): string {
  return `${port === undefined ? '' : `-p ${port} `}${user}@${address}`;
}

/** @throws CommandRefusedError if there is none, or several, or it does not answer */
async function getMachineTarget(name: string, config: Config, keys: MachineKeys): Promise<TrustTarget> {
  // Only its controller knows the addresses of devices.
  const logins = isIP(name) === 0 ? [] : listUnifiControllers(config).flatMap(([, { ssh }]) => ssh ?? []);
  const all: readonly SshMachine[] = [
    ...listSshMachines(config),
    ...logins.slice(0, 1).map(({ user }) => ({ id: name, name, user, address: name })),
  ];
  const { host: address = name, ...at } = parseHostAndPort(name) ?? {};
  const exactly = all.filter(
    (one) => [one.name, one.id].includes(name) || formatKnownHostsName(one) === formatKnownHostsName({ address, ...at }),
  );
  const found = exactly.length > 0 ? exactly : all.filter((one) => one.address === name);
  const [machine] = found;
  if (machine === undefined)
    throw new CommandRefusedError(
      `the configuration has no machine ${name} that is reached over ssh`,
      all.length === 0 ? '' : `known: ${all.map((one) => one.name).join(', ')}`,
      'add it first, such as machines: { nas: { kind: linux, host: 192.0.2.5 } }',
    );
  const place = formatKnownHostsName(machine);
  if (found.some((one) => formatKnownHostsName(one) !== place))
    throw new CommandRefusedError(
      `${name} could be any of ${found.length} machines`,
      found.map(({ id }) => id).join(', '),
      'name one of these',
    );
  const { shown, trusted } = await keys.scanHostKeys(place).catch((error: Error) => {
    throw new CommandRefusedError(
      `${machine.name} shows no host key`,
      error.message,
      `check that it is on and can be reached: ssh ${formatSshLogin(machine)}`,
    );
  });
  return {
    id: machine.id,
    name: machine.name,
    address: place,
    what: 'host key',
    shown: shown.map((key) => ({
      type: key.type,
      fingerprint: key.fingerprint,
      compare: `run this on the machine itself: ssh-keygen -lf /etc/ssh/ssh_host_${/ed25519|ecdsa|rsa/.exec(key.type)?.[0] ?? ''}_key.pub`,
      accept: () => keys.trust(place, key),
    })),
    trusted,
  };
}
