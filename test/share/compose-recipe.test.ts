/**
 * Runs the recipe `docker-compose` with a real shell. Its `docker` is a stand-in that answers as Docker 26.1 and Compose 2.26 do in the lab's
 * `compose` proof.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';

const recipe = fileURLToPath(new URL('../../share/update/docker-compose', import.meta.url));
const root = mkdtempSync(join(tmpdir(), 'proxroll-compose-recipe-'));
after(() => rmSync(root, { recursive: true }));

/**
 * The file `containers` holds one line of containers for the time before `up`, and one for each inspection after it. The last one repeats.
 * `up` replaces `image` with `new-image`, and fails once with the text of `up-error`. `projects` has the labels of the containers, `started-with`
 * their hashes and volumes, and `config` the resolved configuration. A service's hash is its lines of that without spaces.
 */
const docker = `#!/bin/sh
if [ "$1" = compose ]; then
  shift
  while case $1 in --project-* | --file | --env-file) ;; *) false ;; esac; do options="$options$1=$2;"; shift 2; done
  [ "$1" != up ] || echo "options $options" >>calls
  set -- compose "$@"
fi
echo "$*" >>calls
case $* in
$FAILING) exit 1 ;;
'compose config --services') printf '%s\\n' app db setup ;;
'compose --profile * config --services') printf '%s\\n' app db setup extra ;;
'compose version --short') cat version ;;
'compose config -- '*) cat config ;;
*' config --hash '*) echo "app $(sed -n '/^volumes/q; /source:/d; /^    /p' | tr -d ' \\n')" ;;
'ps '*label=*) echo 426cc8b430d4 ;;
'inspect '*working_dir*) sed "s,FOLDER,$PWD,g" projects ;;
'inspect '*config-hash*) cat started-with ;;
'inspect '*.Config.Image*) echo "app $(cat image)" ;;
'image inspect --format {{.Id}} app') cat new-image ;;
'compose ps '*) if grep -q . containers; then cat image; fi ;;
'compose up '*)
  sed -i '1{$!d}' containers; touch started; cp new-image image
  if [ -e up-error ]; then cat up-error >&2; rm up-error; exit 1; fi ;;
'inspect --format {{.Image}} '*) cat image ;;
'inspect '*) head -n 1 containers | tr , '\\n'; [ ! -e started ] || sed -i '1{$!d}' containers ;;
'image inspect '*tagged) echo app:good ;;
"ps "*"=$(cat image)") echo 426cc8b430d4 ;;
esac
`;

const config = 'services:\n  app:\n    image: app\n';
const defaultFiles = {
  config,
  version: '2.26.1',
  projects: 'app|FOLDER|FOLDER/compose.yaml|\n',
  'compose.yaml': config,
  'started-with': 'app image:app /app-1 c1 app_data \n',
};

function createProject(rounds: readonly string[], files: Readonly<Record<string, string>> = {}): string {
  const folder = mkdtempSync(join(root, 'case-'));
  const all = {
    docker,
    sleep: '#!/bin/sh\n',
    calls: '',
    containers: `${rounds.join('\n')}\n`,
    image: 'v1',
    'new-image': 'v2',
    ...defaultFiles,
    ...files,
  };
  for (const [name, text] of Object.entries(all)) writeFileSync(join(folder, name), text, { mode: 0o755 });
  return folder;
}

const listCalls = (folder: string, pattern: RegExp): string[] => [...(readFileSync(join(folder, 'calls'), 'utf8').match(pattern) ?? [])];
const listRemovedImages = (folder: string): string[] => listCalls(folder, /(?<=^image rm ).*/gm);

