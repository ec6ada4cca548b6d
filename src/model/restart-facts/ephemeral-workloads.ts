/**
 * An ephemeral workload ends for good with its machine, because nothing describes how to start it again: a container of `docker run --rm`,
 * a transient unit, or a server or worker that was started from a login. Jobs, shells and interactive tools are not workloads.
 */
import { posix } from 'node:path';
import { isStartedByOrchestrator } from '../health/started-by-hand.ts';
import { ignoredUnitPattern } from '../health/systemd-units.ts';

export interface EphemeralWorkload {
  readonly kind: 'container' | 'service' | 'program';
  readonly name: string;
}

export interface EphemeralCandidate {
  /** A `client` runs a container for a service or a cron job. `pm2-unit` is no process, and says that pm2 starts at boot. */
  readonly origin: 'login' | 'unit' | 'container' | 'client' | 'pm2-unit';
  readonly pid: number;
  readonly parent: number;
  readonly ageS: number;
  /** True if other machines can reach one of its TCP ports. */
  readonly listens: boolean;
  readonly program: string;
  readonly script?: string;
  /** The name of its unit or container. */
  readonly name: string;
}

/** Anything younger is probably a command that is about to end. */
const minAgeS = 60;
/** A client may pull the image before its container starts. */
const maxClientLeadS = 120;
const maxListed = 50;

const shellPattern = /^-?(sh|bash|dash|ash|zsh|fish)$/;
const interpreterPattern = /^(node|nodejs|bun|deno|python|php|ruby|perl|java|dotnet|sh|bash|dash)[\d.]*$/;
const loginServerPattern = /^(sshd|dropbear)/;

export function listEphemeralWorkloads(all: readonly EphemeralCandidate[]): readonly EphemeralWorkload[] {
  const found = all.flatMap((one) => toWorkload(one, all) ?? []);
  return [...new Map(found.map((one) => [`${one.kind} ${one.name}`, one])).values()].slice(0, maxListed);
}

function toWorkload(one: EphemeralCandidate, all: readonly EphemeralCandidate[]): EphemeralWorkload | undefined {
  const { origin, name, ageS, program, script } = one;
  if (origin === 'container') {
    const hasClient = all.some((other) => other.origin === 'client' && other.ageS >= ageS - 1 && other.ageS <= ageS + maxClientLeadS);
    return hasClient || isStartedByOrchestrator(name) ? undefined : { kind: 'container', name };
  }
  if (ageS < minAgeS || (script === undefined && shellPattern.test(posix.basename(program)))) return undefined;
  // dbus-broker runs the services of the bus as transient units.
  if (origin === 'unit') return ignoredUnitPattern.test(name) || name.startsWith('dbus-:') ? undefined : { kind: 'service', name };
  if (origin !== 'login' || !isServerOrWorker(one) || hasLauncher(one, all)) return undefined;
  return { kind: 'program', name: [program, ...(hasScript(one) ? [script ?? ''] : [])].map((path) => posix.basename(path)).join(' ') };
}

function hasScript({ program, script }: EphemeralCandidate): boolean {
  return script !== undefined && interpreterPattern.test(posix.basename(program));
}

/** Editors keep their remote helpers in hidden folders, and a desktop's applets come from packages. */
function isServerOrWorker(one: EphemeralCandidate): boolean {
  const { program, script = '', listens } = one;
  if (listens) return !loginServerPattern.test(posix.basename(program));
  const path = hasScript(one) ? script : program;
  return (hasScript(one) || /^(\.\/|\/(opt|srv|home|root)\/)/.test(path)) && !/\/\.[^./]|^\/usr\/(?!local\/)/.test(path);
}

/** Some systems run cron's jobs in a session, and pm2 stays in the session that has set it up until the next boot. */
function hasLauncher(one: EphemeralCandidate, all: readonly EphemeralCandidate[]): boolean {
  const launcher = all.some(({ origin }) => origin === 'pm2-unit') ? /^(crond?|anacron|atd|pm2)$/i : /^(crond?|anacron|atd)$/i;
  const line = new Set([one]);
  for (const { parent } of line) for (const other of all) if (other.pid === parent) line.add(other);
  return [...line].some(({ program }) => launcher.test(posix.basename(program)));
}
