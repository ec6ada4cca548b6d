import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findFailureCauseInLog } from '../../../src/clients/core/failure-cause.ts';
import { wasDpkgKilled } from '../../../src/clients/apt/failure-causes.ts';
import { SeededRandom } from '../../../sim/runtime/random.ts';

/** Returns the last lines that dpkg and apt print after a package script has failed. */
function failing(name: string, exit = 1): string {
  return `dpkg: error processing package ${name} (--configure):
 installed ${name} package post-installation script subprocess returned error exit status ${exit}
Processing triggers for libc-bin (2.41-12+deb13u1) ...
Errors were encountered while processing:
 ${name}
E: Sub-process /usr/bin/dpkg returned an error code (1)`;
}

const kernel = 'proxmox-kernel-6.17.4-2-pve-signed';
const image = '/boot/initrd.img-6.17.4-2-pve';

/** apt 3 prints this for a key that was signed with SHA-1. */
const sqv = `Sub-process /usr/bin/sqv returned an error code (1), error message is: Signing key on 0123456789ABCDEF0123456789ABCDEF01234567 is not bound:            No binding signature at time 2026-03-02T09:11:10Z   because: Policy rejected non-revocation signature (PositiveCertification) requiring second pre-image resistance   because: SHA1 is not considered secure since 2026-02-01T00:00:00Z`;
const boundBySha1 =
  'https://packages.example.com/debian stable InRelease: Signing key on 0123456789ABCDEF0123456789ABCDEF01234567 is not bound: SHA1 is not considered secure since 2026-02-01T00:00:00Z';

