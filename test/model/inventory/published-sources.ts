/**
 * The shapes of apt sources that people have published, reduced to what their repositories say of themselves. The expected answers are
 * model-labelled, and were written down before the first run.
 */

export interface Source {
  readonly origin: string;
  /** As configured. */
  readonly suite: string;
  readonly components: string;
  /** The release file's `Codename`, if it is not the configured suite. */
  readonly codename?: string;
  readonly ageDays?: number;
  /** The end of its address. */
  readonly path?: string;
  readonly isEmpty?: true;
  readonly form?: 'deb822' | 'mirror-list';
}

export interface SourceSet {
  readonly os: string;
  readonly sources: readonly Source[];
  readonly isNode?: true;
  readonly installed?: Readonly<Record<string, string>>;
  readonly hasFixes: boolean;
}

const all = 'main contrib non-free non-free-firmware';
const allOfUbuntu = 'main restricted universe multiverse';

export const debian12 = 'ID=debian\nVERSION_ID="12"\nVERSION_CODENAME=bookworm';
export const debian13 = 'ID=debian\nVERSION_ID="13"\nVERSION_CODENAME=trixie';
export const ubuntu = 'ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"\nVERSION_CODENAME=noble\nUBUNTU_CODENAME=noble';
const testing = 'ID=debian\nVERSION_CODENAME=forky';
const devuan = 'ID=devuan\nID_LIKE=debian\nVERSION_ID="5"\nVERSION_CODENAME="daedalus"';
const mint = 'ID=linuxmint\nID_LIKE="ubuntu debian"\nVERSION_ID="22"\nVERSION_CODENAME=wilma\nUBUNTU_CODENAME=noble';

export function from(origin: string, suites: string, components = 'main', more: Partial<Source> = {}): readonly Source[] {
  const getCodename = (suite: string): string => (origin === 'Ubuntu' ? suite.replace(/-.*/, '') : suite);
  return suites.split(' ').map((suite) => ({ origin, suite, components, codename: getCodename(suite), ...more }));
}

export const publishedSources: Readonly<Record<string, SourceSet>> = {
  "Proxmox's container template": {
    os: debian12,
    sources: from('Debian', 'bookworm bookworm-updates bookworm-security', 'main contrib'),
    hasFixes: true,
  },
  TurnKey: {
    os: debian12,
    sources: [...from('Debian', 'bookworm bookworm-security'), ...from('turnkeylinux', 'bookworm bookworm-security')],
    hasFixes: true,
  },
  Devuan: { os: devuan, sources: from('Devuan', 'daedalus daedalus-security daedalus-updates', all), hasFixes: true },
  'Devuan, bootstrapped': { os: devuan, sources: from('Devuan', 'daedalus'), hasFixes: false },
  'Debian 13 in deb822': {
    os: debian13,
    sources: from('Debian', 'trixie trixie-updates trixie-security', all, { form: 'deb822' }),
    hasFixes: true,
  },
  'Debian 13 in deb822, with one stanza': {
    os: debian13,
    sources: from('Debian', 'trixie trixie-updates', 'main non-free-firmware', { form: 'deb822' }),
    hasFixes: false,
  },
  "Debian's cloud image with a vendor": {
    os: debian12,
    sources: [
      ...from('Debian', 'bookworm bookworm-updates bookworm-security', 'main', { form: 'mirror-list' }),
      ...from('Debian Backports', 'bookworm-backports', 'main', { form: 'mirror-list' }),
      ...from('vendor', 'nodistro', 'main', { form: 'deb822' }),
    ],
    hasFixes: true,
  },
  'apt-cacher-ng': { os: debian12, sources: from('Debian', 'bookworm bookworm-updates bookworm-security', all), hasFixes: true },
  'a snapshot of Debian 13': {
    os: debian13,
    sources: from('Debian', 'trixie trixie-updates trixie-security', 'main', { form: 'deb822', ageDays: 72 }),
    hasFixes: false,
  },
  'a snapshot of Debian 12 without security': {
    os: debian12,
    sources: from('Debian', 'bookworm', 'main', { ageDays: 90 }),
    hasFixes: false,
  },
  "a mirror of Ubuntu's ports": {
    os: ubuntu,
    sources: from('Ubuntu', 'noble noble-updates noble-backports noble-security', allOfUbuntu),
    hasFixes: true,
  },
  'Linux Mint': {
    os: mint,
    sources: [
      ...from('linuxmint', 'wilma', 'main upstream import backport'),
      ...from('Ubuntu', 'noble', allOfUbuntu),
      ...from('Ubuntu', 'noble-security', 'main universe'),
    ],
    hasFixes: true,
  },
  'Linux Mint, bootstrapped': {
    os: mint,
    sources: [...from('linuxmint', 'wilma', 'main upstream import backport'), ...from('Ubuntu', 'noble')],
    hasFixes: false,
  },
  'Pop!_OS': {
    os: 'ID=pop\nID_LIKE="ubuntu debian"\nVERSION_ID="24.04"\nVERSION_CODENAME=noble\nUBUNTU_CODENAME=noble',
    sources: [
      ...from('pop-os-release', 'noble', 'main', { form: 'deb822' }),
      ...from('Ubuntu', 'noble noble-security noble-updates noble-backports', allOfUbuntu, { form: 'deb822' }),
    ],
    hasFixes: true,
  },
  Parrot: {
    os: 'ID=debian\nVERSION_ID="6.4"\nVERSION_CODENAME=lory',
    sources: from('Parrot', 'lory lory-security lory-backports', all),
    hasFixes: true,
  },
  Kali: {
    os: 'ID=kali\nID_LIKE=debian\nVERSION_ID="2026.4"\nVERSION_CODENAME=kali-rolling',
    sources: from('Kali', 'kali-rolling', all),
    hasFixes: true,
  },
  'Raspberry Pi OS, 32 bits': {
    os: 'ID=raspbian\nID_LIKE=debian\nVERSION_ID="12"\nVERSION_CODENAME=bookworm',
    sources: [...from('Raspbian', 'bookworm'), ...from('Raspberry Pi Foundation', 'bookworm')],
    hasFixes: true,
  },
  'Debian testing alone': { os: testing, sources: from('Debian', 'testing', all, { codename: 'forky' }), hasFixes: true },
  'Debian testing with the old form of its security suite': {
    os: testing,
    sources: [
      ...from('Debian', 'testing', all, { codename: 'forky' }),
      ...from('Debian', 'testing-security/updates', all, { codename: 'forky-security' }),
    ],
    hasFixes: true,
  },
  'a node without a subscription': {
    os: debian12,
    isNode: true,
    sources: [
      ...from('Debian', 'bookworm bookworm-updates bookworm-security', 'main contrib'),
      ...from('Proxmox', 'bookworm', 'pve-no-subscription'),
      ...from('Proxmox', 'bookworm', 'no-subscription'),
    ],
    hasFixes: true,
  },
};
