/** The guests of the `compose` proof: their Compose projects, the images that appear, and what the run must make of them. */
import { registryAddress } from './docker-guest.ts';

/** The scripts that the images run. A server exits with 0 when it is stopped, as a job does when it is done. */
const serve = 'trap "exit 0" TERM; touch /ready; sleep 99999 & wait';
export const scripts = {
  serve,
  job: 'true',
  neverReady: 'trap "exit 0" TERM; sleep 99999 & wait',
  migrating: 'trap "exit 0" TERM; sleep 125; touch /ready; sleep 99999 & wait',
  crash: 'sleep 3; exit 1',
};

export const webPort = 8081;

type Images = Readonly<Record<string, string>>;

/** `untouched` is the same container, not started again. Otherwise the container must have this state and version of its image. */
export type ExpectedContainer = 'untouched' | `${'running' | 'exited'} ${string}`;

export interface ComposeCase {
  readonly name: string;
  /** The scripts of the images, by name. These get the version 1, and `newImages` replace them with version 2 before the run. */
  readonly images: Images;
  readonly newImages: Images;
  /** The services of each project. The recipe gets their folders in this order. */
  readonly projects: Readonly<Record<string, Readonly<Record<string, object>>>>;
  /** What the administrator does after all projects were started. */
  readonly prepare?: string;
  /** The versions of the images without a tag that may be left. */
  readonly keptImages?: readonly string[];
  readonly checks?: readonly string[];
  readonly reported: RegExp;
  /** A rollback causes a second boot. */
  readonly boots: number;
  /** Every container that may exist after the run, with the requirement that it stands for. */
  readonly containers: Readonly<Record<string, readonly [ExpectedContainer, requirement: string]>>;
}

const image = (name: string) => ({ image: `${registryAddress}/${name}` });
const service = (name: string) => ({ ...image(name), restart: 'unless-stopped' });
const healthcheck = { test: ['CMD', 'test', '-e', '/ready'], interval: '5s', retries: 2 };
const needs = (name: string) => ({ depends_on: { [name]: { condition: 'service_healthy' } } });
const serveVersion = (version: number) => `echo ${version} >/index.html; httpd -p 80 -h /; ${serve}`;

export const composeCases: Readonly<Record<number, ComposeCase>> = {
  110: {
    name: 'apps',
    images: { app: scripts.serve, web: serveVersion(1), same: scripts.serve, job: scripts.job },
    newImages: { app: scripts.serve, web: serveVersion(2), job: scripts.job },
    projects: {
      site: {
        web: {
          ...service('web'),
          healthcheck,
          ports: [`${webPort}:80`],
          depends_on: { setup: { condition: 'service_completed_successfully' } },
        },
        setup: image('job'),
        db: service('same'),
        stopped: service('app'),
        extra: { ...service('app'), profiles: ['extra'] },
        reset: { ...image('job'), profiles: ['extra'] },
        unused: { ...service('missing'), profiles: ['unused'], env_file: 'missing.env' },
      },
      down: { app: service('app') },
      built: { own: { ...service('own'), build: '.' }, published: { ...service('app'), build: '.' }, job: image('job') },
    },
    prepare: `cd /opt/site && docker compose --profile extra up --detach && docker compose stop stopped &&
docker compose run --detach --name by-hand db && cd /opt/down && docker compose down`,
    checks: [`http://:${webPort}/`],
    // The stopped service and the job of a profile still use theirs.
    keptImages: ['1', '1'],
    reported: /apps\) done.*update command/,
    boots: 1,
    containers: {
      'site-web-1': ['running 2', 'a service gets its new image'],
      'site-setup-1': ['exited 2', 'a one-shot container that another waits for runs with its new image'],
      'site-db-1': ['untouched', 'a service with an unchanged image keeps running'],
      'site-stopped-1': ['untouched', 'a stopped service stays stopped'],
      'site-extra-1': ['running 2', 'a running service of a profile gets its new image'],
      'site-reset-1': ['untouched', 'a job of a profile does not run again'],
      'by-hand': ['untouched', 'a container of "compose run" is left alone'],
      'built-own-1': ['untouched', 'a service that builds its own named image keeps it'],
      'built-published-1': ['running 2', 'a service that could be built gets the image that the registry has for it'],
      'built-job-1': ['exited 2', 'a one-shot container of a further folder runs with its new image'],
    },
  },
  120: {
    name: 'unpulled',
    images: { app: scripts.serve, gone: scripts.serve },
    newImages: { app: scripts.serve },
    projects: { first: { app: service('gone') }, second: { app: service('app') } },
    prepare: 'rm -r /var/lib/docker-registry/docker/registry/v2/repositories/gone',
    reported: /unpulled.*skipped its update.*manifest unknown/,
    boots: 1,
    containers: {
      'first-app-1': ['untouched', 'a service whose pull fails keeps running'],
      'second-app-1': ['running 2', 'a failed pull does not stop the next project'],
    },
  },
  130: {
    name: 'sick',
    images: { app: scripts.serve, sick: scripts.neverReady, slow: scripts.serve, web: scripts.serve },
    newImages: { app: scripts.neverReady, sick: scripts.neverReady, slow: scripts.migrating, web: scripts.serve },
    projects: {
      stats: { db: { ...service('slow'), healthcheck }, web: { ...service('web'), ...needs('db') } },
      wiki: { app: { ...service('app'), healthcheck } },
      photos: { ml: { ...service('sick'), healthcheck }, web: { ...service('web'), ...needs('ml') } },
    },
    keptImages: ['1'],
    reported: /sick.*\/opt\/wiki: container wiki-app-1 is running \(exit code 0, health: unhealthy\)/,
    boots: 1,
    containers: {
      'wiki-app-1': ['running 2', 'a service that the update makes unhealthy fails the guest, and is left for inspection'],
      'stats-db-1': ['running 2', 'a service that is unhealthy for two minutes keeps its update'],
      'stats-web-1': ['running 2', 'a service that waits for it is started afterwards'],
      'photos-ml-1': ['running 2', 'a service that is always unhealthy is updated'],
      'photos-web-1': ['running 2', 'a service that needs it runs as it did before'],
    },
  },
  140: {
    name: 'crashing',
    images: { app: scripts.serve },
    newImages: { app: scripts.crash },
    projects: { till: { app: service('app') } },
    reported: /crashing.*container till-app-1 keeps crashing.*the guest was rolled back to its snapshot/,
    boots: 2,
    containers: { 'till-app-1': ['running 1', 'a service that keeps crashing gets its old image back'] },
  },
  150: {
    name: 'options',
    images: { app: scripts.serve, same: scripts.serve, job: scripts.job },
    newImages: { app: scripts.serve },
    projects: { edited: { app: service('app') }, current: { app: service('same'), job: image('job') } },
    prepare: 'sed -i s/unless-stopped/always/ /opt/edited/compose.yaml',
    reported: /options.*skipped its update.*edited-app-1 was started with other settings.*--force-recreate/,
    boots: 1,
    containers: {
      'edited-app-1': ['untouched', 'a project whose file was edited after its start is declined'],
      'current-app-1': ['untouched', 'a project without a new image is not recreated'],
      'current-job-1': ['untouched', 'its one-shot container does not run again'],
    },
  },
};
