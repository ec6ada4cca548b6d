import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listPackagesNewerThanInterpreter } from '../../../src/model/cves/interpreters.ts';

const libpython = '/usr/lib/x86_64-linux-gnu/libpython3.11.so.1.0';

for (const [name, path] of [
  ['python3-dnspython', '/usr/bin/python3.11'],
  ['libpython3.11-stdlib', libpython],
  ['liburi-perl', '/usr/bin/perl.dpkg-new'],
  ['perl-modules-5.36', '/usr/lib/x86_64-linux-gnu/libperl.so.5.36.0'],
  ['php-twig', '/usr/sbin/php-fpm8.2'],
  ['php8.2-common', '/usr/lib/apache2/modules/libphp8.2.so'],
  ['ruby-rack', '/usr/lib/x86_64-linux-gnu/libruby-3.1.so.3.1.2'],
  ['node-undici', '/usr/bin/node'],
  ['liblog4j2-java', '/usr/lib/jvm/java-17-openjdk-amd64/lib/server/libjvm.so'],
] as const)
  test(`${name} is outdated only while a process with ${path} is older`, () => {
    const younger = { path, sinceMs: 101_000 };
    assert.deepEqual(listPackagesNewerThanInterpreter({ [name]: 100 }, [younger, { path, sinceMs: 99_000 }]), [name]);
    assert.deepEqual(listPackagesNewerThanInterpreter({ [name]: 100 }, [younger]), []);
  });

for (const [name, path] of [
  ['python3-dnspython', '/usr/bin/perl'],
  ['python3-samba', libpython],
  ['node-undici', '/usr/local/bin/node_exporter'],
  ['libssl3', '/usr/bin/python3.11'],
] as const)
  test(`an old process with ${path} says nothing about ${name}`, () =>
    assert.deepEqual(listPackagesNewerThanInterpreter({ [name]: 100 }, [{ path, sinceMs: 0 }]), []));
