/** The input for the CAs to trust for a server's certificate: PEM, or empty for the built-in CAs. */

import { z } from 'zod';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/;

export const trustedCasInput = z
  .string()
  .max(100_000)
  .refine((text) => text === '' || CERTIFICATE.test(text), FIELD_MESSAGES.pemCertificates)
  // The value is stored in the event log, unencrypted and permanently.
  .refine((text) => !text.includes('PRIVATE KEY'), FIELD_MESSAGES.noPrivateKey);
