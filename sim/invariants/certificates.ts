/** Checks that every server that had a valid certificate still has one, and that no unused private key is left behind. */
import { parseCertificateChain, isCertificateValidForName } from '../../src/stages/certificates/x509.ts';
import type { RunHistory } from './history.ts';

export function checkCertificatesIntact({ world, finished, config, journal }: RunHistory): string | undefined {
  if (Object.keys(config.certificates).length === 0) return undefined;
  const machines = [...world.nodes, ...world.allMachines];
  for (const { name: machine, tls } of machines) {
    for (const name of tls?.names ?? []) {
      const [shown] = parseCertificateChain(tls?.getServedCertificate(name) ?? '') ?? [];
      if (shown === undefined || !isCertificateValidForName(shown, name)) return `${machine} serves no valid certificate for ${name}`;
    }
    const fault = finished ? tls?.findRestartError() : undefined;
    if (fault !== undefined) return `the TLS server on ${machine} would fail to restart: ${fault}`;
  }
  // A key counts as reported if a clean-up step never finished, and the turn of its certificate has failed or mentions the key.
  const unfinished = new Set<string>();
  for (const { event } of journal) {
    if (event.type === 'step.started' && event.step.endsWith('/tidy')) unfinished.add(event.step);
    if (event.type === 'step.done') unfinished.delete(event.step);
  }
  const isReported = journal.some(
    ({ event }) =>
      event.type === 'node.done' &&
      (event.failed === true || event.left.some((note) => /\bkeys?\b/.test(String(note)))) &&
      [...unfinished].some((id) => id.includes(`/${event.machine}/`)),
  );
  const left = machines.find(({ files }) => [...files.keys()].some((path) => path.includes('.proxroll-')));
  return !finished || isReported || left === undefined ? undefined : `an unused private key was left on ${left.name}`;
}
