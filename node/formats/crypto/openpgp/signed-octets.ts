/** What a signature over a part of a key is made of, before its own fields (RFC 9580 §5.2.4). `version`: of the signature. */

export function signedKeyOctets(version: number, body: Uint8Array): Buffer {
  return Buffer.concat([version === 6 ? lengthAfter(0x9b, body, 4) : lengthAfter(0x99, body, 2), body]);
}

export const signedUserIdOctets = (body: Uint8Array): Buffer =>
  Buffer.concat([lengthAfter(0xb4, body, 4), body]);

function lengthAfter(first: number, { length }: Uint8Array, octets: number): Buffer {
  const head = Buffer.alloc(1 + octets);
  head[0] = first;
  head.writeUIntBE(length, 1, octets);
  return head;
}
