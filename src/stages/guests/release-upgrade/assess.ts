/** Decides whether a guest is ready for Debian 13, and lists the commands that remain. */
import { formatDpkgAudit } from '../../../clients/apt/dpkg.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { formatGuestReleaseCheck, releaseUpgradeUnit } from '../../../model/cluster/supported-upgrade.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { isBlockingFinding, type Finding } from '../../../model/run/finding.ts';
import { posixQuoteAll } from '../../../model/text/posix-quote.ts';
import { applyAcceptance, type NodeReleasePlan, type ReleaseAssessment } from '../../pve/release-upgrade/assess.ts';
import { checkRenamedSysctlConf } from '../../pve/release-upgrade/boot-checks.ts';
import { checkSysctlConf } from '../../pve/release-upgrade/node-checks.ts';
import { buildUnknownProblem, type ReleaseProblem } from '../../pve/release-upgrade/problems.ts';
import { checkSources } from '../../pve/release-upgrade/source-checks.ts';
import { listRepositoryLines } from '../../pve/release-upgrade/steps.ts';
import { checkApplications } from './application-checks.ts';
import { checkGuestHost } from './host-checks.ts';
import type { GuestAfterUpgrade, GuestBeforeUpgrade, GuestPackageState, GuestReleaseFacts } from './inspect-guest.ts';
import type { GuestHostFacts } from './inspect-host.ts';
import { listKnownHazards } from './known-hazards.ts';
import { checkGuestPackages } from './package-checks.ts';
import { buildRemainingSteps, buildUpgradeSteps } from './steps.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';
import { identifyClusterGuests } from '../../../model/guests/guest-identities.ts';

interface GuestAssessmentInput {
  readonly guest: GuestFacts;
  readonly cluster: ClusterState;
  readonly facts: GuestReleaseFacts;
  readonly host: GuestHostFacts;
  /** The finding about an unfinished run that has yet to patch or verify the guest. */
  readonly runFindings: readonly Finding[];
  readonly acceptedIds: readonly string[];
  /** The options that the printed proxroll commands need, such as `--config`. */
  readonly globalArgs: readonly string[];
}

export interface GuestReleaseAssessment extends ReleaseAssessment {
  readonly sequence: readonly [NodeReleasePlan];
}

export function assessGuestRelease(input: GuestAssessmentInput): GuestReleaseAssessment {
  const { guest, cluster, facts, host, acceptedIds, globalArgs } = input;
  const title = formatGuestTitle(guest);
  const command = cmd`${formatGuestReleaseCheck(guest.vmid)}${globalArgs.length === 0 ? '' : ` ${posixQuoteAll(globalArgs)}`}`;
  const toFinding = (problem: ReleaseProblem): Finding => {
    const advice = problem.severity === 'unknown' ? rich`fix the cause, then: ${command}` : problem.advice;
    // An id for `--accept` begins with the VMID, because the title has spaces.
    return { ...applyAcceptance({ ...problem, advice, subject: `${guest.vmid}` }, acceptedIds, command), subject: title };
  };
  const findings = [...input.runFindings, ...listProblems(input).map(toFinding)];
  const blocked = findings.some(isBlockingFinding);
  const check = { where: cluster.ownNode, command: String(command) };
  const plan: NodeReleasePlan = {
    node: title,
    phase: facts.phase === 'unsupported' ? 'unknown' : facts.phase,
    repositories: facts.phase === 'not-started' ? listRepositoryLines(facts.sources) : [],
    steps: [
      ...(facts.phase === 'not-started' && !blocked ? buildUpgradeSteps(guest, facts, host.copy, check) : []),
      ...(facts.phase === 'upgrading' ? buildRemainingSteps(guest, facts, check) : []),
    ],
  };
  return { blocked, findings, sequence: [plan], ...identifyClusterGuests(cluster) };
}

function listProblems({ guest, facts, host, cluster }: GuestAssessmentInput): readonly ReleaseProblem[] {
  switch (facts.phase) {
    case 'unknown':
      return [buildUnknownProblem('release-version', 'the guest cannot be inspected', facts.why)];
    case 'unsupported': {
      const advice = "follow that system's own instructions for upgrades";
      return [
        {
          check: 'release-version',
          severity: 'blocker',
          headline: 'this check is only for plain Debian 12',
          evidence: `it runs ${facts.system}`,
          advice,
        },
      ];
    }
    case 'not-started':
      return [
        ...checkGuestHost(guest, host, cluster.nodes),
        ...checkSources(facts, facts, 'guest'),
        ...checkGuestPackages(facts),
        ...checkSysctlConf(facts),
        ...checkSurvey(facts),
      ];
    case 'upgrading':
      return [describeUnfinishedUpgrade(facts)];
    case 'done':
      return [...checkRenamedSysctlConf(facts), ...checkInterfaces(facts), ...checkSurvey(facts)];
  }
}

function checkSurvey(facts: GuestBeforeUpgrade | GuestAfterUpgrade): readonly ReleaseProblem[] {
  const { survey, installed } = facts;
  if (!survey.known) return [buildUnknownProblem('release-applications', 'its applications cannot be inspected', survey.why)];
  if (facts.phase === 'done') return checkApplications(survey.value, installed, []);
  const removals = facts.trial.known && facts.trial.value.upgrade.known ? facts.trial.value.upgrade.value.removals : [];
  return [...listKnownHazards(survey.value, installed), ...checkApplications(survey.value, installed, removals)];
}

function describeUnfinishedUpgrade({ upgradeUnit, dpkgAudit }: GuestPackageState): ReleaseProblem {
  const problem = {
    check: 'release-unfinished',
    severity: 'blocker',
    advice: 'do not restart it yet; continue with the commands below',
  } as const;
  if (upgradeUnit.kind === 'working')
    return { ...problem, headline: 'the upgrade is still running', evidence: `${releaseUpgradeUnit} is active` };
  const evidence = dpkgAudit === '' ? 'apt has work left' : formatDpkgAudit(dpkgAudit).slice(0, 500);
  return { ...problem, headline: 'the upgrade is incomplete', evidence };
}

function checkInterfaces({ renamedInterfaces: renames }: GuestAfterUpgrade): readonly ReleaseProblem[] {
  if (!renames.known) return [buildUnknownProblem('release-interfaces', 'the network interfaces are unknown', renames.why)];
  return renames.value.map(({ name, nextName }) => ({
    check: 'release-interfaces',
    severity: 'blocker',
    headline: 'a network interface gets another name at the next boot',
    evidence: `${name} becomes ${nextName}`,
    advice: 'keep its name with a .link file in /etc/systemd/network',
    key: { kind: 'renamed-interface', names: [name] },
  }));
}
