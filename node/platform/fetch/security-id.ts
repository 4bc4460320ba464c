/** Parses Windows security identifiers as Active Directory stores them (`objectSid`; MS-DTYP). */

const AUTHORITY_AT = 2;
const PARTS_AT = 8;
const PART_BYTES = 4;

/** Returns `S-1-5-21-…-513`, or null if the bytes are not a SID. */
export function securityId(data: Uint8Array): string | null {
  const bytes = Buffer.from(data);
  const [revision, count = 0] = bytes;
  if (revision !== 1 || bytes.length !== PARTS_AT + count * PART_BYTES) return null;
  const authority = bytes.readUIntBE(AUTHORITY_AT, PARTS_AT - AUTHORITY_AT);
  const parts = Array.from({ length: count }, (_, n) => bytes.readUInt32LE(PARTS_AT + n * PART_BYTES));
  return ['S-1', authority, ...parts].join('-');
}

/** The SID of a group member from another forest: `CN=S-1-5-21-…,CN=ForeignSecurityPrincipals,DC=…`. */
export const foreignId = (dn: string): string | null =>
  /^CN=(S-1-5-21-[\d-]+),\s*CN=ForeignSecurityPrincipals,/i.exec(dn)?.[1] ?? null;
