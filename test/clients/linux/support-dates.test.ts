import assert from 'node:assert/strict';
import { test } from 'node:test';
import { distroInfoQuery, osVersionQuery } from '../../../src/clients/linux/support-dates.ts';
import { findOsSupportEnd, findProxmoxSupportEnd, formatSupportEnd } from '../../../src/model/inventory/end-of-support.ts';
import { said } from '../command-results.ts';

test('takes the end of free support from distro-info-data, including long-term support', () => {
  const debian = `version,codename,series,created,release,eol,eol-lts,eol-elts
12,Bookworm,bookworm,2021-08-14,2023-06-10,2026-07-11,2028-06-30,2033-06-30
14,Forky,forky,2025-08-09
,Sid,sid,1993-08-16
`;
  const ubuntu = `version,codename,series,created,release,eol,eol-server,eol-esm,eol-legacy
24.04 LTS,Noble Numbat,noble,2023-10-12,2024-04-25,2029-05-31,2029-05-31,2034-04-25,2036-04-29
24.10,Oracular Oriole,oracular,2024-04-25,2024-10-10,2025-07-10
`;
  assert.deepEqual([...distroInfoQuery('debian').parse(said(debian), 'pve1')], [['debian 12', '2028-06-30']]);
  assert.deepEqual(Object.fromEntries(distroInfoQuery('ubuntu').parse(said(ubuntu), 'pve1')), {
    'ubuntu 24.04': '2029-05-31',
    'ubuntu 24.10': '2025-07-10',
  });
});

const nowMs = Date.parse('2026-12-26');

for (const [osRelease, supportEndsOn] of [
  ['ID=debian\nVERSION_ID="12"', '2028-06-30'],
  ['ID=debian\nVERSION_ID="13"', '2031-01-01'],
  ['ID=raspbian\nVERSION_ID="11"', '2026-08-31'],
  ['ID=ubuntu\nVERSION_ID="20.04"', '2025-05-29'],
  ['ID=alpine\nVERSION_ID=3.21.4', '2026-11-01'],
  ['ID="rocky"\nVERSION_ID="9.6"', '2032-05-31'],
  ['ID=fedora\nVERSION_ID=43\nSUPPORT_END=2026-12-02', '2026-12-02'],
  ['ID=fedora\nVERSION_ID=43\nSUPPORT_END=2026-13-45', '2026-12-09'],
  ['ID=debian', undefined],
  ['ID=linuxmint\nVERSION_ID="22"', undefined],
] as const)
  test(`the support of ${osRelease.replaceAll('\n', ' ')} ends on ${supportEndsOn ?? 'an unknown day'}`, () => {
    const distroInfo = new Map([['debian 13', '2031-01-01']]);
    assert.equal(findOsSupportEnd(osVersionQuery.parse(said(osRelease), 'nas'), distroInfo, nowMs).supportEndsOn, supportEndsOn);
  });

test('knows the end of support of Proxmox products by their major version', () => {
  assert.equal(findProxmoxSupportEnd('Proxmox VE', '8.4.14', nowMs).supportEndsOn, '2026-08-31');
  assert.equal(findProxmoxSupportEnd('Proxmox Backup Server', '3.4.2-1', nowMs).supportEndsOn, '2026-08-31');
  assert.equal(findProxmoxSupportEnd('Proxmox VE', '9.1.2', nowMs).supportEndsOn, undefined);
});

test('a release that is older than an ended one has ended too', () => {
  const find = (id: string, versionId: string) => findOsSupportEnd({ id, versionId }, new Map(), nowMs);
  assert.deepEqual(find('alpine', '3.9.6'), { supportEndsOn: '2026-11-01', mayHaveEndedEarlier: true });
  assert.deepEqual(find('ubuntu', '18.04'), { supportEndsOn: '2025-05-29', mayHaveEndedEarlier: true });
  assert.deepEqual(find('ubuntu', '22.10'), { supportEndsOn: '2025-07-10', mayHaveEndedEarlier: true });
  assert.deepEqual(find('ubuntu', '22.04'), { supportEndsOn: '2027-06-01' });
  assert.deepEqual(find('centos', '7'), { supportEndsOn: '2024-05-31', mayHaveEndedEarlier: true });
  assert.deepEqual([find('rocky', '7'), find('alpine', '3.25.0'), find('centos', '10')], [{}, {}, {}]);
  assert.deepEqual(find('centos', '9'), { supportEndsOn: '2027-05-31' });
  const backupServer = findProxmoxSupportEnd('Proxmox Backup Server', '2.4.7-1', nowMs);
  assert.equal(formatSupportEnd(backupServer), 'on or before 2026-08-31');
});
