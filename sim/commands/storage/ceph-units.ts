/** Simulates `systemctl` for the units of Ceph's daemons, such as `ceph-osd@3.service`. */
import type { SimProcess } from '../../hosts/process.ts';

export function isCephDaemonUnit(name: string): boolean {
  return /^ceph-(mon|mgr|osd|mds)@/.test(name);
}

/** Every verb returns at once, as it does with `--no-block`. */
export function simulateCephSystemctl(process: SimProcess, verb: string, units: readonly string[]): number {
  const { world, node } = process;
  const { daemons } = world.ceph;
  const findDaemon = (name: string) => daemons.on(node.name).find(({ unit }) => unit === name);
  const selected = units.flatMap((name) => findDaemon(name) ?? []);
  switch (verb) {
    case 'show': {
      const describe = (name: string) => {
        const { pid = 0, state = 'inactive' } = findDaemon(name) ?? {};
        return `MainPID=${pid}\nId=${name}\nActiveState=${state}\nJob=${state === 'deactivating' ? '2564' : ''}`;
      };
      process.out(units.map(describe).join('\n\n'));
      return 0;
    }
    case 'reset-failed':
      for (const daemon of selected) {
        daemon.recentStartsMs = [];
        if (daemon.state === 'failed') daemon.state = 'inactive';
      }
      return 0;
    case 'start':
    case 'restart':
    case 'stop': {
      if (verb !== 'stop' && node.power === 'stopping')
        return process.fail(4, `Failed to ${verb} ${units[0] ?? ''}: Transaction for ${units[0] ?? ''}/${verb} is destructive.`);
      const unsafe = world.ceph.findReasonNotToStop(selected);
      if (verb !== 'start' && selected.some(({ type }) => type === 'osd')) world.ceph.delayPgReport();
      for (const daemon of selected)
        if (verb === 'start') daemons.start(daemon);
        else daemons.stop(daemon, verb === 'restart', unsafe);
      return 0;
    }
    default:
      return process.fail(1, `Unknown command verb ${verb}.`);
  }
}
