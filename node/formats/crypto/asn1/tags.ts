/**
 * Identifier octets of the universal types in use (X.680 §8.4, X.690 §8.1.2); class, constructed bit and number in one.
 */
export const TAG = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  null: 0x05,
  oid: 0x06,
  enumerated: 0x0a,
  utf8String: 0x0c,
  printableString: 0x13,
  t61String: 0x14,
  ia5String: 0x16,
  utcTime: 0x17,
  generalizedTime: 0x18,
  visibleString: 0x1a,
  universalString: 0x1c,
  bmpString: 0x1e,
  sequence: 0x30,
  set: 0x31,
} as const;

export const CONSTRUCTED = 0x20;

const CONTEXT_SPECIFIC = 0x80;

/** Identifier octet of a primitive context-specific tag; numbers above 30 do not occur in what we write. */
export const primitiveTag = (tagNumber: number): number => CONTEXT_SPECIFIC | tagNumber;

/** Identifier octet of a constructed context-specific tag. */
export const constructedTag = (tagNumber: number): number => primitiveTag(tagNumber) | CONSTRUCTED;
