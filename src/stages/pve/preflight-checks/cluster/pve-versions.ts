/** Checks that the nodes run the same, supported release of Proxmox VE. */
import { extractPveVersion } from '../../../../model/migration/migration-obstacles.ts';
import { findUnknownPointRelease, hasMixedPveReleases, newestKnownPointRelease } from '../../../../model/cluster/pve-release.ts';
import { getMajorVersion } from '../../../../model/packages/version.ts';
import {
  buildReadFailureFinding,
  type PreflightCheck,
  type FindingWithoutCheckName,
  type PreflightContext,
  type PreflightCheckFindings,
} from '../check-context.ts';
import { formatList } from '../../../../model/text/format.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

const minSupportedMajor = 8;

/**
 * Requires Proxmox VE 8 or newer. A patch run also needs the same major release on all nodes. A drain does not, because it is how the nodes
 * are upgraded one at a time.
 */
export const checkPveVersions: PreflightCheck = (context) => [checkSupportedVersions(context), describeUnknownReleases(context)].flat();

/** A point release is an ordinary update and usually changes nothing that matters here, so it must not stop security updates. */
function describeUnknownReleases({ allHosts, scope }: PreflightContext): PreflightCheckFindings {
  if (scope.when !== 'start') return [];
  const newer = allHosts.flatMap(({ node, facts: { pveVersion, pending } }) => {
    const update = pending.known ? pending.value.changes.find(({ name }) => name === 'pve-manager')?.to : undefined;
    const version = update ?? (pveVersion.known ? extractPveVersion(pveVersion.value) : '');
    const release = findUnknownPointRelease(version);
    return release === undefined ? [] : [{ release, evidence: `${node} ${update === undefined ? 'runs' : 'will get'} ${version}` }];
  });
  if (newer.length === 0) return [];
  const releases = formatList([...new Set(newer.map(({ release }) => release))]);
  return {
    severity: 'warning',
    subject: 'cluster',
    headline: `this version of proxroll knows Proxmox VE up to ${newestKnownPointRelease}, not ${releases}`,
    evidence: newer.map(({ evidence }) => evidence).join(', '),
    advice: 'look for an update of proxroll; until then, read the plan before you let it run',
  };
}

const checkSupportedVersions: PreflightCheck = ({ hosts, allHosts, scope, cluster, manualNode }) => {
  const unreadable = hosts.flatMap(({ node, facts }) =>
    facts.pveVersion.known ? [] : [buildReadFailureFinding(node, `the version of Proxmox VE on ${node} is unknown`, facts.pveVersion.why)],
  );
  const versions = allHosts.flatMap(({ node, facts }) =>
    facts.pveVersion.known ? [{ node, version: extractPveVersion(facts.pveVersion.value) }] : [],
  );
  const unparsable = versions
    .filter(({ version }) => getMajorVersion(version) === undefined)
    .map(({ node, version }) =>
      buildReadFailureFinding(node, `the version of Proxmox VE on ${node} is unknown`, `unrecognised version: ${version}`),
    );
  const unsupported = versions
    .filter(({ version }) => (getMajorVersion(version) ?? minSupportedMajor) < minSupportedMajor)
    .map(describeUnsupportedVersion);
  const versionList = versions.map(({ node, version }) => `${node} ${version}`).join(', ');
  if (hasMixedPveReleases(cluster))
    return [...unreadable, ...unparsable, ...unsupported, describeMixedReleases(versionList, manualNode !== undefined)];
  // Different versions are reported only at the start of a run. During a run they are expected, because nodes are patched one at a time.
  if (scope.when === 'start' && new Set(versions.map(({ version }) => version)).size > 1)
    return [
      ...unreadable,
      ...unparsable,
      ...unsupported,
      {
        severity: 'info',
        subject: 'cluster',
        headline: 'the nodes run different versions of Proxmox VE',
        evidence: versionList,
        advice: '',
      },
    ];
  return [...unreadable, ...unparsable, ...unsupported];
};

function describeMixedReleases(versionList: string, isDrain: boolean): FindingWithoutCheckName {
  const common = { subject: 'cluster', headline: 'the nodes run different releases of Proxmox VE' };
  return isDrain
    ? { severity: 'info', ...common, evidence: `${versionList}; guests migrate only to the same or a newer release`, advice: '' }
    : {
        severity: 'blocker',
        ...common,
        evidence: versionList,
        advice: rich`finish the upgrade first; for the remaining steps: ${cmd`proxroll check --release 9`}`,
      };
}

function describeUnsupportedVersion({ node, version }: { readonly node: string; readonly version: string }): FindingWithoutCheckName {
  return {
    severity: 'blocker',
    subject: node,
    headline: `${node} runs Proxmox VE ${version}, which is too old`,
    evidence: `${minSupportedMajor} is the oldest supported major release`,
    advice: `upgrade ${node} to Proxmox VE ${minSupportedMajor} or newer`,
  };
}
