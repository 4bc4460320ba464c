/** Decodes a downloaded CRL or certificate: DER as RFC 2585 requires, or PEM as some CAs publish it. */
const PEM = /-----BEGIN [A-Z0-9 ]+-----([A-Za-z0-9+/=\s]+)-----END/g;

/** Returns the DER of each object. Anything else is returned unchanged for the parser to reject. */
export function decodeDerOrPem(bytes: Uint8Array): readonly Uint8Array[] {
  if (bytes[0] === 0x30) return [bytes]; // DER starts with the SEQUENCE tag.
  const found = [...Buffer.from(bytes).toString('latin1').matchAll(PEM)];
  return found.length === 0 ? [bytes] : found.map(([, body = '']) => Buffer.from(body, 'base64'));
}
