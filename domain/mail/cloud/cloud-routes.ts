/** Where mail goes that a mail server in a cloud has to do with. */

/** Header fields between the gateway and a mail server in a cloud; both sides remove them before anybody reads the mail. */
export const MARKS = {
  /** The gateway had this mail: secret words for the rules in the cloud, and its own keyed mark behind them. */
  outgoing: 'X-Sealgate-Outgoing',
  incoming: 'X-Sealgate-Incoming',
  /** Written by the customer's rule at Google, with the word `proof`, into mail of his people and into mail from elsewhere. */
  fromInside: 'X-Sealgate-From-Inside',
  fromOutside: 'X-Sealgate-From-Outside',
} as const;

/** `in/contoso`: into a mailbox of that server; `out/contoso`: by way of it to the world. */
export type CloudPlace = `${'in' | 'out'}/${string}`;

export interface CloudRouting {
  /** Address → the server that has its mailbox. */
  readonly in: Readonly<Record<string, string>>;
  /** The server that sends the rest on to the world; null: the gateway does. */
  readonly out: string | null;
}

/** Null: to none of them. */
export function placeOf(address: string, ways: CloudRouting): CloudPlace | null {
  const server = Object.hasOwn(ways.in, address) ? ways.in[address] : undefined;
  if (server !== undefined) return `in/${server}`;
  return ways.out === null ? null : `out/${ways.out}`;
}
