#!/usr/bin/perl
# Runs the lab's commands in the emulated host. Requests and replies travel over a virtio serial port, and each command gets its own process,
# so that a slow one delays no other. Every message and every string in it starts with its length. The other side is `agent.ts`.
use strict;
use warnings;
use Fcntl ':flock';

%ENV = (PATH => '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin', HOME => '/root', LC_ALL => 'C');
my $port;
select undef, undef, undef, 0.1 until open $port, '+<:raw', (glob '/dev/vport*p1')[0] // '';

sub receive {
  my ($length) = @_;
  my $bytes = '';
  sysread($port, $bytes, $length - length $bytes, length $bytes) or exit 1 while length $bytes < $length;
  return $bytes;
}

sub reply {
  my $message = pack 'N/a*', pack '(N/a*)*', @_;
  open my $lock, '>', '/run/lab-agent.lock' or die "cannot open the lock: $!";
  flock $lock, LOCK_EX;
  for (my $sent = 0; $sent < length $message;) { $sent += syswrite($port, $message, 32768, $sent) // die "cannot reply: $!" }
}

# Files are used instead of pipes, because a daemon that a command starts would keep a pipe open.
sub temporary_file {
  local $ENV{TMPDIR} = '/run';
  open my $file, '+>:raw', undef or die "cannot create a file in /run: $!";
  return $file;
}

sub execute {
  my ($input, @argv) = @_;
  my ($stdin, $stdout, $stderr) = map { temporary_file() } 1 .. 3;
  print $stdin $input;
  seek $stdin, 0, 0;
  my $pid = fork // die "cannot fork: $!";
  if ($pid == 0) {
    open STDIN, '<&', $stdin and open STDOUT, '>&', $stdout and open STDERR, '>&', $stderr or exit 126;
    no warnings 'exec';
    exec { $argv[0] } @argv or print STDERR "$argv[0]: $!\n";
    exit 127;
  }
  waitpid $pid, 0;
  my $exit_code = $? & 127 ? 128 + ($? & 127) : $? >> 8;
  local $/;
  return ($exit_code, map { seek $_, 0, 0; readline($_) // '' } $stdout, $stderr);
}

reply('ready');
$SIG{CHLD} = 'IGNORE';
while (1) {
  my ($id, @request) = unpack '(N/a*)*', receive(unpack 'N', receive(4));
  next if fork // die "cannot fork: $!";
  $SIG{CHLD} = 'DEFAULT';
  reply($id, execute(@request));
  exit 0;
}