const packages: readonly [obligation: string, log: string, cause: string][] = [
  [
    'names the failed service if its status has no log lines',
    `Setting up php8.4-fpm (8.4.27-1~deb13u1) ...
php_invoke tokenizer: already enabled for PHP 8.4 fpm sapi
Job for php8.4-fpm.service failed because the control process exited with error code.
See "systemctl status php8.4-fpm.service" and "journalctl -xeu php8.4-fpm.service" for details.
invoke-rc.d: initscript php8.4-fpm, action "restart" failed.
* php8.4-fpm.service - The PHP 8.4 FastCGI Process Manager
     Active: activating (auto-restart) (Result: exit-code) since Fri 2027-01-01 13:06:44 UTC; 90ms ago
       Docs: man:php-fpm8.4(8)
   Main PID: 3562 (code=exited, status=78)
        CPU: 99ms
${failing('php8.4-fpm')}`,
    'php8.4-fpm: php8.4-fpm.service failed because the control process exited with error code',
  ],
  [
    'names the failed service if the journal lacks the message of systemctl',
    `Setting up php8.4-fpm (8.4.27-1~deb13u1) ...
php_invoke tokenizer: already enabled for PHP 8.4 fpm sapi
invoke-rc.d: initscript php8.4-fpm, action "restart" failed.
* php8.4-fpm.service - The PHP 8.4 FastCGI Process Manager
     Active: activating (auto-restart) (Result: exit-code) since Fri 2027-01-15 03:02:30 UTC; 62ms ago
   Main PID: 3711 (code=exited, status=78)
        CPU: 101ms
${failing('php8.4-fpm')}`,
    'service php8.4-fpm failed to restart',
  ],
  [
    'why apt 3 refuses a signature must be told to its end',
    `Hit:1 http://deb.debian.org/debian trixie InRelease
Err:3 https://packages.example.com/debian stable InRelease
  ${sqv}
Reading package lists...
W: OpenPGP signature verification failed: https://packages.example.com/debian stable InRelease: ${sqv}
E: The repository 'https://packages.example.com/debian stable InRelease' is not signed.
N: See apt-secure(8) manpage for repository creation and user configuration details.`,
    boundBySha1,
  ],
  [
    'a signature that was good once and is refused now must be told once',
    `Err:3 https://packages.example.com/debian stable InRelease
  ${sqv}
W: An error occurred during the signature verification. The repository is not updated and the previous index files will be used. OpenPGP signature verification failed: https://packages.example.com/debian stable InRelease: ${sqv}
E: Failed to fetch https://packages.example.com/debian/dists/stable/InRelease  ${sqv}
E: Some index files failed to download. They have been ignored, or old ones used instead.`,
    boundBySha1,
  ],
  [
    "an apt error that ends in a colon is not continued with apt's next message",
    `E: Failed to fetch http://127.0.0.1:9/debian/dists/trixie/InRelease  Unable to connect to 127.0.0.1:9:
E: Some index files failed to download. They have been ignored, or old ones used instead.`,
    'Failed to fetch http://127.0.0.1:9/debian/dists/trixie/InRelease Unable to connect to 127.0.0.1:9:',
  ],
  [
    'a key that apt 3 does not have must be named',
    `W: OpenPGP signature verification failed: https://packages.example.com/debian stable InRelease: Sub-process /usr/bin/sqv returned an error code (1), error message is: Missing key 0123456789ABCDEF0123456789ABCDEF01234567, which is needed to verify signature.
E: The repository 'https://packages.example.com/debian stable InRelease' is not signed.`,
    'https://packages.example.com/debian stable InRelease: Missing key 0123456789ABCDEF0123456789ABCDEF01234567, which is needed to verify signature.',
  ],
  [
    'advice about the plugin of a storage must not be taken for the reason why a container does not start',
    `Plugin "PVE::Storage::Custom::TrueNASPlugin" is implementing an older storage API, an upgrade is recommended
startup for container '105' failed`,
    "startup for container '105' failed",
  ],
  [
    'an upgrade that was killed must be told by the package it was at',
    `Preparing to unpack .../pve-container_6.0.18_amd64.deb ...
Unpacking pve-container (6.0.18) over (6.0.13) ...
Setting up pve-container (6.0.18) ...`,
    'Setting up pve-container (6.0.18) ...',
  ],
  [
    'a service that does not start must be named, and not only where to read on',
    `Setting up pve-manager (9.1.2) ...
Job for pveproxy.service failed because the control process exited with error code.
See "systemctl status pveproxy.service" and "journalctl -xeu pveproxy.service" for details.
${failing('pve-manager')}`,
    'pve-manager: Job for pveproxy.service failed because the control process exited with error code.',
  ],
  [
    'a module that DKMS cannot build must be named with its kernel and where its log lies',
    `Setting up ${kernel} (6.17.4-2) ...
Examining /etc/kernel/postinst.d.
run-parts: executing /etc/kernel/postinst.d/dkms 6.17.4-2-pve /boot/vmlinuz-6.17.4-2-pve
dkms: running auto installation service for kernel 6.17.4-2-pve.
Sign command: /lib/modules/6.17.4-2-pve/build/scripts/sign-file

Building module:
Cleaning build area...
make -j8 KERNELRELEASE=6.17.4-2-pve all...(bad exit status: 2)
Error! Bad return status for module build on kernel: 6.17.4-2-pve (x86_64)
Consult /var/lib/dkms/examplenic/9.1/build/make.log for more information.
Error! One or more modules failed to install during autoinstall.
Refer to previous errors for more information.
dkms: autoinstall for kernel: 6.17.4-2-pve failed!
run-parts: /etc/kernel/postinst.d/dkms exited with return code 11
Failed to process /etc/kernel/postinst.d at /var/lib/dpkg/info/${kernel}.postinst line 20.
dpkg: error processing package ${kernel} (--configure):
 installed ${kernel} package post-installation script subprocess returned error exit status 2
dpkg: dependency problems prevent configuration of proxmox-kernel-6.17:
 proxmox-kernel-6.17 depends on ${kernel} | proxmox-kernel-6.17.4-2-pve; however:
  Package ${kernel} is not configured yet.

dpkg: error processing package proxmox-kernel-6.17 (--configure):
 dependency problems - leaving unconfigured
Errors were encountered while processing:
 ${kernel}
 proxmox-kernel-6.17
E: Sub-process /usr/bin/dpkg returned an error code (1)`,
    `${kernel}: DKMS cannot build examplenic 9.1 for kernel 6.17.4-2-pve, see /var/lib/dkms/examplenic/9.1/build/make.log`,
  ],
  [
    'two modules that DKMS cannot build must both be named',
    `Setting up ${kernel} (6.17.4-2) ...
Autoinstall of module examplenic/9.1 for kernel 6.17.4-2-pve (x86_64)
Building module(s)...(bad exit status: 2)
Failed command:
make -j16 KERNELRELEASE=6.17.4-2-pve -C /lib/modules/6.17.4-2-pve/build

Error! Bad return status for module build on kernel: 6.17.4-2-pve (x86_64)
Consult /var/lib/dkms/examplenic/9.1/build/make.log for more information.

Autoinstall of module exampleraid/2.0 for kernel 6.17.4-2-pve (x86_64)
Building module(s)...(bad exit status: 2)

Error! Bad return status for module build on kernel: 6.17.4-2-pve (x86_64)
Consult /var/lib/dkms/exampleraid/2.0/build/make.log for more information.

Autoinstall on 6.17.4-2-pve failed for module(s) examplenic(10) exampleraid(10).

Error! One or more modules failed to install during autoinstall.
${failing(kernel, 2)}`,
    `${kernel}: DKMS cannot build examplenic 9.1 for kernel 6.17.4-2-pve, see /var/lib/dkms/examplenic/9.1/build/make.log / ${kernel}: DKMS cannot build exampleraid 2.0 for kernel 6.17.4-2-pve, see /var/lib/dkms/exampleraid/2.0/build/make.log`,
  ],
  [
    'a disk that GRUB was installed to and that is gone must be named',
    `Setting up grub-pc (2.12-9+pmx2) ...
grub-pc: Running grub-install ...
/dev/disk/by-id/ata-EXAMPLE_SSD_0001 does not exist, so cannot grub-install to it!
You must correct your GRUB install devices before proceeding:

  DEBIAN_FRONTEND=dialog dpkg --configure grub-pc
  dpkg --configure -a
${failing('grub-pc')}`,
    'grub-pc: /dev/disk/by-id/ata-EXAMPLE_SSD_0001 does not exist, so cannot grub-install to it!',
  ],
  [
    'a disk that GRUB cannot find must be named',
    `Setting up grub-pc (2.06-13+deb12u1) ...
Installing for i386-pc platform.
grub-install: error: cannot find a GRUB drive for /dev/disk/by-id/ata-EXAMPLE_SSD_0002-part1.  Check your device.map.
Failed: grub-install --target=i386-pc /dev/disk/by-id/ata-EXAMPLE_SSD_0002-part1
WARNING: Bootloader is not properly installed, system may not be bootable
${failing('grub-pc')}`,
    'grub-pc: grub-install: error: cannot find a GRUB drive for /dev/disk/by-id/ata-EXAMPLE_SSD_0002-part1. Check your device.map.',
  ],
  [
    'an initramfs without room must be told with the file that found none',
    `Setting up linux-firmware (1.187) ...
Processing triggers for initramfs-tools (0.148.3) ...
update-initramfs: Generating ${image}
setupcon is missing. Please install the 'console-setup' package.
W: Possible missing firmware /lib/firmware/example.bin for module example
zstd: error 70 : Write error : cannot write block : No space left on device
E: mkinitramfs failure zstd -q -9 -T0 70
update-initramfs: failed for ${image} with 1.
${failing('initramfs-tools')}`,
    `initramfs-tools: zstd: error 70 : Write error : cannot write block : No space left on device, writing ${image}`,
  ],
  [
    'an initramfs that a kernel hook cannot write must be told in the words of who could not',
    `Setting up ${kernel} (6.17.4-2) ...
run-parts: executing /etc/kernel/postinst.d/initramfs-tools 6.17.4-2-pve /boot/vmlinuz-6.17.4-2-pve
update-initramfs: Generating ${image}
cp: error writing '${image}.new': No space left on device
update-initramfs: failed for ${image} with 1.
run-parts: /etc/kernel/postinst.d/initramfs-tools exited with return code 1
${failing(kernel, 2)}`,
    `${kernel}: cp: error writing '${image}.new': No space left on device`,
  ],
  [
    'an EFI partition that is full must be named',
    `Setting up ${kernel} (6.17.4-2) ...
run-parts: executing /etc/kernel/postinst.d/zz-proxmox-boot 6.17.4-2-pve /boot/vmlinuz-6.17.4-2-pve
Re-executing '/etc/kernel/postinst.d/zz-proxmox-boot' in new private mount namespace..
Copying and configuring kernels on /dev/disk/by-uuid/ABCD-0001
	Copying kernel and creating boot-entry for 6.17.4-2-pve
cp: error writing '/var/tmp/espmounts/ABCD-0001/EFI/proxmox/6.17.4-2-pve/initrd.img-6.17.4-2-pve': No space left on device
run-parts: /etc/kernel/postinst.d/zz-proxmox-boot exited with return code 1
${failing(kernel, 2)}`,
    `${kernel}: cp: error writing '/var/tmp/espmounts/ABCD-0001/EFI/proxmox/6.17.4-2-pve/initrd.img-6.17.4-2-pve': No space left on device`,
  ],
  [
    'an EFI partition that is gone must be told when nothing worse is',
    `Setting up ${kernel} (6.17.4-2) ...
run-parts: executing /etc/kernel/postinst.d/zz-proxmox-boot 6.17.4-2-pve /boot/vmlinuz-6.17.4-2-pve
WARN: /dev/disk/by-uuid/ABCD-0001 does not exist - clean '/etc/kernel/proxmox-boot-uuids'! - skipping
run-parts: /etc/kernel/postinst.d/zz-proxmox-boot exited with return code 1
${failing(kernel, 2)}`,
    `${kernel}: WARN: /dev/disk/by-uuid/ABCD-0001 does not exist - clean '/etc/kernel/proxmox-boot-uuids'! - skipping`,
  ],
  [
    'a kernel command line that names no root must be told',
    `Setting up ${kernel} (6.17.4-2) ...
No root= parameter in /etc/kernel/cmdline found!
run-parts: /etc/kernel/postinst.d/zz-proxmox-boot exited with return code 1
${failing(kernel, 2)}`,
    `${kernel}: No root= parameter in /etc/kernel/cmdline found!`,
  ],
  [
    'a script that fails must be quoted, and not that it failed',
    `Setting up libpve-common-perl (9.0.6) ...
Setting up pve-manager (9.0.11) ...
Job for pveproxy.service failed.
pveproxy cannot be restarted: certificate is not readable
${failing('pve-manager')}`,
    'pve-manager: pveproxy cannot be restarted: certificate is not readable',
  ],
  [
    'a service that is not there must be told, although its name sounds like systemd speaking of a unit',
    `Setting up examplefence (14.1) ...
Restarting rsyslog
Failed to restart rsyslog.service: Unit rsyslog.service not found.
${failing('examplefence', 5)}`,
    'examplefence: Failed to restart rsyslog.service: Unit rsyslog.service not found.',
  ],
  [
    'a service that does not start must be told in its own words where they are quoted',
    `Setting up chrony (4.6.1-3) ...
Job for chrony.service failed because the control process exited with error code.
See "systemctl status chrony.service" and "journalctl -xeu chrony.service" for details.
invoke-rc.d: initscript chrony, action "restart" failed.
× chrony.service - chrony, an NTP client/server
     Loaded: loaded (/usr/lib/systemd/system/chrony.service; enabled; preset: enabled)
     Active: failed (Result: exit-code) since Sun 2026-03-01 04:00:01 CET; 8ms ago
    Process: 4711 ExecStart=/usr/sbin/chronyd $DAEMON_OPTS (code=exited, status=1/FAILURE)

Mar 01 04:00:01 pve2 chronyd[4712]: Fatal error : Could not open /etc/chrony/chrony.keys
Mar 01 04:00:01 pve2 systemd[1]: chrony.service: Failed with result 'exit-code'.
Mar 01 04:00:01 pve2 systemd[1]: Failed to start chrony.service - chrony, an NTP client/server.
${failing('chrony')}`,
    'chrony: chronyd[4712]: Fatal error : Could not open /etc/chrony/chrony.keys',
  ],
  [
    'a script in Perl must be told by what it lacks, and not by where it gave up',
    `Setting up examplemon (3.2) ...
Can't locate Example/Monitor.pm in @INC (you may need to install the Example::Monitor module) at /usr/sbin/examplemon line 8.
BEGIN failed--compilation aborted at /usr/sbin/examplemon line 8.
${failing('examplemon', 2)}`,
    "examplemon: Can't locate Example/Monitor.pm in @INC (you may need to install the Example::Monitor module) at /usr/sbin/examplemon line 8.",
  ],
  [
    'a script in Python must be told by its error',
    `Setting up examplebackup (1.0) ...
Traceback (most recent call last):
  File "/usr/bin/examplebackup", line 4, in <module>
    import examplelib
ModuleNotFoundError: No module named 'examplelib'
${failing('examplebackup')}`,
    "examplebackup: ModuleNotFoundError: No module named 'examplelib'",
  ],
  [
    'a script that says nothing of trouble must be quoted by its last line',
    `Setting up examplebackup (1.0) ...
Converting the catalogue
Entry 17 has no date
${failing('examplebackup')}`,
    'examplebackup: Entry 17 has no date',
  ],
  [
    'a script that fails without a word must not be given the words of another package',
    `Setting up chrony (4.6.1-3) ...
Error reading a file that nobody needs
Setting up pve-manager (9.0.11) ...
${failing('pve-manager')}`,
    'installed pve-manager package post-installation script subprocess returned error exit status 1',
  ],
  [
    'two packages that fail by themselves must both be told',
    `Setting up chrony (4.6.1-3) ...
chrony: the clock is missing
dpkg: error processing package chrony (--configure):
 installed chrony package post-installation script subprocess returned error exit status 1
Setting up grub-pc (2.12-9+pmx2) ...
/dev/sdb does not exist, so cannot grub-install to it!
${failing('grub-pc')}`,
    'chrony: the clock is missing / grub-pc: /dev/sdb does not exist, so cannot grub-install to it!',
  ],
  [
    'a question about a configuration file must name the file, also where dpkg ends in the same line',
    `Setting up base-files (13.8+deb13u1) ...

Configuration file '/etc/issue'
 ==> Modified (by you or by a script) since installation.
 ==> Package distributor has shipped an updated version.
   What would you like to do about it ?  Your options are:
    Y or I  : install the package maintainer's version
 The default action is to keep your current version.
*** issue (Y/I/N/O/D/Z) [default=N] ? dpkg: error processing package base-files (--configure):
 end of file on stdin at conffile prompt
Errors were encountered while processing:
 base-files
E: Sub-process /usr/bin/dpkg returned an error code (1)`,
    'base-files: end of file on stdin at conffile prompt for /etc/issue',
  ],
  [
    'a disk that runs full as packages are unpacked must be told with the file',
    `Preparing to unpack .../proxmox-kernel-6.17.4-2-pve-signed_6.17.4-2_amd64.deb ...
Unpacking ${kernel} (6.17.4-2) ...
dpkg: error processing archive /var/cache/apt/archives/${kernel}_6.17.4-2_amd64.deb (--unpack):
 cannot copy extracted data for './boot/vmlinuz-6.17.4-2-pve' to '/boot/vmlinuz-6.17.4-2-pve.dpkg-new': failed to write (No space left on device)
dpkg-deb: error: paste subprocess was killed by signal (Broken pipe)
Errors were encountered while processing:
 /var/cache/apt/archives/${kernel}_6.17.4-2_amd64.deb
E: Sub-process /usr/bin/dpkg returned an error code (1)`,
    `${kernel}: cannot copy extracted data for './boot/vmlinuz-6.17.4-2-pve' to '/boot/vmlinuz-6.17.4-2-pve.dpkg-new': failed to write (No space left on device)`,
  ],
  [
    'a file that two packages want must be told',
    `Unpacking exampletool (2.0) over (1.9) ...
dpkg: error processing archive /tmp/apt-dpkg-install-Ab12Cd/07-exampletool_2.0_all.deb (--unpack):
 trying to overwrite '/usr/bin/example', which is also in package exampletool-extra 1.9
E: Sub-process /usr/bin/dpkg returned an error code (1)`,
    "exampletool: trying to overwrite '/usr/bin/example', which is also in package exampletool-extra 1.9",
  ],
  [
    'dpkg that gives up as a whole must be told by the reason in its next line',
    `(Reading database ... dpkg: unrecoverable fatal error, aborting:
 files list file for package 'example' is missing final newline
E: Sub-process /usr/bin/dpkg returned an error code (2)`,
    "files list file for package 'example' is missing final newline",
  ],
  [
    'dependencies that are not met must be told package by package, and not as held packages',
    `Reading package lists...
Building dependency tree...
Some packages could not be installed. This may mean that you have
requested an impossible situation or if you are using the unstable
distribution that some required packages have not yet been created
or been moved out of Incoming.
The following information may help to resolve the situation:

The following packages have unmet dependencies:
 pve-firmware : Conflicts: firmware-linux-free but 20240610-1 is to be installed
 qemu-server : Depends: pve-qemu-kvm (>= 10.1) but 10.0.2-4 is to be installed
               Depends: libpve-storage-perl (>= 9.0.13)
E: Unable to correct problems, you have held broken packages.`,
    'pve-firmware: Conflicts: firmware-linux-free but 20240610-1 is to be installed / qemu-server: Depends: pve-qemu-kvm (>= 10.1) but 10.0.2-4 is to be installed / qemu-server: Depends: libpve-storage-perl (>= 9.0.13)',
  ],
  [
    'the words of the new solver must not hide what is not met',
    `The following packages have unmet dependencies:
 examplelib-dev : Depends: examplelib3 (= 3.5.6-1) but 3.5.6-2 is to be installed
E: Unable to correct problems, you have held broken packages.
E: The following information from --solver 3.0 may provide additional context:
   Unable to satisfy dependencies. Reached two conflicting decisions:
   1. examplelib3:amd64=3.5.6-1 is not selected for install`,
    'examplelib-dev: Depends: examplelib3 (= 3.5.6-1) but 3.5.6-2 is to be installed',
  ],
  [
    'a dependency that is missing altogether must be told when nothing else failed',
    `dpkg: dependency problems prevent configuration of exampletool:
 exampletool depends on examplelib3 (>= 3.5); however:
  Package examplelib3 is not installed.

dpkg: error processing package exampletool (--configure):
 dependency problems - leaving unconfigured
Errors were encountered while processing:
 exampletool
E: Sub-process /usr/bin/dpkg returned an error code (1)`,
    'exampletool depends on examplelib3 (>= 3.5); however: Package examplelib3 is not installed.',
  ],
  [
    'the guard of Proxmox VE must be told by what it guards',
    `W: (pve-apt-hook) !! WARNING !!
W: (pve-apt-hook) You are attempting to remove the meta-package 'proxmox-ve'!
W: (pve-apt-hook)
W: (pve-apt-hook) If you really want to permanently remove 'proxmox-ve' from your system, run the following command
E: Sub-process /usr/share/proxmox-ve/pve-apt-hook returned an error code (1)
E: Failure running script /usr/share/proxmox-ve/pve-apt-hook`,
    "You are attempting to remove the meta-package 'proxmox-ve'!",
  ],
  [
    'a download that fails must be told by its address and its answer, without what apt advises',
    `Err:1 http://deb.example.org/debian trixie/main amd64 examplelib3 amd64 3.5
  404  Not Found [IP: 192.0.2.7 80]
E: Failed to fetch http://deb.example.org/debian/pool/main/e/examplelib3_3.5_amd64.deb  404  Not Found [IP: 192.0.2.7 80]
E: Unable to fetch some archives, maybe run apt-get update or try with --fix-missing?`,
    'Failed to fetch http://deb.example.org/debian/pool/main/e/examplelib3_3.5_amd64.deb 404 Not Found [IP: 192.0.2.7 80]',
  ],
  [
    'a repository that is not signed must be told by what keeps its signature away',
    `W: GPG error: http://deb.example.org/ceph trixie InRelease: The following signatures couldn't be verified because the public key is not available: NO_PUBKEY 0123456789ABCDEF
E: The repository 'http://deb.example.org/ceph trixie InRelease' is not signed.`,
    "GPG error: http://deb.example.org/ceph trixie InRelease: The following signatures couldn't be verified because the public key is not available: NO_PUBKEY 0123456789ABCDEF",
  ],
  [
    'dpkg that was killed must be told',
    `Setting up pve-manager (9.0.11) ...
E: Sub-process /usr/bin/dpkg received signal 9.`,
    'Sub-process /usr/bin/dpkg received signal 9.',
  ],
  [
    'memory that ran out must be told, whoever died of it',
    `Setting up pve-manager (9.0.11) ...
proxroll-upgrade-x.service: A process of this unit has been killed by the OOM killer.
E: Sub-process /usr/bin/dpkg received signal 9.
proxroll-upgrade-x.service: Main process exited, code=exited, status=100/n/a`,
    'A process of this unit has been killed by the OOM killer.',
  ],
];

