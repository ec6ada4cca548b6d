/** Describes the JSON of package changes. */
import type { KernelSeriesChange } from '../../model/packages/kernel-series-change.ts';
import type { PackageChange, PackageSet, WithheldUpdate, WithheldVersion } from '../../model/packages/package-set.ts';
import type { QueryResult } from '../../model/query-result.ts';
import { boolean, flag, list, named, number, object, oneOf, optional, text, texts, type Fields, type JsonType } from './json-type.ts';

export function queryResult<T>(value: JsonType<T>, description: string): JsonType<QueryResult<T>> {
  const fields: Fields<{ readonly known: boolean; readonly value?: T; readonly why?: string }> = {
    known: [boolean, 'False if it could not be read.'],
    value: [optional(value), description],
    why: [optional(text), 'Why it could not be read.', { as: 'reason' }],
  };
  return object(fields);
}

export const versionChangeFields: Fields<Pick<PackageChange, 'name' | 'from' | 'to'>> = {
  name: [text, "The package's name."],
  from: [optional(text), 'The installed version. It is missing if the package is new.'],
  to: [text, 'The new version.'],
};

export const packageChangeFields: Fields<PackageChange> = {
  ...versionChangeFields,
  origin: [text, 'The repositories, as apt prints them.'],
  namesCves: [flag, 'True if the new changelog entries mention a CVE.'],
  replacesRejected: [optional(text), 'The rejected version that this update passes.'],
};

export const packageChanges = list(named('PackageChange', 'A package to install or upgrade.', object<PackageChange>(packageChangeFields)));

export const withholdingFields: Fields<Pick<WithheldVersion, 'cause' | 'reason' | 'indirect'>> = {
  cause: [
    oneOf(
      'rejected',
      'kernel-series',
      'lead-node',
      'not-approved',
      'unavailable',
      'failed-elsewhere',
      'rolled-back-elsewhere',
      'broken-repository',
      'node-driver',
      'ends-container',
      'damaged-guest',
    ),
    'Why the version is withheld.',
  ],
  reason: [text, 'The explanation, which may be empty.'],
  indirect: [flag, 'True if it only waits for another version that is withheld.'],
};

type SkippedUpdates = NonNullable<PackageSet['skipped']>;

const unreadChangelogs = object<NonNullable<SkippedUpdates['unread']>>({
  count: [number, 'How many there are.'],
  name: [text, 'One of the packages.'],
  why: [text, 'Why its changelog could not be read.', { as: 'reason' }],
});

const skippedUpdates = object<SkippedUpdates>({
  count: [number, 'How many there are.'],
  includesKernel: [boolean, 'True if a kernel is among them.'],
  unread: [optional(unreadChangelogs), 'Those whose changelog could not be read.'],
});

const withheldVersion = object<WithheldVersion>({
  package: [text, 'A binary or source package. `*` matches anything.'],
  version: [text, 'A version. `*` matches anything.'],
  except: [optional(texts), 'The versions that it leaves alone, as `name=version`.'],
  ...withholdingFields,
});

export const withheldUpdate = object<WithheldUpdate>({
  ...packageChangeFields,
  ...withholdingFields,
  cves: [optional(texts), 'The CVEs that its changelog mentions.'],
});

const kernelSeriesChange = object<KernelSeriesChange>({
  from: [text, 'The current series.'],
  to: [text, 'The new series.'],
  remainingDays: [number, 'For how many more days the timer waits.'],
  decision: [oneOf('take', 'wait'), 'Whether the new series is installed.'],
});

export const packageSet = named(
  'PackageSet',
  'What an upgrade changes on one machine.',
  object<PackageSet>({
    changes: [packageChanges, 'The packages to install or upgrade.'],
    removals: [texts, 'The packages to remove.'],
    keptBack: [texts, 'The packages with an update that apt does not install.'],
    phased: [optional(texts), 'Those of `keptBack` that are phased updates.'],
    chosen: [optional(texts), 'The packages requested from apt, as `name=version`. It is missing if all are upgraded.'],
    isPinnedSelection: [flag, 'True if `upgrade: security` has selected the changes, and `pins` limit apt to them in place of `chosen`.'],
    isDowngrade: [flag, 'True if `chosen` names older versions.'],
    skipped: [optional(skippedUpdates), 'The updates that `upgrade: security` excludes.'],
    pins: [optional(list(withheldVersion)), 'The versions that must not be installed.'],
    withheld: [optional(list(withheldUpdate)), 'The updates that `pins` keep out.'],
    withheldCommand: [optional(withheldUpdate), 'The `update` command, if it is skipped. Its version is the start of its hash.'],
    brokenRepositories: [optional(texts), 'The repositories that could not be refreshed, each as a URI and a suite.'],
    kernelSeries: [optional(kernelSeriesChange), 'The new kernel series, if there is one.'],
  }),
);
