/** The two Debian releases that the supported Proxmox VE versions are based on. */
export const debianSuites = ['bookworm', 'trixie'] as const;

export type Suite = (typeof debianSuites)[number];

export function isDebianSuite(text: string): text is Suite {
  return debianSuites.some((suite) => suite === text);
}
