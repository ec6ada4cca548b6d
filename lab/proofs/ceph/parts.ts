/** The parts of the `ceph` proof, in the order in which they run. */
export const cephProofParts = ['update', 'cancel', 'kill-cancel', 'kill-resume', 'stalls'] as const;

export type CephProofPart = (typeof cephProofParts)[number];
