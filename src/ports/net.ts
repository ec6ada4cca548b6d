/** The interface for checking that servers on the network respond. */

export interface NetworkProbe {
  /**
   * Opens a TCP connection and closes it again.
   *
   * @throws NetworkProbeError
   */
  connect(server: ServerAddress, deadlineMs: number): Promise<void>;
  /**
   * Queries a DNS server. A DNS error code such as NXDOMAIN is returned as an answer and does not throw.
   *
   * @throws NetworkProbeError
   */
  lookUp(question: DnsQuestion, deadlineMs: number): Promise<DnsAnswer>;
  /**
   * Returns the PEM certificate chain that the server presents for this name, leaf first, without verifying it.
   *
   * @throws NetworkProbeError
   */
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
  readonly transport: 'udp' | 'tcp';
}

export interface DnsAnswer {
  /** The DNS response code, such as `NOERROR`, `NXDOMAIN` or `SERVFAIL`. */
  readonly code: string;
  readonly records: number;
}

export class NetworkProbeError extends Error {
  override readonly name = 'NetworkProbeError';
}
