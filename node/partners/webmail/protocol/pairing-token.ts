/** The token that a webmail server shows and an operator gives to the gateways: where it is, what proves it, and a secret for once. */
import { z } from 'zod';

const tokenSchema = z.strictObject({
  host: z.string().min(1).max(253),
  port: z.number().int().min(1).max(65_535),
  /** SHA-256 of the server's certificate, hex. */
  fingerprint: z.string().regex(/^[0-9a-f]{64}$/),
  secret: z.string().regex(/^[\w-]{43}$/),
});

export type PairingToken = z.infer<typeof tokenSchema>;

const FORM = /^SGW1\.([\w-]{100,800})$/;

export const formatPairingToken = (token: PairingToken): string =>
  `SGW1.${Buffer.from(JSON.stringify(token)).toString('base64url')}`;

/** Null: it is none, or a part of one is missing. */
export function parsePairingToken(text: string): PairingToken | null {
  const [, inside = ''] = FORM.exec(text.replace(/\s+/g, '')) ?? [];
  try {
    return tokenSchema.parse(JSON.parse(Buffer.from(inside, 'base64url').toString('utf8')));
  } catch {
    return null;
  }
}
