/** Describes what the loss of each TCP and UDP port in a machine's baseline would mean. */
import { isExternalAddress } from '../../../gates/machine-health/addresses.ts';
import type { Loss, WorkloadHistory } from '../../../gates/machine-health/blame.ts';
import { getPortNumber, isPortStillOpen, isWellKnownUdpPort, judgeReplacement } from '../../../gates/machine-health/ports.ts';
import type { JudgedWorkload } from '../../../gates/machine-health/services-and-containers.ts';
import { parseInterfaceAddress } from '../../../model/health/interface-address.ts';
import { buildAutostartKey, listBaselineWorkloads, parseListener, type MachineHealthBaseline } from './recorded-baseline.ts';

export interface ComparedWorkload extends JudgedWorkload {
  readonly history: WorkloadHistory;
  readonly loss: Loss | undefined;
}

export interface ComparedPort {
  /** Such as `port *:80`. */
  readonly label: string;
  readonly program: string;
  readonly service: string | undefined;
  readonly isOpen: boolean;
  /** What it means if the port is closed. */
  readonly loss: Loss | 'harmless';
}

export interface PortFacts {
  readonly before: MachineHealthBaseline;
  readonly now: MachineHealthBaseline;
  readonly workloads: readonly ComparedWorkload[];
  readonly hasBooted: boolean;
}

const unexplained: Loss = { kind: 'unexplained' };

export function isOpenIn(lists: MachineHealthBaseline, what: 'ports' | 'udpPorts', place: string): boolean {
  const links = (lists['linkAddresses'] ?? []).map(parseInterfaceAddress);
  const internal = links.flatMap((one) => (isExternalAddress(one) ? [] : one.address));
  return isPortStillOpen(place, lists[what] ?? [], { all: lists['addresses'], internal });
}

export function compareTcpPorts({ before, now, workloads, hasBooted }: PortFacts): readonly ComparedPort[] {
  if (now['ports'] === undefined) return [];
  const { ports = [], programs = [], lasting = [], unattributedPorts = [] } = before;
  const owned = new Set(listBaselineWorkloads(before).flatMap((workload) => workload.ports ?? []));
  return ports.flatMap((place, index): readonly ComparedPort[] => {
    const program = programs[index] ?? '';
    const owner = workloads.find((judged) => judged.before?.ports?.includes(place) === true);
    const port = { label: `port ${place}`, program, service: owner?.subject.name, isOpen: isOpenIn(now, 'ports', place) };
    if (!lasting.includes(buildAutostartKey('ports', place))) {
      if (unattributedPorts.includes(place)) return [{ ...port, loss: unexplained }];
      // A login's port is not worth a warning, and a container gets its own.
      return owned.has(place) || before['workloads'] === undefined ? [{ ...port, loss: 'harmless' }] : [];
    }
    const isComparable = !port.isOpen && program !== '' && owner?.loss === undefined;
    const replacement = isComparable ? judgeReplacement(place, listTcpSockets(before, program), listTcpSockets(now, program)) : 'none';
    return replacement === 'random' ? [] : [{ ...port, loss: replacement === 'moved' ? unexplained : toPortLoss(owner, hasBooted) }];
  });
}

export function compareUdpPorts({ before, now, workloads, hasBooted }: PortFacts): readonly ComparedPort[] {
  if (now['udpPorts'] === undefined) return [];
  const { udpPorts = [], udpOwners = [], udpListeners = [] } = before;
  return udpPorts.flatMap((place, index): readonly ComparedPort[] => {
    const owner = workloads.find((judged) => judged.before !== undefined && judged.before.name === udpOwners[index]);
    const port = { label: `UDP port ${place}`, program: '', service: owner?.subject.name, isOpen: isOpenIn(now, 'udpPorts', place) };
    // A socket of the kernel may have been set up by hand.
    if (isWellKnownUdpPort(getPortNumber(place)))
      return [{ ...port, loss: udpOwners[index] === '' ? unexplained : toPortLoss(owner, hasBooted) }];
    const program = udpListeners.map(parseListener).find((listener) => listener.place === place)?.program ?? '';
    const replacement = judgeReplacement(place, listSockets(udpListeners, program), listSockets(now['udpListeners'] ?? [], program));
    return replacement === 'none' ? [{ ...port, loss: unexplained }] : [];
  });
}

/** A port shares the fate of a service that is down. That of a socket unit has no service. */
function toPortLoss(owner: ComparedWorkload | undefined, hasBooted: boolean): Loss {
  if (owner?.loss?.kind === 'failure') return owner.loss;
  const history = owner?.history ?? { wasSteady: true, wasRestarted: hasBooted };
  return owner?.loss?.kind === 'unexplained' && !history.wasRestarted ? unexplained : { kind: 'absence', history };
}

function listTcpSockets({ ports = [], programs = [], ephemeralListeners = [] }: MachineHealthBaseline, program: string): readonly string[] {
  return [...ports.filter((_, index) => programs[index] === program), ...listSockets(ephemeralListeners, program)];
}

function listSockets(listeners: readonly string[], program: string): readonly string[] {
  return listeners.map(parseListener).flatMap((listener) => (listener.program === program ? listener.place : []));
}
