/** Lets a run meet a real SMB transfer that lasts longer than the run waits. */
import { pollUntil } from '../../hosts/ssh.ts';
import type { AttachedGuest } from './attached-guest.ts';

const file = '/srv/backups/laptop.img';

export const shareSetup = `install -d -o nobody /srv/backups
  printf '[backups]\\npath = /srv/backups\\nguest ok = yes\\nread only = no\\n' >>/etc/samba/smb.conf
  systemctl restart smbd`;

/** The client sends random data until it is told to stop, and keeps a copy of it. */
const startClient = `cat >/root/client <<'END'
until [ -e /root/stop ]; do head -c 1M /dev/urandom; sleep 2; done | tee /root/sent | smbclient --no-pass //127.0.0.1/backups -c 'put - laptop.img'
echo $? >/root/result
END
systemd-run --unit laptop sh /root/client`;

/** Returns what has gone wrong. `run` returns the log of a run that waits for one minute. */
export async function runDuringTransfer(guest: AttachedGuest, run: () => Promise<string>): Promise<readonly string[]> {
  const holds = async (script: string): Promise<boolean> => (await guest.tryScript(script)).exitCode === 0;
  const waitFor = (script: string) => pollUntil(script, 60_000, async () => (await holds(script)) || undefined, 1_000);
  await guest.runScript(startClient);
  await waitFor(`test -s ${file}`);
  const log = await run();
  console.log(log);
  if (!(await holds('systemctl is-active laptop'))) return ['the transfer was cut off'];
  await guest.runScript('touch /root/stop');
  await waitFor('test -s /root/result');
  console.log(await guest.runScript(`stat -c '%s bytes in %n' /root/sent ${file}`));
  return [
    ...((await holds(`grep -x 0 /root/result && cmp /root/sent ${file}`)) ? [] : ['the transferred file is not whole']),
    ...(log.includes(`at 127.0.0.1 is writing to ${file}`) ? [] : ['the log does not name the client']),
    ...(log.includes(`--accept ${guest.guest.vmid}/clients`) ? [] : ['the log does not say how to go ahead']),
  ];
}
