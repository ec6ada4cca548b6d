/** Lists the software for which the upgrade needs a person's preparation. Source: section 5.1 of Debian 13's release notes. */
import type { InstalledVersions } from '../../../clients/apt/dpkg.ts';
import type { ReleaseProblem } from '../../pve/release-upgrade/problems.ts';
import type { ReleaseSurvey } from '../clients/release-survey.ts';

const hazards: readonly (readonly [name: string, severity: 'blocker' | 'warning', headline: string])[] = [
  ['rabbitmq-server', 'blocker', "RabbitMQ cannot be upgraded directly to Debian 13's version"],
  ['dovecot-core', 'blocker', 'the new Dovecot does not start with its old configuration'],
  ['bacula-director', 'blocker', "the migration of Bacula's database can take days"],
  ['samba-ad-provision', 'warning', 'if Samba is a domain controller, it needs the package samba-ad-dc'],
  ['slapd', 'warning', "OpenLDAP's TLS options change"],
  ['strongswan-charon', 'warning', 'strongSwan changes to another daemon'],
];

const oldArchitecture: ReleaseProblem = {
  check: 'release-version',
  severity: 'blocker',
  headline: 'Debian 13 does not support systems with this architecture',
  evidence: 'i386',
  advice: 'install a new guest with amd64',
};

const communityScript: ReleaseProblem = {
  check: 'release-packages',
  severity: 'warning',
  headline: 'a Helper-Script that still expects Debian 12 refuses to update its application on 13',
  evidence: '/usr/bin/update runs a Helper-Script',
  advice: 'upgrade only if that script asks for Debian 13, as most do',
};

export function listKnownHazards(
  { architecture, hasCommunityScript }: ReleaseSurvey,
  installed: InstalledVersions,
): readonly ReleaseProblem[] {
  const packages = hazards
    .filter(([name]) => installed[name] !== undefined)
    .map(([name, severity, headline]): ReleaseProblem => ({
      check: 'release-applications',
      severity,
      headline,
      evidence: `${name} is installed`,
      advice: "prepare it as chapter 5 of Debian 13's release notes describes",
      key: { kind: 'application', names: [name] },
    }));
  return [...(architecture === 'i386' ? [oldArchitecture] : []), ...packages, ...(hasCommunityScript ? [communityScript] : [])];
}
