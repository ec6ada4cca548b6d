/** Tries the repositories of a node or guest with the new release, and reads the keys of the third parties among them. */
import type { HostShell } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import type { RepositoryFacts } from '../../../model/cluster/node.ts';
import { newRelease } from '../../../model/cluster/supported-upgrade.ts';
import type { QueryResult } from '../../../model/query-result.ts';
import type { AptSourceFile } from '../clients/release-upgrade/apt-sources.ts';
import { aptTrialQuery, type AptTrialResult, type RepositoryFailure } from '../clients/release-upgrade/apt-trial.ts';
import {
  rejectedKeysQuery,
  rejectedSignaturesQuery,
  type RejectedSignature,
  thirdPartyKeyringsQuery,
} from '../clients/release-upgrade/signing-keys.ts';
import { translateSources, type TranslatedSourceFile } from './source-translation.ts';

export interface SourceTrial {
  readonly sources: readonly TranslatedSourceFile[];
  readonly trial: QueryResult<AptTrialResult>;
  /** The third-party repositories that failed with the new suite. They are disabled in `sources` and in the trial. */
  readonly unavailable: readonly RepositoryFailure[];
  readonly keyrings: readonly KeyringFacts[];
  /** This is read only if the machine has third-party repositories. */
  readonly rejectedSignatures?: QueryResult<readonly RejectedSignature[]>;
}

export interface KeyringFacts {
  /** The keyring, or the source file that contains the key. */
  readonly path: string;
  readonly rejectedKeys: QueryResult<readonly string[]>;
}

export async function tryNewSources(
  target: HostShell,
  files: readonly AptSourceFile[],
  known: readonly RepositoryFacts[],
  detail?: 'with-sizes',
): Promise<SourceTrial> {
  let sources = translateSources(files, known);
  let trial = await tryQuery(target, aptTrialQuery(sources, detail));
  const unavailable = trial.known ? listUnavailableThirdParties(sources, trial.value.failures) : [];
  if (unavailable.length > 0) {
    const uris = unavailable.map(({ uri }) => uri);
    sources = translateSources(files, known, uris);
    trial = await tryQuery(target, aptTrialQuery(sources, detail));
  }
  const hasThirdParties = sources.some(({ entries }) => entries.some(({ isThirdParty }) => isThirdParty));
  return {
    sources,
    trial,
    unavailable,
    keyrings: await inspectThirdPartyKeyrings(target, sources),
    ...(hasThirdParties ? { rejectedSignatures: await tryQuery(target, rejectedSignaturesQuery) } : {}),
  };
}

/** Selects the failures of third-party repositories whose suite the translation has changed. */
function listUnavailableThirdParties(
  sources: readonly TranslatedSourceFile[],
  failures: readonly RepositoryFailure[],
): readonly RepositoryFailure[] {
  const changedUris = sources.flatMap(({ entries, edits }) =>
    entries
      .filter((entry) => entry.isThirdParty && edits.some(({ firstLine }) => firstLine >= entry.firstLine && firstLine <= entry.lastLine))
      .flatMap(({ uris }) => uris),
  );
  return failures.filter(({ uri, suite }) => suite === newRelease.codename && changedUris.includes(uri));
}

async function inspectThirdPartyKeyrings(target: HostShell, sources: readonly TranslatedSourceFile[]): Promise<readonly KeyringFacts[]> {
  const entries = sources.flatMap((file) => file.entries).filter(({ isThirdParty }) => isThirdParty);
  const paths = new Set(entries.flatMap(({ signedBy }) => signedBy.filter((word) => /^\/[\w./@+:-]+$/.test(word))));
  const keyrings: KeyringFacts[] = [];
  if (entries.some(({ signedBy, embeddedKey }) => signedBy.length === 0 && embeddedKey === undefined)) {
    const shared = await tryQuery(target, thirdPartyKeyringsQuery);
    if (shared.known) for (const path of shared.value) paths.add(path);
    else keyrings.push({ path: '/etc/apt/trusted.gpg.d', rejectedKeys: shared });
  }
  for (const path of paths) keyrings.push({ path, rejectedKeys: await tryQuery(target, rejectedKeysQuery({ path })) });
  for (const { path, embeddedKey: armoured } of entries)
    if (armoured !== undefined) keyrings.push({ path, rejectedKeys: await tryQuery(target, rejectedKeysQuery({ armoured })) });
  return keyrings;
}
