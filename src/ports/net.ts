/** Whether servers on the network answer. */

export interface NetworkProbe {
  /** Connects and disconnects. @throws NetworkProbeError */
  connect(server: ServerAddress, deadlineMs: number): Promise<void>;
  /** Asks a DNS server. An error code is an answer, too. @throws NetworkProbeError */
  lookUp(question: DnsQuestion, deadlineMs: number): Promise<DnsAnswer>;
  /** The certificates in PEM that the server shows for this name, trusted or not; its own first. @throws NetworkProbeError */
  fetchCertificateChain(name: string, server: ServerAddress, deadlineMs: number): Promise<string>;
}

export interface ServerAddress {
  readonly host: string;
  readonly port: number;
}

export interface DnsQuestion {
  readonly server: ServerAddress;
  readonly name: string;
  readonly type: 'A' | 'NS';
  readonly over: 'udp' | 'tcp';
}

export interface DnsAnswer {
  /** `NOERROR`, `NXDOMAIN`, `SERVFAIL`, … */
  readonly code: string;
  readonly records: number;
}

export class NetworkProbeError extends Error {
  override readonly name = 'NetFailure';
}
