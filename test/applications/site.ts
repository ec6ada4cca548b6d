/** An ordinary server whose guests are patched every night, with the applications that a test gives them. */
import type { ApplicationSpec, GuestSpec, OsSpec } from '../../sim/world/spec.ts';
import { getInstalledVersion } from '../../sim/commands/services/applications.ts';
import type { Mailer } from '../../src/ports/mail.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { timeZone, toInstantMs } from '../year/local-time.ts';
import { Repositories } from '../year/repositories.ts';
import { SimSystemd } from '../year/systemd.ts';

const GiB = 2 ** 30;
export const bindMount = { config: { mp0: '/mnt/media,mp=/media' } };

/** A container from a community script. Its application and its service have its name. */
export function scripted(name: string, application: ApplicationSpec = {}, more: Partial<GuestSpec> = {}, inside: OsSpec = {}): GuestSpec {
  return container(
    name,
    { services: [`${name}.service`], applications: { [name]: application }, ...inside },
    { tags: ['community-script'], ...more },
  );
}

export function container(name: string, inside: OsSpec, more: Partial<GuestSpec> = {}): GuestSpec {
  return { kind: 'lxc', name, on: 'pve1', storage: 'local-lvm', backup: 'none', inside, ...more };
}

/** It begins at noon of day 4, a Monday. Runs begin at 03:00. */
export async function installSite(
  guests: Readonly<Record<number, GuestSpec>>,
  settings: object = {},
  entries: object = {},
  hasTimers = true,
) {
  const storages = {
    shared: { type: 'nfs', content: 'iso', nodes: [] },
    local: { type: 'dir', content: 'iso,vztmpl,backup', totalBytes: 94 * GiB, usedBytes: 8 * GiB },
    'local-lvm': { type: 'lvmthin', content: 'images,rootdir' },
  } as const;
  const config = JSON.stringify({
    time_zone: timeZone,
    guests: { patch: { 'type:ct': { backup: 'local', applications: 'update', ...settings }, ...entries } },
    schedules: { nightly: { schedule: ['daily 03:00'], targets: ['type:ct'] } },
    receivers: { owner: { kind: 'mail', to: 'root' } },
  });
  const mails: string[] = [];
  const mail: Mailer = {
    send: async ({ subject, text }) => void mails.push(`${subject} ${text}`.replaceAll(/\s+/g, ' ')),
    probe: () => Promise.resolve(),
  };
  const program = await SimulatedProgram.make({ world: { nodes: { pve1: {} }, storages, guests }, ownNode: 'pve1', config, mail });
  process.env['TZ'] = timeZone;
  program.caller = 'root';
  const { world, clock } = program;
  const [systemd, repositories] = [new SimSystemd(program), new Repositories(world)];
  const waitUntil = (day: number, time: string) => clock.pass(toInstantMs(day, time) - clock.now());
  const type = (line: string) => program.drive(systemd.run(line.split(' ')));
  await waitUntil(4, '12:00');
  await type('updates --refresh');
  if (hasTimers) systemd.enableTimers();
  const commands: string[] = [];
  world.log.listen(({ event }) => void (event.type === 'update-command' && commands.push(event.command)));
  const getSystem = (vmid: number) => world.node(world.guest(vmid).inside?.name ?? '');
  return {
    repositories,
    waitUntil,
    type,
    program,
    /** The updaters that have run, in any guest. */
    commands,
    getSystem,
    morning: (day: number) => waitUntil(day, '08:00'),
    show: async (line: string) => (await type(line)).output.replaceAll(/\s+/g, ' '),
    listMails: (): readonly string[] => mails,
    countBackups: () => world.log.commands.filter(({ action }) => action === 'backup').length,
    getVersion: (vmid: number, name: string) => getInstalledVersion(getSystem(vmid), name),
    runs: (vmid: number, unit: string) => world.guest(vmid).up && getSystem(vmid).services.includes(unit),
    release: (vmid: number, name: string, change: ApplicationSpec) => {
      const system = getSystem(vmid);
      const { update: _update, checkStatus: _status, ...lasting } = system.applications[name] ?? {};
      system.applications = { ...system.applications, [name]: { ...lasting, ...change } };
    },
    listProblems: async () => {
      const { problems = [] } = JSON.parse((await program.calls(['status', '--json'])).out) as { problems?: { kind: string }[] };
      return problems.map(({ kind }) => kind);
    },
  };
}
