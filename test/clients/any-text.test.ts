/**
 * A machine may print anything, and one process handles all machines, so no output may crash or stall a parser. Each parser gets malformed
 * input of growing length, and its run time must grow roughly linearly.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { z } from 'zod';
import { formatLogLine } from '../../src/logging/log-line.ts';
import { CommandFailedError, UnparsableOutputError } from '../../src/clients/core/command.ts';
import { clusterMembersQuery } from '../../src/clients/proxmox/cluster/pmxcfs.ts';
import type { Query } from '../../src/clients/core/query.ts';
import { parseAptSourceEntries } from '../../src/stages/pve/clients/release-upgrade/apt-sources.ts';
import { parseCertificateChain } from '../../src/stages/certificates/x509.ts';
import {
  isValidPackageName,
  isValidPackageVersion,
  toSingleLine,
  escapeControlCharacters,
  stripControlCharacters,
} from '../../src/model/text/untrusted-text.ts';
import { formatHoldSummary, isHoldActive } from '../../src/model/holds-and-freezes/holds-and-freezes.ts';
import { parseSocketAddress } from '../../src/model/network/listen-address.ts';
import { createRedactor, redactLikelySecrets } from '../../src/model/secrets/redact.ts';
import { compareVersions } from '../../src/model/packages/version.ts';
import { SeededRandom, type RandomStream } from '../../sim/runtime/random.ts';
import { readRecordings, type CommandRecording } from '../support/recorded.ts';
import { everyClient } from './every-client.ts';
import { said, source } from './command-results.ts';

type Arguments = (text: string) => readonly unknown[];

const same = (names: string, call: Arguments) => Object.fromEntries(names.split(' ').map((name) => [name, call]));
const failed = (text: string) => said('', { exitCode: 1, stderr: text });
const http = (text: string) => ({ status: 400, headers: { 'retry-after': text }, body: text });
const linesOf = (text: string) => text.split('\n');
const guest = { kind: 'lxc', vmid: 101 };
const files = { certificate: '/etc/ssl/one.pem', key: '/etc/ssl/one.key' };

/** Gives the arguments for each client function that parses text or builds a query. */
const calls: Readonly<Record<string, Arguments>> = {
  ...same(
    'zfsSnapshotsQuery zfsUsedReservationQuery zfsReservationQuery autofsMapQuery mountUnitQuery kernelRouteQuery thinPoolUsageQuery hookCompletionQuery proxpatchConfigQuery resolvedPathQuery',
    () => ['/one'],
  ),
  ...same('zfsAvailableQuery zfsHoldsQuery zfsPoolHealthQuery thinPoolLayoutQuery thinPoolThresholdQuery logicalVolumesQuery', () => [
    'one',
  ]),
  ...same(
    'getArgsFromDefaultsFile formatDpkgAudit summarizeDpkgAudit wasDpkgBusyDuringAudit listPackagesInDpkgAudit findFailureCauseInLog nonEmptyLines classifyGuestCommandFailure isFailureLineWithoutCause isInformativeLogLine tryParseJson',
    (text) => [text],
  ),
  ...same(
    'sanitizeLogTail isStartFailureCausedByHost formatDpkgRepairCommands listHalfInstalledPackages listPackagesNeedingReinstall parseUnitProperties wasDpkgKilled lacksSnapshotSupport lacksSnapshotSpace isSnapshotNeededByReplication wasDeletionRefusedForNow hasLostRaceForNode findBackupFailureCause didCommandFailBeforeTouchingGuest wasCommandRefusedByLock wasContainerRestartedOnSource stripErrorPrefix',
    (text) => [text],
  ),
  ...same('thinPoolOfDeviceQuery imageNamesQuery volumePathQuery', () => ['one']),
  ...same('overflowedThinPoolsQuery failedWriteQuery', () => [60]),
  ...same('archivedConfigQuery clusterFileQuery storageFreeBytesQuery volumeLocationQuery thinVolumeUsageQuery', () => ['one']),
  guestVolumesQuery: () => [{ ...guest, node: 'pve1' }, 'one'],
  findRestoreFailureCause: (text) => [text],
  ...same('findSetting findVolume listVolumeOptions mentionsVolume', (text) => [text, 'rootfs']),
  ...same('parseRestoreConfig listArchivedKeys', (text) => ['lxc', text]),
  idleFilesQuery: () => [['/srv/one'], 30],
  ...same('encryptedVolumesQuery dnfRepositoryAdvisoriesQuery', () => [['one']]),
  listRevertedKeys: (text) => [{ archived: text, present: text }, ['rootfs']],
  buildRestoredConfig: (text) => [{ archived: text, present: text, extracted: 'rootfs: a:b' }, ['rootfs']],
  ...same('findErrorLines findPackageFailureCauses findLogLineWhereDpkgWasKilled findInvalidConfigLine', (text) => [linesOf(text)]),
  ...same('parseAptProgress parseGrubEntries parseQuorumStatus parseAptSimulation', (text) => [text, source]),
  ...same('classifyAptFailure summarizeCommandOutput isFileNotFound isZfsUnavailable', (text) => [failed(text)]),
  ...same('parseDiscordResponse parseGotifyResponse parseNtfyResponse parseTelegramResponse parseWebhookResponse', (text) => [http(text)]),
  ...same('describeHttpResponse classifyNotificationResponse', (text) => [http(text), [text]]),
  ...same('getFlagFromDefaultsFile getPropertyStringUnnamedValue getPropertyStringValue getLogSinceLastStart', (text) => [text, 'size']),
  ...same('findBootWarnings findFailedAptHook parseAptProxySettings', (text) => [text]),
  ...same('resolvesNameQuery isShareUsableQuery deviceNumberQuery scriptSyntaxErrorQuery', () => ['one']),
  findFaultyDevice: (text) => [text],
  labelKernelMessages: (text) => [linesOf(text), new Map()],
  haStartedVmidsQuery: () => [1000],
  ...same('calendarStartsQuery parseScheduleDropIn', (text) => [text]),
  grubEnvVariableQuery: () => ['saved_entry'],
  parseGrubCommandLine: (text) => [text, '6.17.4-2-pve', source],
  parseGuestNameAndTags: (text) => [text],
  parseSections: (text) => [linesOf(text)],
  parsePveBoolean: (text) => [text],
  ...same('parseQmGuestExec parseAgentSocketOutput', (text) => [said(text)]),
  parseJsonResponse: (text) => [http(text), z.unknown()],
  matchOutputOrThrow: (text) => [text, /^(\w+)=/, 'a name', source],
  listProgramStderrLines: (text) => [failed(text), 'grep'],
  truncateWithEllipsis: (text) => [text, 200],
  getLastInformativeLines: (text) => [linesOf(text), 3],
  buildRetryableDeliveryFailure: (text) => ['it is busy', http(text)],
  parseGuestConfig: (text) => ['qemu', linesOf(text)],
  parseJsonOutput: (text) => [z.unknown(), text, source],
  parseQueryCommandResult: (text) => [clusterMembersQuery, said(text), 'pve2'],
  createUnparsableOutputError: (text) => [source, 'a field', text],
  explainSigningFailure: (text) => [{ answer: failed(text) }],
  setFlagsInDefaultsFile: (text) => [text, { 'web.listen-address': ':9100' }],

  ...same(
    'partialUpgradeSimulationQuery packageInstallTimesQuery packagesOwningFilesQuery removalSimulationQuery unusedPackagesQuery',
    () => [['vim']],
  ),
  ...same('diskSpaceQuery holdFilesQuery statPathsQuery', () => [['/etc/proxroll/hold']]),
  ...same('resolveHostnameQuery fileContentQuery', () => ['pve1']),
  ...same('pbsActiveOperationCountQuery btrfsDeviceErrorsQuery btrfsMissingBytesQuery btrfsScrubRunningQuery smartHealthQuery', () => [
    '/mnt/one',
  ]),
  ...same('exporterServiceQuery exporterPackageQuery', () => ['node']),
  ...same(
    'predictedInterfaceNamesQuery detachedJobLogQuery detachedJobStateQuery proxrollServiceLogQuery waitForUnitQuery newUnitLogLinesQuery serviceLogQuery unitLogQuery unitStateQuery',
    () => ['one', 20],
  ),
  ...same('downgradeSimulationQuery downgradeTrialQuery', () => [['vim=1']]),
  updateJobStateQuery: () => ['one'],
  imageDigestsQuery: () => [[{ registry: 'ghcr.io', repository: 'wiki', tag: '1' }]],
  releaseChecksQuery: () => ['https://example.org/ct/wiki.sh'],
  releaseQuery: () => [{ file: '.wiki' }],
  ...same('certificateFileQuery privateKeyQuery pendingPublicKeyQuery unusedKeyFilesQuery', () => [files, 'now']),
  ...same('isGuestAgentEnabled buildEnabledGuestAgentOption', (text) => [text]),
  ...same('upgradeDownloadSizeQuery upgradeArchiveSizesQuery', () => [{}]),
  pinnedUpgradeSimulationQuery: () => ['dist-upgrade', []],
  ...same('findBrokenRepositories stripCredentials', (text) => [text]),
  parseOfferedVersion: (text) => [`vim | 1 | ${text}`],
  brokenRepositoryVersionsQuery: () => [['vim'], []],
  pastUpgradesQuery: () => [true],
  securityOffersQuery: () => [['vim']],
  packageRepositoriesQuery: () => [['vim']],
  offeredVersionsQuery: () => ['vim'],
  ...same('apkUpgradeSimulationQuery dnfUpgradeSimulationQuery dnfArchiveSizeQuery', () => [{ ignored: ['vim'] }]),
  parseUnitFacts: (text) => [text, source],
  parseClockReading: (text) => [text, source],
  isSnapshotKeptForTpm: (text) => [text],
  parseRejections: (text) => [text],
  aptTrialQuery: () => [[]],
  nextBootInterfaceNameQuery: () => ['eno1'],
  rejectedKeysQuery: () => [{ path: '/etc/apt/keyrings/one.gpg' }],
  isRepositoryGone: (text) => [text],
  isRepositoryOutage: (text) => [text],
  distroInfoQuery: () => ['debian'],
  glusterBricksQuery: () => ['gv0'],
  guestAgentSettingQuery: () => [101],
  processCommandLineQuery: () => [101],
  selectedGuestConfigsQuery: () => [[{ ...guest, node: 'pve1' }]],
  guestStatusQuery: () => [guest],
  guestAgentPingQuery: () => [101],
  guestAgentAddressesQuery: () => [101],
  guestStateQuery: () => [guest],
  changelogQuery: () => [{ change: { name: 'vim', to: '2' }, sinceVersion: '1' }],
  availablePackagesQuery: () => [['vim']],
  exporterMetricsQuery: () => ['node', '10.0.0.1', 9100],
  serverReplyQuery: () => [{ protocol: 'dns', host: '10.0.0.1', port: 53 }, 4],
  reachesPortQuery: () => [{ host: '10.0.0.1', port: 445 }],
  osdOkToStopQuery: () => [[1]],
  cephUnitStatesQuery: () => [[{ type: 'osd', id: '1', host: 'pve1' }]],
  daemonOkToStopQuery: () => ['mon', ['pve1']],
  migrationPreconditionsQuery: () => ['pve1', 'qemu', 101],
  decodeCsrQuery: () => ['-----BEGIN CERTIFICATE REQUEST-----'],
  unitFactsQuery: () => [['*.service']],
  activeTriggersQuery: () => [1000],
  hasStopCommandQuery: () => ['wg-quick@wg0.service'],
  userLingersQuery: () => [1000],
  containerFactsQuery: () => ['docker', ['web']],
  guestSnapshotsQuery: () => ['pve1', guest],
  snapshotVolumesQuery: () => ['pve1', guest, 'before'],
  guestSnapshotStateQuery: () => ['pve1', guest],
  restoredArchiveQuery: () => ['UPID:pve1:000003E8:00000BB8:6596A41F:vzrestore:110:root@pam:'],
  snapshotTreeQuery: () => ['pve1', guest],
  containerFeaturesQuery: () => ['pve1', 120],
  zfsDataSizeQuery: () => ['one'],
  zfsWrittenSinceQuery: () => ['one', 'before'],
  zfsSavesQuery: () => ['one'],
  zfsEncryptionRootQuery: () => ['one'],
  exclusionFilesQuery: () => [['/']],
  vmConnectionKeysQuery: () => ['pve1', 120],
  mountOptionsQuery: () => ['pve1', 120],
  snapshotSupportQuery: () => ['pve1', guest],
  deviceRolesQuery: () => ['0'],
  earlierKernelErrorsQuery: () => ['0'],
  earlierKernelWarningsQuery: () => ['0'],
  backupJobsQuery: () => [0],
  chooseTasksQuery: () => [{ membership: { kind: 'lone' } }],
  configFilesQuery: () => [['jobs.cfg'], () => undefined],
  guestBackupsQuery: () => ['pve1', 'local', 101],
  storedBackupsQuery: () => ['pve1', 'local'],
  diskSizesQuery: () => ['shared'],
  runningMachinesQuery: () => ['pve1'],
  taskLogQuery: () => [{ node: 'pve1', upid: 'UPID:pve1:' }],
};

