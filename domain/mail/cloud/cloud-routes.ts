/** Routing of messages that involve a cloud mail server. */

/** Header fields exchanged between the gateway and a cloud mail server. Both sides remove them before delivery. */
export const CLOUD_HEADERS = {
  /**
   * The gateway has processed this message. The value is a secret token for the cloud's rules, followed by the
   * gateway's loop mark.
   */
  outgoing: 'X-Sealgate-Outgoing',
  incoming: 'X-Sealgate-Incoming',
  /** Added with the tenant's secret `proof` token by the customer's Google rule, to outgoing and incoming mail respectively. */
  fromInside: 'X-Sealgate-From-Inside',
  fromOutside: 'X-Sealgate-From-Outside',
} as const;

/** `in/contoso` delivers to a mailbox on that server; `out/contoso` relays through it to the Internet. */
export type CloudDestination = `${'in' | 'out'}/${string}`;

export interface CloudRouting {
  /** The server that hosts each address's mailbox. */
  readonly in: Readonly<Record<string, string>>;
  /** The server that relays all other mail to the Internet, or null if the gateway delivers it directly. */
  readonly out: string | null;
}

/** Null if the message does not go to a cloud mail server. */
export function findCloudDestination(address: string, routing: CloudRouting): CloudDestination | null {
  const server = Object.hasOwn(routing.in, address) ? routing.in[address] : undefined;
  if (server !== undefined) return `in/${server}`;
  return routing.out === null ? null : `out/${routing.out}`;
}
