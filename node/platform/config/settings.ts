/**
 * The schema of `sealgate.yaml`, this machine's settings, and of those that a cluster shares (merge-shared.ts).
 *
 * Each key is described in `locales/<language>/admin/setting-descriptions.json`.
 * Units are the suffix of a name. The defaults are safe for demo mode: unprivileged ports on loopback.
 */

import { z } from 'zod';
import { parseMailbox } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { isTimeZone } from '#domain/policy/conditions/local-time.ts';
import { isRange, parseHost, splitRangeList } from './address-syntax.ts';
import { clusterSettings } from './cluster-settings.ts';
import { editable } from './editable.ts';
import { hsmSettings } from './hsm-settings.ts';
import { alertSettings, logSettings } from './monitoring-settings.ts';
import { proxySettings } from './proxy-settings.ts';
import { RETENTION_DAYS_MAX } from './retention.ts';
import { scanSettings } from './scan-settings.ts';
import { sendSettings } from './send-settings.ts';
import { serviceSettings } from './service-settings.ts';
import { EXAMPLE_HOSTNAME, EXAMPLE_ORGANIZATION, HEALTH_PORT } from './setting-defaults.ts';
import {
  filePath,
  listenAddress,
  nonNegative,
  port,
  portalFilePath,
  positive,
  programPath,
} from './setting-schemas.ts';

const RANGE_EXPECTED = 'an IP address or a range such as 192.0.2.0/24';
/** CIDR ranges. A string with several is split into a list. */
const ranges = z.preprocess(splitRangeList, z.array(z.string().refine(isRange, RANGE_EXPECTED)));
/** Also accepts invalid entries, which `ignored-entries.ts` removes and reports. */
const lenientRanges = z.preprocess(splitRangeList, z.array(z.string()));

/** The load balancers (CIDR), which must send a PROXY protocol header. They can claim any client address. */
const proxyProtocol = z
  .preprocess(
    splitRangeList,
    z.array(
      z
        .string()
        .refine(isRange, RANGE_EXPECTED)
        .refine((range) => !/\/0+$/.test(range), 'only the addresses of your load balancers'),
    ),
  )
  .optional();

/** A certificate without its key, or the reverse, would silently disable TLS. */
const bothOrNone = (part: { tlsCertificate?: string | undefined; tlsKey?: string | undefined }): boolean =>
  (part.tlsCertificate === undefined) === (part.tlsKey === undefined);
const BOTH_OR_NONE = { path: ['tlsCertificate'], error: 'tlsCertificate and tlsKey must be set together' };

const mailbox = z.string().transform((text, context) => {
  const parsed = parseMailbox(text);
  if (parsed.ok) return parsed.address.text;
  context.addIssue({ code: 'custom', message: 'an email address' });
  return z.NEVER;
});

const listenerFields = z.strictObject({
  name: z.string().min(1),
  address: listenAddress,
  port,
  zone: z.enum(['inside', 'outside']),
  peers: ranges.default([]),
  proxyProtocol,
  organisation: z.string().min(1).optional(),
  afterGateway: z.boolean().optional(),
  asksCertificate: z.boolean().optional(),
  requireTls: z.boolean().optional(),
});

/** Behind a load balancer, a loopback or private address no longer limits who can connect. */
const listener = listenerFields.refine(
  ({ zone, peers, proxyProtocol }) => zone !== 'inside' || peers.length > 0 || !proxyProtocol?.length,
  {
    path: ['proxyProtocol'],
    error: 'anyone could send mail in your name through the load balancer: list your mail servers in peers',
  },
);