/** These functions parse no output themselves, or receive the parser as an argument. */
const noReaders = new Set([
  'rawQuery',
  'jsonQuery',
  'textQuery',
  'optionalFileQuery',
  'ifInstalled',
  'optionalQuery',
  'splitCommandLineAtSpaces',
]);

interface Reader {
  readonly name: string;
  readonly read: (text: string) => unknown;
  /** This is a valid input, from which malformed ones are derived. */
  readonly good: string;
}

const redact = createRedactor(['hunter2', 'two "words" & <more>']);
const others: Readonly<Record<string, (text: string) => unknown>> = {
  certificatesOf: parseCertificateChain,
  compareVersions: (text) => compareVersions(text, `${text}1`),
  holdWords: formatHoldSummary,
  isPackageName: isValidPackageName,
  isPackageVersion: isValidPackageVersion,
  formatLogLine: (text) => formatLogLine({ msg: text, err: { message: text }, host: text }),
  aptListEntries: (text) => parseAptSourceEntries({ path: 'one.list', lines: linesOf(`deb ${text}`) }),
  aptStanzas: (text) => parseAptSourceEntries({ path: 'one.sources', lines: linesOf(`URIs: ${text}`) }),
  oneLine: (text) => toSingleLine(text),
  placeIn: parseSocketAddress,
  redactor: redact,
  stillHolds: (text) => isHoldActive(text, 0),
  withCodes: escapeControlCharacters,
  withoutCodes: stripControlCharacters,
  withoutSecrets: redactLikelySecrets,
};

