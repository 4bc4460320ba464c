/** What an operator says of a mail server in a cloud. */
import { z } from 'zod';

export const CLOUD_KINDS = ['exchange-online', 'google-workspace'] as const;

const domain = z
  .string()
  .regex(
    /^(?=.{1,253}$)[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)+$/,
    'a domain',
  );
const host = z.string().regex(/^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/i, 'a host name');
const range = z.string().regex(/^[0-9a-f.:]{2,45}(\/\d{1,3})?$/i, 'an IP address or a range as 192.0.2.0/24');

const DOMAINS_MAX = 900; // What one tenant of Exchange Online can have.
const RANGES_MAX = 500;

export const cloudSettingsSchema = z
  .strictObject({
    kind: z.enum(CLOUD_KINDS),
    /** Mail domains of ours whose mailboxes are there. */
    domains: z.array(domain).min(1).max(DOMAINS_MAX),
    /** Exchange Online: the customer's GUID, lower case. */
    tenantId: z
      .string()
      .regex(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/, 'a GUID')
      .nullable()
      .default(null),
    /** How mail of its people goes on when the rules are through: by the gateway itself, or by way of the tenant. */
    wayOut: z.enum(['internet', 'tenant']).default('internet'),
    /** Where mail for its mailboxes is given back. */
    host,
    /** Where its people's mail is given back that the tenant sends on. */
    relayHost: host,
    port: z.number().int().min(1).max(65535).default(25),
    /** Where its mail comes from; null: as in cloud-addresses.ts. */
    addresses: z.array(range).min(1).max(RANGES_MAX).nullable().default(null),
    /** For SMTP AUTH at `relayHost` (Google). `password` is a token that only `keys` opens. */
    user: z
      .strictObject({ name: z.string().min(1).max(320), password: z.string().max(2000) })
      .nullable()
      .default(null),
    /** What the settings in the cloud are made for. */
    setup: z
      .strictObject({
        /** Who takes mail from the Internet first. */
        mx: z.enum(['gateway', 'cloud']).default('gateway'),
        /** Under which name the cloud reaches the gateway, as in its server certificate; null: `hostname` of sealgate.yaml. */
        gatewayHost: host.nullable().default(null),
        /** Invitations and answers to them leave without the gateway. */
        meetingsPass: z.boolean().default(false),
        /** The tenant makes no winmail.dat. */
        noTnef: z.boolean().default(false),
        /** The tenant refuses mail from the Internet that did not come through the gateway. */
        onlyFromGateway: z.boolean().default(false),
      })
      .prefault({}),
  })
  .refine(({ kind, tenantId }) => (kind === 'exchange-online') === (tenantId !== null), {
    path: ['tenantId'],
    error: 'Exchange Online has a tenant id, Google Workspace has none',
  });

export type CloudSettings = z.infer<typeof cloudSettingsSchema>;

/** Two of them with the same answers are the same way to the tenant. */
export const routeKey = ({ kind, tenantId, host, relayHost, port }: CloudSettings): string =>
  JSON.stringify([kind, tenantId, host, relayHost, port]);
