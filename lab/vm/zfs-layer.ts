/** This file builds OpenZFS for the emulated host from Debian's zfs-dkms. The compiler runs in a chroot, because emulation would take hours. */
import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { run } from '../command.ts';
import { bootstrap } from '../rootfs.ts';
import { buildIntoCache, prepareTools } from '../tools.ts';
import { prepareVmRoot } from './image.ts';

const programs = ['/usr/sbin/zfs', '/usr/sbin/zpool', '/usr/sbin/zstream', '/usr/lib/udev/zvol_id'];
const udevRules = '/usr/lib/udev/rules.d/60-zvol.rules';

/** Returns a cached layer for `prepareVmImage` with OpenZFS's modules and tools. The first call takes about a quarter of an hour of CPU. */
export async function prepareZfsLayer(): Promise<string> {
  const { kernelRelease } = await prepareVmRoot();
  const builder = await prepareBuilder(kernelRelease);
  return buildIntoCache('zfs-layer', [builder, ...programs], async (layer) => {
    const version = (await readdir(join(builder, 'usr/src'))).find((name) => name.startsWith('zfs-'))?.replace('-', '/');
    if (version === undefined) throw new Error(`${builder} has no source of OpenZFS. Delete it to rebuild it.`);
    // Debug information would only cost time, and the kernel's BTF cannot be made without it.
    const settings = join(builder, `usr/src/linux-headers-${kernelRelease}/include/config/auto.conf`);
    await writeFile(settings, (await readFile(settings, 'utf8')).replace('CONFIG_DEBUG_INFO_BTF_MODULES=y\n', ''));
    // The namespaces ensure that no mount or compiler outlives the command.
    const inBuilder = ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc', `--root=${builder}`] as const;
    await run([...inBuilder, 'dkms', 'install', version, '-k', kernelRelease], { env: { KCFLAGS: '-g0', PATH: '/usr/sbin:/usr/bin' } });
    const libraries = [...(await run([...inBuilder, 'ldd', ...programs])).matchAll(/=> (?:\/usr)?(\/\S+)/g)].map(
      ([, path]) => `/usr${path}`,
    );
    for (const path of new Set([`/usr/lib/modules/${kernelRelease}/updates`, udevRules, ...programs, ...libraries])) {
      await mkdir(dirname(join(layer, path)), { recursive: true });
      await cp(join(builder, path), join(layer, path), { recursive: true, dereference: true });
    }
  });
}

export function prepareBuilder(kernelRelease: string): Promise<string> {
  const packages = [`linux-headers-${kernelRelease}`, 'zfs-dkms', 'zfsutils-linux'];
  const options = ['--components=main,contrib', '--setup-hook=mkdir -p "$1/etc/dkms" && touch "$1/etc/dkms/no-autoinstall"'];
  return buildIntoCache('zfs-builder', packages, async (root) => bootstrap('trixie', root, packages, await prepareTools(), options));
}