const known = ['debian-12', 'pve-9.2', 'pve-9.2-guests', 'guests', 'proxmox-backup', 'ceph-18.2'].flatMap(readRecordings);

/** This sample contains error messages of real programs, and some secrets. */
const words = `E: Repository 'http://a/debian trixie InRelease' changed its 'Suite' value from 'stable' to 'oldstable'
E: Could not get lock /var/lib/dpkg/lock. It is held by process 12 (apt-get)
Err:5 https://enterprise.proxmox.com/debian/pve trixie InRelease 401  Unauthorized [IP: 10.0.0.1 443]
Consult /var/lib/dkms/zfs/2.2/build/make.log for more information.
can't lock file '/var/lock/qemu-server/lock-101.conf' - got timeout
Configuration file 'nodes/pve1/qemu-server/101.conf' does not exist
storage migration for 'a' to storage 'b' failed - command 'x' failed: exit code 1
<root@pam> end task UPID:pve1:0001:0002:68:qmstart:101:root@pam: unable to read
400 Parameter verification failed. pvesh get <api_path> [OPTIONS]
password: "hunter2", https://me:hunter2@host/api/webhooks/1/2 //me:hunter2@nas/share Authorization: Bearer hunter2
-----BEGIN PRIVATE KEY-----
pcieport 0000:af:00.0: AER: error 0x12ab
reason: disks`;

