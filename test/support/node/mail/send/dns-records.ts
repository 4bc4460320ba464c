/** Records of a test's zone, as `startResolver` takes them. */
import { createHash, X509Certificate } from 'node:crypto';
import * as packets from 'dns-packet';
import type { DnsRecord } from '#test/support/gateway/validating-resolver.ts';

/** Not in the package's types. */
interface Encoder {
  readonly encode: (data: unknown) => Buffer;
}

const NUMBERS = { A: 1, CNAME: 5, MX: 15, TXT: 16, TLSA: 52 } as const;

export function dnsRecord(name: string, type: keyof typeof NUMBERS, data: unknown): DnsRecord {
  const { record } = packets as unknown as Record<'record', (type: string) => Encoder>;
  const { encode } = record(type);
  return { name, type: NUMBERS[type], data: encode(data).subarray(2) }; // Without its length prefix.
}

/** `form`: usage, selector and matching type, such as `3 1 1`. Applies to every port of the host. */
export function tlsaFor(host: string, form: string, pem: string): DnsRecord {
  const [usage, selector, matchingType] = form.split(' ').map(Number);
  const certificate = new X509Certificate(pem);
  const whole =
    selector === 0 ? certificate.raw : certificate.publicKey.export({ type: 'spki', format: 'der' });
  const digest = [null, 'sha256', 'sha512'][matchingType ?? 0];
  const data = digest ? createHash(digest).update(whole).digest() : whole;
  return dnsRecord(`*._tcp.${host}`, 'TLSA', { usage, selector, matchingType, certificate: data });
}
