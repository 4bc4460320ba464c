/** What stands at the address of a list or a certificate: DER as RFC 2585 wants it, or PEM as some authorities publish it. */
const PEM = /-----BEGIN [A-Z0-9 ]+-----([A-Za-z0-9+/=\s]+)-----END/g;

/** DER of each thing; what is neither stays as it is, for its reader to refuse. */
export function dersIn(bytes: Uint8Array): readonly Uint8Array[] {
  if (bytes[0] === 0x30) return [bytes];
  const found = [...Buffer.from(bytes).toString('latin1').matchAll(PEM)];
  return found.length === 0 ? [bytes] : found.map(([, body = '']) => Buffer.from(body, 'base64'));
}
