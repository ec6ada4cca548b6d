/** Runs the recipe directly on projects that were started in different ways. None may come back with other mounts or variables. */
import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { scripts } from './cases.ts';
import { registryAddress, type DockerGuest } from './docker-guest.ts';

interface StartCase {
  readonly title: string;
  /** The contents of `compose.yaml`, if it has more than `app`. */
  readonly file?: object;
  readonly start: string;
  /** If this is set, the project must be declined until these commands have followed the recipe's advice. */
  readonly repair?: string;
}

const base = { image: `${registryAddress}/options`, restart: 'always', network_mode: 'none' };
const app = { ...base, volumes: ['${DATA:-./data}:/data'] };
const up = 'docker compose up -d';
const recreate = `cp prod.env .env && ${up} --force-recreate`;

const otherFiles: Readonly<Record<string, string>> = {
  'first.env': 'DATA=/srv/first\n',
  'prod.env': "DATA=/srv/prod\nVOLUME=prod\nPASSWORD='a$b\\n c'\n",
  'more settings.yaml': JSON.stringify({ services: { app: { volumes: ['/srv/more:/data'] } } }),
};

/** The key is the folder's name, with which the names of its containers begin. */
const startCases: Readonly<Record<string, StartCase>> = {
  envs: { title: 'two --env-file options', start: 'docker compose --env-file first.env --env-file prod.env up -d' },
  files: { title: 'two -f options', start: "docker compose -f compose.yaml -f 'more settings.yaml' up -d" },
  names: { title: 'two names', start: 'docker compose -p names-a up -d && docker compose -p names-b --env-file prod.env up -d' },
  directory: {
    title: 'another project directory',
    start:
      'mkdir /srv/directory && cp prod.env /srv/directory/.env && docker compose -f compose.yaml --project-directory /srv/directory up -d',
  },
  renamed: { title: 'a file that was renamed since', start: `${up} && mv compose.yaml docker-compose.yml` },
  profile: {
    title: 'a profile, env_file and a named volume',
    file: {
      services: {
        app: { ...base, profiles: ['on'], env_file: 'prod.env', volumes: ['used:/data'] },
        off: { ...base, profiles: ['off'], volumes: ['unused:/data'] },
      },
      volumes: { used: {}, unused: {} },
    },
    start: 'docker compose --profile on up -d',
  },
  shared: {
    title: "another service's network and volumes",
    file: { services: { app, client: { ...base, network_mode: 'service:app' }, backup: { ...base, volumes_from: ['app:ro'] } } },
    start: up,
  },
  alone: {
    title: '--no-deps',
    file: { services: { app, web: { ...base, depends_on: ['app'] } } },
    start: `${up} app && ${up} --no-deps web`,
  },
  shell: { title: 'a variable from the shell', start: `DATA=/srv/prod ${up}`, repair: recreate },
  volume: {
    title: "a volume's name from the shell",
    file: { services: { app: { ...base, volumes: ['data:/data'] } }, volumes: { data: { name: '${VOLUME:-empty}' } } },
    start: `VOLUME=prod ${up}`,
    repair: recreate,
  },
  lost: {
    title: 'an env file that is gone',
    start: 'cp prod.env gone.env && docker compose --env-file gone.env up -d && rm gone.env',
    repair: recreate,
  },
};

export async function verifyStartOptions(guest: DockerGuest): Promise<readonly Verdict[]> {
  const { root } = guest.system.host;
  const cases = Object.entries(startCases);
  await copyFile(new URL('../../../share/update/docker-compose', import.meta.url), join(root, 'srv/recipe'));
  await guest.publish('options', '1', scripts.serve);
  for (const [name, { file = { services: { app } }, start }] of cases) {
    await mkdir(join(root, 'opt', name));
    for (const [path, text] of Object.entries({ ...otherFiles, 'compose.yaml': JSON.stringify(file) }))
      await writeFile(join(root, 'opt', name, path), text);
    await guest.run(`cd /opt/${name} && ${start}`);
  }
  await guest.publish('options', '2', scripts.serve);
  const verdicts: Verdict[] = [];
  for (const [name, { title, repair }] of cases) {
    const settings = await readSettings(guest, name);
    const verifyRun = async (requirement: string, version: string, ending: string): Promise<void> => {
      const output = await guest.run(`sh /srv/recipe /opt/${name} 2>&1; echo "exit $?"`);
      const containers = [...(await guest.listContainers())].filter(([container]) => container.startsWith(`${name}-`));
      const now = await readSettings(guest, name);
      verdicts.push(
        createVerdict(`a project with ${title} ${requirement}`, [
          ...(output.trim().endsWith(ending) ? [] : [output]),
          ...(now === settings ? [] : [`it had ${settings}, and has ${now}`]),
          ...containers.flatMap(([container, found]) => (found.version === version ? [] : `${container} has version ${found.version}`)),
        ]),
      );
    };
    if (repair === undefined) await verifyRun('is updated as it was started', '2', 'containers were updated\nexit 0');
    else {
      await verifyRun('is declined', '1', '--force-recreate\nexit 75');
      await guest.run(`cd /opt/${name} && ${repair}`);
    }
    await verifyRun(repair === undefined ? 'is then up to date' : 'is accepted after the advice', '2', 'nothing was changed\nexit 0');
  }
  return verdicts;
}

function readSettings(guest: DockerGuest, name: string): Promise<string> {
  const format = '{{range .Mounts}}{{println $.Name .Source}}{{end}}{{range .Config.Env}}{{println $.Name .}}{{end}}';
  return guest.run(`docker inspect --format '${format}' $(docker ps --quiet --filter name=^${name}-) | sort`);
}
