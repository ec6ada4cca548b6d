/** The guests of the `compose` proof: their Compose projects, the images that appear, and what the run must make of them. */
import { registryAddress } from './docker-guest.ts';

/** The scripts that the images run. A server exits with 0 when it is stopped, as a job does when it is done. */
const serve = 'trap "exit 0" TERM; touch /ready; sleep 99999 & wait';
const scripts = {
  serve,
  job: 'true',
  neverReady: 'trap "exit 0" TERM; sleep 99999 & wait',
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
  readonly checks?: readonly string[];
  readonly reported: RegExp;
  /** A rollback causes a second boot. */
  readonly boots: number;
  /** Every container that may exist after the run, with the requirement that it stands for. */
  readonly containers: Readonly<Record<string, readonly [ExpectedContainer, requirement: string]>>;
}

const image = (name: string) => ({ image: `${registryAddress}/${name}` });
const service = (name: string) => ({ ...image(name), restart: 'unless-stopped' });
const healthcheck = { test: ['CMD', 'test', '-e', '/ready'], interval: '2s', retries: 3 };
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
    projects: { first: { app: service('app') }, second: { app: service('gone') } },
    prepare: 'rm -r /var/lib/docker-registry/docker/registry/v2/repositories/gone',
    reported: /unpulled.*declined.*manifest unknown/,
    boots: 1,
    containers: {
      'first-app-1': ['untouched', 'a failed pull in a later folder leaves an earlier one as it is'],
      'second-app-1': ['untouched', 'a service whose pull fails keeps running'],
    },
  },
  130: {
    name: 'sick',
    images: { app: scripts.serve },
    newImages: { app: scripts.neverReady },
    projects: { wiki: { app: { ...service('app'), healthcheck } } },
    reported: /sick.*container wiki-app-1 is running \(exit code 0, health: unhealthy\)/,
    boots: 1,
    containers: { 'wiki-app-1': ['running 2', 'an unhealthy service fails the guest, and is left for inspection'] },
  },
  140: {
    name: 'crashing',
    images: { app: scripts.serve },
    newImages: { app: scripts.crash },
    projects: { till: { app: service('app') } },
    reported: /crashing.*container till-app-1 is not running.*the guest was rolled back to its snapshot/,
    boots: 2,
    containers: { 'till-app-1': ['running 1', 'a service that keeps crashing gets its old image back'] },
  },
};
