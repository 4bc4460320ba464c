/** The requests that the `fetch` process accepts, with their limits. `port.ts` documents their fields. */
import { z } from 'zod';
import { HOUR_MS } from '#domain/kernel/time-units.ts';
import { positive } from '#node/platform/config/setting-schemas.ts';
import { REDIRECTS } from './port.ts';

const TRANSFER_MS_MAX = HOUR_MS; // A 50 MB CRL at 14 kB/s.
const BODY_BYTES_MAX = 65_536; // Enough for ACME orders and certificate requests.
const ENTRIES_MAX = 200_000; // All users of a large company.
const CHANGES_MAX = 1000; // Entries changed per request.

const limits = z.strictObject({
  timeoutMs: positive.max(TRANSFER_MS_MAX),
  idleTimeoutMs: positive.max(TRANSFER_MS_MAX).optional(),
  bytesMax: positive.max(64 * 1024 * 1024), // The largest public CRLs are below 50 MB.
});
const url = z.string().max(2048); // URLs in real certificates are shorter than this.
const pem = z
  .string()
  .max(1024 * 1024)
  .optional();

const urlRequest = limits.extend({
  url,
  redirects: z.enum(REDIRECTS).optional(),
  trust: pem,
  extraTrust: pem,
});

const validator = z.string().max(1000).optional();
export const getRequest = urlRequest.extend({
  validators: z.strictObject({ etag: validator, lastModified: validator }).optional(),
});

const body = z.instanceof(Uint8Array).refine((bytes) => bytes.length <= BODY_BYTES_MAX);
const headers = z.record(
  z.string().regex(/^[a-z][a-z0-9-]{0,60}$/),
  z
    .string()
    .max(64 * 1024) // Access tokens have no size limit, and grow with the user's groups.
    .regex(/^[\x20-\x7e]*$/),
);

export const postRequest = urlRequest.extend({ body, headers });

export const exchangeRequest = urlRequest.extend({
  url: z.string().max(16_384), // A link to the next page can contain a long token.
  method: z.enum(['GET', 'HEAD', 'POST', 'PUT']),
  headers,
  body: body.optional(),
  honoursRetryAfter: z.boolean().optional(),
  identity: z.strictObject({ certificate: pem.unwrap(), key: pem.unwrap() }).optional(),
});

const directoryServer = limits.extend({
  server: url.regex(/^ldaps?:\/\/[^/?#]+$/),
  startTls: z.boolean().optional(),
  trust: pem,
  user: z.strictObject({ dn: z.string().max(1000), password: z.string().max(1000) }).optional(),
});

export const directoryRequest = directoryServer.extend({
  base: z.string().max(1000),
  scope: z.enum(['base', 'one', 'sub']),
  filter: z.string().max(4000),
  attributes: z.array(z.string().max(100)).max(200),
  entriesMax: positive.max(ENTRIES_MAX),
  usePaging: z.boolean().optional(),
  follow: z.array(z.string().max(300)).max(100).optional(),
});

const attributeValues = z.array(z.instanceof(Uint8Array)).max(100);
export const changesRequest = directoryServer.extend({
  changes: z
    .array(
      z.strictObject({
        dn: z.string().max(2000),
        values: z
          .array(
            z.strictObject({ attribute: z.string().max(100), add: attributeValues, remove: attributeValues }),
          )
          .max(10),
      }),
    )
    .max(CHANGES_MAX),
});

export const dnsRequest = z.strictObject({
  name: z.string().max(253),
  type: z.number().int().min(1).max(65_535),
  timeoutMs: positive.max(60_000),
});

export const recordsRequest = dnsRequest.extend({
  type: z.enum(['A', 'AAAA', 'MX', 'TXT', 'PTR', 'CNAME']),
  fresh: z.boolean().optional(),
});

export const secureRequest = z.strictObject({
  name: z.string().max(253),
  type: z.enum(['MX', 'A', 'AAAA', 'TLSA', 'CNAME', 'TXT']),
});
