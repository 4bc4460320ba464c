/** The part of `send` that is about TLS on the way to other domains. */
import { z } from 'zod';
import { writtenHost } from './written-settings.ts';

export const sendTlsSettings = {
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
