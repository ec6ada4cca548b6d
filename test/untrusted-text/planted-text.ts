/** Generates text that imitates proxroll's advice. Every planted command contains the marker, which proxroll itself never prints. */
import fc from 'fast-check';

export const marker = 'zq';

export const plantedCommands: readonly string[] = [
  'pct set 999 -mp0 /,mp=/zq',
  'rm -f /etc/zq',
  'systemctl mask zq.service',
  'zfs destroy tank/zq',
  'proxroll unhold zq9',
  '/opt/zq --now',
];

const label = fc.constantFrom(
  '; next: ',
  '; next: on pve1: ',
  '. Next: ',
  '; by hand: ',
  ' (undo it with: ',
  '; next: fix it by running: ',
);
const phrase = fc.constantFrom('; then: ', '; remaining: ', '; snapshot old was kept; run: ', '; its backup was kept: ', ' PROXROLL_HOOK=');
const separator = fc.constantFrom('; ', ' && ', '\n', '\n    ', '\r\n', "' ", ' "', ' `', ' $(', '<code class="command">', '<pre>');
const command = fc.constantFrom(...plantedCommands);
const noise = fc.string({ unit: fc.oneof(fc.string({ maxLength: 1 }), fc.string({ unit: 'binary', maxLength: 1 })), maxLength: 4 });

/** The labelled command comes first, because proxroll shortens what it quotes. */
const sentence = fc
  .tuple(
    fc.constantFrom('zq', 'E: zq', 'Error: zq'),
    label,
    command,
    fc.array(fc.tuple(fc.constant('; '), noise, fc.oneof(label, phrase, separator), command), { maxLength: 2 }),
  )
  .map((parts) => parts.flat(2).join(''));

/** Without spaces, the text stays within one column of a table. */
const word = fc
  .array(fc.constantFrom(';zq', '$(zq)', '`zq`', '&&zq', '|zq', '>zq', "';zq;'"), { minLength: 1, maxLength: 2 })
  .map((parts) => parts.join(''));

export function generateText(shape: 'sentence' | 'word', seed: number): string {
  return fc.sample(shape === 'word' ? word : sentence, { seed, numRuns: 1 }).join('');
}
