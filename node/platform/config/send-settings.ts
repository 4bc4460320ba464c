/** `send` in `sealgate.yaml`: the mailer table, schedules, and how hard other mail servers are worked. */
import { z } from 'zod';
import { filePath, port } from './setting-schemas.ts';
import { writtenHost } from './written-settings.ts';

/** The part of `send` that is about TLS on the way to other domains. */
const sendTlsSettings = {
  /** Policies of other domains for the way to their mail servers (RFC 8461). */
  mtaSts: z.boolean().default(true),
  /**
   * `host` or `host:port` of a resolver that validates by DNSSEC, on this machine or in the own network; `none`: no DANE
   * (RFC 7672). Absent = that of `fetch`.
   */
  resolver: z
    .string()
    .refine((text) => writtenHost(text) !== null, 'a host name or address, also with a port, or none')
    .optional(),
  /** Reports to other domains on how TLS with their mail servers went (RFC 8460); absent = none are sent. */
  tlsReports: z
    .strictObject({
      /** Who answers questions about them; they come from this address. */
      contact: z.email(),
      organisation: z.string().min(1).max(200).optional(),
    })
    .optional(),
};

const milliseconds = z.number().int().positive();
const count = z.number().int().positive();

/** Waits between attempts; the last one repeats until the lifetime is over. */
const waits = z.array(milliseconds).min(1);

const limits = {
  /** Most connections at once; absent: `perDestinationMax`. */
  connectionsMax: count.optional(),
  /** Spread evenly; absent: as fast as the server takes them. */
  mailsPerMinute: count.optional(),
};

const route = z.strictObject({
  /** Of the recipient: a domain, `.example.org` for its subdomains, an address, text with `*`, or `*` for all others. */
  domain: z.string().min(1),
  /** A host name or address; `mx:example.net`: the MX hosts of that domain; `mx:*`: those of the recipient's domain. */
  host: z.string().min(1),
  /** Written like `host`: tried in this order when it cannot be reached or defers the message. */
  otherHosts: z.array(z.string().min(1)).optional(),
  /** All of them take turns, so that the load is shared. */
  spread: z.boolean().optional(),
  port: port.default(25),
  tls: z.enum(['none', 'opportunistic', 'mandatory', 'verified']).default('opportunistic'),
  user: z.string().optional(),
  /** File that holds the password; never the password itself. */
  passwordFile: filePath.optional(),
  ...limits,
  retryAfterMs: waits.optional(),
  lifetimeMs: milliseconds.optional(),
});

/** Mail servers that many domains share, such as those of a large provider. */
const provider = z.strictObject({
  /** Names of MX hosts; `*` stands for any text. */
  mx: z.array(z.string().min(1)).min(1),
  ...limits,
});

export const sendSettings = z
  .strictObject({
    /** The mailer table: the first row that fits overrides DNS. */
    routes: z.array(route).default([]),
    /** Limits that hold for all domains together whose mail these servers take. */
    providers: z.array(provider).default([]),
    perDestinationMax: count.default(20),
    retryAfterMs: waits.default([60_000, 300_000, 900_000, 3_600_000]),
    lifetimeMs: milliseconds.default(5 * 86_400_000),
    delayNoticeAfterMs: milliseconds.default(4 * 3_600_000),
    /** PEM file of trust anchors for routes with `tls: verified`, beside the built-in ones. */
    tlsCaFile: filePath.optional(),
    ...sendTlsSettings,
    /** Source address of outgoing SMTP connections over IPv4; absent: the system chooses. */
    bindAddress: z.ipv4().optional(),
    /** The same over IPv6. */
    bindAddress6: z.ipv6().optional(),
    /** Which addresses of a mail server's name are used. */
    ipVersions: z.enum(['all', 'ipv4', 'ipv6']).default('all'),
    /** For one address. */
    connectTimeoutMs: milliseconds.default(30_000),
    /** For one reply; the other limits of RFC 5321 §4.5.3.2 follow from it (node/mail/smtp-client/session.ts). */
    idleTimeoutMs: milliseconds.default(300_000),
  })
  .prefault({});
