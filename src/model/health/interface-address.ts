/** An IP address with global scope, and how its machine has got it. */
export interface InterfaceAddress {
  readonly link: string;
  readonly address: string;
  /** True if it has a limited lifetime, as from DHCP or a router's advertisement. */
  readonly isDynamic: boolean;
}

/** An address as a VM's guest agent reports it, which does not say how the VM has got it. */
export interface AgentAddress {
  readonly link: string;
  readonly mac: string;
  readonly address: string;
}

/** A journal stores a baseline as lists of strings. */
export function serializeInterfaceAddress({ link, address, isDynamic }: InterfaceAddress): string {
  return `${link} ${address}${isDynamic ? ' dynamic' : ''}`;
}

export function parseInterfaceAddress(text: string): InterfaceAddress {
  const [link = '', address = '', flag] = text.split(' ');
  return { link, address, isDynamic: flag !== undefined };
}
