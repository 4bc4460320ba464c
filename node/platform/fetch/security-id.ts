/** Parses Windows security identifiers as Active Directory stores them (`objectSid`; MS-DTYP). */

const AUTHORITY_OFFSET = 2;
const PARTS_OFFSET = 8;
const PART_BYTES = 4;

/** Returns `S-1-5-21-…-513`, or null if the bytes are not a SID. */
export function parseSid(data: Uint8Array): string | null {
  const bytes = Buffer.from(data);
  const [revision, count = 0] = bytes;
  if (revision !== 1 || bytes.length !== PARTS_OFFSET + count * PART_BYTES) return null;
  const authority = bytes.readUIntBE(AUTHORITY_OFFSET, PARTS_OFFSET - AUTHORITY_OFFSET);
  const parts = Array.from({ length: count }, (_, n) => bytes.readUInt32LE(PARTS_OFFSET + n * PART_BYTES));
  return ['S-1', authority, ...parts].join('-');
}

/** The SID of a group member from another forest: `CN=S-1-5-21-…,CN=ForeignSecurityPrincipals,DC=…`. */
export const parseForeignSid = (dn: string): string | null =>
  /^CN=(S-1-5-21-[\d-]+),\s*CN=ForeignSecurityPrincipals,/i.exec(dn)?.[1] ?? null;
