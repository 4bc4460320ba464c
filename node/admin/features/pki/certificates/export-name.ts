/** What a file is called that goes out: whose it is, in letters that every system takes. */
const FINGERPRINT_CHARS = 16; // Tells them apart where there is no address.

export function exportName(addresses: readonly string[], fingerprint: string): string {
  return (addresses[0] ?? fingerprint.slice(0, FINGERPRINT_CHARS)).replace(/[^A-Za-z0-9@._-]/g, '_');
}
