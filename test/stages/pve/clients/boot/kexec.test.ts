import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandFailedError } from '../../../../../src/clients/core/command.ts';
import {
  parseGrubCommandLine,
  isKexecDisabledQuery,
  isKernelLockedDownQuery,
  buildKexecLoadCommand,
  kernelPanicRebootDelayQuery,
  kexecUnsafeDriversQuery,
  wasBootedByKexecQuery,
} from '../../../../../src/stages/pve/clients/boot/kexec.ts';
import { assertUnparsable, parsed, source } from '../../../../clients/command-results.ts';

const missing = (path: string) => ({ exitCode: 1, stderr: `cat: ${path}: No such file or directory` });

test('rules out kexec under kernel lockdown', () => {
  assert.equal(parsed(isKernelLockedDownQuery, '[none] integrity confidentiality\n'), false);
  assert.equal(parsed(isKernelLockedDownQuery, 'none [integrity] confidentiality\n'), true);
  assert.equal(parsed(isKernelLockedDownQuery, '', missing('/sys/kernel/security/lockdown')), false);
  assertUnparsable(() => parsed(isKernelLockedDownQuery, 'odd\n'), {
    command: 'cat /sys/kernel/security/lockdown',
    field: /^the kernel lockdown mode$/,
  });
});

test('detects that kexec is disabled or unsupported', () => {
  assert.equal(parsed(isKexecDisabledQuery, '0\n'), false);
  assert.equal(parsed(isKexecDisabledQuery, '1\n'), true);
  assert.equal(parsed(isKexecDisabledQuery, '', missing('/proc/sys/kernel/kexec_load_disabled')), true);
});

test('names a loaded driver that is on the blocklist', () => {
  assert.deepEqual(parsed(kexecUnsafeDriversQuery, '/sys/module/i915\n', { exitCode: 1 }), ['i915']);
  assert.deepEqual(parsed(kexecUnsafeDriversQuery, '', { exitCode: 1 }), []);
  assert.throws(() => parsed(kexecUnsafeDriversQuery, '', { exitCode: 127 }), CommandFailedError);
});

test('detects whether the kernel was started by kexec', () => {
  assert.equal(parsed(wasBootedByKexecQuery, '208\n'), true, 'kexec');
  assert.equal(parsed(wasBootedByKexecQuery, '33\n'), false, 'GRUB');
});

const menu = `menuentry 'Proxmox VE GNU/Linux' {
	linux	/boot/vmlinuz-6.17.4-2-pve root=/dev/mapper/pve-root ro  quiet intel_iommu=on
	initrd	/boot/initrd.img-6.17.4-2-pve
}
submenu 'Advanced options' {
	menuentry 'with Linux 6.17.4-2-pve (recovery mode)' {
		linux	/boot/vmlinuz-6.17.4-2-pve root=/dev/mapper/pve-root ro single
	}
	menuentry 'with Linux 6.14.11-4-pve' {
		linux	/vmlinuz-6.14.11-4-pve root=UUID=1a2b ro "mitigations=auto,nosmt"
	}
}
`;

test('passes the same kernel command line as GRUB would', () => {
  assert.equal(parseGrubCommandLine(menu, '6.17.4-2-pve', source), 'root=/dev/mapper/pve-root ro quiet intel_iommu=on');
  assertUnparsable(() => parseGrubCommandLine(menu, '6.14.11-4-pve', source), {
    command: 'the command',
    field: /^the command line of 6.14.11-4-pve$/,
  });
  assertUnparsable(() => parseGrubCommandLine(menu, '6.17', source), { command: 'the command', field: /^kernel 6.17$/ });
});

test('resets the node on a panic unless the command line says otherwise', () => {
  const line = (text: string, delay: string) => buildKexecLoadCommand('6.17.4-2-pve', text, delay).argv.at(-1);
  assert.equal(line('root=x ro', '10'), '--command-line=root=x ro panic=30 systemd.set_credential=sysctl.extra:kernel.panic=10');
  assert.equal(line('root=x panic=5', '0'), '--command-line=root=x panic=5');
});

test('reads the panic setting of the running kernel, including an immediate reboot', () => {
  assert.equal(parsed(kernelPanicRebootDelayQuery, '0\n'), '0');
  assert.equal(parsed(kernelPanicRebootDelayQuery, '-1\n'), '-1');
  assertUnparsable(() => parsed(kernelPanicRebootDelayQuery, '0 init=/bin/sh\n'), {
    command: 'cat /proc/sys/kernel/panic',
    field: /^the delay after a panic$/,
  });
});
