/**
 * Runs programs in a VM through its guest agent. The agent's socket on the node is preferred, because `qm guest exec` loads the whole
 * Proxmox VE API and costs a second of CPU per call.
 */
import { z } from 'zod';
import type { CommandResult, Argv, ShellCommand } from '../../../ports/shell.ts';
import { lenientBooleanSchema, lenientNumberSchema, optionalJsonField } from '../../core/lenient-json.ts';
import { standingWarningPattern } from '../../core/standing-warnings.ts';

export type GuestAgentExecResult =
  | { readonly kind: 'ended'; readonly answer: CommandResult }
  /** The timeout expired and the program is still running. */
  | { readonly kind: 'goes-on' }
  /** The program may have started, but its result was lost because the agent restarted. */
  | { readonly kind: 'forgotten' }
  /** The output was truncated, because the agent keeps only a few MiB. */
  | { readonly kind: 'cut' }
  /** Nothing was run, because the VM is stopped or on another node, or its agent does not respond. */
  | { readonly kind: 'refused'; readonly why: string };

const frozenResult: GuestAgentExecResult = {
  kind: 'refused',
  why: 'its file systems are frozen for a backup or snapshot; if none is running, thaw them on its node: qm guest cmd VMID fsfreeze-thaw',
};

export const agentExecStatusSchema = z.looseObject({
  pid: optionalJsonField(lenientNumberSchema),
  exited: optionalJsonField(lenientBooleanSchema),
  exitcode: optionalJsonField(lenientNumberSchema),
  signal: optionalJsonField(lenientNumberSchema),
  'out-data': z.string().default(''),
  'err-data': z.string().default(''),
  'out-truncated': optionalJsonField(lenientBooleanSchema),
  'err-truncated': optionalJsonField(lenientBooleanSchema),
});

/**
 * Parses the result of `qm guest exec`. The exit code of the program in the guest is taken from the JSON output, because qm's own exit code
 * does not reflect it. Source: recorded output of `qm guest exec`.
 */
export function parseQmGuestExec({ exitCode, stdout, stderr, tookMs }: CommandResult): GuestAgentExecResult {
  const parsed = agentExecStatusSchema.safeParse(tryParseJson(stdout));
  if (exitCode !== 0 && stderr.includes('guest-exec has been disabled: the agent is in frozen state')) return frozenResult;
  if (exitCode !== 0 || !parsed.success)
    return { kind: 'refused', why: extractQmError(stderr) || stdout.trim() || `qm failed with exit code ${exitCode}` };
  return toAgentExecResult(parsed.data, decodeQmOutput, tookMs);
}

/**
 * Converts the guest agent's status for a command to a result.
 *
 * @param decode Converts the agent's encoding of stdout and stderr to text.
 */
export function toAgentExecResult(
  data: z.output<typeof agentExecStatusSchema>,
  decode: (data: string) => string,
  tookMs: number,
): GuestAgentExecResult {
  if (data.exited !== true) return { kind: 'goes-on' };
  if (data['out-truncated'] === true || data['err-truncated'] === true) return { kind: 'cut' };
  // Like a shell, report 128 plus the signal number for a program that was killed.
  const exitCode = data.exitcode ?? 128 + (data.signal ?? 0);
  return { kind: 'ended', answer: { exitCode, stdout: decode(data['out-data']), stderr: decode(data['err-data']), tookMs } };
}

/** Decodes a guest's output as UTF-8. This is needed because qm returns each byte as a separate Latin-1 character. */
function decodeQmOutput(data: string): string {
  return Buffer.from(data, 'latin1').toString('utf8');
}

export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

function extractQmError(stderr: string): string {
  return stderr
    .split('\n')
    .filter((line) => line.trim() !== '' && !standingWarningPattern.test(line))
    .join('; ');
}

/**
 * This Perl script runs a program through the agent's socket. Every node has Perl, because Proxmox VE is written in it. The script prints
 * `begun` once the program runs, and finally one word for the outcome, followed by the agent's response. A response that the agent has
 * truncated is dropped, because it is useless and parsing its 21 MiB would cost proxroll four times as much memory.
 *
 * Each request uses its own short connection, because QEMU accepts only one connection per agent and Proxmox VE gives up after a few
 * seconds if it cannot connect. The agent must answer `guest-sync` first; otherwise an agent that is down would run the program when it
 * comes back. Unread data from an earlier response, of any length, may arrive before that answer.
 *
 * While a backup or snapshot has frozen the file systems, the agent refuses `guest-exec` and `guest-exec-status` with the same message as
 * when they are disabled. The script then waits for the thaw. It retries once after seeing "thawed", because the thaw may have happened
 * just after the refusal.
 */
