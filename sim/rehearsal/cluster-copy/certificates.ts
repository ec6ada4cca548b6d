/** Copies the certificates in a real cluster's plan: the authority, the servers that use each one, and whether it is due. */
import type { CertificateConfig, MachineReference } from '../../../src/config/sections/certificates.ts';
import { listConfiguredMachines } from '../../../src/config/machine-settings.ts';
import type { Config } from '../../../src/config/schema.ts';
import { wildcardToProbeHostname } from '../../../src/stages/certificates/x509.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import { getStepKindWithoutStage } from '../../../src/model/plan/step.ts';
import type { GuestSpec, OsSpec, MachineSpec, NodeSpec, WorldSpec } from '../../world/spec.ts';

type TlsParts = Pick<OsSpec, 'authority' | 'tls' | 'manager'>;

const dayMs = 86_400_000;

export function addCertificatesToWorld(
  world: WorldSpec,
  { machines = [] }: Plan,
  config: Pick<Config, 'machines' | 'certificates'>,
): WorldSpec {
  const guests: Record<string, GuestSpec> = { ...world.guests };
  const others: Record<string, MachineSpec> = { ...world.machines };
  const nodes: Record<string, NodeSpec> = { ...world.nodes };
  const addToHost = (place: MachineReference, tlsParts: TlsParts): void => {
    const node = nodes[place];
    const machine = listConfiguredMachines(config).find(([name]) => name === place)?.[1];
    const guest = guests[machine?.vmid ?? place];
    if (node !== undefined) nodes[place] = { ...node, ...tlsParts };
    else if (machine?.host !== undefined) others[machine.host] = { name: `${place}`, ...others[machine.host], ...tlsParts };
    else if (guest !== undefined) guests[machine?.vmid ?? place] = withGuestAgent({ ...guest, inside: { ...guest.inside, ...tlsParts } });
  };
  for (const [name, settings] of Object.entries(config.certificates)) {
    const steps = machines.find((machinePlan) => machinePlan.steps.some(({ certificate }) => certificate === name))?.steps ?? [];
    const leftMs = steps.some(({ kind }) => getStepKindWithoutStage(kind) === 'issue') ? dayMs : 300 * dayMs;
    const { on, user, certificate, key, provisioner } = settings.ca;
    if (on !== undefined) addToHost(on, { authority: { user, certificate, key, step: provisioner !== undefined } });
    const { files, npm } = settings;
    if (files !== undefined)
      addToHost(files.on, { tls: { certificate: files.certificate, key: files.key, names: settings.names, leftMs } });
    const manager = buildProxyManagerSpec(name, settings, leftMs);
    if (npm?.vmid !== undefined) addToHost(npm.vmid, { manager });
    else if (npm?.host !== undefined) others[npm.host] = { name: npm.host, ...others[npm.host], manager };
  }
  return { ...world, nodes, guests, ...(Object.keys(others).length === 0 ? {} : { machines: others }) };
}

/** The plan does not list the proxy hosts, so one host is created for each name. */
function buildProxyManagerSpec(key: string, { names, npm }: CertificateConfig, leftMs: number): NonNullable<TlsParts['manager']> {
  const name = typeof npm?.certificate === 'string' ? npm.certificate : key;
  return {
    certificates: { [name]: { names, leftMs } },
    ...(npm === undefined ? {} : { sitesPort: npm.sites_port }),
    hosts: Object.fromEntries(names.map((candidate) => [wildcardToProbeHostname(candidate), name])),
  };
}

/** Commands reach a VM through its guest agent, so the agent must be enabled. */
function withGuestAgent(guest: GuestSpec): GuestSpec {
  return guest.kind === 'lxc' ? guest : { ...guest, config: { ...guest.config, agent: '1' } };
}