export const settingsSchema = z.strictObject({
  node: z
    .string()
    .regex(/^[a-z0-9][a-z0-9-]{0,62}$/, 'lower-case letters, digits, hyphens')
    .default('gateway-1'),
  hostname: editable(z.string().default(EXAMPLE_HOSTNAME), { role: 'network', sharing: 'never' }),
  timeZone: editable(z.string().refine(isTimeZone, 'a time zone such as Europe/Berlin').optional(), {
    role: 'system',
    isApprovalExempt: true,
  }),
  data: filePath.default('data'),
  statusKeyFile: filePath.optional(),
  receive: z
    .strictObject({
      listeners: editable(
        z
          .array(listener)
          .min(1)
          .default([
            { name: 'inside', address: '127.0.0.1', port: 2525, zone: 'inside', peers: [] },
            { name: 'outside', address: '127.0.0.1', port: 2526, zone: 'outside', peers: [] },
          ]),
        { role: 'network', form: { name: 'listeners' } },
      ),
      addresses: z.record(z.string(), z.string()).optional(),
      submission: editable(
        z
          .strictObject({
            address: z.string().default('0.0.0.0'),
            port: port.or(z.literal('none')).default(587),
            tlsPort: port.or(z.literal('none')).default(465),
            peers: ranges.default([]),
            proxyProtocol,
          })
          .optional(),
        { role: 'network', form: { name: 'listeners' } },
      ),
      tls: editable(z.enum(['own-ca', 'none']).default('own-ca'), { role: 'network' }),
      tlsCertificate: filePath.optional(),
      tlsKey: filePath.optional(),
      sizeBytesMax: editable(positive.default(100 * 1024 * 1024), {
        role: 'network',
        isApprovalExempt: true,
        form: { name: 'receiving', unit: 'megabytes', min: 0.1, max: 2048 },
      }),
      recipientsMax: editable(positive.default(1000), {
        role: 'network',
        isApprovalExempt: true,
        form: { name: 'receiving', max: 100_000 },
      }),
      connectionsMax: editable(positive.default(500), {
        role: 'network',
        isApprovalExempt: true,
        form: { name: 'receiving', max: 100_000 },
      }),
      /** Per client address, so that no client can use all connections. A mail server opens a few dozen. */
      connectionsPerPeerMax: editable(positive.default(100), {
        role: 'network',
        isApprovalExempt: true,
        form: { name: 'receiving', max: 100_000 },
      }),
      idleTimeoutMs: editable(positive.default(300_000), {
        role: 'network',
        isApprovalExempt: true,
        form: { name: 'receiving', unit: 'seconds', min: 5, max: 3600 },
      }),
      postmaster: editable(mailbox.optional(), { role: 'network' }),
      /** RFC 5321 §6.3 recommends at least 100. */
      receivedLinesMax: editable(positive.default(100), {
        role: 'network',
        isApprovalExempt: true,
        form: { name: 'receiving', max: 1000 },
      }),
      freeBytesMin: editable(nonNegative.default(64 * 1024 * 1024), {
        role: 'system',
        isApprovalExempt: true,
      }),
    })
    .refine(bothOrNone, BOTH_OR_NONE)
    .prefault({}),
  protect: z
    .strictObject({
      workers: editable(z.number().int().min(1).max(64).default(2), {
        role: 'system',
        isApprovalExempt: true,
      }),
      mailTimeoutMs: editable(positive.default(120_000), { role: 'system', isApprovalExempt: true }),
      workerMemoryMb: editable(positive.default(256), { role: 'system', isApprovalExempt: true }),
      ocr: z.union([programPath, z.literal(false)]).default('tesseract'),
      lookupWaitMs: editable(z.number().int().min(0).max(DAY_MS).default(1_800_000), { role: 'system' }),
      onLookupFailure: editable(z.enum(['bounce', 'follow-rule']).default('bounce'), { role: 'system' }),
      hideInternalHosts: editable(z.boolean().default(false), { role: 'network', isApprovalExempt: true }),
      decryptAddress: editable(mailbox.optional(), { role: 'network' }),
      decisionsKeptDays: editable(
        z.number().int().min(0).max(RETENTION_DAYS_MAX).default(RETENTION_DAYS_MAX),
        { role: 'system', isApprovalExempt: true },
      ),
      tracesKeptDays: editable(z.number().int().min(1).max(RETENTION_DAYS_MAX).default(RETENTION_DAYS_MAX), {
        role: 'system',
        isApprovalExempt: true,
      }),
    })
    .prefault({}),
  scan: scanSettings,
  send: sendSettings,
  web: z
    .strictObject({
      address: editable(listenAddress, { role: 'system' }),
      port: editable(port.default(8080), { role: 'system' }),
      tls: editable(z.enum(['own-ca', 'none']).default('none'), { role: 'system' }),
      tlsCertificate: filePath.optional(),
      tlsKey: filePath.optional(),
      /** Proxies (CIDR) whose `X-Forwarded-For` is trusted, so that the lockout applies to the browser's address. */
      trustedProxies: editable(lenientRanges.default([]), { role: 'system' }),
      proxyProtocol: editable(proxyProtocol, { role: 'system' }),
      crl: editable(z.strictObject({ address: listenAddress, port, proxyProtocol }).optional(), {
        role: 'network',
      }),
    })
    .refine(bothOrNone, BOTH_OR_NONE)
    .prefault({}),
  health: editable(z.strictObject({ address: listenAddress, port: port.default(HEALTH_PORT) }).optional(), {
    role: 'network',
  }),
  acme: z.strictObject({ address: z.union([z.ipv4(), z.ipv6()]) }).optional(),
  portal: editable(
    z
      .strictObject({
        address: listenAddress,
        port: port.default(8443),
        tlsCertificate: portalFilePath.optional(),
        tlsKey: portalFilePath.optional(),
        behindTls: z.boolean().default(false),
        trustedProxies: lenientRanges.default([]),
        proxyProtocol,
        filesMax: z.number().int().min(1).max(100).default(20),
        attachmentsBytesMax: positive.default(25 * 1024 * 1024),
      })
      .optional(),
    { role: 'network' },
  ),
  publish: editable(
    z
      .strictObject({
        address: listenAddress,
        port: port.default(8444),
        httpPort: port.optional(),
        ldapPort: port.optional(),
        ldapsPort: port.optional(),
        tls: z.enum(['own-ca', 'none']).default('none'),
        tlsCertificate: filePath.optional(),
        tlsKey: filePath.optional(),
        behindTls: z.boolean().default(false),
        trustedProxies: lenientRanges.default([]),
        proxyProtocol,
      })
      .refine(bothOrNone, BOTH_OR_NONE)
      .refine(
        ({ ldapsPort, tls, tlsKey }) => ldapsPort === undefined || tls === 'own-ca' || tlsKey !== undefined,
        {
          path: ['ldapsPort'],
          error: 'needs a certificate: tlsCertificate and tlsKey, or tls: own-ca',
        },
      )
      .optional(),
    { role: 'network' },
  ),
  webmail: editable(
    z
      .strictObject({
        builtIn: z.boolean().optional(),
        address: listenAddress,
        port: port.default(8445),
        tlsCertificate: filePath.optional(),
        tlsKey: filePath.optional(),
        behindTls: z.boolean().default(false),
        trustedProxies: lenientRanges.default([]),
        proxyProtocol,
        linkAddress: listenAddress,
        linkPort: port.default(8446),
        linkHost: z.string().min(1).max(253).optional(),
        sessionsMax: z.number().int().min(1).max(10_000).default(100),
        freeBytesMin: nonNegative.default(256 * 1024 * 1024),
      })
      .refine(bothOrNone, BOTH_OR_NONE)
      .optional(),
    { role: 'network' },
  ),
  render: z
    .strictObject({
      program: programPath.default('chromium'),
      timeoutMs: z.number().int().min(1000).max(100_000).default(20_000),
      memoryMb: z.number().int().min(100).default(1500),
    })
    .optional(),
  ca: z
    .strictObject({
      commonName: z.string().min(1).max(64).default('Sealgate Internal Mail CA'),
      organization: z.string().min(1).max(64).default(EXAMPLE_ORGANIZATION),
      country: z
        .string()
        .regex(/^[A-Z]{2}$/, 'two letters, ISO 3166-1')
        .default('XX'),
      crlUrl: z.string().url().optional(),
      ocspUrl: z.url({ protocol: /^http$/, error: 'an address that begins with http://' }).optional(),
    })
    .prefault({}),
  service: serviceSettings.prefault({}),
  cluster: clusterSettings.prefault({}),
  spool: z
    .strictObject({
      shadow: editable(z.enum(['auto', 'require', 'prefer', 'off']).default('auto'), {
        role: 'system',
        isApprovalExempt: true,
      }),
      selfFenceGraceMs: editable(nonNegative.default(60_000), { role: 'system', isApprovalExempt: true }),
    })
    .prefault({}),
  fetch: z
    .strictObject({
      allowPrivate: editable(lenientRanges.default([]), { role: 'network' }),
      resolver: editable(
        z
          .string()
          .refine((text) => parseHost(text) !== null, 'a host name or address, also with a port')
          .optional(),
        { role: 'network' },
      ),
      proxy: editable(proxySettings.optional(), { role: 'network' }),
      tlsCaFile: filePath.optional(),
    })
    .prefault({}),
  validate: z
    .strictObject({
      ocsp: editable(
        z.strictObject({ address: listenAddress, port: port.default(2560), proxyProtocol }).optional(),
        { role: 'network' },
      ),
      listsFolder: filePath.optional(),
    })
    .prefault({}),
  hsm: hsmSettings.optional(),
  logs: logSettings.refine(bothOrNone, BOTH_OR_NONE).prefault({}),
  alarms: alertSettings.prefault({}),
  extensions: z
    .array(z.strictObject({ file: filePath, sha256: z.string().regex(/^[0-9a-f]{64}$/i, '64 hex digits') }))
    .max(20)
    .default([]),
  tryOut: z.boolean().default(false),
  mailboxPort: port.default(2527),
});

/** An entry in the file that has no effect. */
export interface IgnoredSetting {
  /** The entry's location, such as `sealgate.yaml:12: send.routes.0.host`. */
  readonly place: string;
  readonly problem: string;
}

export interface SettingFinding extends IgnoredSetting {
  /** The entry works once this password has been entered. */
  readonly missingPassword?: 'route' | 'proxy';
}

export type Settings = z.infer<typeof settingsSchema> & {
  /** The absolute path of the file, or absent if there is none. */
  readonly file?: string;
  /** A hash of what the file said when it was loaded (settings-version.ts). */
  readonly fileVersion?: string;
  /** The entries that come from the cluster's shared settings. */
  readonly shared?: readonly string[];
  /** Demo mode runs built-in webmail on loopback, because there is no `webmail` section. */
  readonly hasDemoWebmail?: true;
  readonly ignored?: readonly SettingFinding[];
  /** Values that are in effect as written, but were probably meant differently. */
  readonly warnings?: readonly SettingFinding[];
};