const tasks: readonly [obligation: string, log: string, cause: string][] = [
  [
    'a disk that the target cannot open must be told without the end of QEMU there',
    `2026-03-01 04:00:19 starting VM 104 on remote node 'pve1'
2026-03-01 04:00:21 [pve1] kvm: -drive file=/mnt/pve/nas/images/104/vm-104-disk-0.qcow2: Could not open '/mnt/pve/nas/images/104/vm-104-disk-0.qcow2': Permission denied
2026-03-01 04:00:21 [pve1] start failed: QEMU exited with code 1
2026-03-01 04:00:21 ERROR: online migrate failure - remote command failed with exit code 255
2026-03-01 04:00:22 ERROR: migration finished with problems (duration 00:00:03)
migration problems`,
    "[pve1] kvm: -drive file=/mnt/pve/nas/images/104/vm-104-disk-0.qcow2: Could not open '/mnt/pve/nas/images/104/vm-104-disk-0.qcow2': Permission denied",
  ],
  [
    'a bridge that the target lacks must be told, and not which script missed it',
    `2026-03-01 04:00:21 [pve1] bridge 'vmbr5' does not exist
2026-03-01 04:00:21 [pve1] kvm: -netdev type=tap,id=net0,ifname=tap104i0,vhost=on: network script /var/lib/qemu-server/pve-bridge failed with status 512
2026-03-01 04:00:21 [pve1] start failed: QEMU exited with code 1
2026-03-01 04:00:21 ERROR: online migrate failure - remote command failed with exit code 255`,
    "[pve1] bridge 'vmbr5' does not exist",
  ],
  [
    'a VM that went down as it moved must be told, and not how often it was asked for',
    `2026-03-01 04:00:30 query migrate failed: VM 104 not running
2026-03-01 04:00:36 ERROR: online migrate failure - too many query migrate failures - aborting
2026-03-01 04:00:38 ERROR: migration finished with problems (duration 00:00:19)
migration problems`,
    'query migrate failed: VM 104 not running',
  ],
  [
    'a migration must be told by what it met on the target',
    `2026-03-01 04:00:19 conntrack state migration not supported or disabled, active connections might get dropped
2026-03-01 04:00:19 starting migration of VM 104 to node 'pve1' (192.0.2.11)
2026-03-01 04:00:19 starting VM 104 on remote node 'pve1'
2026-03-01 04:00:21 [pve1] can't activate LV '/dev/san1/vm-104-disk-0': device-mapper: create ioctl on san1-vm--104--disk--0 failed: Device or resource busy
2026-03-01 04:00:21 ERROR: online migrate failure - remote command failed with exit code 255
2026-03-01 04:00:21 aborting phase 2 - cleanup resources
2026-03-01 04:00:21 migrate_cancel
2026-03-01 04:00:22 ERROR: migration finished with problems (duration 00:00:03)
migration problems`,
    "[pve1] can't activate LV '/dev/san1/vm-104-disk-0': device-mapper: create ioctl on san1-vm--104--disk--0 failed: Device or resource busy",
  ],
  [
    'disks that keep a VM must all be told, and not that there is a log',
    `2026-03-01 04:00:29 starting migration of VM 101 to node 'pve2' (192.0.2.12)
2026-03-01 04:00:29 found local disk 'local:iso/example.iso' (attached)
2026-03-01 04:00:29 can't migrate local disk 'local:iso/example.iso': local cdrom image
2026-03-01 04:00:29 can't migrate local disk 'local:101/vm-101-disk-0.qcow2': non-migratable snapshot exists
2026-03-01 04:00:29 ERROR: Problem found while scanning volumes - can't migrate VM - check log
2026-03-01 04:00:29 aborting phase 1 - cleanup resources
2026-03-01 04:00:29 ERROR: migration aborted (duration 00:00:00): Problem found while scanning volumes - can't migrate VM - check log
migration aborted`,
    "can't migrate local disk 'local:iso/example.iso': local cdrom image / can't migrate local disk 'local:101/vm-101-disk-0.qcow2': non-migratable snapshot exists",
  ],
  [
    'a task that names its cause where it gives up must be told without how long it took',
    `2026-03-01 04:00:09 ERROR: migration aborted (duration 00:00:00): can't migrate VM which uses local devices: usb0
migration aborted`,
    "can't migrate VM which uses local devices: usb0",
  ],
  [
    'a target that does not answer must be told in the words of ssh',
    `2026-03-01 04:00:59 # /usr/bin/ssh -e none -o 'BatchMode=yes' -o 'HostKeyAlias=pve3' root@192.0.2.13 /bin/true
2026-03-01 04:00:59 ssh: connect to host 192.0.2.13 port 22: No route to host
2026-03-01 04:00:59 ERROR: migration aborted (duration 00:00:02): Can't connect to destination address using public key
migration aborted`,
    'ssh: connect to host 192.0.2.13 port 22: No route to host',
  ],
  [
    'a copy of a disk must be told by what stopped it, and not by its command line',
    `2026-03-01 04:00:20 full send of tank/vm-140-disk-0@__migration__ estimated size is 81.5K
2026-03-01 04:00:21 volume 'tank/vm-140-disk-0' already exists
2026-03-01 04:00:21 command 'zfs send -Rpv -- tank/vm-140-disk-0@__migration__' failed: got signal 13
send/receive failed, cleaning up snapshot(s)..
2026-03-01 04:00:21 ERROR: storage migration for 'tank:vm-140-disk-0' to storage 'tank' failed - command 'set -o pipefail && pvesm export tank:vm-140-disk-0 zfs - | /usr/bin/ssh root@192.0.2.10 -- pvesm import tank:vm-140-disk-0 zfs -' failed: exit code 255
2026-03-01 04:00:21 aborting phase 1 - cleanup resources
2026-03-01 04:00:21 ERROR: migration aborted (duration 00:00:02): storage migration for 'tank:vm-140-disk-0' to storage 'tank' failed - command 'set -o pipefail && pvesm export' failed: exit code 255`,
    "volume 'tank/vm-140-disk-0' already exists",
  ],
  [
    'what qm and pct write of their tasks must not be told, and nothing twice',
    `Started proxroll-guest-104-x-1.service - [systemd-run] /usr/bin/qm start 104.
<root@pam> starting task UPID:pve1:00000133:00076734:6B017253:qmstart:104:root@pam:
start VM 104: UPID:pve1:00000133:00076734:6B017253:qmstart:104:root@pam:
cannot prepare PCI pass-through, IOMMU not present
cannot prepare PCI pass-through, IOMMU not present
<root@pam> end task UPID:pve1:00000133:00076734:6B017253:qmstart:104:root@pam: cannot prepare PCI pass-through, IOMMU not present
proxroll-guest-104-x-1.service: Main process exited, code=exited, status=255/EXCEPTION
proxroll-guest-104-x-1.service: Failed with result 'exit-code'.`,
    'cannot prepare PCI pass-through, IOMMU not present',
  ],
  [
    'a VM that does not start must be told in the words of QEMU',
    `kvm: -device usb-host,vendorid=0x1234,productid=0x5678,id=usb0: 'usb-host' is not a valid device model name
start failed: QEMU exited with code 1`,
    "kvm: -device usb-host,vendorid=0x1234,productid=0x5678,id=usb0: 'usb-host' is not a valid device model name",
  ],
  [
    'a container that does not start must be told by what its hook met',
    `run_buffer: 571 Script exited with status 2
lxc_init: 845 Failed to run lxc.hook.pre-start for container "104"
__lxc_start: 2034 Failed to initialize container "104"
mount: /var/lib/lxc/.pve-staged-mounts/rootfs: can't read superblock on /dev/mapper/example-vm--104--disk--0.
startup for container '104' failed`,
    "mount: /var/lib/lxc/.pve-staged-mounts/rootfs: can't read superblock on /dev/mapper/example-vm--104--disk--0.",
  ],
  [
    'a tool that was cut off must be told by how its task ended',
    `<root@pam> starting task UPID:pve1:00000133:00076734:6B017253:qmstart:104:root@pam:
<root@pam> end task UPID:pve1:00000133:00076734:6B017253:qmstart:104:root@pam: unexpected status`,
    'unexpected status',
  ],
  [
    'words that the API does not take must be told, and not how they are used',
    '400 Parameter verification failed.\ntarget: target is local node.\nqm migrate <vmid> <target> [OPTIONS]',
    'target: target is local node.',
  ],
];

