/** Lists the alternative notations for values that the configuration reference shows. A test verifies that each one is accepted. */

export interface ConfigValueNotation {
  readonly what: string;
  /** This is a whole configuration in which `VALUE` marks the position of the value. */
  readonly at: string;
  readonly plain: string;
  readonly also: readonly string[];
}

const machine = 'machines: { nas: { kind: linux, VALUE } }';
const certificate =
  'certificates: { web: { names: [web.home.arpa], ca: CA, files: { on: 120, certificate: /etc/web.crt, key: /etc/web.key, reload: RELOAD } } }';

export const configValueNotations: readonly ConfigValueNotation[] = [
  { what: 'a duration', at: 'deadlines: { drain: VALUE }', plain: '90', also: ['90m', '1h30m', '1.5 hours'] },
  { what: 'a percentage', at: 'limits: { root_used_percent: VALUE }', plain: '95', also: ['95%'] },
  { what: 'a size', at: 'limits: { copied_disks_gib: VALUE }', plain: '2048', also: ['2 TiB', '2048 GB'] },
  { what: 'true or false', at: 'return_guests: VALUE', plain: 'false', also: ['no', 'off'] },
  { what: 'a list', at: 'allow_removals: VALUE', plain: '[libfoo1, libbar2]', also: ['libfoo1, libbar2'] },
  { what: 'a guest', at: certificate.replace('CA', 'VALUE').replace('RELOAD', 'nginx'), plain: '113', also: ['ct 113'] },
  {
    what: 'a command',
    at: certificate.replace('CA', '113').replace('RELOAD', 'VALUE'),
    plain: '[systemctl, reload, nginx]',
    also: ['systemctl reload nginx'],
  },
  {
    what: 'an ssh login',
    at: machine,
    plain: 'host: 192.0.2.6, port: 2222, user: admin',
    also: ["host: 'admin@192.0.2.6:2222'"],
  },
  {
    what: 'a MAC address',
    at: 'machines: { network: { kind: unifi, host: 192.0.2.1, key: { file: /x }, devices: { VALUE: attic } } }',
    plain: "'74:ac:b9:00:00:01'",
    also: ['74-AC-B9-00-00-01', '74acb9000001', '74ac.b900.0001'],
  },
  {
    what: 'a secret in a file',
    at: 'receivers: { it: { kind: discord, url: VALUE } }',
    plain: '{file: /etc/proxroll/secrets/discord}',
    also: ['/etc/proxroll/secrets/discord'],
  },
  {
    what: 'an email address',
    at: 'receivers: { me: { kind: mail, to: VALUE } }',
    plain: '[me@example.org]',
    also: ['Name <me@example.org>'],
  },
  { what: 'a key of a group', at: 'VALUE', plain: 'guests: { policy: shutdown }', also: ['guests.policy: shutdown'] },
];

/** Gives one example each of a duration, a percentage and a size, for use in a sentence. */
export const quantityExamples = configValueNotations
  .slice(0, 3)
  .map(({ also }) => also[0])
  .join(', ');