const agentSocketScript = `
use strict;
use IO::Socket::UNIX;
my ($path, $seconds, $most) = @ARGV;
my $end = time + $seconds + 1;
my $trouble;
$| = 1;
$SIG{ALRM} = sub { die "$trouble\\n" };
sub ask {
  my ($question) = @_;
  my $text = '';
  $trouble = 'silent';
  alarm 5;
  my $socket = IO::Socket::UNIX->new(Peer => $path) or die "closed $!\\n";
  my $line = sub {
    my ($from, $at) = (0);
    alarm 5;
    while (($at = index $text, "\\n", $from) < 0) {
      $from = length $text;
      die "long\\n" if $from > $most && $trouble ne 'silent';
      $text = '', $from = 0 if $from > $most;
      sysread $socket, $text, 65536, $from or die "$trouble\\n";
    }
    alarm 0;
    return substr $text, 0, $at + 1, '';
  };
  my $id = int rand 2 ** 31;
  print $socket qq({"execute":"guest-sync","arguments":{"id":$id}}\\n);
  1 until $line->() =~ /"return": ?$id\\b/;
  $trouble = 'forgotten';
  alarm 5;
  print $socket $question;
  return $line->();
}
my $order = join '', <STDIN>;
my ($said, $thawed);
while (1) {
  $said = eval { ask($order) } or print($@), exit;
  last if $said !~ /has been disabled/ || $thawed;
  $thawed = (eval { ask(qq({"execute":"guest-fsfreeze-status"}\\n)) } // '"frozen"') !~ /"frozen"/;
  next if $thawed;
  print("frozen\\n"), exit if time + 1 >= $end;
  select undef, undef, undef, 0.5;
}
my ($pid) = $said =~ /"pid": ?(\\d+)/ or print("refused $said"), exit;
print "begun\\n";
for (my $pause = 0.03; time < $end; $pause *= 1.5) {
  select undef, undef, undef, $pause < 1 ? $pause : 1;
  $said = eval { ask(qq({"execute":"guest-exec-status","arguments":{"pid":$pid}}\\n)) };
  print($@), exit if $@ eq "long\\n";
  next if !defined $said || $said =~ /^\\{"error".*has been disabled/;
  print("forgotten\\n"), exit if $said !~ /"exited"/;
  print("long\\n"), exit if $said =~ /-truncated": ?true/;
  print("ended $said"), exit if $said =~ /"exited": ?true/;
}
print "late\\n";
`;

/**
 * Builds the command that runs a program in a VM through the guest agent's socket.
 *
 * @param maxOutputBytes The limit for the program's stdout and stderr combined.
 */
export function buildAgentSocketCommand(
  vmid: number,
  [path, ...arg]: Argv,
  { stdin, effect, deadlineMs }: Omit<ShellCommand, 'argv'>,
  maxOutputBytes: number,
): ShellCommand {
  const input = stdin === undefined ? {} : { 'input-data': Buffer.from(stdin).toString('base64') };
  const request = { execute: 'guest-exec', arguments: { path, arg, ...input, 'capture-output': true } };
  // The limit is raised by a third, because the agent sends the output in Base64.
  const maxBase64Length = Math.ceil((maxOutputBytes * 4) / 3) + 4096;
  return {
    argv: ['perl', '-e', agentSocketScript, `/var/run/qemu-server/${vmid}.qga`, `${Math.ceil(deadlineMs / 1000)}`, `${maxBase64Length}`],
    stdin: `${JSON.stringify(request)}\n`,
    effect,
    deadlineMs,
    maxOutputBytes: maxBase64Length + 65_536,
  };
}

const endedSchema = z.object({ return: agentExecStatusSchema });
const refusedSchema = z.object({ error: z.object({ desc: z.string() }) });

/**
 * Parses the output of the script that runs a program through the guest agent's socket.
 *
 * @returns `undefined` if the socket could not be opened, because the VM is stopped or on another node, or the socket has a different path.
 */
export function parseAgentSocketOutput({ stdout, tookMs }: CommandResult): GuestAgentExecResult | undefined {
  const lines = stdout.split('\n');
  const hasStarted = lines[0] === 'begun';
  const [, outcome, payload = ''] = /^(\w+) ?(.*)/.exec(lines[hasStarted ? 1 : 0] ?? '') ?? [];
  if (outcome === 'refused') {
    const { data } = refusedSchema.safeParse(tryParseJson(payload));
    return { kind: 'refused', why: `Agent error: ${data?.error.desc ?? payload}` };
  }
  if (outcome === 'ended') {
    const { data } = endedSchema.safeParse(tryParseJson(payload));
    return data === undefined
      ? { kind: 'forgotten' }
      : toAgentExecResult(data.return, (text) => Buffer.from(text, 'base64').toString('utf8'), tookMs);
  }
  if (outcome === 'frozen') return frozenResult;
  if (outcome === 'long') return { kind: 'cut' };
  if (outcome === 'late') return { kind: 'goes-on' };
  if (hasStarted || outcome === 'forgotten') return { kind: 'forgotten' };
  return outcome === 'silent' ? { kind: 'refused', why: 'QEMU guest agent is not running' } : undefined;
}
