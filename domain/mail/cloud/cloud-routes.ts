/** Where mail goes that a mail server in a cloud has to do with. */

/** `in/contoso`: into a mailbox of that server; `out/contoso`: by way of it to the world. */
export type CloudPlace = `${'in' | 'out'}/${string}`;

export interface CloudWays {
  /** Address → the server that has its mailbox. */
  readonly in: Readonly<Record<string, string>>;
  /** The server that sends the rest on to the world; null: the gateway does. */
  readonly out: string | null;
}

/** Null: to none of them. */
export function placeOf(address: string, ways: CloudWays): CloudPlace | null {
  const server = Object.hasOwn(ways.in, address) ? ways.in[address] : undefined;
  if (server !== undefined) return `in/${server}`;
  return ways.out === null ? null : `out/${ways.out}`;
}
