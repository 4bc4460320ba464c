/** `send` in `sealgate.yaml`: routes, retry schedules and delivery limits. */
import { z } from 'zod';
import { DAY_MS, HOUR_MS } from '#domain/kernel/time-units.ts';
import { routeNameSchema } from '#domain/policy/route-name.ts';
import { endpointSchema, entraApplicationFields } from '#domain/users/cloud-directory.ts';
import { parseHost } from './address-syntax.ts';
import { editable } from './editable.ts';
import { filePath, port, positive } from './setting-schemas.ts';

/** Consumer providers. Their servers can be verified, but the provider can read the mailbox. */
const CONSUMER_DOMAINS = `
  gmail.com googlemail.com outlook.* hotmail.* live.* msn.com yahoo.* ymail.com rocketmail.com aol.* icloud.com me.com mac.com
  proton.me protonmail.com protonmail.ch pm.me tuta.com tuta.io tutanota.com tutanota.de fastmail.com zohomail.com zohomail.eu
  mail.com yandex.* mail.ru qq.com 163.com comcast.net att.net verizon.net btinternet.com sky.com
  gmx.* web.de t-online.de magenta.de freenet.de posteo.* mailbox.org mail.de email.de arcor.de vodafonemail.de
  bluewin.ch sunrise.ch hispeed.ch aon.at a1.net
  kpnmail.nl kpnplanet.nl planet.nl hetnet.nl xs4all.nl ziggo.nl home.nl casema.nl chello.nl upcmail.nl freedom.nl
  telenet.be skynet.be proximus.be orange.fr wanadoo.fr free.fr sfr.fr laposte.net`
  .trim()
  .split(/\s+/);

/** Outbound TLS settings. */
const sendTlsSettings = {
  mtaSts: editable(z.boolean().default(true), { role: 'network' }),
  resolver: editable(
    z
      .string()
      .refine((text) => parseHost(text) !== null, 'a host name or address, also with a port, or none')
      .optional(),
    { role: 'network' },
  ),
  tlsExcludedDomains: editable(z.array(z.string().min(1)).default(CONSUMER_DOMAINS), {
    role: 'network',
    form: { name: 'tlsMethod', syntax: 'domain' },
  }),
  tlsFallbackAfterMs: editable(positive.default(HOUR_MS), {
    role: 'network',
    isApprovalExempt: true,
    form: { name: 'tlsMethod', unit: 'minutes', max: 7200 },
  }),
  tlsFallbackIgnoresPolicy: editable(z.boolean().default(false), { role: 'network' }),
  tlsReports: editable(
    z
      .strictObject({
        contact: z.email(),
        organisation: z.string().min(1).max(200).optional(),
      })
      .optional(),
    { role: 'network', isApprovalExempt: true },
  ),
};

/** Delays between attempts. The last one repeats until the message expires. */
const delays = z.array(positive).min(1);

const limits = {
  connectionsMax: positive.optional(),
  mailsPerMinute: positive.optional(),
};

/** For national clouds. By default, the provider's global service. */
const signInUrl = endpointSchema.optional();

const routeOAuth = z.discriminatedUnion('provider', [
  z.strictObject({
    provider: z.literal('entra'),
    ...entraApplicationFields,
    signInUrl,
    /** For national clouds, such as `https://outlook.office365.us/.default`. */
    scope: z.string().trim().min(1).max(300).optional(),
  }),
  z.strictObject({ provider: z.literal('google'), signInUrl }),
]);
export type RouteOAuth = z.infer<typeof routeOAuth>;

export const routeSettings = z.strictObject({
  domain: z.string().default(''),
  name: routeNameSchema.optional(),
  organisation: z.string().min(1).optional(),
  host: z.string().min(1),
  otherHosts: z.array(z.string().min(1)).optional(),
  spread: z.boolean().optional(),
  port: port.default(25),
  tls: z.enum(['none', 'opportunistic', 'mandatory', 'verified']).default('opportunistic'),
  /**
   * Approves the route for the rules' `tls` method: its hosts are the recipient's own, or are trusted to pass the message on securely.
   * The method always verifies the certificate, whatever `tls` says.
   */
  tlsMethod: z.boolean().optional(),
  user: z.string().optional(),
  oauth: routeOAuth.optional(),
  passwordFile: filePath.optional(),
  ...limits,
  retryAfterMs: delays.optional(),
  lifetimeMs: positive.optional(),
});

