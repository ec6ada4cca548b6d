/**
 * A cluster with four containers that a timer patches under an approved plan. Copy this folder into a checkout of release 0.5.0 and run
 * `node --import tsx test/cli/approvals-of-0.5.0/installation.ts` there to write the state folders beside it.
 */
import { writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import type { GuestSpec, PackageSpec } from '../../../sim/world/spec.ts';
import { sendControlRequest } from '../../../src/engine/requests/control-requests.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const library = { name: 'libssl3t64', source: 'openssl', from: '3.5.1-1', to: '3.5.1-1+deb13u1', changelog: ['CVE-2026-1111'] };
const securityFix = { ...library, origin: 'Debian-Security:13/stable-security' };
const container = (name: string, update: PackageSpec): GuestSpec => ({ kind: 'lxc', name, on: 'pve1', inside: { pending: [update] } });

/** `snapshot: false` was the default of 0.5.0. */
const formatConfig = (database: string) => `timer: approved-plans
guests.patch:
  110: { name: dns, snapshot: false }
  111: { name: web, snapshot: false }
  112: { name: db, snapshot: false${database} }
  113: { name: wiki, snapshot: false }
`;
/** Under this configuration, the plan of 0.5.0 announces a restart of ct 111 alone. */
export const approvedConfig = formatConfig(', reboot: never');
export const laterConfig = formatConfig('');

export function createInstallation(): Promise<SimulatedProgram> {
  const guests = {
    110: container('dns', { ...library, origin: 'Debian:13.2/stable' }),
    111: container('web', securityFix),
    112: container('db', securityFix),
    113: container('wiki', { name: 'nano', from: '8.4-1', to: '8.4-2', origin: 'Debian:13.2/stable' }),
  };
  const mail = { send: () => Promise.resolve(), probe: () => Promise.resolve() };
  return SimulatedProgram.make({ world: { name: 'prod', nodes: { pve1: {} }, guests }, ownNode: 'pve1', config: approvedConfig, mail });
}

/** Approves the plan, refreshes the inventory, and lets the timer start a run that is paused during the upgrade of ct 110. */
export async function pauseApprovedRun(program: SimulatedProgram): Promise<void> {
  await program.calls(['approve', '--yes']);
  await program.calls(['updates', '--refresh']);
  program.onRunEvent = (event) => {
    if (event.type === 'step.done' && event.step === 'guests/ct 110 (dns)/upgrade') void sendControlRequest(program.disk.open(), 'pause');
  };
  program.startedByTimer = true;
  await program.runs();
  program.startedByTimer = false;
}

const histories: Readonly<Record<string, (program: SimulatedProgram) => Promise<unknown>>> = {
  approved: (program) => program.calls(['approve', '--yes']),
  'approved-and-planned-again': async (program) => {
    await program.calls(['approve', '--yes']);
    await program.calls(['updates', '--refresh']);
    await program.calls(['plan']);
  },
  paused: pauseApprovedRun,
};

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  for (const [name, play] of Object.entries(histories)) {
    const program = await createInstallation();
    await play(program);
    // Reports can be regenerated at any time.
    const files = [...program.disk.files].filter(([path]) => !/\/report\.\w+$/.test(path)).sort();
    writeFileSync(new URL(`${name}.json`, import.meta.url), `${JSON.stringify(Object.fromEntries(files), null, 2)}\n`);
  }
