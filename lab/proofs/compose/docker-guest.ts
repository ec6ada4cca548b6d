/** This file sets up guests that run Debian's Docker engine, each with a registry of its own on its loopback address. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { posixQuoteAll } from '../../../src/model/text/posix-quote.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import type { BootedGuestSystem } from '../patching/systems.ts';

export const registryAddress = '127.0.0.1:5000';

/**
 * The engine is configured to do without what a lab host does not offer. Its disk is an overlay, on which overlay2 cannot work.
 * systemd-nspawn denies the kernel's key ring and BPF, so runc creates no key ring and tolerates the lack of a device filter.
 */
const runtimeScript = `#!/bin/sh
for word; do shift; set -- "$@" "$word"; [ "$word" != create ] || set -- "$@" --no-new-keyring; done
exec runc --rootless=true "$@"
`;
const engineConfig = {
  'storage-driver': 'vfs',
  'exec-opts': ['native.cgroupdriver=cgroupfs'],
  'default-runtime': 'lab',
  runtimes: { lab: { path: '/usr/local/bin/lab-runc' } },
};
const registryConfig = {
  version: '0.1',
  storage: { filesystem: { rootdirectory: '/var/lib/docker-registry' } },
  http: { addr: registryAddress },
};

export async function configureDockerEngine(root: string): Promise<void> {
  await writeFile(join(root, 'usr/local/bin/lab-runc'), runtimeScript, { mode: 0o755 });
  await writeFile(join(root, 'etc/docker/daemon.json'), JSON.stringify(engineConfig));
}

export interface Container {
  readonly id: string;
  readonly state: string;
  readonly startedAt: string;
  /** The `version` label of its image. */
  readonly version: string;
}

export class DockerGuest {
  private constructor(
    readonly system: BootedGuestSystem,
    private readonly cluster: LabCluster,
  ) {}

  static async boot(system: BootedGuestSystem, cluster: LabCluster): Promise<DockerGuest> {
    const { root } = system.host;
    await configureDockerEngine(root);
    await writeFile(join(root, 'etc/docker/registry/config.yml'), JSON.stringify(registryConfig));
    await system.switchOn();
    const guest = new DockerGuest(system, cluster);
    await guest.run('mkdir -p /srv/image/bin && cp /usr/bin/busybox /srv/image/bin && chroot /srv/image /bin/busybox --install -s /bin');
    return guest;
  }

  run(script: string): Promise<string> {
    return this.cluster.ssh.run(this.system.address, script);
  }

  /** Pushes an image that runs this script. The engine's own tag for it does not change, so only a pull finds the new version. */
  async publish(name: string, version: string, script: string): Promise<void> {
    await writeFile(join(this.system.host.root, 'srv/image/main'), script);
    // Another name for the same registry keeps the pushed tag apart from the one that the projects use.
    const pushed = `localhost:5000/${name}`;
    const changes = ['--change', 'CMD ["/bin/sh", "/main"]', '--change', `LABEL version=${version}`];
    await this.run(
      `tar -C /srv/image -c . | ${posixQuoteAll(['docker', 'import', ...changes, '-', pushed])} && docker push ${pushed} && docker rmi ${pushed}`,
    );
  }

  /** Writes a project to /opt/NAME. Services with a `build` section add a layer to the image `app`. */
  async writeProject(name: string, services: Readonly<Record<string, object>>): Promise<void> {
    const folder = join(this.system.host.root, 'opt', name);
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, 'compose.yaml'), JSON.stringify({ services }));
    await writeFile(join(folder, 'Dockerfile'), `FROM ${registryAddress}/app\nCOPY Dockerfile /\nLABEL version=built\n`);
  }

  /** Returns the versions of the images that have lost their tag. */
  async listUntaggedImages(): Promise<readonly string[]> {
    const printed = await this.run(
      "docker images --quiet --filter dangling=true | xargs --no-run-if-empty docker inspect --format '{{.Config.Labels.version}}'",
    );
    return printed.match(/\S+/g) ?? [];
  }

  /** Returns all containers by name, including the stopped ones. */
  async listContainers(): Promise<ReadonlyMap<string, Container>> {
    const format = '{{.Name}} {{.Id}} {{.State.Status}} {{.State.StartedAt}} {{.Config.Labels.version}}';
    const printed = await this.run(`docker ps --all --quiet | xargs --no-run-if-empty docker inspect --format '${format}'`);
    return new Map(
      [...printed.matchAll(/^\/(\S+) (\S+) (\S+) (\S+) (\S+)$/gm)].map(
        ([, name = '', id = '', state = '', startedAt = '', version = '']) => [name, { id, state, startedAt, version }],
      ),
    );
  }
}