/** Returns the recorded output of the most similar command. */
function goodAnswer({ command: { argv } }: Query<unknown>): string {
  const alike = ({ command }: CommandRecording) => argv.filter((word) => command.split(' ').includes(word)).length;
  const [best] = known.filter(({ command }) => command.startsWith(`${argv[0]} `)).sort((one, other) => alike(other) - alike(one));
  return best?.stdout.slice(0, 20_000) || words;
}

/** Passes the text to the query twice, as the output of a successful and of a failed command. */
function answersTo(query: Query<unknown>): (text: string) => void {
  return (text) => {
    for (const answer of [said(text), failed(text)]) unlessUnclear(() => query.parse(answer, 'pve2'));
  };
}

/** These errors only affect one machine. Any other error would abort the whole discovery. */
function unlessUnclear(read: () => unknown): void {
  try {
    read();
  } catch (error) {
    if (!(error instanceof UnparsableOutputError || error instanceof CommandFailedError)) throw error;
  }
}

/** Uses the declared types to find the exported functions that return a query or take text. */
function declared(file: URL): ReadonlyMap<string, 'query' | 'text'> {
  const takesText = /\b(text|log|lines?|audit|value): (string|readonly string\[\])|\b(CommandResult|HttpResponse|CommandFailedError)\b/;
  const functions = readFileSync(file, 'utf8').matchAll(/^export function (\w+)[^(]*\((.*?)\): (\S+)/gms);
  return new Map(
    [...functions].flatMap(([, name = '', parameters = '', result = '']): [string, 'query' | 'text'][] =>
      result.startsWith('Query<') ? [[name, 'query']] : takesText.test(parameters) ? [[name, 'text']] : [],
    ),
  );
}

const readers: Reader[] = Object.entries(others).map(([name, read]) => ({ name, read, good: words }));
for (const { path, url, exported } of everyClient) {
  const kinds = declared(url);
  for (const [name, value] of Object.entries(exported)) {
    if (typeof value === 'object' && value !== null && 'parse' in value && 'command' in value) {
      const query = value as Query<unknown>;
      readers.push({ name, read: answersTo(query), good: goodAnswer(query) });
    }
    if (typeof value !== 'function' || !kinds.has(name) || noReaders.has(name)) continue;
    const call = calls[name];
    test(`${name} of ${path} is also tested with unusual input`, () => assert.ok(call, 'say in the table `calls` how it is called'));
    if (call === undefined) continue;
    const called = (text: string) => (value as (...given: readonly unknown[]) => unknown)(...call(text));
    if (kinds.get(name) === 'text') readers.push({ name, read: (text) => unlessUnclear(() => called(text)), good: words });
    else readers.push({ name, read: answersTo(called('') as Query<unknown>), good: goodAnswer(called('') as Query<unknown>) });
  }
}

/** A malformed input consists of a prefix, a repeated part and a suffix. */
type Odd = readonly [before: string, again: string, after: string];

/** These single characters and the sequences below are repeated to form inputs. */
const signs = [...' \n\t0a-_/:=@,.#|\\"\'[({<\0\ufffd'];
const groups = [' \n', '\r\n', 'A1', 'a ', 'a: ', 'a=', '0:', 'a\n', '{}', '[]', '()', '""', "' ", '//', '://', '{{', 'password'];
const headings = ['-----BEGIN PRIVATE KEY-----', '-----BEGIN CERTIFICATE-----'];
const always = [...signs, ...groups, ...headings].map((again): Odd => ['x\n', again, '\u0001\nx']);

/** Takes a valid line, repeats one of its parts or a space, and may append garbage. */
function changed(good: string, chance: RandomStream): Odd {
  const lines = good.split('\n').filter((line) => line !== '');
  const at = chance.int(lines.length);
  const parts = (lines[at] ?? '').split(/(?<=\W)|(?=\W)/);
  const place = chance.int(parts.length + 1);
  const before = [...lines.slice(Math.max(0, at - chance.int(3)), at), parts.slice(0, place).join('')].join('\n');
  const near = [parts[place - 1] ?? '', parts[place] ?? '', parts.slice(0, place).join(''), `${lines[at]} `];
  const again = chance.pick([' ', '\n', ...near]) || ' ';
  return [before, again, chance.pick(['', '\u0001', parts.slice(place).join('')])];
}

const lengths = [2_000, 8_000];
/** Shorter times are just noise. */
const suspiciousMs = 12;
/** The CPU time of a process includes its garbage collector and compiler threads. They can explain 50 ms on a busy machine, but not this. */
const conclusiveMs = 1_000;

function workMs(read: () => unknown): number {
  const before = process.cpuUsage();
  read();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}

/**
 * Describes the problem if four times the input takes more than eight times the CPU time. A suspicious result is followed up with ever
 * longer input until the time is conclusive, because a slow parser gets worse with each step and noise does not.
 */
function findSuperlinearGrowth(read: (text: string) => unknown, [before, again, after]: Odd, length: number): string | undefined {
  const measureMs = (size: number) => workMs(() => read(before + again.repeat(size / again.length) + after));
  for (let size = length; ; size *= 4) {
    const ms = measureMs(size);
    if (ms <= suspiciousMs || ms <= 8 * measureMs(size / 4)) return undefined;
    if (ms > conclusiveMs) return `${Math.round(ms)} ms for ${size} characters: ${JSON.stringify([before, again, after])}`;
  }
}

test('the check reports a regular expression that backtracks quadratically', () => {
  const trimEnd = (text: string) => text.replace(/\s+$/, '');
  // One attempt may miss it, if noise inflates the measurement of a shorter input.
  assert.ok([16_000, 16_000, 16_000].some((length) => findSuperlinearGrowth(trimEnd, ['x', ' ', 'x'], length) !== undefined));
});

const chance = new SeededRandom(1);
for (const { name, read, good } of readers)
  test(`${name} accepts any text in linear time`, () => {
    const stream = chance.stream(name);
    for (const odd of [...always, ...Array.from({ length: 30 }, () => changed(good, stream))])
      for (const length of lengths) assert.equal(findSuperlinearGrowth(read, odd, length), undefined);
    const noise = Array.from({ length: 20_000 }, () => String.fromCharCode(stream.int(stream.chance(0.9) ? 128 : 65_536))).join('');
    read(noise);
  });
