/** Judges whether Proxmox VE can run a guest with Debian 13, and bring Debian 12 back. Source: the changelogs of pve-container. */
import type { NodeFacts } from '../../../model/cluster/node.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { compareVersions, getMajorVersion } from '../../../model/packages/version.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { buildUnknownProblem, type ReleaseProblem } from '../../pve/release-upgrade/problems.ts';
import type { GuestHostFacts, UpgradeCopy } from './inspect-host.ts';
import { listBackupOmissions } from '../../../model/plan/protection.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

const check = 'release-host';

export function checkGuestHost(
  guest: GuestFacts,
  { copy, features }: GuestHostFacts,
  nodes: readonly NodeFacts[],
): readonly ReleaseProblem[] {
  if (guest.kind === 'qemu') return checkCopy(copy);
  return [...checkCopy(copy), ...nodes.flatMap((node) => checkContainerTools(node, guest)), ...checkNesting(guest, features)];
}

function checkCopy(copy: UpgradeCopy): readonly ReleaseProblem[] {
  if (copy.kind === 'none') {
    const headline = 'neither a snapshot nor a backup can be made, so the upgrade could not be undone';
    const advice = copy.remedy ?? 'add a storage for backups';
    return [{ check, severity: 'blocker', headline, evidence: copy.why, advice, key: { kind: 'backup', names: [] } }];
  }
  if (copy.kind === 'snapshot' || listBackupOmissions(copy).length === 0) return [];
  const advice = 'if a database is stored there, copy it yourself, because the upgrade may convert it';
  return [
    {
      check,
      severity: 'warning',
      headline: 'its backup will lack some of its data',
      evidence: formatShortList(listBackupOmissions(copy)),
      advice,
    },
  ];
}

/** Every node counts, because the container may move there. */
function checkContainerTools({ name, host }: NodeFacts, guest: GuestFacts): readonly ReleaseProblem[] {
  const version = host.answered && host.facts.versions.known ? host.facts.versions.value['pve-container'] : undefined;
  const required = getMajorVersion(version ?? '6') === 6 ? '6.0.10' : '5.3.1';
  if (version !== undefined && compareVersions(version, required) >= 0) return [];
  return [
    {
      check,
      severity: 'blocker',
      headline: `${name} ${version === undefined ? 'may' : 'would'} refuse to start a container with Debian 13`,
      evidence:
        version === undefined ? 'its version of pve-container is unknown' : `it has pve-container ${version}, and needs ${required}`,
      advice: version === undefined ? `make sure that ${name} can be reached` : rich`patch it first: ${cmd`proxroll run ${name}`}`,
      ...(name === guest.node ? {} : { key: { kind: 'package-versions', names: [name] } }),
    },
  ];
}

function checkNesting({ node, vmid }: GuestFacts, features: GuestHostFacts['features']): readonly ReleaseProblem[] {
  if (!features.known) return [buildUnknownProblem(check, "the container's features are unknown", features.why)];
  if (features.value.some((feature) => /^nesting=(1|on|yes|true)$/i.test(feature))) return [];
  const wanted = posixQuote([...features.value.filter((feature) => !feature.startsWith('nesting=')), 'nesting=1'].join());
  return [
    {
      check,
      severity: 'blocker',
      headline: "Debian 13's journal and other services may fail to start in a container without nesting",
      evidence: "nesting is off; it exposes the node's /proc and /sys, which is a risk above all in a privileged container",
      advice: rich`on ${node}: ${cmd`pct set ${vmid} --features ${wanted}`}; then restart the container`,
      key: { kind: 'nesting', names: [] },
    },
  ];
}
