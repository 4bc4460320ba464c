/**
 * The machine's own settings, as `sealgate.yaml` gives them; everything else is in the log.
 *
 * Units are last in a name. Defaults are the try-out's: unprivileged ports on the loopback, nothing leaves the machine.
 */

import { z } from 'zod';
import { parseMailbox } from '#domain/formats/address/address.ts';
import { clusterSettings } from './cluster-settings.ts';
import { hsmSettings } from './hsm-settings.ts';
import { KEPT_DAYS_MAX } from './kept-days.ts';
import { alarmSettings, logSettings } from './monitoring-settings.ts';
import { proxySettings } from './proxy-settings.ts';
import { sendSettings } from './send-settings.ts';
import { filePath, port, portalFilePath, programPath } from './setting-schemas.ts';
import { isRange, rangeList, writtenHost } from './written-settings.ts';

const RANGE = 'an IP address or a range as 192.0.2.0/24';
/** CIDR; one text with several is read as a list. */
const ranges = z.preprocess(rangeList, z.array(z.string().refine(isRange, RANGE)));
/** Also with entries that are none, which `ignored-entries.ts` takes out. */
const wantedRanges = z.preprocess(rangeList, z.array(z.string()));

/** One of the two alone would be taken for none. */
const bothOrNone = (part: { tlsCertificate?: string | undefined; tlsKey?: string | undefined }): boolean =>
  (part.tlsCertificate === undefined) === (part.tlsKey === undefined);
const BOTH_OR_NONE = { path: ['tlsCertificate'], error: 'needs tlsKey beside it, and the other way round' };

const mailbox = z.string().transform((text, context) => {
  const parsed = parseMailbox(text);
  if (parsed.ok) return parsed.address.text;
  context.addIssue({ code: 'custom', message: 'a mail address' });
  return z.NEVER;
});

const listener = z.strictObject({
  name: z.string().min(1),
  address: z.string().default('127.0.0.1'),
  port,
  /** What a connection to it proves: mails from `inside` are ours to sign, mails from `outside` are opened. */
  zone: z.enum(['inside', 'outside']),
  /** Peers that may connect, CIDR; empty = any. */
  peers: ranges.default([]),
  /** The organisation whose mail server alone uses it: only its people may write here. Absent: the mail tells whose it is. */
  organisation: z.string().min(1).optional(),
  /** What comes here has passed another gateway of ours: its status fields are believed when their MAC is right. */
  afterGateway: z.boolean().optional(),
  /** Whether TLS clients are asked for a certificate. Absent: where somebody is known who proves himself by one. */
  asksCertificate: z.boolean().optional(),
  /** REQUIRETLS (RFC 8689) is offered inside TLS. Absent: where `zone` is `inside`. */
  requireTls: z.boolean().optional(),
});

