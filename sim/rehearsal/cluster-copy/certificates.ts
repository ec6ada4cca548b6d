/** Certificates as far as the plan of a real cluster knows them: who signs, who shows them, and which of them are due. */
import type { CertificateConfig, MachineReference } from '../../../src/config/sections/certificates.ts';
import { listConfiguredMachines } from '../../../src/config/machine-settings.ts';
import type { Config } from '../../../src/config/schema.ts';
import { getProbeHostname } from '../../../src/stages/certificates/x509.ts';
import { isUpToDate, type Plan } from '../../../src/model/plan/plan.ts';
import { getShortStepKind } from '../../../src/model/plan/step.ts';
import type { GuestSpec, OsSpec, MachineSpec, NodeSpec, WorldSpec } from '../../world/spec.ts';

type TlsParts = Pick<OsSpec, 'authority' | 'tls' | 'manager'>;

const dayMs = 86_400_000;

/** Without those that are left alone: why they are, only the real cluster tells. */
export function omitSkippedCertificates(config: Config, { machines = [], left }: Plan): Config {
  const stays = (name: string): boolean =>
    machines.some(({ steps }) => steps.some(({ certificate }) => certificate === name)) ||
    left.some(({ subject, why }) => subject === `certificate ${name}` && isUpToDate(why));
  return { ...config, certificates: Object.fromEntries(Object.entries(config.certificates).filter(([name]) => stays(name))) };
}

export function addCertificatesToWorld(
  world: WorldSpec,
  { machines = [] }: Plan,
  config: Pick<Config, 'machines' | 'certificates'>,
): WorldSpec {
  const guests: Record<string, GuestSpec> = { ...world.guests };
  const others: Record<string, MachineSpec> = { ...world.machines };
  const nodes: Record<string, NodeSpec> = { ...world.nodes };
  const give = (place: MachineReference, shows: TlsParts): void => {
    const node = nodes[place];
    const machine = listConfiguredMachines(config).find(([name]) => name === place)?.[1];
    const guest = guests[machine?.vmid ?? place];
    if (node !== undefined) nodes[place] = { ...node, ...shows };
    else if (machine?.host !== undefined) others[machine.host] = { name: `${place}`, ...others[machine.host], ...shows };
    else if (guest !== undefined) guests[machine?.vmid ?? place] = withGuestAgent({ ...guest, inside: { ...guest.inside, ...shows } });
  };
  for (const [name, said] of Object.entries(config.certificates)) {
    const steps = machines.find((track) => track.steps.some(({ certificate }) => certificate === name))?.steps ?? [];
    const leftMs = steps.some(({ kind }) => getShortStepKind(kind) === 'issue') ? dayMs : 300 * dayMs;
    const { on, user, certificate, key, provisioner } = said.ca;
    if (on !== undefined) give(on, { authority: { user, certificate, key, step: provisioner !== undefined } });
    const { files, npm } = said;
    if (files !== undefined) give(files.on, { tls: { certificate: files.certificate, key: files.key, names: said.names, leftMs } });
    const manager = buildProxyManagerSpec(name, said, leftMs);
    if (npm?.vmid !== undefined) give(npm.vmid, { manager });
    else if (npm?.host !== undefined) others[npm.host] = { name: npm.host, ...others[npm.host], manager };
  }
  return { ...world, nodes, guests, ...(Object.keys(others).length === 0 ? {} : { machines: others }) };
}

/** Its hosts are not in the plan: one for each name does as well. */
function buildProxyManagerSpec(name: string, { names }: CertificateConfig, leftMs: number): NonNullable<TlsParts['manager']> {
  return { certificates: { [name]: { names, leftMs } }, hosts: Object.fromEntries(names.map((one) => [getProbeHostname(one), name])) };
}

/** A VM is entered through its agent. */
function withGuestAgent(guest: GuestSpec): GuestSpec {
  return guest.kind === 'lxc' ? guest : { ...guest, config: { ...guest.config, agent: '1' } };
}
