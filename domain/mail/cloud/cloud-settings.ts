/** The settings of a cloud mail server. */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';

export const CLOUD_KINDS = ['exchange-online', 'google-workspace'] as const;

const domain = z
  .string()
  .regex(
    /^(?=.{1,253}$)[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)+$/,
    FIELD_MESSAGES.anyDomain,
  );
const host = z.string().regex(/^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/i, FIELD_MESSAGES.hostName);
const range = z.string().regex(/^[0-9a-f.:]{2,45}(\/\d{1,3})?$/i, FIELD_MESSAGES.ipRange);

const DOMAINS_MAX = 900; // The limit for one Exchange Online tenant.
const RANGES_MAX = 500;

export const cloudSettingsSchema = z
  .strictObject({
    kind: z.enum(CLOUD_KINDS),
    /** The internal mail domains whose mailboxes are hosted there. */
    domains: z.array(domain).min(1).max(DOMAINS_MAX),
    /** Exchange Online: the customer's GUID, lower case. */
    tenantId: z
      .string()
      .regex(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/, FIELD_MESSAGES.guid)
      .nullable()
      .default(null),
    /** How outgoing mail is delivered after processing: directly by the gateway, or through the tenant. */
    wayOut: z.enum(['internet', 'tenant']).default('internet'),
    /** The host that accepts mail for the tenant's mailboxes. */
    host,
    /** The host that accepts outgoing mail for the tenant to relay. */
    relayHost: host,
    port: z.number().int().min(1).max(65535).default(25),
    /** The IP ranges that it sends from. Null uses the provider's published ranges. */
    addresses: z.array(range).min(1).max(RANGES_MAX).nullable().default(null),
    /** Credentials for SMTP AUTH at `relayHost` (Google). `password` is encrypted; only the `keys` process can decrypt it. */
    user: z
      .strictObject({ name: z.string().min(1).max(320), password: z.string().max(2000) })
      .nullable()
      .default(null),
    /** The options for generating the cloud-side configuration. */
    setup: z
      .strictObject({
        /** Which system receives mail from the Internet first. */
        mx: z.enum(['gateway', 'cloud']).default('gateway'),
        /**
         * The name by which the cloud reaches the gateway, as in its server certificate. Null uses the `hostname` of
         * every gateway.
         */
        gatewayHost: host.nullable().default(null),
        /** Meeting invitations and replies to them bypass the gateway. */
        meetingsPass: z.boolean().default(false),
        /** The tenant never sends winmail.dat. */
        noTnef: z.boolean().default(false),
        /** The tenant rejects mail from the Internet that did not come through the gateway. */
        onlyFromGateway: z.boolean().default(false),
      })
      .prefault({}),
  })
  .refine(({ kind, tenantId }) => (kind === 'exchange-online') === (tenantId !== null), {
    path: ['tenantId'],
    error: FIELD_MESSAGES.tenantIdForExchange,
  });

export type CloudSettings = z.infer<typeof cloudSettingsSchema>;

/** Settings with the same key describe the same route to the tenant. */
export const routeKey = ({ kind, tenantId, host, relayHost, port }: CloudSettings): string =>
  JSON.stringify([kind, tenantId, host, relayHost, port]);
