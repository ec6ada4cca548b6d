/** Reads which machines need a restart from every view, and from the simulated machines themselves. */
import { readInventory } from '../../src/engine/inventory/inventory-file.ts';
import { assessInventory } from '../../src/model/inventory/status.ts';
import type { SimulatedProgram } from '../cli/simulated-program.ts';

/** The simulator keeps every upgraded library in memory until the next boot. `libxml2` fixes nothing, and `curl` is not running. */
const activeOnlyAfterBoot = ['libssl3', 'libexpat1', 'dbus'];
export const nodes = ['pve1', 'pve2', 'pve3'];

export interface ViewedCluster {
  readonly program: SimulatedProgram;
  readonly guests: readonly { readonly vmid: number; readonly title: string }[];
}

export function listTrulyDue({ program: { world }, guests }: ViewedCluster): readonly string[] {
  const systems = [
    ...nodes.map((name) => [name, world.node(name)] as const),
    ...guests.map(({ vmid, title }) => [title, world.guest(vmid).inside] as const),
  ];
  return systems.flatMap(([title, system]) =>
    system && activeOnlyAfterBoot.some((name) => (system.apt.installedAtMs.get(name) ?? 0) > system.bootedAtMs) ? title : [],
  );
}

export async function readRestartViews({ program, guests }: ViewedCluster): Promise<Readonly<Record<string, readonly string[]>>> {
  const titles = [...nodes, ...guests.map(({ title }) => title)];
  const readJson = async <T>(...argv: readonly string[]) => JSON.parse((await program.calls([...argv, '--json'])).out) as T;
  const stored = await readInventory(program.disk.open());
  const assessed = stored.known ? assessInventory(stored.value, program.clock.now()).rows : [];
  const { machines } = await readJson<{ machines: readonly { title: string; status: string }[] }>('updates');
  const listed = await readJson<readonly { vmid: number; restartDue?: boolean }[]>('guests');
  const { plan } = await readJson<{
    plan: {
      machines?: readonly { machine: string; steps: readonly { kind: string }[] }[];
      skippedMachines: readonly { subject: string; reason: string }[];
    };
  }>('plan');
  const samples = (await program.calls(['metrics'])).out.split('\n').filter((line) => line.endsWith(' 1'));
  const hasSample = (title: string, name: RegExp) => samples.some((line) => name.test(line) && line.includes(`="${title}"`));
  const views: Readonly<Record<string, (title: string) => boolean>> = {
    'the inventory of the web UI': (title) => assessed.some(({ row, needsRestart }) => row.title === title && needsRestart === true),
    updates: (title) => machines.some((row) => row.title === title && row.status === 'restart-needed'),
    'guests and check': (title) =>
      nodes.includes(title)
        ? checked.includes(`${title} needs a reboot`)
        : listed.some(({ vmid, restartDue }) => title.includes(` ${vmid} `) && restartDue === true),
    plan: (title) =>
      plan.skippedMachines.some(
        ({ subject, reason }) => subject === title && /(reboot|restart) is due .*; next: |the restart that is due/.test(reason),
      ) || (plan.machines ?? []).some(({ machine, steps }) => machine === title && steps.some(({ kind }) => kind === 'guests:restart')),
    'the restart metrics': (title) => hasSample(title, /^proxroll_(machine_restart_due|node_reboot_due)\{/),
    'the status metric': (title) => hasSample(title, /^proxroll_update_status\{.*status="restart-needed"/),
  };
  const checked = (await program.calls(['check', '--json'])).out;
  return Object.fromEntries(Object.entries(views).map(([view, isDue]) => [view, titles.filter(isDue)]));
}
