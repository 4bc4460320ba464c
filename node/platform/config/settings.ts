/**
 * The schema of `sealgate.yaml`, this machine's settings, and of those that a cluster shares (merge-shared.ts).
 *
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
  /**
   * Messages received on an `inside` listener are signed and encrypted; those on an `outside` listener are decrypted
   * and verified.
   */
  zone: z.enum(['inside', 'outside']),
  /** The CIDR ranges that may connect. If empty, any. */
  peers: ranges.default([]),
  proxyProtocol,
  /** Restricts the listener to one organisation's senders. If absent, each message's addresses determine its organisation. */
  organisation: z.string().min(1).optional(),
  /** Mail on this listener has passed another of our gateways, whose status fields are trusted if their MAC is valid. */
  afterGateway: z.boolean().optional(),
  /** Whether to request a TLS client certificate. By default, only if some client is configured to authenticate with one. */
  asksCertificate: z.boolean().optional(),
  /** Offer REQUIRETLS (RFC 8689) over TLS. By default, only in the zone `inside`. */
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
  /** This gateway's name in its cluster and in Received fields. */
  node: z
    .string()
    .regex(/^[a-z0-9][a-z0-9-]{0,62}$/, 'lower-case letters, digits, hyphens')
    .default('gateway-1'),
  /** The fully qualified name used in EHLO and in Received fields. */
  hostname: editable(z.string().default(EXAMPLE_HOSTNAME), { role: 'network', sharing: 'never' }),
  /** For the admin UI, reports and notices. See `resolveTimeZone`. */
  timeZone: editable(z.string().refine(isTimeZone, 'a time zone such as Europe/Berlin').optional(), {
    role: 'system',
    isApprovalExempt: true,
  }),
  data: filePath.default('data'),
  /** A secret shared by gateways that are not clustered, so that they can trust each other's status fields. */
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
      /** This machine's address for each shared listener that has none, by the listener's name. */
      addresses: z.record(z.string(), z.string()).optional(),
      /** Authenticated submission for devices and applications. Off if absent. */
      submission: editable(
        z
          .strictObject({
            address: z.string().default('0.0.0.0'),
            /** The ports for STARTTLS (RFC 6409) and implicit TLS (RFC 8314). */
            port: port.or(z.literal('none')).default(587),
            tlsPort: port.or(z.literal('none')).default(465),
            peers: ranges.default([]),
            proxyProtocol,
          })
          .optional(),
        { role: 'network', form: { name: 'listeners' } },
      ),
      /** The source of the STARTTLS certificate if no PEM files are given. `none` disables STARTTLS. */
      tls: editable(z.enum(['own-ca', 'none']).default('own-ca'), { role: 'network' }),
      /** PEM files for STARTTLS, from any CA. */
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
      /** The recipient of mail for `postmaster` at `hostname`. Defaults to the postmaster of the enclosing mail domain. */
      postmaster: editable(mailbox.optional(), { role: 'network' }),
      /** A message that has passed this many servers is looping (RFC 5321 §6.3 recommends at least 100). */
      receivedLinesMax: editable(positive.default(100), {
        role: 'network',
        isApprovalExempt: true,
        form: { name: 'receiving', max: 1000 },
      }),
      /** With less free space than this, messages are deferred with 452. */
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
      /** Tesseract's name in PATH, or false for no OCR. With a path, it runs even if it cannot be sandboxed. */
      ocr: z.union([programPath, z.literal(false)]).default('tesseract'),
      /** How long a message waits, from its arrival, for a key or revocation lookup that fails. */
      lookupWaitMs: editable(z.number().int().min(0).max(DAY_MS).default(1_800_000), { role: 'system' }),
      /** What happens after that if the rules would send it unencrypted for lack of a key. */
      onLookupFailure: editable(z.enum(['bounce', 'follow-rule']).default('bounce'), { role: 'system' }),
      /** Removes internal host names from the Received fields of outgoing mail. */
      hideInternalHosts: editable(z.boolean().default(false), { role: 'network', isApprovalExempt: true }),
      /** Users forward messages that arrived encrypted to this address, and get them back decrypted. */
      decryptAddress: editable(mailbox.optional(), { role: 'network' }),
      /** How long decisions are kept for replay and for testing draft rules. 0 disables the records. */
      decisionsKeptDays: editable(
        z.number().int().min(0).max(RETENTION_DAYS_MAX).default(RETENTION_DAYS_MAX),
        { role: 'system', isApprovalExempt: true },
      ),
      /** How long message traces are kept. */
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
      /** `own-ca` uses a certificate for `hostname` from the built-in CA. PEM files take precedence. */
      tls: editable(z.enum(['own-ca', 'none']).default('none'), { role: 'system' }),
      /** PEM files. Without a certificate the UI uses plain HTTP, which suits only loopback or a TLS proxy. */
      tlsCertificate: filePath.optional(),
      tlsKey: filePath.optional(),
      /** Proxies (CIDR) whose `X-Forwarded-For` is trusted, so that the lockout applies to the browser's address. */
      trustedProxies: editable(lenientRanges.default([]), { role: 'system' }),
      proxyProtocol: editable(proxyProtocol, { role: 'system' }),
      /** A separate plain HTTP port that serves only CRLs. */
      crl: editable(z.strictObject({ address: listenAddress, port, proxyProtocol }).optional(), {
        role: 'network',
      }),
    })
    .refine(bothOrNone, BOTH_OR_NONE)
    .prefault({}),
  /** A plain HTTP port with only `/healthz` and `/readyz`, for load balancers and keepalived. Off if absent. */
  health: editable(z.strictObject({ address: listenAddress, port: port.default(HEALTH_PORT) }).optional(), {
    role: 'network',
  }),
  /** The address on which this gateway answers ACME challenges, instead of the one that the order names. */
  acme: z.strictObject({ address: z.union([z.ipv4(), z.ipv6()]) }).optional(),
  /** The portal where recipients reply to PDF mail, on its own host name. Off if absent. */
  portal: editable(
    z
      .strictObject({
        address: listenAddress,
        port: port.default(8443),
        /** PEM files. Without them it uses plain HTTP, for a TLS proxy (`behindTls`). */
        tlsCertificate: portalFilePath.optional(),
        tlsKey: portalFilePath.optional(),
        /** A proxy terminates TLS. Cookies and HSTS are set as for HTTPS. */
        behindTls: z.boolean().default(false),
        trustedProxies: lenientRanges.default([]),
        proxyProtocol,
        /** Per reply. */
        filesMax: z.number().int().min(1).max(100).default(20),
        attachmentsBytesMax: positive.default(25 * 1024 * 1024),
      })
      .optional(),
    { role: 'network' },
  ),
  /** The public key server for users' keys and certificates. Off if absent. */
  publish: editable(
    z
      .strictObject({
        address: listenAddress,
        port: port.default(8444),
        /** An additional plain HTTP port, for signed objects that clients fetch without TLS. Off if absent. */
        httpPort: port.optional(),
        /** The ports for LDAP with StartTLS and for LDAPS. Off if absent. */
        ldapPort: port.optional(),
        ldapsPort: port.optional(),
        /** `own-ca` uses a certificate for `hostname` from the built-in CA. PEM files take precedence. */
        tls: z.enum(['own-ca', 'none']).default('none'),
        /** PEM files. Without a certificate it uses plain HTTP, for a TLS proxy (`behindTls`). */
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
  /** A webmail server, either on its own machine in the DMZ (`sealgate webmail`) or on a gateway. Off if absent. */
  webmail: editable(
    z
      .strictObject({
        /** True: the gateway pairs with the server by itself. False: no server runs. If absent, it is paired with a token. */
        builtIn: z.boolean().optional(),
        address: listenAddress,
        port: port.default(8445),
        /** PEM files. Without them it uses plain HTTP, for a TLS proxy (`behindTls`). */
        tlsCertificate: filePath.optional(),
        tlsKey: filePath.optional(),
        behindTls: z.boolean().default(false),
        trustedProxies: lenientRanges.default([]),
        proxyProtocol,
        /** The listener for gateways. A built-in server uses `cluster.peer` instead of `linkAddress` and `linkHost`. */
        linkAddress: listenAddress,
        linkPort: port.default(8446),
        /** The name or address that gateways connect to. Defaults to `hostname`. */
        linkHost: z.string().min(1).max(253).optional(),
        /** Concurrent sessions. Each has its own process of 40 MB. */
        sessionsMax: z.number().int().min(1).max(10_000).default(100),
        freeBytesMin: nonNegative.default(256 * 1024 * 1024),
      })
      .refine(bothOrNone, BOTH_OR_NONE)
      .optional(),
    { role: 'network' },
  ),
  /** Renders PDFs with Chromium. If absent, the built-in renderer is used. */
  render: z
    .strictObject({
      /** Chromium's path, or a name to look up in PATH. */
      program: programPath.default('chromium'),
      /** Per message. */
      timeoutMs: z.number().int().min(1000).max(100_000).default(20_000),
      memoryMb: z.number().int().min(100).default(1500),
    })
    .optional(),
  /** The built-in CA. A change of the names or `crlUrl` affects an existing CA only through the setup; `ocspUrl` can be set at any time. */
  ca: z
    .strictObject({
      commonName: z.string().min(1).max(64).default('Sealgate Internal Mail CA'),
      organization: z.string().min(1).max(64).default(EXAMPLE_ORGANIZATION),
      country: z
        .string()
        .regex(/^[A-Z]{2}$/, 'two letters, ISO 3166-1')
        .default('XX'),
      /** The HTTP URL of the CRL. */
      crlUrl: z.string().url().optional(),
      /** The HTTP URL of the OCSP responder, included in users' new certificates if set. */
      ocspUrl: z.url({ protocol: /^http$/, error: 'an address that begins with http://' }).optional(),
    })
    .prefault({}),
  service: serviceSettings.prefault({}),
  cluster: clusterSettings.prefault({}),
  spool: z
    .strictObject({
      /**
       * Whether each accepted message is copied to another gateway. `auto` means `require` with three or more gateways,
       * otherwise `prefer`.
       */
      shadow: editable(z.enum(['auto', 'require', 'prefer', 'off']).default('auto'), {
        role: 'system',
        isApprovalExempt: true,
      }),
      /** A gateway that is cut off from all others resumes delivering copied messages after this long. */
      selfFenceGraceMs: editable(nonNegative.default(60_000), { role: 'system', isApprovalExempt: true }),
    })
    .prefault({}),
  fetch: z
    .strictObject({
      /** Private ranges (CIDR) in which CRLs and key servers may be contacted. */
      allowPrivate: editable(lenientRanges.default([]), { role: 'network' }),
      /** The `host` or `host:port` of a trusted, DNSSEC-validating resolver. If absent, keys are not looked up in DNS. */
      resolver: editable(
        z
          .string()
          .refine((text) => parseHost(text) !== null, 'a host name or address, also with a port')
          .optional(),
        { role: 'network' },
      ),
      /** The forward proxy for all outgoing HTTP and HTTPS. If absent, connections are direct. */
      proxy: editable(proxySettings.optional(), { role: 'network' }),
      /** CAs that outgoing HTTPS trusts in addition to the built-in ones. */
      tlsCaFile: filePath.optional(),
    })
    .prefault({}),
  validate: z
    .strictObject({
      /** An OCSP responder for the internal network. Off if absent. */
      ocsp: editable(
        z.strictObject({ address: listenAddress, port: port.default(2560), proxyProtocol }).optional(),
        { role: 'network' },
      ),
      /** A folder of CRL files, for CAs that cannot be reached. */
      listsFolder: filePath.optional(),
    })
    .prefault({}),
  hsm: hsmSettings.optional(),
  logs: logSettings.refine(bothOrNone, BOTH_OR_NONE).prefault({}),
  /** When alerts are raised, ended and repeated. */
  alarms: alertSettings.prefault({}),
  /** Files that add ciphers and profiles. `sha256` pins the contents that the administrator has reviewed. */
  extensions: z
    .array(z.strictObject({ file: filePath, sha256: z.string().regex(/^[0-9a-f]{64}$/i, '64 hex digits') }))
    .max(20)
    .default([]),
  /** Demo mode, with a local mailbox and sample users. True if there is no configuration file. */
  tryOut: z.boolean().default(false),
  /** The port of the demo mailbox, which receives all outgoing mail. */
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
  /** Numbers that are in effect as written, but were probably meant differently. */
  readonly warnings?: readonly SettingFinding[];
};
