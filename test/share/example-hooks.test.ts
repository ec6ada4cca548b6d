/** Runs the example hooks of the package with a real shell and curl. kubectl and wakeonlan are scripts that print their arguments. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';

const folder = mkdtempSync(join(tmpdir(), 'proxroll-example-hooks-'));
after(() => rmSync(folder, { recursive: true }));
for (const name of ['kubectl', 'wakeonlan'])
  writeFileSync(join(folder, name), `#!/bin/sh\necho ${name} "$@"\n[ "$1" != "$FAILS" ]\n`, { mode: 0o755 });

async function runExample(name: string, args: readonly string[], variables: Readonly<Record<string, string>>) {
  const program = fileURLToPath(new URL(`../../share/hooks/${name}`, import.meta.url));
  const env = { PATH: `${folder}:/usr/bin:/bin`, PROXROLL_RUN: 'r1', ...variables };
  const { exitCode, stdout } = await execa(program, args, { env, extendEnv: false, reject: false });
  return { exitCode, lines: stdout === '' ? [] : stdout.split('\n') };
}

async function withServer(status: number, work: (port: number, paths: readonly string[]) => Promise<void>): Promise<number> {
  const paths: string[] = [];
  const server = createServer((request, response) => {
    paths.push(request.url ?? '');
    response.writeHead(status).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  await work(port, paths).finally(() => once(server.close(), 'close'));
  return port;
}

const drain = 'kubectl drain --ignore-daemonsets --timeout=10m --force -- k8s1';
const uncordon = 'kubectl uncordon --request-timeout=30s -- k8s1';
const wait = 'kubectl wait --for=condition=Ready --timeout=60s node/k8s1';
const lastWait = 'kubectl wait --for=condition=Ready --timeout=3m node/k8s1';
const kubernetesCases = [
  ['drains the node', 'before', '', '', 0, [drain]],
  ['fails if the drain fails', 'before', '', 'drain', 1, [drain]],
  ['uncordons the node and waits for it', 'after', 'success', '', 0, [uncordon, wait]],
  ['asks to be run again until the node is ready', 'after', 'success', 'wait', 75, [uncordon, wait]],
  ['asks to be run again until the API server answers', 'after', 'success', 'uncordon', 75, [uncordon]],
  ['succeeds after a failed update if the node is ready', 'after', 'failed', '', 0, [uncordon, lastWait]],
  ['fails after a failed update if the node is not ready', 'after', 'failed', 'wait', 1, [uncordon, lastWait]],
  ['only uncordons the node at a pause', 'after', 'paused', '', 0, [uncordon]],
  ['only uncordons the node at a cancellation', 'after', 'cancelled', '', 0, [uncordon]],
] as const;
for (const [title, phase, outcome, failingVerb, exitCode, lines] of kubernetesCases)
  test(`kubernetes-drain ${title}`, async () => {
    const variables = { PROXROLL_PHASE: phase, PROXROLL_OUTCOME: outcome, PROXROLL_NAME: 'k8s1', FAILS: failingVerb };
    assert.deepEqual(await runExample('kubernetes-drain', [join(folder, 'kubeconfig'), '--force'], variables), { exitCode, lines });
  });

function ping(port: number, variables: Readonly<Record<string, string>>, path = '/secret') {
  writeFileSync(join(folder, 'url'), `http://127.0.0.1:${port}${path}\n`);
  return runExample('healthchecks', [join(folder, 'url')], variables);
}

test('healthchecks reports the start, and a failure for every outcome that needs attention', async () => {
  await withServer(200, async (port, paths) => {
    await ping(port, { PROXROLL_PHASE: 'before' });
    for (const outcome of ['success', 'nothing-to-do', 'failed', 'paused', 'cancelled'])
      await ping(port, { PROXROLL_PHASE: 'after', PROXROLL_OUTCOME: outcome });
    assert.deepEqual(paths, ['/secret/start', '/secret', '/secret', '/secret/fail', '/secret/fail', '/secret/fail']);
  });
});

test('healthchecks pings only the check of the schedule, or else the one without a name', async () => {
  await withServer(200, async (port, paths) => {
    const [file, origin] = [join(folder, 'urls'), `http://127.0.0.1:${port}`];
    for (const first of ['# checks', `${origin}/other`]) {
      writeFileSync(file, `${first}\nnightly ${origin}/n\r\n\nmonthly ${origin}/m`);
      for (const schedule of ['nightly', 'monthly', '']) {
        const variables = { PROXROLL_PHASE: 'after', PROXROLL_OUTCOME: 'success', PROXROLL_SCHEDULE: schedule };
        assert.equal((await runExample('healthchecks', [file], variables)).exitCode, 0);
      }
    }
    assert.deepEqual(paths, ['/n', '/m', '/n', '/m', '/other']);
  });
});

test('healthchecks puts the signal into the path of a URL with a query', async () => {
  await withServer(200, async (port, paths) => {
    await ping(port, { PROXROLL_PHASE: 'after', PROXROLL_OUTCOME: 'failed' }, '/key/patching/?create=1');
    await ping(port, { PROXROLL_PHASE: 'after', PROXROLL_OUTCOME: 'success' }, '/key/patching?create=1');
    assert.deepEqual(paths, ['/key/patching/fail?create=1', '/key/patching?create=1']);
  });
});

test('healthchecks does not stop the run if the ping is rejected', async () => {
  await withServer(404, async (port) => {
    assert.deepEqual(await ping(port, { PROXROLL_PHASE: 'before' }), { exitCode: 0, lines: ['the ping was not delivered'] });
  });
});

test('wake-server succeeds if the port is open, and otherwise wakes the server and asks to be run again', async () => {
  const wake = (port: number) => runExample('wake-server', ['02:00:00:00:00:05', '127.0.0.1', `${port}`, '127.0.0.1'], {});
  const closedPort = await withServer(200, async (port) =>
    assert.deepEqual(await wake(port), { exitCode: 0, lines: ['127.0.0.1 is awake'] }),
  );
  assert.deepEqual(await wake(closedPort), {
    exitCode: 75,
    lines: ['wakeonlan -i 127.0.0.1 02:00:00:00:00:05', `127.0.0.1 does not accept connections on port ${closedPort} yet`],
  });
});
