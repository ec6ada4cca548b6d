import assert from 'node:assert/strict';
import { appendFileSync, cpSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { proofCatalog } from '../../lab/catalog.ts';
import { hashProofCode, listProofFiles } from '../../lab/proof-code.ts';

const lab = fileURLToPath(new URL('../../lab/', import.meta.url));

test('every source file of the proofs counts for some proof', () => {
  const counted = new Set(Object.keys(proofCatalog).flatMap((proof) => listProofFiles(lab, proof)));
  const files = readdirSync(join(lab, 'proofs'), { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.ts'));
  assert.deepEqual(
    files.filter((path) => !counted.has(`proofs/${path}`)),
    [],
  );
});

test('a change discards the checkpoints of the proofs that import the file, and no others', (context) => {
  const copy = mkdtempSync(join(tmpdir(), 'proxroll-proof-code-'));
  context.after(() => rmSync(copy, { recursive: true }));
  cpSync(lab, copy, { recursive: true });
  const proofs = ['ceph', 'nights', 'page', 'updates'];
  const listChangedBy = (path: string): readonly string[] => {
    const before = proofs.map((proof) => hashProofCode(copy, proof));
    appendFileSync(join(copy, path), '// changed\n');
    return proofs.filter((proof, index) => hashProofCode(copy, proof) !== before[index]);
  };
  assert.deepEqual(listChangedBy('proofs/patching/nights.ts'), ['nights']);
  assert.deepEqual(listChangedBy('proofs/page/fake-pvedaemon.ts'), ['page', 'updates']);
});
