import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));

interface Source {
  /** The path in the repository, such as `src/model/plan/plan.ts`. */
  readonly path: string;
  readonly text: string;
  /** The project files that it imports, statically or dynamically. */
  readonly imports: readonly string[];
}

function readSources(folder: string): readonly Source[] {
  if (!existsSync(join(root, folder))) return [];
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : readSources(path);
    return entry.name.endsWith('.ts') && !entry.name.startsWith('.') ? [readSource(path)] : [];
  });
}

function readSource(path: string): Source {
  const text = withoutComments(readFileSync(join(root, path), 'utf8'));
  const specifiers = [...text.matchAll(/\b(?:from|import)\s*\(?\s*'(\.[^']+)'/g)].map((match) => match[1] ?? '');
  return { path, text, imports: specifiers.map((specifier) => relative(root, join(root, dirname(path), specifier))) };
}

/** Comments may mention what code must not use. In this project, a `//` inside a string always follows a colon or a quote. */
function withoutComments(text: string): string {
  return text.replaceAll(/\/\*[^]*?\*\//g, '').replaceAll(/(^|[\s;{}(),])\/\/.*$/gm, '$1');
}

const sources = ['src', 'sim'].flatMap(readSources);
const outside = ['test', 'lab', 'bench', 'docgen'].flatMap(readSources);

const foundation = ['src/model/', 'src/ports/', 'src/clients/', 'src/config/', 'src/gates/'];
const output = ['src/report/', 'src/logging/', 'src/notifications/', 'src/metrics/'];
const runState = [
  'src/engine/journal/run-state.ts',
  'src/engine/journal/run-state-reducer.ts',
  'src/engine/journal/drained-node.ts',
  'src/engine/outcome/outcome.ts',
  'src/engine/turns/machine-changes.ts',
  'src/engine/turns/remaining-work.ts',
  'src/engine/outcome/turn-result.ts',
  'src/engine/outcome/skipped-machines.ts',
  'src/engine/turns/turn-state.ts',
  'src/engine/journal/turn-waves.ts',
  'src/engine/outcome/unpatched-machines.ts',
];

/** Lists what each folder may import besides itself. A path that ends in `.ts` allows only that file. */
const allowedImports: Readonly<Record<string, readonly string[]>> = {
  'src/model/': [],
  'src/upgrade/': [...foundation, 'src/engine/', 'src/stages/', 'src/inventory/', 'src/notifications/'],
  'src/ports/': ['src/model/'],
  'src/config/': ['src/model/'],
  'src/clients/': ['src/model/', 'src/ports/'],
  // Gates are pure decisions, so they see no port and no client.
  'src/gates/': ['src/model/', 'src/config/'],
  // The engine gets its stages as a parameter.
  'src/engine/': foundation,
  // Stages use the estimates that users see to decide whether a turn fits into a maintenance window.
  'src/stages/': [...foundation, 'src/engine/', 'src/report/estimates/step-durations.ts'],
  // Output code sees only the state that is derived from a run's journal.
  'src/report/': [...foundation, ...runState],
  'src/logging/': [...foundation, ...runState, 'src/report/'],
  'src/notifications/': [...foundation, ...runState, 'src/engine/run-execution/execute-run.ts', 'src/report/'],
  'src/inventory/': [...foundation, 'src/engine/', 'src/stages/', 'src/notifications/run-listener.ts'],
  'src/metrics/': [
    ...foundation,
    'src/engine/',
    'src/stages/',
    'src/inventory/',
    'src/notifications/run-listener.ts',
    'src/report/status/machine-rows.ts',
    'src/report/status/attention.ts',
  ],
  'src/web/': [...foundation, 'src/engine/', 'src/report/', 'src/logging/', 'src/notifications/'],
  'src/adapters/': ['src/model/', 'src/ports/', 'src/clients/', 'src/config/', 'src/logging/', 'src/web/http-messages.ts'],
  'src/cli/': [...foundation, ...output, 'src/engine/', 'src/stages/', 'src/inventory/', 'src/web/'],
  // The demo has no adapter, so it cannot reach a real cluster.
  'src/demo/': [...foundation, ...output, 'src/engine/', 'src/stages/', 'src/inventory/', 'src/web/', 'src/cli/', 'sim/'],
  'sim/': [...foundation, ...output, 'src/engine/', 'src/stages/', 'src/inventory/', 'src/cli/interfaces.ts'],
};

for (const [folder, others] of Object.entries(allowedImports))
  test(`${folder} must import only itself${others.length === 0 ? '' : ` and ${others.join(', ')}`}`, () => {
    const allowed = [folder, ...others];
    const wrong = sources
      .filter((source) => source.path.startsWith(folder) && !mayPlaySimulator(source.path))
      .flatMap((source) =>
        source.imports
          .filter((path) => ![...allowed, 'src/upgrade/'].some((start) => path.startsWith(start)))
          .map((path) => `${source.path} imports ${path}`),
      );
    assert.deepEqual(wrong, []);
  });

test('only the places where stored data comes in call src/upgrade/', () => {
  const callers = sources.filter(
    ({ path, imports }) => !path.startsWith('src/upgrade/') && imports.some((one) => one.startsWith('src/upgrade/')),
  );
  assert.deepEqual(callers.map(({ path }) => path).sort(), [
    'sim/operator/interpret.ts',
    'sim/rehearsal/rehearse.ts',
    'src/cli/actions/inventory-actions.ts',
    'src/cli/setup/owned-lines.ts',
    'src/clients/proxmox/cluster/rejections.ts',
    'src/config/load.ts',
    'src/connect.ts',
    'src/engine/journal/journal.ts',
    'src/engine/stored-runs/run-retention.ts',
    'src/main.ts',
    'src/page-main.ts',
    'src/report/bundle/public-fields.ts',
    'src/report/bundle/public-words.ts',
    'src/stages/pve/discovery/kernels/lead-node.ts',
  ]);
});

/** "An older release" alone usually means one of Proxmox VE or Debian, so only unmistakable phrases count. */
const releasePatterns = [
  /(?<![\d.])0\.[1-9]\d?\.0(?!\.?\d)/,
  /\b(early|earlier|older|previous) (proxroll (release|version)|(release|version)s? of proxroll)/i,
  /\b(early|earlier) releases\b(?! of)|\breleases up to\b/i,
];

test('no source file outside src/upgrade/ names a release', () => {
  const naming = sources
    .filter(({ path }) => path.startsWith('src/') && !path.startsWith('src/upgrade/'))
    .map(({ path }) => path)
    .concat(['postinst', 'prerm', 'postrm'].map((script) => `debian/proxroll.${script}`))
    .filter((path) => releasePatterns.some((pattern) => pattern.test(readFileSync(join(root, path), 'utf8'))));
  assert.deepEqual(naming, []);
});

const engineAndStages = sources.filter(({ path }) => /^src\/(engine|stages)\//.test(path));

test('engine and stage code sleeps only in the one wait, and in the timers of background work', () => {
  const sleeping = engineAndStages.filter(({ text }) => /\.sleep\b|\b(sleep|finishesWithinTimeout)\(/.test(text)).map(({ path }) => path);
  assert.deepEqual(sleeping, ['src/engine/waiting/background.ts', 'src/engine/waiting/wait.ts']);
  const awaitingTimer = engineAndStages.filter(({ text }) => /\bawait startTimer\b/.test(text)).map(({ path }) => path);
  assert.deepEqual(awaitingTimer, ['src/engine/waiting/background.ts']);
});

/** Returns true if a loop that does not walk through a collection contains an `await`. It relies on the formatter's indentation. */
function hasPollingLoop(text: string): boolean {
  const loops = text.matchAll(/^( +)(?:while \(|do\b|for \((?!const\b|await\b)).*\n(?:\1 .*\n|\n)*/gm);
  return [...loops].some(([loop]) => /\bawait\b/.test(loop));
}

test('recognises a polling loop', () => {
  assert.equal(hasPollingLoop('  for (;;) {\n    if (await isDone()) return;\n  }\n'), true);
  assert.equal(hasPollingLoop('  while (!(await isDone())) tries++;\n'), true);
  assert.equal(hasPollingLoop('  do {\n\n    await poll();\n  } while (isBusy);\n'), true);
  assert.equal(hasPollingLoop('  for (const step of steps) await run(step);\n  while (index < 3) index++;\n  await done();\n'), false);
});

test('engine and stage code polls only in the one wait', () => {
  assert.deepEqual(
    engineAndStages.filter(({ text }) => hasPollingLoop(text)).map(({ path }) => path),
    [
      // This loop hands out machines, and waits only for a turn to end.
      'src/engine/machines/machine-turns.ts',
      'src/engine/waiting/background.ts',
      'src/engine/waiting/wait.ts',
    ],
  );
});

/** Returns true if the wall-clock time, or a constant that holds it, is an operand of a subtraction or a comparison. */
function computesWithWallClock(text: string): boolean {
  const names = [...text.matchAll(/\bconst (\w+) = [^;\n(]*clock\.now\(\);/g)].map(([, name]) => `${name ?? ''}\\b`);
  const operand = `(?:${['[\\w.]*clock\\.now\\(\\)', ...names].join('|')})`;
  return new RegExp(`(?<![\\w.])${operand}\\s+(?:[-/]|[<>]=?)\\s|\\s(?:-|[<>]=?)\\s+${operand}`).test(text);
}

test('recognises a computation with the wall clock', () => {
  assert.equal(computesWithWallClock('return context.runtime.ports.clock.now() - step.startedAtMs;'), true);
  assert.equal(computesWithWallClock('const nowMs = clock.now();\nreturn untilMs <= nowMs;'), true);
  assert.equal(computesWithWallClock('const nowMs = clock.now();\nreturn holds.find(() => nowMs) ?? clock.elapsed() - sinceMs;'), false);
});

/** These files relate the wall clock to dates that do not come from the run's journal. */
const calendarFiles: readonly string[] = [
  'src/engine/schedules/failed-starts.ts',
  'src/engine/schedules/update-queue.ts',
  'src/engine/alertmanager/connection.ts',
  'src/engine/start-and-resume/begin-run.ts',
  'src/engine/backup-jobs/backup-job-gate.ts',
  'src/engine/schedules/unfinished-runs.ts',
  'src/stages/certificates/stage.ts',
  'src/stages/certificates/steps/issue.ts',
  'src/stages/machines/served-storages.ts',
  'src/stages/machines/steps/wait-until-idle.ts',
  'src/stages/os-patching/copies/own-snapshots.ts',
  'src/stages/pve/discovery/backups/backup-servers.ts',
  'src/stages/pve/migration/replica-sync.ts',
  'src/stages/pve/steps/reboot/stopped-guests.ts',
  'src/stages/unifi/device-ssh.ts',
  'src/stages/unifi/steps/before-restart.ts',
];

test('engine and stage code leaves ages to measureAge, because the wall clock may jump', () => {
  const computing = engineAndStages.filter(({ text }) => computesWithWallClock(text)).map(({ path }) => path);
  assert.deepEqual(
    computing.filter((path) => !calendarFiles.includes(path)),
    [],
  );
});

test('the decisions about guests are synchronous, and see no port and no run context', () => {
  const decisions = sources.filter(({ path }) => path.startsWith('src/stages/pve/guest-decisions/'));
  assert.ok(decisions.length > 0);
  const impure = decisions.filter(
    ({ text, imports }) =>
      /\b(await|async|Promise)\b/.test(text) ||
      imports.some((path) => /^src\/(ports\/|adapters\/|engine\/context\/run-context)/.test(path)),
  );
  assert.deepEqual(
    impure.map(({ path }) => path),
    [],
  );
});

test('only one file issues the commands that shut down, restart, migrate or start a guest', () => {
  const asking = engineAndStages.filter(({ text }) => /(?<!function )\b(guest(Shutdown|Restart|Start)|\w+Migration)Argv\(/.test(text));
  assert.deepEqual(
    asking.map(({ path }) => path),
    ['src/stages/pve/migration/perform.ts'],
  );
});

/** These two commands run on the simulated cluster. */
function mayPlaySimulator(path: string): boolean {
  return path === 'src/cli/commands/rehearse.ts' || path === 'src/cli/commands/demo.ts';
}

test('generic Debian code does not import Proxmox VE code, and node code imports no later stage', () => {
  const others: readonly (readonly [folder: string, mayNot: RegExp])[] = [
    ['src/stages/debian/', /^src\/stages\/(?!debian\/)/],
    ['src/stages/pve/', /^src\/stages\/(?!pve\/|debian\/)/],
  ];
  const wrong = others.flatMap(([folder, mayNot]) =>
    sources
      .filter(({ path }) => path.startsWith(folder))
      .flatMap(({ path, imports }) => imports.filter((other) => mayNot.test(other)).map((other) => `${path} imports ${other}`)),
  );
  assert.deepEqual(wrong, []);
});

/** The shared folders are only for code that more than one stage needs. */
test('keeps code that only one stage uses in the folder of that stage', () => {
  const readers = new Map<string, Set<string>>();
  for (const { path, imports } of readSources('src'))
    for (const other of imports) {
      const seen = readers.get(other) ?? new Set();
      readers.set(other, seen.add(/^src\/stages\/[^/]+\//.exec(path)?.[0] ?? 'elsewhere'));
    }
  const wrong = [...readers]
    .filter(([path, { size }]) => size === 1 && /^src\/(clients|model|config|engine)\//.test(path))
    .flatMap(([path, [reader]]) => (reader === 'elsewhere' ? [] : [`${path} belongs to ${reader ?? ''}`]));
  assert.deepEqual(wrong, []);
});

test('the clients of a stage depend only on that stage and on what clients may import', () => {
  const product = new Map(readSources('src').map((source) => [source.path, source]));
  const reached = (path: string, seen = new Set<string>()): ReadonlySet<string> => {
    for (const other of product.get(path)?.imports ?? []) if (!seen.has(other)) reached(other, seen.add(other));
    return seen;
  };
  const wrong = [...product.keys()].flatMap((path) => {
    const stage = /^(src\/stages\/[^/]+\/)(?:.+\/)?clients\//.exec(path)?.[1];
    if (stage === undefined) return [];
    const allowed = [stage, 'src/clients/', ...(allowedImports['src/clients/'] ?? [])];
    return [...reached(path)]
      .filter((other) => !allowed.some((start) => other.startsWith(start)))
      .map((other) => `${path} leads to ${other}`);
  });
  assert.deepEqual(wrong, []);
});

/** Lists the subfolders from the lowest to the highest. The files directly in the parent folder come after all of them. */
const folderOrders: Readonly<Record<string, readonly string[]>> = {
  'src/engine/': [
    'state-files',
    'inventory',
    'journal',
    'turns',
    'outcome',
    'requests',
    'context',
    'stored-runs',
    'waiting',
    'errors',
    'locks',
    'targets',
    'time-budget',
    'turn-permission',
    'paused-runs',
    'service-options',
    'records',
    'hooks',
    'alertmanager',
    'backup-jobs',
    'health',
    'approval',
    'run-spec',
    'planning',
    'package-lists',
    'disruptions',
    'steps',
    'machines',
    'cves',
    'cancel-and-postpone',
    'run-execution',
    'schedules',
    'start-and-resume',
  ],
  'src/stages/os-patching/': [
    'clients',
    'machine',
    'run-scope',
    'package-managers',
    'health',
    'applications',
    'dependencies',
    'guest-tasks',
    'verdict',
    'storage',
    'snapshot-repair',
    'copies',
    'snapshots',
    'restore',
    'backup',
    'saved-state',
    'rollback',
    'restart-need',
    'inspection',
    'plan',
    'steps',
    'requested-rollback',
  ],
  'src/stages/pve/': [
    'placement',
    'clients',
    'discovery',
    'plan',
    'preflight-checks',
    'rollback',
    'release-upgrade',
    'guest-decisions',
    'migration',
    'steps',
    'rollout',
  ],
};

for (const [parent, folders] of Object.entries(folderOrders)) {
  test(`every folder of ${parent} has a place in the order`, () => {
    const present = sources.flatMap(({ path }) => new RegExp(`^${parent}([^/]+)/`).exec(path)?.[1] ?? []);
    assert.deepEqual([...new Set(present)].sort(), [...folders].sort());
  });

  test(`each folder of ${parent} imports only the folders before it`, () => {
    const prefixes = [...folders.map((name) => `${parent}${name}/`), parent];
    const getRank = (path: string): number => prefixes.findIndex((prefix) => path.startsWith(prefix));
    const wrong = sources
      .filter(({ path }) => path.startsWith(parent))
      .flatMap(({ path, imports }) => imports.filter((other) => getRank(other) > getRank(path)).map((other) => `${path} imports ${other}`));
    assert.deepEqual(wrong, []);
  });
}

/** Returns each group of files that import one another, directly or indirectly. Imports of types count too. */
function findImportCycles(files: readonly Pick<Source, 'path' | 'imports'>[]): readonly (readonly string[])[] {
  const importsByPath = new Map(files.map(({ path, imports }) => [path, imports]));
  const reach = (path: string, seen = new Set<string>()): ReadonlySet<string> => {
    for (const other of importsByPath.get(path) ?? []) if (!seen.has(other)) reach(other, seen.add(other));
    return seen;
  };
  const reached = new Map(files.map(({ path }) => [path, reach(path)]));
  return [...reached].flatMap(([path, others]) => {
    const cycle = [...others].filter((other) => reached.get(other)?.has(path) === true).sort();
    return cycle[0] === path ? [cycle] : [];
  });
}

test('recognises an import cycle', () => {
  const imports = { a: ['b'], b: ['c', 'e'], c: ['d'], d: ['b'], e: [] };
  assert.deepEqual(findImportCycles(Object.entries(imports).map(([path, others]) => ({ path, imports: others }))), [['b', 'c', 'd']]);
});

test('there are no import cycles, except between the types of the run context, the runtime and the step handlers', () => {
  // These types are recursive: a handler receives the context, whose runtime holds the stages with their handlers.
  const recursiveTypes = ['src/engine/context/run-context.ts', 'src/engine/context/runtime.ts', 'src/engine/context/step-handler.ts'];
  assert.deepEqual(findImportCycles(sources), [recursiveTypes]);
  const valueImports = sources
    .filter(({ path }) => recursiveTypes.includes(path))
    .flatMap(({ text }) => text.match(/^import (?!type )[^;]*\/(run-context|runtime|step-handler)\.ts';/gm) ?? []);
  assert.deepEqual(valueImports, []);
});

test('the lab has no import cycles, and only its command line imports proofs', () => {
  const lab = outside.filter(({ path }) => path.startsWith('lab/'));
  assert.deepEqual(findImportCycles(lab), []);
  const importers = lab.filter(
    ({ path, imports }) => !path.startsWith('lab/proofs/') && imports.some((other) => other.startsWith('lab/proofs/')),
  );
  assert.deepEqual(
    importers.map(({ path }) => path),
    ['lab/catalog.ts', 'lab/cli/commands.ts', 'lab/index.ts'],
  );
});

test('every folder in src has a rule', () => {
  const folders = new Set(readSources('src').map((source) => source.path.split('/').slice(0, 2).join('/')));
  assert.deepEqual(
    [...folders].filter((folder) => !(`${folder}/` in allowedImports) && !entryPoints.has(folder)),
    [],
  );
});

/** These entry points wire the program to the real adapters. */
const entryPoints: ReadonlySet<string> = new Set([
  'src/main.ts',
  'src/connect.ts',
  'src/page-main.ts',
  'src/launcher.ts',
  'src/bundle-main.ts',
]);

test('only main.ts and connect.ts import the real adapters', () => {
  const wrong = sources.filter(
    ({ path, imports }) =>
      !entryPoints.has(path) && !path.startsWith('src/adapters/') && imports.some((other) => other.startsWith('src/adapters/')),
  );
  assert.deepEqual(
    wrong.map(({ path }) => path),
    [],
  );
});

test('every import resolves to a file', () => {
  const wrong = [...sources, ...outside].flatMap(({ path, imports }) =>
    imports.filter((other) => !existsSync(join(root, other))).map((other) => `${path} imports ${other}`),
  );
  assert.deepEqual(wrong, []);
});

/** Only these files may access the clock, randomness and the process environment. */
const ambientAccessFiles: readonly RegExp[] = [
  /^src\/(main|page-main|connect|launcher|bundle-main)\.ts$/,
  /^src\/adapters\//,
  /^sim\/runtime\/virtual-clock\.ts$/,
  /^sim\/runtime\/timers\.ts$/,
  // This code runs in the browser.
  /^src\/web\/browser\//,
];
const ambient: readonly [name: string, pattern: RegExp][] = [
  ['Date.now()', /\bDate\.now\b/],
  ['new Date() without a time', /\bnew Date\(\s*\)/],
  ['performance.now()', /\bperformance\.now\b/],
  ['process.hrtime', /\bprocess\.hrtime\b/],
  ['setTimeout', /\bsetTimeout\b/],
  ['setInterval', /\bsetInterval\b/],
  ['AbortSignal.timeout', /\bAbortSignal\.timeout\b/],
  ['Math.random()', /\bMath\.random\b/],
  ['random bytes', /\b(randomBytes|randomUUID|getRandomValues)\b/],
  // `time-zone.ts` stands in for the local time of `Date`, which follows TZ too.
  ['process.env', /\bprocess\.env\b(?!\['TZ'\])/],
  ['process.argv', /\bprocess\.argv\b/],
  ['process.exit', /\bprocess\.(exit|exitCode|kill)\b/],
  ['console', /\bconsole\.\w/],
];
for (const [name, pattern] of ambient)
  test(`only main.ts, the adapters and the simulated clock use ${name}`, () => {
    const wrong = sources.filter(
      ({ path, text }) => !ambientAccessFiles.some((edge) => edge.test(path)) && pattern.test(withoutSimulatedProcess(path, text)),
    );
    assert.deepEqual(
      wrong.map(({ path }) => path),
      [],
    );
  });

/** In the simulator, `process` refers to a process on a simulated node. */
function withoutSimulatedProcess(path: string, text: string): string {
  return path.startsWith('sim/') ? text.replaceAll(/\bprocess\.argv\b/g, '') : text;
}

test('there are no default exports and no enums', () => {
  const wrong = [...sources, ...outside].filter(({ text }) => /^export default\b|^(export )?(const )?enum\b/m.test(text));
  assert.deepEqual(
    wrong.map(({ path }) => path),
    [],
  );
});

test('no file is a catch-all', () => {
  const wrong = [...sources, ...outside].filter(({ path }) => /(^|\/)(utils?|helpers?|common|misc)(\/|\.|-)/.test(path));
  assert.deepEqual(
    wrong.map(({ path }) => path),
    [],
  );
});

test('nothing imports dist', () => {
  const wrong = [...sources, ...outside].filter(({ imports }) => imports.some((other) => other.startsWith('dist/')));
  assert.deepEqual(
    wrong.map(({ path }) => path),
    [],
  );
});

test('the simulator imports no adapter, so it cannot change a real system', () => {
  const wrong = sources.filter(
    ({ path, imports }) => path.startsWith('sim/') && imports.some((other) => other.startsWith('src/adapters/')),
  );
  assert.deepEqual(
    wrong.map(({ path }) => path),
    [],
  );
});

test('comments state facts directly instead of citing an external list', () => {
  const citing = [...sources, ...outside].filter(({ path }) => /\bfacts? \d|house\sstyle/.test(readFileSync(join(root, path), 'utf8')));
  assert.deepEqual(
    citing.map(({ path }) => path),
    [],
  );
});

test('markup is plain ASCII, because the bundler cannot escape tagged templates and Node would double the memory for the source', () => {
  const wrong = sources.flatMap(({ path, text }) =>
    [...text.matchAll(/markup`[^`]*[^\x00-\x7f`]/g)].map(([found]) => `${path}: ${found.slice(-40)}`),
  );
  assert.deepEqual(wrong, []);
});

test('no file or folder name contains a backslash, which some tools reject', () => {
  const paths = ['src', 'sim', 'test', 'lab', 'bench', 'docgen', 'docs', 'debian'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }),
  );
  assert.deepEqual(
    paths.filter((path) => path.includes('\\')),
    [],
  );
});