const route = routeSettings
  .refine(({ tls, tlsMethod }) => !tlsMethod || tls !== 'none', {
    path: ['tls'],
    message: 'a route without TLS cannot be approved for the TLS method',
  })
  .refine(({ domain, name }) => (domain === '') !== (name === undefined), {
    path: ['domain'],
    message: 'a route needs either a domain, or a name by which rules choose it',
  })
  .refine(({ name, organisation }) => organisation === undefined || name !== undefined, {
    path: ['organisation'],
    message: 'only a route with a name can be reserved for an organisation',
  })
  .refine(({ oauth, user = '' }) => !oauth || /^[^\s\p{Cc}@]+@[^\s\p{Cc}@]+$/u.test(user), {
    path: ['user'],
    message: 'a route with OAuth needs the address of a mailbox as its user',
  })
  .refine(({ oauth, tls }) => !oauth || tls === 'verified', {
    path: ['tls'],
    message: 'a route with OAuth needs tls: verified, because whoever gets the token can use the mailbox',
  })
  // Whoever can forge an MX record could present a valid certificate for the host that it names.
  .refine(
    ({ oauth, host, otherHosts = [] }) =>
      !oauth || ![host, ...otherHosts].some((name) => /^\s*mx:/i.test(name)),
    {
      path: ['host'],
      message: 'a route with OAuth must name its servers, and cannot use MX records',
    },
  );

/** The password for routes that have exactly these values, and no `passwordFile`. `domain` counts only with an `mx:` host. */
const credentials = routeSettings
  .pick({ host: true, otherHosts: true, port: true, tls: true, oauth: true })
  .extend({ domain: z.string().min(1).optional(), user: z.string(), passwordFile: filePath });

/** Mail servers that many domains share, such as those of a large provider. */
const provider = z.strictObject({
  mx: z.array(z.string().min(1)).min(1),
  ...limits,
});

export const sendSettings = z
  .strictObject({
    routes: editable(z.array(route).default([]), { role: 'network', form: { name: 'routes' } }),
    credentials: z.array(credentials).optional(),
    providers: editable(z.array(provider).default([]), { role: 'network', form: { name: 'providers' } }),
    perDestinationMax: editable(positive.default(20), {
      role: 'network',
      isApprovalExempt: true,
      form: { name: 'delivery', max: 1000 },
    }),
    retryAfterMs: editable(delays.default([60_000, 300_000, 900_000, HOUR_MS]), {
      role: 'network',
      isApprovalExempt: true,
      form: { name: 'delivery', unit: 'minutes', max: 1440 },
    }),
    lifetimeMs: editable(positive.default(5 * DAY_MS), {
      role: 'network',
      isApprovalExempt: true,
      form: { name: 'delivery', unit: 'hours', max: 720 },
    }),
    delayNoticeAfterMs: editable(positive.default(4 * HOUR_MS), {
      role: 'network',
      isApprovalExempt: true,
      form: { name: 'delivery', unit: 'hours', min: 0.25, max: 720 },
    }),
    tlsCaFile: filePath.optional(),
    ...sendTlsSettings,
    bindAddress: editable(z.ipv4().optional(), { role: 'network', sharing: 'never' }),
    bindAddress6: editable(z.ipv6().optional(), { role: 'network', sharing: 'never' }),
    ipVersions: editable(z.enum(['all', 'ipv4', 'ipv6']).default('all'), { role: 'network' }),
    connectTimeoutMs: editable(positive.default(30_000), {
      role: 'network',
      isApprovalExempt: true,
      form: { name: 'delivery', unit: 'seconds', min: 5, max: 600 },
    }),
    /** Per reply. The other timeouts of RFC 5321 §4.5.3.2 are derived from it (node/mail/smtp-client/session.ts). */
    idleTimeoutMs: editable(positive.default(300_000), {
      role: 'network',
      isApprovalExempt: true,
      form: { name: 'delivery', unit: 'seconds', min: 30, max: 3600 },
    }),
  })
  .prefault({});
