/** Limits how many unknown login tickets are verified at once, because Proxmox VE takes 3 s to reject each invalid ticket. */
import type { LoginResult } from './login.ts';

const maxConcurrent = 8;
const maxConcurrentPerAddress = 2;

export type LoginConcurrencyLimiter = (clientAddress: string, verify: () => Promise<LoginResult>) => Promise<LoginResult>;

export function createLoginConcurrencyLimiter(): LoginConcurrencyLimiter {
  const pending: string[] = [];
  return async (clientAddress, verify) => {
    if (pending.length >= maxConcurrent || pending.filter((address) => address === clientAddress).length >= maxConcurrentPerAddress)
      return { kind: 'silent', why: 'too many logins are being verified at the same time' };
    pending.push(clientAddress);
    try {
      return await verify();
    } finally {
      pending.splice(pending.indexOf(clientAddress), 1);
    }
  };
}
