/**
 * Sends one DNS query and reports whether the resolver validated the answer (the AD bit: RFC 4035 §3.2.3, RFC 6840
 * §5.7).
 *
 * It uses TCP, because keys in DNS exceed a datagram and TCP resists spoofing. The AD bit is only as trustworthy as the
 * path to the resolver, which should be on this machine or the internal network.
 */
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { connect } from 'node:net';
import { addAbortSignal } from 'node:stream';
import { AUTHENTIC_DATA, type Packet, RECURSION_DESIRED, streamDecode, streamEncode } from 'dns-packet';
import type { DnsResult } from './port.ts';
import { runWithTimeout } from './run-with-timeout.ts';

export interface ResolverAddress {
  readonly host: string;
  readonly port: number;
}

export const TXT_RECORD_TYPE = 16;
const QUERY_ID_MAX = 65_534;
const NO_RECORDS = new Set(['ENOTFOUND', 'ENODATA']);

/** Looks up TXT records through the system resolver, without DNSSEC validation. */
export function querySystemTxt({ name, timeoutMs }: { name: string; timeoutMs: number }): Promise<DnsResult> {
  const system = new Resolver({ timeout: Math.ceil(timeoutMs / 2), tries: 2 });
  return runWithTimeout(timeoutMs, async () => {
    const found = await system.resolveTxt(name).catch((error: Error & { code?: string }) => {
      if (NO_RECORDS.has(error.code ?? '')) return [];
      throw error;
    });
    return { kind: 'ok', validated: false, records: found.map((strings) => Buffer.from(strings.join(''))) };
  });
}

/** The RCODE, except that a truncated response, or a referral from a server that does not recurse, is not a missing record (RFC 2308 §2.2). */
export function readResponseCode(packet: Packet): string {
  const { rcode = 'NOERROR', flag_tc: isTruncated } = packet as { rcode?: string; flag_tc?: boolean };
  if (isTruncated) return 'TRUNCATED';
  const authorities = (packet.authorities ?? []).map(({ type }) => type);
  const isReferral = !packet.answers?.length && authorities.includes('NS') && !authorities.includes('SOA');
  return rcode === 'NOERROR' && isReferral ? 'REFERRAL' : rcode;
}

export function queryDns(
  { name, type, timeoutMs }: { name: string; type: number; timeoutMs: number },
  resolver: ResolverAddress,
): Promise<DnsResult> {
  return runWithTimeout(timeoutMs, async (signal) => {
    const response = await exchange(name, type, resolver, signal);
    const rcode = readResponseCode(response);
    if (rcode !== 'NOERROR' && rcode !== 'NXDOMAIN')
      return { kind: 'failed', detail: `the resolver says ${rcode}`, code: `E${rcode}` }; // As in node:dns.
    const records = (response.answers ?? []).flatMap((answer) => {
      const { type: recordType, data } = answer as { type: string; data: unknown };
      if (type === TXT_RECORD_TYPE && recordType === 'TXT') return [Buffer.concat([data].flat() as Buffer[])];
      return recordType === `UNKNOWN_${type}` && data instanceof Uint8Array ? [data] : [];
    });
    return { kind: 'ok', validated: ((response.flags ?? 0) & AUTHENTIC_DATA) !== 0, records };
  });
}

async function exchange(
  name: string,
  type: number,
  resolver: ResolverAddress,
  signal: AbortSignal,
): Promise<Packet> {
  const id = 1 + Math.floor(Math.random() * QUERY_ID_MAX);
  const query = { name, type: `UNKNOWN_${type}` as 'TXT', class: 'IN' } as const;
  const socket = addAbortSignal(signal, connect({ ...resolver }));
  try {
    await once(socket, 'connect');
    const flags = RECURSION_DESIRED | AUTHENTIC_DATA;
    socket.write(streamEncode({ type: 'query', id, flags, questions: [query] }));
    const chunks: Buffer[] = [];
    for await (const chunk of socket as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      const received = Buffer.concat(chunks);
      if (received.length < 2 || received.length < received.readUInt16BE(0) + 2) continue;
      const response = streamDecode(received);
      if (response?.id === id) return response;
      throw new Error('the response does not match the query');
    }
    throw new Error('the resolver closed the connection');
  } finally {
    socket.destroy();
  }
}