export const settingsSchema = z.strictObject({
  /** Name of this gateway in its cluster and in Received fields. */
  node: z
    .string()
    .regex(/^[a-z0-9][a-z0-9-]{0,62}$/, 'lower-case letters, digits, hyphens')
    .default('gateway-1'),
  /** Fully qualified name this gateway gives with EHLO and in Received fields. */
  hostname: z.string().default('gateway.example.org'),
  data: filePath.default('data'),
  /** Secret that gateways share which are no cluster, so that one can believe the status that another has given. */
  statusKeyFile: filePath.optional(),
  receive: z
    .strictObject({
      listeners: z
        .array(listener)
        .min(1)
        .default([
          { name: 'inside', address: '127.0.0.1', port: 2525, zone: 'inside', peers: [] },
          { name: 'outside', address: '127.0.0.1', port: 2526, zone: 'outside', peers: [] },
        ]),
      /** Where devices and applications bring mail that prove who they are; absent = nowhere. */
      submission: z
        .strictObject({
          address: z.string().default('0.0.0.0'),
          /** With STARTTLS (RFC 6409), and with TLS from the start (RFC 8314). */
          port: port.or(z.literal('none')).default(587),
          tlsPort: port.or(z.literal('none')).default(465),
          peers: ranges.default([]),
        })
        .optional(),
      /** Where the certificate for STARTTLS comes from when there are no PEM files; `none`: STARTTLS is not offered. */
      tls: z.enum(['own-ca', 'none']).default('own-ca'),
      /** PEM files of the certificate for STARTTLS, by whatever authority. */
      tlsCertificate: filePath.optional(),
      tlsKey: filePath.optional(),
      sizeBytesMax: z
        .number()
        .int()
        .positive()
        .default(100 * 1024 * 1024),
      recipientsMax: z.number().int().positive().default(1000),
      connectionsMax: z.number().int().positive().default(500),
      /** Of one peer address, so that none can take them all. A mail server opens some dozens. */
      connectionsPerPeerMax: z.number().int().positive().default(100),
      idleTimeoutMs: z.number().int().positive().default(300_000),
      /** Who gets mail for `postmaster` at `hostname`; absent: the postmaster of the mail domain that it lies in. */
      postmaster: mailbox.optional(),
      /** A mail that has passed this many servers is in a loop (RFC 5321 §6.3 wants at least 100). */
      receivedLinesMax: z.number().int().positive().default(100),
      /** Below this much free space the spool answers 452. */
      freeBytesMin: z
        .number()
        .int()
        .nonnegative()
        .default(64 * 1024 * 1024),
    })
    .refine(bothOrNone, BOTH_OR_NONE)
    .prefault({}),
  protect: z
    .strictObject({
      workers: z.number().int().min(1).max(64).default(2),
      mailTimeoutMs: z.number().int().positive().default(120_000),
      workerMemoryMb: z.number().int().positive().default(256),
      /** How long a message waits, from its arrival, for a key or revocation lookup that fails. */
      lookupWaitMs: z.number().int().min(0).max(86_400_000).default(1_800_000),
      /** What happens then if the rules would send it unencrypted for lack of the key. */
      onLookupFailure: z.enum(['bounce', 'follow-rule']).default('bounce'),
      /** Received fields of outgoing mail name no internal host. */
      hideInternalHosts: z.boolean().default(false),
      /** How long the gateway can say again how a mail was decided, and try a draft of the rules on it; 0 = not at all. */
      decisionsKeptDays: z.number().int().min(0).max(KEPT_DAYS_MAX).default(KEPT_DAYS_MAX),
      /** How long a mail can be found. */
      tracesKeptDays: z.number().int().min(1).max(KEPT_DAYS_MAX).default(KEPT_DAYS_MAX),
    })
    .prefault({}),
  send: sendSettings,
  web: z
    .strictObject({
      address: z.string().default('127.0.0.1'),
      port: port.default(8080),
      /** `own-ca`: TLS by a certificate of our own authority for `hostname`; PEM files win. */
      tls: z.enum(['own-ca', 'none']).default('none'),
      /** PEM files; without them the page is plain HTTP, for the loopback or behind a proxy that speaks TLS. */
      tlsCertificate: filePath.optional(),
      tlsKey: filePath.optional(),
      /** Proxies (CIDR) whose `X-Forwarded-For` is believed, so that the lock-out counts the browser's address. */
      trustedProxies: wantedRanges.default([]),
      /** A port of its own, plain HTTP, for revocation lists and nothing else. */
      crl: z.strictObject({ address: z.string().default('127.0.0.1'), port }).optional(),
    })
    .refine(bothOrNone, BOTH_OR_NONE)
    .prefault({}),
  /** Where partners answer PDF mails, on a host name of its own; absent = no portal. */
  portal: z
    .strictObject({
      address: z.string().default('127.0.0.1'),
      port: port.default(8443),
      /** PEM files; without them it is plain HTTP, for a proxy in front that speaks TLS (`behindTls`). */
      tlsCertificate: portalFilePath.optional(),
      tlsKey: portalFilePath.optional(),
      /** The partner's browser speaks TLS to a proxy: cookies and HSTS are as with an own certificate. */
      behindTls: z.boolean().default(false),
      trustedProxies: wantedRanges.default([]),
      /** Of one answer. */
      filesMax: z.number().int().min(1).max(100).default(20),
      attachmentsBytesMax: z
        .number()
        .int()
        .positive()
        .default(25 * 1024 * 1024),
    })
    .optional(),
  /** The key server for the outside: public keys of our people; absent = none. */
  publish: z
    .strictObject({
      address: z.string().default('127.0.0.1'),
      port: port.default(8444),
      /** Plain HTTP beside HTTPS, for what is signed by itself and asked for without TLS; absent = none. */
      httpPort: port.optional(),
      /** The directory: plain with StartTLS, and with TLS from the start; absent = none. */
      ldapPort: port.optional(),
      ldapsPort: port.optional(),
      /** `own-ca`: TLS by a certificate of our own authority for `hostname`; PEM files win. */
      tls: z.enum(['own-ca', 'none']).default('none'),
      /** PEM files; without any certificate it is plain HTTP, for a proxy in front that speaks TLS (`behindTls`). */
      tlsCertificate: filePath.optional(),
      tlsKey: filePath.optional(),
      behindTls: z.boolean().default(false),
      trustedProxies: wantedRanges.default([]),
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
  /** A webmail server for partners: on a machine of its own in the DMZ (`sealgate webmail`), or on a gateway; absent = none. */
  webmail: z
    .strictObject({
      address: z.string().default('127.0.0.1'),
      port: port.default(8445),
      /** PEM files; without them it is plain HTTP, for a proxy in front that speaks TLS (`behindTls`). */
      tlsCertificate: filePath.optional(),
      tlsKey: filePath.optional(),
      behindTls: z.boolean().default(false),
      trustedProxies: wantedRanges.default([]),
      /** Where the gateways come to; it connects to nobody. */
      linkAddress: z.string().default('127.0.0.1'),
      linkPort: port.default(8446),
      /** The name or address by which they find it; absent: `hostname`. */
      linkHost: z.string().min(1).max(253).optional(),
      /** Partners signed in at the same time, each with a process of 40 MB. */
      sessionsMax: z.number().int().min(1).max(10_000).default(100),
      freeBytesMin: z
        .number()
        .int()
        .nonnegative()
        .default(256 * 1024 * 1024),
    })
    .refine(bothOrNone, BOTH_OR_NONE)
    .optional(),
  /** Mails in PDFs as Chromium prints them; absent = the built-in renderer. */
  render: z
    .strictObject({
      /** Path of Chromium, or its name in the search path. */
      program: programPath.default('chromium'),
      /** Of one mail. */
      timeoutMs: z.number().int().min(1000).max(100_000).default(20_000),
      memoryMb: z.number().int().min(100).default(1500),
    })
    .optional(),
  /** The own certification authority; read when it is made at the first start. */
  ca: z
    .strictObject({
      commonName: z.string().min(1).max(64).default('Sealgate Internal Mail CA'),
      organization: z.string().min(1).max(64).default('Example Organisation'),
      country: z
        .string()
        .regex(/^[A-Z]{2}$/, 'two letters, ISO 3166-1')
        .default('XX'),
      /** http address where partners find the CRL. */
      crlUrl: z.string().url().optional(),
      /** http address where partners ask by OCSP; stands in people's certificates from then on. Absent: in none. */
      ocspUrl: z.url({ protocol: /^http$/, error: 'an address that begins with http://' }).optional(),
    })
    .prefault({}),
  cluster: clusterSettings.prefault({}),
  spool: z
    .strictObject({
      /** A second copy of each accepted mail on another gateway: `auto` = `require` from three gateways on, else `prefer`. */
      shadow: z.enum(['auto', 'require', 'prefer', 'off']).default('auto'),
      /** A gateway that is cut off from all others delivers copied mail again after so long. */
      selfFenceGraceMs: z.number().int().nonnegative().default(60_000),
    })
    .prefault({}),
  fetch: z
    .strictObject({
      /** Ranges (CIDR) of the own network where CRLs and key servers may be fetched from. */
      allowPrivate: wantedRanges.default([]),
      /** `host` or `host:port` of a resolver that validates by DNSSEC, on this machine or in the own network; absent = no keys from DNS. */
      resolver: z
        .string()
        .refine((text) => writtenHost(text) !== null, 'a host name or address, also with a port')
        .optional(),
      /** The forward proxy for all outgoing HTTP and HTTPS; absent = direct connections. */
      proxy: proxySettings.optional(),
      /** CAs that outgoing HTTPS trusts in addition to the built-in ones. */
      tlsCaFile: filePath.optional(),
    })
    .prefault({}),
  validate: z
    .strictObject({
      /** Where programs of the own network ask by OCSP whether a certificate is revoked; absent = nowhere. */
      ocsp: z.strictObject({ address: z.string().default('127.0.0.1'), port: port.default(2560) }).optional(),
      /** Revocation lists as files, for authorities that cannot be reached. */
      listsFolder: filePath.optional(),
    })
    .prefault({}),
  hsm: hsmSettings.optional(),
  logs: logSettings.prefault({}),
  alarms: alarmSettings.prefault({}),
  /** Files that add ciphers and profiles; `sha256` is that of the file, as a word that somebody has looked at it. */
  extensions: z
    .array(z.strictObject({ file: filePath, sha256: z.string().regex(/^[0-9a-f]{64}$/i, '64 hex digits') }))
    .max(20)
    .default([]),
  /** True when there is no configuration file: local mailbox page, demonstration partner, one operator. */
  tryOut: z.boolean().default(false),
  /** Port of the try-out's mailbox, where everything that leaves ends up. */
  mailboxPort: port.default(2527),
});

/** What stands in the file and has no effect. */
export interface IgnoredSetting {
  /** `sealgate.yaml:12: send.routes.0.host` */
  readonly place: string;
  readonly problem: string;
}

export type Settings = z.infer<typeof settingsSchema> & {
  /** Absolute path of the file they were read from; absent when there was none. */
  readonly file?: string;
  readonly ignored?: readonly IgnoredSetting[];
  /** Numbers that are in effect as written, but were probably meant differently. */
  readonly warnings?: readonly IgnoredSetting[];
};
