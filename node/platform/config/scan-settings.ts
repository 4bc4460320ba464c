/** `scan`: the virus scanners for the `scan` action. Scanners of the same type are fallbacks for each other. */
import { z } from 'zod';
import { parseHost } from './address-syntax.ts';
import { editable } from './editable.ts';
import { filePath, positive } from './setting-schemas.ts';

const MB = 1024 * 1024;
const CLAMD_PORT = 3310;
const DEBIAN_CLAMD_SOCKET = '/run/clamav/clamd.ctl';

/** The size limits are those of Debian's configurations, beyond which clamd and c-icap report unread content as clean. */
const SCANNER_TYPES = {
  clamd: { sizeBytesMax: 25 * MB, expected: 'a host name or address, also with a port' },
  icap: { sizeBytesMax: 5 * MB, expected: 'a URL such as icap://scanner.example.org/avscan' },
  rspamd: { sizeBytesMax: 25 * MB, expected: 'a URL such as http://scanner.example.org:11333' },
} as const;

const DEFAULT_PORTS: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  icap: { 'icap:': 1344, 'icaps:': 11_344 },
  rspamd: { 'http:': 80, 'https:': 443 },
};

const scannerFields = z.strictObject({
  type: z.enum(['clamd', 'icap', 'rspamd']),
  server: z.string().max(500).optional(),
  socket: filePath.optional(),
  passwordFile: filePath.optional(),
  virusSymbols: z.array(z.string().min(1).max(200)).min(1).max(100).optional(),
  sizeBytesMax: positive.optional(),
  timeoutMs: positive.max(600_000).default(30_000),
});

export type Scanner = z.infer<typeof scannerFields>;

export type ScannerAddress =
  { readonly path: string } | { readonly host: string; readonly port: number; readonly isTls: boolean };

/** Returns null if `server` is invalid. */
export function scannerAddress({ type, server, socket }: Scanner): ScannerAddress | null {
  if (type === 'clamd') {
    if (server === undefined) return { path: socket ?? DEBIAN_CLAMD_SOCKET };
    const parsed = parseHost(server);
    return parsed && { host: parsed.host, port: parsed.port ?? CLAMD_PORT, isTls: false };
  }
  const url = URL.parse(server ?? '');
  const port = url && DEFAULT_PORTS[type]?.[url.protocol];
  if (!url || !port || url.hostname === '' || url.username || url.password) return null;
  const host = url.hostname.replace(/^\[|\]$/g, '');
  return { host, port: Number(url.port || port), isTls: url.protocol.endsWith('s:') };
}

/** Identifies a scanner in traces, alerts and calls. */
export const scannerName = ({ type, server, socket }: Scanner): string =>
  type === 'icap' ? (server ?? type) : `${type} ${server ?? socket ?? DEBIAN_CLAMD_SOCKET}`;

export const scannerSizeLimit = ({ type, sizeBytesMax }: Scanner): number =>
  sizeBytesMax ?? SCANNER_TYPES[type].sizeBytesMax;

/** The size limit for a file in an archive. An ICAP server's limit is on the request, not on the engine behind it. */
export const archiveMemberSizeLimit = (scanner: Scanner): number =>
  Math.max(scannerSizeLimit(scanner), scanner.type === 'icap' ? SCANNER_TYPES.clamd.sizeBytesMax : 0);

const scanner = scannerFields.superRefine((row, context) => {
  const report = (key: keyof Scanner, message: string): void =>
    context.addIssue({ code: 'custom', path: [key], message });
  if (scannerAddress(row) === null) report('server', SCANNER_TYPES[row.type].expected);
  if (row.socket !== undefined && (row.type !== 'clamd' || row.server !== undefined))
    report('socket', 'only for clamd, instead of server');
  for (const key of ['passwordFile', 'virusSymbols'] as const)
    if (row[key] !== undefined && row.type !== 'rspamd') report(key, 'only for rspamd');
});

export const scanSettings = z
  .strictObject({
    scanners: editable(
      z
        .array(scanner)
        .max(10)
        .refine((rows) => new Set(rows.map(scannerName)).size === rows.length, 'a scanner is listed twice')
        .default([]),
      { role: 'network', form: { name: 'scanners' } },
    ),
  })
  .prefault({});