const others: readonly [obligation: string, log: string, cause: string][] = [
  ['a log that sounds like no trouble must be told by its last lines', 'one\ntwo\nthree\nfour', 'two / three / four'],
  ['an empty log must be told as such', '\n', 'no error message was logged'],
  [
    'more than three causes must be counted',
    'E: a is broken\nE: b is broken\nE: c is broken\nE: d is broken',
    'a is broken / b is broken / c is broken / and 1 more',
  ],
  ['a line without end must be cut', `E: ${'x'.repeat(400)}`, `${'x'.repeat(300)}…`],
];

for (const [obligation, log, cause] of [...packages, ...tasks, ...others])
  test(obligation, () => assert.equal(findFailureCauseInLog(log), cause));

const announced = [
  [
    'Running transaction test\nError: Transaction test error:\n  file /usr/lib64/libdemo.so.1 from install of demo-libs-2.0-1.el9.x86_64 conflicts with file from package demo-1.4-3.el9.x86_64\n',
    'Transaction test error: file /usr/lib64/libdemo.so.1 from install of demo-libs-2.0-1.el9.x86_64 conflicts with file from package demo-1.4-3.el9.x86_64',
  ],
  ['Error: \n Problem: package a-1 requires b\n  - conflicting requests\n', 'Problem: package a-1 requires b'],
  [
    'Failed to resolve the transaction:\nProblem: package a-1 requires b\n',
    'Failed to resolve the transaction: Problem: package a-1 requires b',
  ],
  ['Error: Transaction test error:\n', 'Transaction test error:'],
] as const;
test('takes the cause from the line after one that ends in a colon', () => {
  for (const [log, cause] of announced) assert.equal(findFailureCauseInLog(log), cause);
});

