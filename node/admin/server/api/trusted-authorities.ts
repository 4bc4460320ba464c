/** The input that names whom the certificate of a server must be from: PEM, or empty for the built-in authorities. */
import { z } from 'zod';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/;

export const trustedAuthorities = z
  .string()
  .max(100_000)
  .refine((text) => text === '' || CERTIFICATE.test(text), 'CA certificates in PEM format')
  // It stands in the log in clear, for ever.
  .refine((text) => !text.includes('PRIVATE KEY'), 'certificates only, without a private key');