/** @param failing A shell pattern for the arguments with which `docker` fails. */
async function runIn(cwd: string, failing = 'nothing', folders: readonly string[] = ['.']) {
  const env = { PATH: `${cwd}:/usr/bin:/bin`, FAILING: failing, XDG_STATE_HOME: cwd };
  const script = readFileSync(recipe, 'utf8').replaceAll(/\/(proc|run)\//g, './');
  const { exitCode, stdout } = await execa('sh', ['-c', script, 'recipe', ...folders], {
    cwd,
    env,
    extendEnv: false,
    reject: false,
    timeout: 60_000,
  });
  return { exitCode, lastLine: stdout.split('\n').at(-1), changes: listCalls(cwd, /(?<=^compose )(pull|up) .*/gm) };
}

const runRecipe = (rounds: readonly string[], failing?: string, folders?: readonly string[]) =>
  runIn(createProject(rounds), failing, folders);

const running = '/app-1 0 app running 0 none always';
const database = (health: string) => `/db-1 0 db running 0 ${health} no`;
const crashingNow = (restarts: number) => `/app-1 ${restarts} app restarting 1 none always`;
const crashingSoon = (restarts: number) => `/app-1 ${restarts} app running 0 none always`;
const repeat = (times: number, round: (index: number) => string) => Array.from({ length: times }, (_, index) => round(index));

for (const [title, rounds, problem] of [
  ['a setup job that has ended', [`${running},,/setup-1 0 setup exited 0 none no`], ''],
  ['a container that takes time to become healthy', [...repeat(15, () => database('starting')), database('healthy')], ''],
  ['a container that restarts until its database is ready', [...repeat(5, crashingNow), crashingSoon(5)], ''],
  ['a container that is unhealthy for five minutes', [...repeat(60, () => database('unhealthy')), database('healthy')], ''],
  ['a failed setup job', [`${running},/setup-1 0 setup exited 2 none no`], 'container setup-1 is exited (exit code 2, health: none)'],
  ['a service that has ended', ['/app-1 0 app exited 0 none always'], 'container app-1 is exited (exit code 0, health: none)'],
  ['a container that crashes soon', [running, running, crashingNow(1)], 'container app-1 keeps restarting'],
  ['a container that is running again at each inspection', repeat(20, crashingSoon), 'container app-1 keeps restarting'],
  [
    'a container that turns unhealthy late',
    [...repeat(4, () => database('starting')), database('unhealthy')],
    'container db-1 is running (exit code 0, health: unhealthy)',
  ],
] as const)
  test(`${problem === '' ? 'accepts' : 'fails for'} ${title}`, async () => {
    const { exitCode, lastLine } = await runRecipe([running, ...rounds]);
    assert.deepEqual([exitCode, lastLine], problem === '' ? [0, 'containers were updated'] : [1, `.: ${problem}`]);
  });

for (const [title, container, services] of [
  ['a setup job', '/setup-1 0 setup exited 0 none no', 'app setup'],
  ['a setup job that failed the last time', '/setup-1 0 setup exited 2 none no', 'app setup'],
  ['a service that was crashing', '/db-1 40 db restarting 1 none always', 'app db'],
  ['a running service of a profile', '/extra-1 0 extra running 0 none always', 'app extra'],
  ['a job of a profile', '/extra-1 0 extra exited 0 none no', 'app'],
  ['a stopped service', '/db-1 0 db exited 0 none unless-stopped', 'app'],
  ['a stopped service without a restart policy', '/db-1 0 db exited 143 none no', 'app'],
  ['a paused service', '/db-1 0 db paused 0 none always', 'app'],
  ['a container whose service was removed from the file', '/old-1 0 old running 0 none always', 'app'],
] as const)
  test(`${services === 'app' ? 'leaves out' : 'updates'} ${title}`, async () => {
    const { exitCode, changes } = await runRecipe([`${running},${container}`, running]);
    assert.deepEqual([exitCode, changes], [0, [`pull --quiet -- ${services}`, `up --detach -- ${services}`]]);
  });

test('declines for a project that is down or stopped', async () => {
  const declined = { exitCode: 75, lastLine: '. is skipped, because none of its containers is running', changes: [] };
  for (const containers of ['', '/app-1 0 app exited 0 none no']) assert.deepEqual(await runRecipe([containers]), declined);
});

test('continues if only an image that is built locally cannot be pulled', async () => {
  const { exitCode, changes } = await runRecipe([running], 'compose pull --quiet -- *');
  assert.deepEqual([exitCode, changes.at(-1)], [0, 'up --detach -- app']);
});

test('declines without starting anything if a pull fails, a project cannot be read or its folder is missing', async () => {
  for (const [failing, ...folders] of [
    ['compose pull *', '.'],
    ['compose config *', '.'],
    ['compose ps *', '.'],
    ['nothing', 'missing'],
  ]) {
    const { exitCode, changes } = await runRecipe([running], failing, folders);
    assert.deepEqual([exitCode, changes.filter((change) => change.startsWith('up'))], [75, []], failing);
  }
});

test('fails if the containers cannot be started, or listed afterwards', async () => {
  assert.equal((await runRecipe([running], 'compose up *')).exitCode, 1);
  const dying = docker.replace('case $* in', '[ ! -e started ] || exit 1; case $* in');
  assert.equal((await runIn(createProject([running], { docker: dying }))).exitCode, 1);
});

const failedSetup = `${running},/setup-1 0 setup exited 2 none no`;
for (const [title, rounds, exitCode] of [
  ['was unhealthy before', [database('unhealthy')], 0],
  ['was restarting before', repeat(20, crashingNow), 0],
  ['failed before', [failedSetup], 0],
  ['was unhealthy and now crashes', [database('unhealthy'), '/db-1 3 db restarting 1 unhealthy no'], 1],
] as const)
  test(`exits with ${exitCode} for a container that ${title}`, async () => assert.equal((await runRecipe(rounds)).exitCode, exitCode));

test('watches a container whose earlier fault does not show at first sight', async () => {
  for (const rounds of [repeat(30, (index) => crashingSoon(index + 1)), [...repeat(5, () => database('starting')), database('unhealthy')]])
    assert.equal((await runIn(createProject(rounds, { started: '' }))).exitCode, 0);
});

test('fails for its own damage until that is repaired, and only then removes the images', async () => {
  const project = createProject([running, crashingNow(1)]);
  assert.deepEqual([(await runIn(project)).exitCode, (await runIn(project)).exitCode, listRemovedImages(project)], [1, 1, []]);
  writeFileSync(join(project, 'containers'), running);
  writeFileSync(join(project, 'new-image'), 'v3');
  assert.deepEqual([(await runIn(project)).exitCode, listRemovedImages(project)], [0, ['v1', 'v2']]);
  assert.equal(existsSync(join(project, 'proxroll-compose')), false);
});

test('keeps an image that has a tag or a container, and says if nothing was changed', async () => {
  for (const [image, lastLine] of [
    ['tagged', 'containers were updated'],
    ['v2', 'nothing was changed'],
  ] as const) {
    const project = createProject([running], { image });
    assert.deepEqual([(await runIn(project)).lastLine, listRemovedImages(project)], [lastLine, []]);
  }
});

test('updates a project after one that is missing or fails', async () => {
  const broken = createProject([running, crashingNow(1)], { image: 'other' });
  for (const [first, ...expected] of [
    ['missing', 75, 'the rest was updated'],
    [broken, 1, `${broken}: container app-1 keeps restarting`],
  ] as const) {
    const project = createProject([running]);
    const { exitCode, lastLine } = await runIn(project, 'nothing', [first, '.']);
    assert.deepEqual([exitCode, lastLine, listRemovedImages(project)], [...expected, ['v1']]);
  }
});

test('starts the services that Compose has left behind an unhealthy dependency', async () => {
  const files = { 'up-error': 'dependency failed to start: container db-1 is unhealthy' };
  const [well, sick] = [`${running},${database('healthy')}`, `${running},${database('unhealthy')}`];
  const slow = await runIn(
    createProject([well, ...repeat(5, () => `/app-1 0 app created 0 none always,${database('unhealthy')}`), well], files),
  );
  assert.deepEqual([slow.exitCode, slow.changes.slice(2)], [0, ['up --detach -- app db']]);
  const always = await runIn(createProject([sick], files));
  assert.deepEqual([always.exitCode, always.changes.slice(2)], [0, ['up --detach --no-deps -- app', 'up --detach --no-deps -- db']]);
});

for (const [program, exitCode] of [
  ['containerd (deleted)', 75],
  ['dockerd (deleted)', 75],
  ['containerd-shim-runc-v2 (deleted)', 0],
  ['dockerd', 0],
] as const)
  test(`exits with ${exitCode} while ${program} runs`, async () => {
    const project = createProject([running]);
    mkdirSync(join(project, '7'));
    symlinkSync(`/usr/bin/${program}`, join(project, '7/exe'));
    const result = await runIn(project);
    const declines = exitCode === 75;
    assert.deepEqual(
      [result.exitCode, result.changes.length === 0, existsSync(join(project, 'reboot-required'))],
      [exitCode, declines, declines],
    );
  });

test('starts nothing if no image has changed', async () => {
  const project = createProject([`${running},/setup-1 0 setup exited 0 none no`], { image: 'v2' });
  assert.deepEqual(await runIn(project), { exitCode: 0, lastLine: 'nothing was changed', changes: ['pull --quiet -- app setup'] });
});

for (const [title, projects, expected] of [
  [
    'the files of its newest container, in their order',
    'shop|FOLDER|FOLDER/compose.yaml,/my files/b.yaml|/a.env,/b.env\nshop|FOLDER|FOLDER/compose.yaml|',
    ['--env-file=/a.env;--env-file=/b.env;--file=./compose.yaml;--file=/my files/b.yaml;--project-name=shop;--project-directory=.;'],
  ],
  ['its own directory', 'app|/srv|FOLDER/compose.yaml|', ['--file=./compose.yaml;--project-name=app;--project-directory=/srv;']],
  [
    'each of its names, and the default file if its own is gone',
    'a|FOLDER|FOLDER/gone.yaml|\nb|FOLDER|FOLDER/gone.yaml|',
    ['--project-name=a;--project-directory=.;', '--project-name=b;--project-directory=.;'],
  ],
  ['no option of a project in another folder, or in an unknown one', 'other|/srv|/srv/compose.yaml|/a.env\nold|||', ['']],
] as const)
  test(`recreates a project with ${title}`, async () => {
    const project = createProject([running], { projects });
    assert.equal((await runIn(project)).exitCode, 0);
    assert.deepEqual(
      listCalls(project, /(?<=^options ).*/gm).map((line) => line.replaceAll(project, '.')),
      expected,
    );
  });

const advice = 'put any variables from your shell into its env file, then repeat your "docker compose up -d" with --force-recreate';
for (const [title, added] of [
  ['other settings', '    user: nobody\n'],
  ['another volume', '        source: data\nvolumes:\n  data:\n    name: app\n'],
] as const)
  test(`declines before the pull if the files give ${title}`, async () => {
    assert.deepEqual(await runIn(createProject([running], { config: config + added })), { exitCode: 75, lastLine: advice, changes: [] });
  });

for (const [title, added, hash] of [
  ['its own volume beside an unused one', '        source: data\nvolumes:\n  data:\n    name: app_data\n  unused:\n    name: other\n', ''],
  ["another service's network", '    network_mode: service:vpn\n', 'network_mode:container:c2'],
  ["another service's volumes", '    volumes_from:\n      - vpn:ro\n', 'volumes_from:-c2'],
  ['a dependency that was ignored at its start', '    depends_on:\n      vpn: {}\n    user: www\n', 'user:www'],
] as const)
  test(`recognises a container with ${title}`, async () => {
    const files = { config: config + added, 'started-with': `app image:app${hash} /app-1 c1 app_data \nvpn other /vpn-1 c2 \n` };
    assert.equal((await runIn(createProject([running], files))).lastLine, 'containers were updated');
  });

for (const [title, files, exitCode] of [
  ['only Compose has changed', { version: '5.5.1' }, 0],
  ['Compose is the same', {}, 75],
  ['a file has changed too', { version: '5.5.1', '.env': 'DATA=/srv' }, 75],
  ['the container has changed too', { version: '5.5.1', image: 'by-hand' }, 75],
] as const)
  test(`exits with ${exitCode} for a hash that no longer matches if ${title}`, async () => {
    const project = createProject([running]);
    await runIn(project);
    for (const [name, text] of Object.entries({ config: `${config}    bind: {}\n`, ...files })) writeFileSync(join(project, name), text);
    assert.deepEqual([(await runIn(project)).exitCode, (await runIn(project)).exitCode], [exitCode, exitCode]);
  });

test('gives its advice if a file that the project was started with cannot be read', async () => {
  assert.deepEqual(await runRecipe([running], '* config --services'), { exitCode: 75, lastLine: advice, changes: [] });
});