const ends: readonly [obligation: string, log: string, killed: boolean][] = [
  [
    'a full disk must not be taken for somebody who kills dpkg',
    'dpkg: error processing archive x.deb (--unpack):\n failed to write (No space left on device)\ndpkg-deb: error: paste subprocess was killed by signal (Broken pipe)',
    false,
  ],
  ['dpkg that got a signal must be taken for killed', 'E: Sub-process /usr/bin/dpkg received signal 9.', true],
  [
    'a script that got a signal must be taken for killed',
    ' installed x package post-installation script subprocess was killed by signal (Killed)',
    true,
  ],
  [
    'a script that failed must not be taken for killed',
    ' installed x package post-installation script subprocess returned error exit status 1',
    false,
  ],
];
for (const [obligation, log, killed] of ends) test(obligation, () => assert.equal(wasDpkgKilled(log), killed));

/** The logs are random: they mix lines from the logs above in any order, and are cut at any point. */
test('summarises any log in one line, without routine output', () => {
  const lines = [...packages, ...tasks, ...others].flatMap(([, log]) => log.split('\n'));
  const random = new SeededRandom(17).stream('logs');
  for (let round = 0; round < 3000; round++) {
    const log = Array.from({ length: random.int(12) }, () => {
      const line = random.pick(lines);
      return random.int(10) === 0 ? line.slice(0, random.int(line.length + 1)) : line;
    }).join('\n');
    const cause = findFailureCauseInLog(log);
    assert.ok(cause !== '' && cause.length < 1200, log);
    assert.doesNotMatch(
      cause,
      /\n|^<root@pam>|\.service: Main|(^| \/ )(ERROR|E): |(^| \/ )migration (aborted|problems) \//,
      `${cause}\n${log}`,
    );
    const reported = cause.split(' / ');
    assert.equal(new Set(reported).size, reported.length, cause);
  }
});
